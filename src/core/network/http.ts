/**
 * The HTTP client for small exchanges: one request and its whole answer. It follows no redirect, so that a token never
 * travels to another address. It throws undici's errors as they are, since each caller words them in its own way.
 *
 * Importing this file loads undici, which costs memory. Only code that makes requests should import it.
 */

import { Agent, type buildConnector, type Dispatcher, request } from 'undici';
import { outsideConnector } from './connectors.ts';
import { forwardRequest } from './proxy-client.ts';
import { findProxy } from './proxy-settings.ts';

export interface HttpRequest {
  /** The default is GET. */
  readonly method?: 'GET' | 'POST' | 'PUT';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** It ends the request at any point, also while the answer drips in. */
  readonly signal?: AbortSignal;
}

export interface HttpAnswer {
  readonly status: number;
  readonly statusText: string;
  /** The names are in lower case. A header that was sent several times is a list. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly bytes: ArrayBuffer;
  readonly text: string;
  /** The first value of the header with this name in lower case. */
  readonly header: (name: string) => string | undefined;
}

/** A limit that is left out has undici's default. For the body and the connections, that is no limit. */
export interface HttpClientOptions {
  /** Options for TLS and the time to connect, or a connector that checks the certificate itself. */
  readonly connect: buildConnector.BuildOptions | buildConnector.connector;
  /** How long the server may be silent, before its headers and within its body. */
  readonly silenceTimeoutMs?: number;
  readonly maxBodyBytes?: number;
  readonly maxHeaderBytes?: number;
  /** The limit counts for each server. */
  readonly maxConnections?: number;
}

/** Reads from a service over HTTP/1.1 connections of its own, with their own trust and limits. */
export class HttpClient {
  readonly #agent: Agent;

  constructor(options: HttpClientOptions) {
    this.#agent = new Agent({
      allowH2: false,
      connect: options.connect,
      connections: options.maxConnections,
      headersTimeout: options.silenceTimeoutMs,
      bodyTimeout: options.silenceTimeoutMs,
      maxResponseSize: options.maxBodyBytes,
      maxHeaderSize: options.maxHeaderBytes,
    });
  }

  async get(url: string, { headers, signal }: Pick<HttpRequest, 'headers' | 'signal'> = {}): Promise<HttpAnswer> {
    return readAnswer(await request(url, { dispatcher: this.#agent, headers, signal }));
  }

  /** Like {@link requestShortAnswer}, over the connections of this client. */
  async send(url: string, options: HttpRequest): Promise<HttpAnswer> {
    return readShortAnswer(await request(url, { ...options, dispatcher: this.#agent }));
  }

  /** Closes the connections. Requests that are under way fail. */
  close(): Promise<void> {
    return this.#agent.destroy();
  }
}

/** The whole process shares these connections to the outside. They go through the proxy of the environment. */
export const outsideDispatcher = new Agent({ allowH2: false, connect: outsideConnector() });

async function send(address: string | URL, options: HttpRequest): Promise<Dispatcher.ResponseData> {
  const url = new URL(address);
  const proxy = url.protocol === 'http:' ? findProxy(url) : undefined;
  if (!proxy) return request(url, { ...options, dispatcher: outsideDispatcher });
  return forwardRequest(proxy, url, { ...options, method: options.method ?? 'GET' });
}

/** Sends a request to a service outside. `explainConnectionError` words the errors of a proxy and of certificates. */
export async function requestAnswer(url: string | URL, options: HttpRequest): Promise<HttpAnswer> {
  return readAnswer(await send(url, options));
}

/** Like {@link requestAnswer}, but drops the body of the answer, however long it is. */
export async function requestStatus(url: string, options: HttpRequest): Promise<number> {
  const { statusCode, body } = await send(url, options);
  await body.dump();
  return statusCode;
}

/** Like {@link requestAnswer}, but reads only the beginning of a long body. */
export async function requestShortAnswer(url: string, options: HttpRequest): Promise<HttpAnswer> {
  return readShortAnswer(await send(url, options));
}

const SHORT_ANSWER_BYTES = 64 * 1024;

async function readShortAnswer(response: Dispatcher.ResponseData): Promise<HttpAnswer> {
  let start = Buffer.alloc(0);
  for await (const chunk of response.body) {
    start = Buffer.concat([start, chunk as Buffer]);
    if (start.length >= SHORT_ANSWER_BYTES) break;
  }
  return answerWithBody(response, new Uint8Array(start).buffer);
}

async function readAnswer(response: Dispatcher.ResponseData): Promise<HttpAnswer> {
  return answerWithBody(response, await response.body.arrayBuffer());
}

function answerWithBody({ statusCode, statusText, headers }: Dispatcher.ResponseData, bytes: ArrayBuffer): HttpAnswer {
  return {
    status: statusCode,
    statusText,
    headers,
    bytes,
    text: new TextDecoder().decode(bytes),
    header: (name) => [headers[name]].flat()[0],
  };
}
