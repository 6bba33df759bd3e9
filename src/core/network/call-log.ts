/**
 * With `log: debug`, logs each API call with its duration, without parameters or answers. Every adapter sends through
 * undici, so its diagnostics channels see them all.
 */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Log } from '../log.ts';

interface CallEvent {
  readonly request: { readonly origin?: string | URL; readonly method: string; readonly path: string };
  readonly response?: { readonly statusCode: number };
  readonly error?: { readonly code?: unknown; readonly name?: string };
}

/**
 * The address of a pager, a heartbeat or a reply to a command is itself a secret. So the log shows only the part of a
 * path that is known to hold none.
 */
const PUBLIC_PATHS = {
  proxmox: /^\/api2\/json\/.*/,
  slack: /^\/api\/[a-z]+(\.[a-zA-Z]+)+$/,
  discord: /^\/api\/v10\/((applications|channels|gateway|guilds|users)\b.*|interactions|webhooks)/,
  github: /^\/users?\/[\w-]+(\/keys)?$/,
};

function publicPart(pathAndQuery: string): string | undefined {
  const [path = ''] = pathAndQuery.split('?');
  return Object.values(PUBLIC_PATHS)
    .map((pattern) => pattern.exec(path)?.[0])
    .find(Boolean);
}

/** Starts logging, and returns the function that stops it. */
export function logHttpCalls(log: Pick<Log, 'debug'>): () => void {
  const open = new WeakMap<object, { readonly startedAt: number; status?: number }>();

  function begin({ request }: CallEvent): void {
    open.set(request, { startedAt: performance.now() });
  }

  function noteStatus({ request, response }: CallEvent): void {
    const call = open.get(request);
    if (call) call.status = response?.statusCode;
  }

  function end({ request, error }: CallEvent): void {
    const call = open.get(request);
    if (!call) return;
    open.delete(request);
    log.debug(
      {
        method: request.method,
        host: URL.parse(String(request.origin))?.host,
        path: publicPart(request.path),
        status: call.status,
        // The message of an error may repeat the address.
        error: typeof error?.code === 'string' ? error.code : error?.name,
        ms: Math.round(performance.now() - call.startedAt),
      },
      'API call',
    );
  }

  const listeners = Object.entries({ create: begin, headers: noteStatus, trailers: end, error: end }).map(
    ([event, handle]) => [`undici:request:${event}`, (message: unknown) => handle(message as CallEvent)] as const,
  );
  for (const [channel, listener] of listeners) subscribe(channel, listener);
  return () => {
    for (const [channel, listener] of listeners) unsubscribe(channel, listener);
  };
}
