import { createHmac, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ReceiverEvent } from '@slack/bolt';
import { MIB } from '../../src/core/basics/byte-units.ts';
import { MINUTE, toMs, toSeconds } from '../../src/core/basics/time-units.ts';
import { createThrottle } from '../../src/core/clock.ts';
import { hostWithPort } from '../../src/core/network/ip-addresses.ts';
import { listen } from '../../src/core/network/listen.ts';
import type { EventProcessor, SlackReceiver } from './ack-first.ts';
import { createDeduplicator } from './deduplicate.ts';
import { redactedReason, type SlackLog } from './log.ts';

/**
 * This receiver takes signed requests over HTTP. Bolt's own accepts a timestamp of tomorrow and an exact replay, and refuses a
 * content type with a charset (Bolt 5.1); here both directions of the clock count, a signature is good
 * once, and the body is read by its meaning.
 */

export interface HttpOptions {
  readonly signingSecret: string;
  readonly port: number;
  readonly host: string;
  readonly log: SlackLog;
  readonly now: () => number;
}

export interface HttpReceiver extends SlackReceiver {
  /** Where it listens, `http://127.0.0.1:34567/slack/events`; undefined before start. */
  readonly url: string | undefined;
}

const PATH = '/slack/events';
/** The timestamp of a request may differ from our clock by this much. */
const CLOCK_TOLERANCE = 5 * MINUTE;
const MAX_BODY_BYTES = MIB;
/** Slack stops waiting after three seconds. */
const DEADLINE_MS = 3_000;

export function httpReceiver(options: HttpOptions): HttpReceiver {
  const { log, now } = options;
  const handleOnce = createDeduplicator(now);
  const isNewSignature = signatureMemory(now);
  const isTimeToLog = createThrottle(now);
  let refusedCount = 0;
  let app: EventProcessor | undefined;
  let server: Server | undefined;

  const serve = async (request: IncomingMessage, response: ServerResponse) => {
    const raw = await readBody(request);
    if (raw === undefined) return respond(response, 413, 'The body is too large');
    if (new URL(request.url ?? '/', 'http://slack').pathname !== PATH) return respond(response, 404, 'Not found');
    if (request.method !== 'POST') return respond(response, 405, 'Only POST');
    const type = request.headers['content-type'] ?? '';
    const why = signatureProblem(request, raw, options.signingSecret, now());
    if (why) {
      if (isCertificateCheck(decodeSlackBody(raw.toString(), type))) return respond(response, 200);
      refusedCount += 1;
      if (isTimeToLog())
        log({ level: 'warn', says: 'requests that are not Slack’s are refused', reason: why, refused: refusedCount });
      return respond(response, 401, why);
    }
    if (!isNewSignature(String(request.headers['x-slack-signature']))) {
      log({ level: 'warn', says: 'a signed request came a second time' });
      return respond(response, 409, 'This request was already delivered');
    }
    const body = decodeSlackBody(raw.toString(), type);
    if (!body) return respond(response, 400, 'The body is neither JSON nor a form');
    if (isCertificateCheck(body)) return respond(response, 200);
    if (body.type === 'url_verification') return respond(response, 200, { challenge: body.challenge });
    await dispatch(body, request, response);
  };

  const dispatch = async (body: ReceiverEvent['body'], request: IncomingMessage, response: ServerResponse) => {
    const timeout = setTimeout(() => respond(response, 503, 'Nobody took this in time'), DEADLINE_MS);
    const retry = Number(request.headers['x-slack-retry-num'] ?? 0);
    const event: ReceiverEvent = {
      body,
      ack: async (content?: unknown) => {
        clearTimeout(timeout);
        respond(response, 200, content);
      },
    };
    if (retry > 0) {
      event.retryNum = retry;
      event.retryReason = String(request.headers['x-slack-retry-reason']);
    }
    try {
      await handleOnce(event, (first) => app?.processEvent(first) ?? Promise.resolve());
      // Every listener of ours acknowledges before it works, so no listener matched.
      respond(response, 404, 'Nobody handles this');
    } finally {
      clearTimeout(timeout);
    }
  };

  return {
    get url() {
      return server?.listening ? addressOf(server) : undefined;
    },
    init(bolt) {
      app = bolt;
    },
    async start() {
      const created = createServer((request, response) => {
        serve(request, response).catch((error: unknown) => {
          log({ level: 'error', says: 'a delivery of Slack was not handled', reason: redactedReason(error) });
          respond(response, 500, 'Internal error');
        });
      });
      created.requestTimeout = 10_000;
      server = created;
      await listen(created, options.host, options.port);
    },
    async stop() {
      if (server?.listening) await close(server);
    },
  };
}

