import { toMs } from '../basics/time-units.ts';
import type { Clock } from '../clock.ts';
import { isVersionBefore } from './version.ts';

/** Long enough for all reads of one command. */
const CACHE_MS = toMs(30);

type WaitForNode = <T>(node: string, ask: () => Promise<T>) => Promise<T>;

/** Remembers which version of the program each node has, to save a request before each read. */
export class ProgramVersions {
  readonly #ask: (node: string) => Promise<string>;
  readonly #wait: WaitForNode;
  readonly #clock: Clock;
  readonly #seen = new Map<string, { readonly version: string; readonly at: number }>();
  readonly #asking = new Map<string, Promise<string>>();

  /** Commands share a question that is under way, and each waits for it through `wait`. */
  constructor(ask: (node: string) => Promise<string>, clock: Clock, wait: WaitForNode) {
    this.#wait = wait;
    this.#ask = ask;
    this.#clock = clock;
  }

  /**
   * Only a yes comes from the cache, since a person who has just updated the program tries again at once. Throws
   * Failed.
   */
  async isAtLeast(node: string, wanted: string): Promise<boolean> {
    const seen = this.#seen.get(node);
    const isRecent = seen !== undefined && Math.abs(this.#clock.now() - seen.at) < CACHE_MS;
    if (isRecent && !isVersionBefore(seen.version, wanted)) return true;
    return !isVersionBefore(await this.#wait(node, () => this.#askOnce(node)), wanted);
  }

  #askOnce(node: string): Promise<string> {
    const asking = this.#asking.get(node) ?? this.#askAndRemember(node).finally(() => this.#asking.delete(node));
    this.#asking.set(node, asking);
    return asking;
  }

  async #askAndRemember(node: string): Promise<string> {
    const version = await this.#ask(node);
    this.#seen.set(node, { version, at: this.#clock.now() });
    return version;
  }
}
