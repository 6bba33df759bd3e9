import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer as createHttps, type Server as HttpsServer } from 'node:https';
import { isRecord, parseJson } from '../../src/core/basics/json.ts';
import { ApiError } from './api/call.ts';
import { type ApiRouter, errorAnswer, type RouterAnswer } from './api/router.ts';
import { nodeWhereReadMayHang } from './api/storage-hangs.ts';
import type { TlsKeyPair } from './certificate.ts';
import type { RequestFault } from './cluster/faults.ts';
import type { Simulation } from './simulation.ts';
import { type PortOutage, SwitchablePort } from './switchable-port.ts';

/** One request as it came in, for tests. */
export interface SeenRequest {
  /** Epoch milliseconds. */
  at: number;
  /** The node whose listener was asked. */
  entry: string;
  method: string;
  /** The path without `/api2/json` and without the query. */
  path: string;
  params: Record<string, string>;
  /** `bascule@pve!operate`, never the secret. */
  token?: string;
  /** The status is missing while the request runs, and when it was never answered. */
  status?: number;
}

export interface ApiListenerSettings {
  host: string;
  port: number;
  certificate: TlsKeyPair;
  /** How long a refused login is held back; Proxmox takes 3000. */
  authDelayMs: number;
  /** How long a passed-on call to an unreachable node takes; Proxmox takes about 3000. */
  unreachableMs: number;
  seen: SeenRequest[];
}

/** A request, however it came in. */
interface ApiRequest {
  readonly method: string;
  readonly path: string;
  readonly authorization: string | undefined;
  /** An error is the HTTP server's refusal, which comes before any routing. */
  readonly params: Record<string, string> | ApiError;
}

/** An answer as it is sent. */
export interface ApiReply {
  readonly status: number;
  readonly reason: string;
  readonly contentType: string | undefined;
  readonly content: Buffer;
}

/** Instead of a reply, the connection may stay silent or be dropped. */
export type ApiOutcome = ApiReply | 'silence' | 'drop';

const MAX_BODY_BYTES = 512 * 1024;

/** The HTTPS listener of one node. It can go dark (refuse or hang) and come back on the same port. */
export class ApiListener {
  readonly node: string;
  readonly #sim: Simulation;
  readonly #router: ApiRouter;
  readonly #settings: ApiListenerSettings;
  readonly #https: HttpsServer;
  readonly #port: SwitchablePort;

  constructor(node: string, sim: Simulation, router: ApiRouter, settings: ApiListenerSettings) {
    this.node = node;
    this.#sim = sim;
    this.#router = router;
    this.#settings = settings;
    this.#https = createHttps(
      { key: settings.certificate.key, cert: settings.certificate.cert },
      (request, response) => {
        this.#serve(request, response).catch((error: unknown) => {
          console.error('the simulator itself failed:', error);
          request.socket.destroy();
        });
      },
    );
    this.#https.on('tlsClientError', (_error, socket) => socket.destroy());
    this.#port = new SwitchablePort(settings.host, settings.port, (socket) => this.#https.emit('connection', socket));
  }

  get url(): string {
    return `https://${this.#settings.host}:${this.#port.port}`;
  }

  get answers(): boolean {
    return this.#port.answers;
  }

  listen(): Promise<void> {
    return this.#port.listen();
  }

  /** Presents this certificate from the next connection on. */
  show({ key, cert }: TlsKeyPair): void {
    this.#https.setSecureContext({ key, cert });
  }

  goDark(how: PortOutage): Promise<void> {
    return this.#port.goDark(how);
  }

  comeBack(): Promise<void> {
    return this.#port.comeBack();
  }

  /**
   * Serves a GET without a socket, which saves tests the cost of TLS and HTTP. While the port is dark or a fault waits
   * for this request, it does nothing and returns undefined: the caller then takes the wire.
   */
  readDirectly(target: string, authorization: string | undefined): Promise<ApiOutcome> | undefined {
    const url = new URL(target, 'https://pve');
    const path = apiPathOf(url);
    if (!this.#port.answers || this.#sim.faults.awaitsRequest('GET', path, this.node)) return undefined;
    const params = findPathError(url) ?? joinParams(url.searchParams);
    return this.#port.unlessCut(this.#handle({ method: 'GET', path, authorization, params }));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '/', 'https://pve');
    const { method = 'GET', headers } = request;
    const params = findHttpError(request) ?? findPathError(url) ?? (await readParams(request, url));
    if (!params) return void request.socket.destroy();
    const outcome = await this.#handle({ method, path: apiPathOf(url), authorization: headers.authorization, params });
    if (outcome === 'drop') request.socket.destroy();
    else if (outcome !== 'silence' && !response.destroyed) send(response, outcome);
  }

  /** Every request passes here once, from the wire or not. */
  async #handle({ method, path, authorization, params }: ApiRequest): Promise<ApiOutcome> {
    const seen: SeenRequest = {
      at: this.#sim.world.clock.now(),
      entry: this.node,
      method,
      path,
      params: params instanceof ApiError ? {} : params,
      token: /^PVEAPIToken=([^=]+)=/.exec(authorization ?? '')?.[1],
    };
    this.#settings.seen.push(seen);
    const answer =
      params instanceof ApiError ? errorAnswer(params) : await this.#execute(method, path, authorization, params);
    if (answer === 'silence' || answer === 'drop') return answer;
    await this.#delayRefusal(answer);
    seen.status = answer.status;
    return replyOf(answer);
  }

  async #execute(
    method: string,
    path: string,
    authorization: string | undefined,
    params: Record<string, string>,
  ): Promise<RouterAnswer | 'silence' | 'drop'> {
    const fault = this.#sim.faults.takeRequest(method, path, this.node);
    if (fault && method === 'GET') this.#holdWorkerIfTimeout(fault, path);
    if (fault?.kind === 'drop') return 'drop';
    if (fault?.kind === 'hang' && !fault.execute) return 'silence';
    if (fault?.kind === 'answer') return { status: fault.status, reason: fault.reason, body: fault.body };
    if (fault?.kind === 'delay') await this.#sleep(fault.ms);
    const answer = await this.#router.answer(this.node, method, path, authorization, params);
    if (fault?.kind === 'hang') return 'silence';
    if (fault?.kind === 'lose-answer') return 'drop';
    return answer;
  }

  /** A timeout that a test has armed stands for a hang, so it holds a worker for as long as it stays armed. */
  #holdWorkerIfTimeout(fault: RequestFault, path: string): void {
    const { world, faults } = this.#sim;
    const node = nodeWhereReadMayHang(path);
    const isTimeout = fault.kind === 'hang' || (fault.kind === 'answer' && fault.status === 596);
    if (!isTimeout || !node || !world.nodes.has(node)) return;
    const freeAt = world.clock.now() + ((fault.kind === 'answer' ? fault.busyMs : undefined) ?? Infinity);
    world.workers.hold(node, path, () => !faults.isArmed(fault) || world.clock.now() >= freeAt);
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#sim.world.clock.after(ms, resolve));
  }

  async #delayRefusal(answer: RouterAnswer): Promise<void> {
    if (answer.status === 401 && this.#settings.authDelayMs > 0) await this.#sleep(this.#settings.authDelayMs);
    if (answer.status === 595 && this.#settings.unreachableMs > 0) await this.#sleep(this.#settings.unreachableMs);
  }

  async close(): Promise<void> {
    this.#https.close();
    await this.#port.close();
  }
}

