import { Agent, type Dispatcher } from 'undici';
import { parseJson } from '../../src/core/basics/json.ts';
import { MAX_ANSWER_BYTES } from './answer-limits.ts';
import { wasConnectionCut } from './error-kinds.ts';
import type { ApiAttempt } from './errors.ts';
import { type HangingNodes, subjectOfPath } from './hanging-nodes.ts';
import { type ApiParams, type ApiResponse, dispatchApiCall, encodeApiParams, statusLineOf } from './http.ts';
import { MAX_READ_CONNECTIONS, type ReadSlots } from './read-slots.ts';
import { createTlsConnector, type TlsTrust } from './tls.ts';
import type { WorkerGate } from './worker-gate.ts';

/** All timeouts are in milliseconds. */
export interface ProxmoxTimeouts {
  readonly connect: number;
  /** An answer that the asked node gives by itself, which is everything outside /nodes, must begin within this time. */
  readonly local: number;
  /**
   * The answer to any other read must begin within this time. Proxmox itself waits 30 s for another node before it says
   * 596.
   */
  readonly read: number;
  readonly write: number;
}

export const DEFAULT_PROXMOX_TIMEOUTS: ProxmoxTimeouts = { connect: 5_000, local: 10_000, read: 35_000, write: 65_000 };

export interface WireOptions {
  readonly tls: TlsTrust;
  /** Network timeouts count real milliseconds. */
  readonly timings?: Partial<ProxmoxTimeouts>;
  /** Tests answer reads of JSON without a socket. What this passes on is sent and verified like any other call. */
  readonly interceptReads?: Dispatcher.DispatcherComposeInterceptor;
}

/** Each read passes the gate and waits for a slot, and the nodes that leave it unanswered are noted. */
interface ReadTraffic {
  readonly gate: WorkerGate;
  readonly slots: ReadSlots;
  readonly hangingNodes: HangingNodes;
}

/** The wire holds the connections to a cluster, and sends one call to one base URL within its time limits. */
export class ProxmoxWire {
  readonly #timings: ProxmoxTimeouts;
  readonly #traffic: ReadTraffic;
  readonly #readAgent: Agent;
  readonly #jsonReads: Dispatcher;
  readonly #writeAgent: Agent;
  /** This agent has no limit on the size of an answer: its caller keeps one. */
  readonly #streamAgent: Agent;

  constructor({ tls, timings, interceptReads }: WireOptions, traffic: ReadTraffic) {
    this.#timings = { ...DEFAULT_PROXMOX_TIMEOUTS, ...timings };
    this.#traffic = traffic;
    const common = {
      connect: createTlsConnector(tls, this.#timings.connect),
      // Otherwise undici opens one connection at a time until it knows the protocol. At an address that drops packets,
      // each question would then wait for the timeouts of all earlier ones.
      allowH2: false,
      bodyTimeout: this.#timings.read,
      maxResponseSize: MAX_ANSWER_BYTES,
    };
    // The server drops idle connections after 5 s, so the client leaves before that.
    this.#readAgent = new Agent({
      ...common,
      headersTimeout: this.#timings.read,
      keepAliveTimeout: 3_500,
      connections: MAX_READ_CONNECTIONS,
    });
    this.#jsonReads = interceptReads ? this.#readAgent.compose(interceptReads) : this.#readAgent;
    this.#streamAgent = new Agent({
      ...common,
      maxResponseSize: -1,
      headersTimeout: this.#timings.read,
      keepAliveTimeout: 1,
    });
    this.#writeAgent = new Agent({ ...common, headersTimeout: this.#timings.write, pipelining: 0 });
  }

  /** A read is repeated once when the server cut a kept-alive connection, as it does after every answer from 400 on. */
  async read(base: string, attempt: ApiAttempt, query: ApiParams, timeoutMs?: number): Promise<ApiResponse> {
    try {
      return await this.#readOnce(base, attempt, query, timeoutMs);
    } catch (error) {
      if (!wasConnectionCut(error)) throw error;
      return await this.#readOnce(base, attempt, query, timeoutMs);
    }
  }

  #readOnce(base: string, attempt: ApiAttempt, query: ApiParams, timeoutMs?: number): Promise<ApiResponse> {
    const send = () => this.readPastGate(base, attempt, query, timeoutMs);
    return this.#traffic.gate.pass({ path: attempt.path, query }, send);
  }

  /** Only the gate itself may call this. */
  readPastGate(base: string, attempt: ApiAttempt, query: ApiParams, timeoutMs?: number): Promise<ApiResponse> {
    const { slots, hangingNodes } = this.#traffic;
    const send = () => dispatchApiCall(this.#jsonReads, this.#requestOptions(base, attempt, query, timeoutMs));
    const subject = subjectOfPath(attempt.path);
    return slots.run(subject.node, () => hangingNodes.watch(subject, send()));
  }

  /** Each write uses a fresh connection, so that a stale one can never leave it in doubt. */
  write(base: string, attempt: ApiAttempt, params: ApiParams): Promise<ApiResponse> {
    return dispatchApiCall(this.#writeAgent, this.#requestOptions(base, attempt, params));
  }

  /** What comes after the limit is not waited for. */
  async readBytes(
    base: string,
    attempt: ApiAttempt,
    params: ApiParams,
    limit: number,
  ): Promise<ApiResponse & { bytes: Uint8Array }> {
    const response = await this.#readAgent.request(this.#requestOptions(base, attempt, params));
    const status = statusLineOf(response);
    if (status.status !== 200)
      return { ...status, body: parseJson(await response.body.text()), bytes: new Uint8Array() };
    const chunks: Buffer[] = [];
    let length = 0;
    for await (const chunk of response.body) {
      chunks.push(chunk as Buffer);
      length += (chunk as Buffer).length;
      if (length >= limit) break;
    }
    return { ...status, body: undefined, bytes: Buffer.concat(chunks).subarray(0, limit) };
  }

  async openStream(
    base: string,
    attempt: ApiAttempt,
    params: ApiParams,
  ): Promise<ApiResponse & { readonly pieces: AsyncIterable<Uint8Array> }> {
    const response = await this.#streamAgent.request(this.#requestOptions(base, attempt, params));
    const status = statusLineOf(response);
    if (status.status === 200) return { ...status, body: undefined, pieces: response.body };
    return { ...status, body: parseJson(await response.body.text()), pieces: response.body };
  }

  async close(): Promise<void> {
    await Promise.all([this.#readAgent.destroy(), this.#writeAgent.destroy(), this.#streamAgent.destroy()]);
  }

  #requestOptions(
    base: string,
    attempt: ApiAttempt,
    params: ApiParams,
    timeoutMs?: number,
  ): Dispatcher.DispatchOptions {
    const { method, path, token } = attempt;
    const form = encodeApiParams(params);
    // Proxmox answers 501 to a body in GET or DELETE, and to a chunked one. So those use the query, and bodies are strings.
    const inBody = method === 'POST' || method === 'PUT';
    const query = !inBody && form ? `?${form}` : '';
    const { origin, pathname, search } = new URL(`${base}/api2/json${path}${query}`);
    const headers = ['authorization', `PVEAPIToken=${token}`, 'accept', 'application/json'];
    if (inBody) headers.push('content-type', 'application/x-www-form-urlencoded');
    const isLocal = method === 'GET' && !path.startsWith('/nodes/');
    return {
      origin,
      path: pathname + search,
      method,
      headers,
      body: inBody ? form : null,
      headersTimeout: timeoutMs ?? (isLocal ? this.#timings.local : undefined),
      bodyTimeout: timeoutMs,
    };
  }
}