function addressOf(server: Server): string {
  const { address, port } = server.address() as AddressInfo;
  return `http://${hostWithPort(address, port)}${PATH}`;
}

/** Lets answers that are under way end, but for no longer than a second. */
function close(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeIdleConnections();
    setTimeout(() => server.closeAllConnections(), 1000).unref();
  });
}

function signatureProblem(request: IncomingMessage, raw: Buffer, secret: string, now: number): string | undefined {
  const signature = String(request.headers['x-slack-signature'] ?? '');
  const stamp = String(request.headers['x-slack-request-timestamp'] ?? '');
  if (!/^\d{1,12}$/.test(stamp) || signature === '') return 'The request is not signed';
  const age = toSeconds(now) - Number(stamp);
  if (age > CLOCK_TOLERANCE) return 'The request is too old';
  if (age < -CLOCK_TOLERANCE) return 'The request is from the future; compare the clocks';
  const expected = Buffer.from(`v0=${createHmac('sha256', secret).update(`v0:${stamp}:`).update(raw).digest('hex')}`);
  const given = Buffer.from(signature);
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return 'The signature is wrong';
  return undefined;
}

/**
 * Slack tests the certificate of a command's address now and then with a request that carries no signature, only
 * `ssl_check` and the old verification token. It starts nothing.
 */
function isCertificateCheck(body: ReceiverEvent['body'] | undefined): boolean {
  const { ssl_check, token, ...more } = body ?? {};
  return ssl_check === '1' && (token === undefined || typeof token === 'string') && Object.keys(more).length === 0;
}

/** The returned function says whether a signature is new. It remembers one for longer than its timestamp is valid. */
function signatureMemory(now: () => number): (signature: string) => boolean {
  const seen = new Map<string, number>();
  return (signature) => {
    for (const [old, at] of seen) {
      if (now() - at < toMs(3 * CLOCK_TOLERANCE)) break;
      seen.delete(old);
    }
    if (seen.has(signature)) return false;
    seen.set(signature, now());
    return true;
  };
}

/** Resolves with undefined where the body is too large. */
function readBody(request: IncomingMessage): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let size = 0;
  request.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size <= MAX_BODY_BYTES) chunks.push(chunk);
  });
  return new Promise((resolve, reject) => {
    request.on('error', reject).on('end', () => resolve(size > MAX_BODY_BYTES ? undefined : Buffer.concat(chunks)));
  });
}

/** Commands come as a form, interactions as JSON inside a form, events as JSON. */
export function decodeSlackBody(raw: string, type: string): ReceiverEvent['body'] | undefined {
  try {
    if (type.split(';')[0]?.trim().toLowerCase() === 'application/json') return asBody(JSON.parse(raw));
    const form = Object.fromEntries(new URLSearchParams(raw));
    if (form.payload === undefined) return form;
    return asBody(JSON.parse(form.payload));
  } catch {
    return undefined;
  }
}

function asBody(value: unknown): ReceiverEvent['body'] | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  return value as ReceiverEvent['body'];
}

/** Only the first answer to a request is sent; later ones are dropped. */
function respond(response: ServerResponse, status: number, content?: unknown): void {
  if (response.headersSent || response.destroyed) return;
  if (content === undefined || content === '') response.writeHead(status).end();
  else if (typeof content === 'string') response.writeHead(status, { 'content-type': 'text/plain' }).end(content);
  else response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(content));
}
