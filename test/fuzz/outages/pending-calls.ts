import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { NodeProgramTransport } from '../../../src/core/node-program/nodes.ts';

interface HttpCall {
  readonly method: string;
  readonly path: string;
}

/**
 * Knows which of the bot's calls are on their way. The story moves its clock only while there are none, so a busy
 * machine tells the same story as an idle one.
 */
export class PendingCalls {
  readonly #calls = new Set<unknown>();
  readonly #isWatched: (call: HttpCall) => boolean;
  #onSilence = () => {};
  readonly #listeners = Object.entries({
    'undici:request:create': (message: unknown) => this.#begin(requestOf(message)),
    'undici:request:trailers': (message: unknown) => this.#end(requestOf(message)),
    'undici:request:error': (message: unknown) => this.#end(requestOf(message)),
  });

  constructor(isWatched: (call: HttpCall) => boolean = () => true) {
    this.#isWatched = isWatched;
    for (const [channel, listener] of this.#listeners) subscribe(channel, listener);
  }

  get count(): number {
    return this.#calls.size;
  }

  watchSsh(transport: NodeProgramTransport): NodeProgramTransport {
    return {
      has: (node) => transport.has(node),
      ask: (...args) => this.watch(transport.ask(...args)),
      hello: (node) => this.watch(transport.hello(node)),
      pull: (...args) => this.#watchStream(transport.pull(...args)),
      close: () => transport.close(),
    };
  }

  /** Resolves when the bot has nothing left to do but wait for its clock. */
  async ceased(): Promise<void> {
    for (let idleTurns = 0; idleTurns < 2; ) {
      if (this.#calls.size > 0) await new Promise<void>((resolve) => (this.#onSilence = resolve));
      await nextTurn();
      const pending = process.getActiveResourcesInfo().filter((kind) => /^(Immediate|FSReq)/.test(kind));
      idleTurns = this.#calls.size + pending.length > 0 ? 0 : idleTurns + 1;
    }
  }

  close(): void {
    for (const [channel, listener] of this.#listeners) unsubscribe(channel, listener);
  }

  /** undici reports its own calls. Every other kind is passed through here. */
  watch<T>(call: Promise<T>): Promise<T> {
    this.#calls.add(call);
    return call.finally(() => this.#end(call));
  }

  async *#watchStream(stream: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    this.#calls.add(stream);
    try {
      yield* stream;
    } finally {
      this.#end(stream);
    }
  }

  #begin(call: HttpCall): void {
    if (this.#isWatched(call)) this.#calls.add(call);
  }

  #end(call: unknown): void {
    this.#calls.delete(call);
    if (this.#calls.size === 0) this.#onSilence();
  }
}

const requestOf = (message: unknown) => (message as { request: HttpCall }).request;
