import type { IncomingMessage, ServerResponse } from 'node:http';
import type { PlainFailure } from '../../src/core/failure.ts';

/** The page gets this when something is refused. Like a card, it says what, why and what to do next. */
export type PageRefusal = Pick<PlainFailure, 'what' | 'why' | 'next'> & {
  readonly status: number;
  readonly reason: string;
};

const MAX_BODY_BYTES = 256 * 1024;

/**
 * These headers forbid content from other origins, inline scripts and styles, and framing. Trusted types make the DOM's
 * markup sinks throw, so a forgotten `innerHTML` is an error and never an injection.
 */
const SECURITY_HEADERS = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; '),
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'permissions-policy': 'camera=(), geolocation=(), microphone=()',
  'cache-control': 'no-store',
};

export function setSecurityHeaders(response: ServerResponse): void {
  for (const [name, value] of Object.entries(SECURITY_HEADERS)) response.setHeader(name, value);
}

export function sendJson(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json; charset=utf-8' }).end(JSON.stringify(body));
}

export function sendRefusal(response: ServerResponse, { status, ...rest }: PageRefusal): void {
  // After a body that is too large this connection ends.
  if (status === 413) response.setHeader('connection', 'close');
  sendJson(response, status, rest);
}

/** Resolves to the parsed body, or to the refusal that the request should get. */
export async function readJson(request: IncomingMessage): Promise<{ readonly body: unknown } | PageRefusal> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    size += (chunk as Buffer).length;
    if (size > MAX_BODY_BYTES) {
      // The rest is discarded as it comes: closing at once would reset the connection before the answer is read.
      request.resume();
      return pageRefusal(413, 'size', `more than ${MAX_BODY_BYTES} bytes were sent`, 'send less');
    }
    chunks.push(chunk as Buffer);
  }
  try {
    return { body: JSON.parse(Buffer.concat(chunks).toString('utf8')) };
  } catch {
    return pageRefusal(400, 'json', 'the body is not JSON', 'reload the page');
  }
}

export function pageRefusal(status: number, reason: string, why: string, next: string): PageRefusal {
  return { status, reason, what: 'Nothing was done', why, next };
}
