import type { Clock } from '../../src/core/clock.ts';

/** Milliseconds. Long enough for the looks of one command. */
const KEPT = 30_000;

/** Which version of the program each node has, without one more call to the node before each look. */
export class ProgramVersions {
  readonly #ask: (node: string) => Promise<string>;
  readonly #clock: Clock;
  readonly #seen = new Map<string, { readonly version: string; readonly at: number }>();
  readonly #asking = new Map<string, Promise<string>>();

  constructor(ask: (node: string) => Promise<string>, clock: Clock) {
    this.#ask = ask;
    this.#clock = clock;
  }

  /** Only a yes comes from memory: whoever was told to update the program tries again at once. Throws Failed. */
  async isAtLeast(node: string, wanted: string): Promise<boolean> {
    const seen = this.#seen.get(node);
    const isRecent = seen !== undefined && Math.abs(this.#clock.now() - seen.at) < KEPT;
    if (isRecent && !isBefore(seen.version, wanted)) return true;
    return !isBefore(await this.#askOnce(node), wanted);
  }

  #askOnce(node: string): Promise<string> {
    const asking = this.#asking.get(node) ?? this.#remembered(node).finally(() => this.#asking.delete(node));
    this.#asking.set(node, asking);
    return asking;
  }

  async #remembered(node: string): Promise<string> {
    const version = await this.#ask(node);
    this.#seen.set(node, { version, at: this.#clock.now() });
    return version;
  }
}

function isBefore(version: string, other: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const [otherMajor = 0, otherMinor = 0] = other.split('.').map(Number);
  return major === otherMajor ? minor < otherMinor : major < otherMajor;
}
