/**
 * TLS, HTTP and sockets cost a whole bot more than its own logic. So the simulator's listener is handed healthy reads
 * directly. Writes, downloads, armed faults, dark ports and certificates that are not pinned still meet the wire.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Dispatcher, errors } from 'undici';
import { connectProxmox, type ProxmoxOptions } from '../../../adapters/proxmox/index.ts';
import { DEFAULT_PROXMOX_TIMEOUTS } from '../../../adapters/proxmox/timed-calls.ts';
import type { ApiOutcome, ApiReply } from '../../../adapters/simulator/api-listener.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import { lineTimerFor } from './timed-line.ts';

type Watch = (read: Promise<void>) => unknown;

type Extent = 'all' | 'of-agents' | 'none';

let allowed: Extent = 'none';

/** `setup/direct-reads.ts` decides this for each file of tests. */
export function allowDirectReads(extent: Extent): void {
  allowed = extent;
}

/**
 * The bot asks a guest agent only if no freeze is near. A test's clock may leap by hours at any turn, so such a question
 * must arrive in the turn in which it was sent.
 */
const asksAgent = ({ path }: Dispatcher.DispatchOptions): boolean => /\/qemu\/\d+\/agent\//.test(path);

/** Returns `connectProxmox` for the bot of a world. `watch` is given each read until it is answered or on the wire. */
export function connectorFor(simulators: readonly Simulator[], watch?: Watch): typeof connectProxmox {
  const extent = allowed;
  return (given) => {
    const simulator = simulators.find((one) => given.urls.some((url) => one.listenerAt(url)));
    const options = { ...given, lineTimer: simulator && lineTimerFor(simulator, watch) };
    return extent === 'none' ? connectProxmox(options) : connectDirectly(simulators, options, watch, extent);
  };
}

export function connectDirectly(
  simulators: readonly Simulator[],
  options: ProxmoxOptions,
  watch?: Watch,
  extent: Extent = 'all',
) {
  const reads = new DirectReads(simulators, options);
  const connection = connectProxmox({
    ...options,
    interceptReads: (wire) => (call, handler) => {
      if (extent !== 'all' && !asksAgent(call)) return wire(call, handler);
      const read = reads.dispatch(call, handler, wire);
      watch?.(read);
      return true;
    },
  });
  const close = async () => void (await Promise.all([connection.close(), reads.close()]));
  return { ...connection, close };
}

/** The bot neither pauses nor aborts a read of JSON. */
const NO_CONTROLLER = {} as Dispatcher.DispatchController;

class DirectReads {
  readonly #simulators: readonly Simulator[];
  readonly #options: ProxmoxOptions;
  readonly #waiting = new Set<(error: Error) => void>();
  #isClosed = false;

  constructor(simulators: readonly Simulator[], options: ProxmoxOptions) {
    this.#simulators = simulators;
    this.#options = options;
  }

  async dispatch(call: Dispatcher.DispatchOptions, handler: Dispatcher.DispatchHandler, wire: Dispatcher['dispatch']) {
    // As on the wire, other work goes on before the request arrives.
    if (!asksAgent(call)) await nextTurn();
    const outcome = this.#begin(call);
    if (!outcome) return void wire(call, handler);
    const timeoutMs = call.headersTimeout ?? this.#options.timings?.read ?? DEFAULT_PROXMOX_TIMEOUTS.read;
    const reply = await this.#replyOrError(outcome, timeoutMs);
    if (reply instanceof Error) return handler.onResponseError?.(NO_CONTROLLER, reply);
    // Node sends a status line as Latin-1, and undici reads it as UTF-8.
    handler.onResponseStart?.(NO_CONTROLLER, reply.status, {}, Buffer.from(reply.reason, 'latin1').toString());
    handler.onResponseData?.(NO_CONTROLLER, reply.content);
    handler.onResponseEnd?.(NO_CONTROLLER, {});
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#waiting) end(new errors.ClientDestroyedError());
  }

  /** Returns undefined if the read belongs on the wire. The listener has not seen it then. */
  #begin({ origin, path, headers }: Dispatcher.DispatchOptions): Promise<ApiOutcome> | undefined {
    const { fingerprints, ca, viaProxy } = this.#options.tls;
    if (this.#isClosed || ca !== undefined || viaProxy) return undefined;
    for (const simulator of this.#simulators) {
      const listener = simulator.listenerAt(String(origin));
      if (!listener || !fingerprints?.includes(simulator.fingerprint)) continue;
      const lines = headers as string[];
      return listener.readDirectly(path, lines[lines.indexOf('authorization') + 1]);
    }
    return undefined;
  }

  /** A read that the listener has begun is never sent again. It ends with the error that undici would give. */
  async #replyOrError(outcome: Promise<ApiOutcome>, timeoutMs: number): Promise<ApiReply | Error> {
    const { promise, resolve: end } = Promise.withResolvers<ApiReply | Error>();
    const timer = setTimeout(() => end(new errors.HeadersTimeoutError()), timeoutMs);
    this.#waiting.add(end);
    // A fault of the simulator itself stays unhandled, and so fails the run.
    void outcome.then((reply) => {
      if (reply === 'drop') end(new errors.SocketError('other side closed'));
      else if (reply !== 'silence') end(reply);
    });
    const result = await promise;
    clearTimeout(timer);
    this.#waiting.delete(end);
    return result;
  }
}
