import { createServer, type Server, type ServerResponse } from 'node:http';
import { listen } from '../core/network/listen.ts';
import { PROMETHEUS_CONTENT_TYPE } from './exposition-format.ts';

export interface HealthParts {
  /** Whether the process leads, its chats are connected and its store answers. */
  readonly ready: () => Promise<boolean>;
  /** These lines about the backlog follow the `ok` of `/healthz`. They say nothing about whether the process lives. */
  readonly status?: () => Promise<readonly string[]>;
  /** Returns the body of `/metrics`. */
  readonly metrics?: () => Promise<string>;
}

/** `/healthz` says that the process lives and what waits, `/readyz` says that it works, and `/metrics` is for Prometheus. */
export async function serveHealth(
  where: { readonly host: string; readonly port: number },
  parts: HealthParts,
): Promise<{ readonly url: string; stop(): Promise<void> }> {
  const server: Server = createServer((request, response) => {
    if (request.method !== 'GET') return respond(response, 405, 'only GET\n');
    const path = request.url?.split('?')[0];
    if (path === '/healthz') return void respondWithHealth(parts, response);
    if (path === '/readyz') return void respondWithReadiness(parts, response);
    if (path === '/metrics' && parts.metrics) return void respondWithMetrics(parts.metrics, response);
    respond(response, 404, 'only /healthz, /readyz and /metrics\n');
  });
  const port = await listen(server, where.host, where.port);
  return {
    url: `http://${where.host}:${port}`,
    stop: () => new Promise((resolve) => server.close(() => resolve())),
  };
}

function respond(response: ServerResponse, status: number, text: string, type = 'text/plain; charset=utf-8'): void {
  response.writeHead(status, { 'content-type': type }).end(text);
}

async function respondWithHealth({ status }: HealthParts, response: ServerResponse): Promise<void> {
  const lines = await status?.().catch(() => ['the store does not answer']);
  respond(response, 200, ['ok', ...(lines ?? []), ''].join('\n'));
}

async function respondWithReadiness({ ready }: HealthParts, response: ServerResponse): Promise<void> {
  try {
    if (await ready()) respond(response, 200, 'ready\n');
    else respond(response, 503, 'not ready: another process is active, or a chat platform is not connected\n');
  } catch {
    respond(response, 503, 'the store does not answer\n');
  }
}

async function respondWithMetrics(collect: () => Promise<string>, response: ServerResponse): Promise<void> {
  try {
    respond(response, 200, await collect(), PROMETHEUS_CONTENT_TYPE);
  } catch {
    respond(response, 503, 'the store does not answer\n');
  }
}
