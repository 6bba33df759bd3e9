import { STATUS_CODES } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { DefaultRestOptions, DefaultUserAgent, REST, type ResponseLike, type RouteLike } from 'discord.js';
import { type Dispatcher, errors, getGlobalDispatcher } from 'undici';
import { RETRIES, restOptions } from './rest.ts';

const HEADERS = { 'content-type': 'application/json', 'user-agent': DefaultUserAgent };
const { timeout, version, makeRequest } = DefaultRestOptions;
/** The longest that the work behind one answer waits for the answers to others. */
const GIVES_WAY_MS = 100;

/**
 * First answers to interactions, which are in a hurry and need neither the bot's token nor a place in a queue. They are
 * sent without discord.js. One that fails is handed to it as its own first try: it waits, repeats and throws as ever.
 */
export function firstAnswers(apiUrl: string) {
  const options = restOptions(apiUrl, RETRIES);
  const base = `${options.api}/v${version}`;
  const { origin, pathname } = new URL(base);
  const failed = new Map<string, Promise<Answered>>();
  const giveWay = together();
  const rest = new REST({
    ...options,
    makeRequest(url, init) {
      const tried = failed.get(url);
      failed.delete(url);
      return tried ? tried.then(asResponse, asError) : makeRequest(url, init);
    },
  });

  async function post(route: RouteLike, query: string, body: object): Promise<unknown> {
    const path = `${pathname}${route}?${query}`;
    const tried = send(origin, path, JSON.stringify(body));
    const response = await giveWay(tried.catch(() => undefined)); // discord.js gets the error below
    if (response && response.status < 300) return contentOf(response);
    failed.set(`${base}${route}?${query}`, tried);
    return await rest.post(route, { auth: false, body, query: new URLSearchParams(query) });
  }

  return { post, rest };
}

interface Answered {
  readonly status: number;
  readonly headers: Dispatcher.ResponseData['headers'];
  readonly chunks: Buffer[];
}

/** Without a stream for the answer, which is nearly always empty. */
function send(origin: string, path: string, body: string): Promise<Answered> {
  return new Promise((resolve, reject) => {
    let answered: Answered;
    getGlobalDispatcher().dispatch(
      { origin, path, method: 'POST', headers: HEADERS, body, headersTimeout: timeout, bodyTimeout: timeout },
      {
        onRequestStart: () => undefined,
        onResponseStart(_, status, headers) {
          answered = { status, headers, chunks: [] };
        },
        onResponseData: (_, chunk) => void answered.chunks.push(chunk),
        onResponseEnd: () => resolve(answered),
        onResponseError: (_, error) => reject(error),
      },
    );
  });
}

/** Calls that are under way at once end at once, so that no command works while another waits to be acknowledged. */
function together(): <T>(call: Promise<T>) => Promise<T> {
  let underWay = 0;
  let none = Promise.withResolvers<void>();
  return async (call) => {
    if (underWay++ === 0) none = Promise.withResolvers();
    try {
      return await call;
    } finally {
      if (--underWay === 0) none.resolve();
      else await Promise.race([none.promise, delay(GIVES_WAY_MS, undefined, { ref: false })]);
    }
  };
}

const contentOf = ({ headers, chunks }: Answered): unknown =>
  chunks.length > 0 && String(headers['content-type']).startsWith('application/json')
    ? JSON.parse(Buffer.concat(chunks).toString())
    : undefined;

/** discord.js knows a call that took too long by this name, and repeats it. */
function asError(error: unknown): never {
  throw error instanceof errors.HeadersTimeoutError ? new DOMException('No answer in time', 'AbortError') : error;
}

function asResponse({ status, headers, chunks }: Answered): ResponseLike {
  const named = Object.entries(headers).map(([name, value]): [string, string] => [name, String(value)]);
  return new Response(Buffer.concat(chunks).toString() || null, {
    status,
    statusText: STATUS_CODES[status],
    headers: named,
  }) as ResponseLike;
}