function replyOf({ status, reason, body, bytes }: RouterAnswer): ApiReply {
  if (bytes) return { status, reason, contentType: 'application/octet-stream', content: bytes };
  if (body === undefined) return { status, reason, contentType: undefined, content: Buffer.alloc(0) };
  return { status, reason, contentType: 'application/json;charset=UTF-8', content: Buffer.from(JSON.stringify(body)) };
}

/** The connection is closed after any error. */
function send(response: ServerResponse, { status, reason, contentType, content }: ApiReply): void {
  const close = status >= 400;
  response.shouldKeepAlive = !close;
  response.writeHead(status, reason, {
    'Cache-Control': 'max-age=0',
    Pragma: 'no-cache',
    Server: 'pve-api-daemon/3.0',
    Connection: close ? 'close' : 'Keep-Alive',
    'Content-Length': content.length,
    ...(contentType && { 'Content-Type': contentType }),
  });
  response.end(response.req.method === 'HEAD' ? '' : content);
}

const apiPathOf = (url: URL): string => url.pathname.replace(/^\/api2\/(?:json|extjs)/, '');

const findPathError = ({ pathname }: URL): ApiError | undefined =>
  pathname.startsWith('/api2/') ? undefined : new ApiError(404, `no such file '${pathname}'`, { bare: true });

/** Finds the errors for which the HTTP server refuses a request before routing it. */
function findHttpError(request: IncomingMessage): ApiError | undefined {
  const method = request.method ?? '';
  if (!['GET', 'POST', 'PUT', 'DELETE'].includes(method))
    return new ApiError(501, `method '${method}' not available`, { bare: true });
  if (request.headers['transfer-encoding'])
    return new ApiError(501, 'chunked transfer encoding not supported', { bare: true });
  const length = Number(request.headers['content-length'] ?? 0);
  if ((method === 'GET' || method === 'DELETE') && length > 0) {
    return new ApiError(501, `Unexpected content for method '${method}'`, { bare: true });
  }
  if (length > MAX_BODY_BYTES) return new ApiError(413, 'for data too large', { bare: true });
  return undefined;
}

/**
 * Reads the query and the body (form or JSON). It returns undefined when the body broke off; nothing is executed then.
 */
async function readParams(request: IncomingMessage, url: URL): Promise<Record<string, string> | ApiError | undefined> {
  let body = '';
  try {
    for await (const chunk of request) body += (chunk as Buffer).toString('latin1');
  } catch {
    return undefined;
  }
  body = Buffer.from(body, 'latin1').toString('utf8');
  if (body === '' || !request.headers['content-type']?.startsWith('application/json'))
    return joinParams([...url.searchParams, ...new URLSearchParams(body)]);
  const object = parseJson(body);
  if (!isRecord(object)) return new ApiError(400, 'malformed JSON string', { bare: true });
  const given = Object.entries(object).filter(([, value]) => value !== null && value !== undefined);
  return joinParams([...url.searchParams, ...given.map(([name, value]) => [name, formValue(value)] as const)]);
}

/** The values of a repeated name are joined with NUL. */
function joinParams(pairs: Iterable<readonly [string, string]>): Record<string, string> {
  const params: Record<string, string> = Object.create(null);
  for (const [name, value] of pairs) params[name] = Object.hasOwn(params, name) ? `${params[name]}\0${value}` : value;
  return { ...params };
}

function formValue(value: unknown): string {
  if (typeof value === 'boolean') return value ? '1' : '0';
  return String(value);
}
