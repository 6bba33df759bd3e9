import { HOUR, MINUTE, toMs } from '../core/basics/time-units.ts';
import type { Clock, ClockCheck, ClockOffset } from '../core/clock.ts';
import type { NodeClocks } from './node-clocks.ts';

/** A smaller jump or difference ends nothing much before its time. */
const TOLERANCE_MS = toMs(5 * MINUTE);
/** Nodes that share a poor time server may be some minutes off together. A mistaken time zone costs an hour. */
const FAR_AHEAD_MS = toMs(HOUR) - TOLERANCE_MS;
/** While no node answers, they are asked as often as monitoring polls, so that the time is right when they return. */
const RETRY_MS = toMs(10);
const RECHECK_MS = toMs(MINUTE);

/** Returns the offset on which more than half of the nodes agree, if there is one. */
export function offsetOfMajority(offsets: readonly ClockOffset[], toleranceMs: number): number | undefined {
  const median = offsets.map(({ ms }) => ms).sort((a, b) => a - b)[Math.floor(offsets.length / 2)] ?? 0;
  const agreeing = offsets.filter(({ ms }) => Math.abs(ms - median) <= toleranceMs);
  return agreeing.length > offsets.length / 2 ? median : undefined;
}

/**
 * The machine's time, checked against the nodes. Everything that expires goes by this clock, so a jump is not followed
 * until the nodes were asked. If they contradict it, the bot goes by their time until the machine is right again.
 */
export class CheckedClock implements Clock, ClockCheck {
  readonly check: ClockCheck = this;
  readonly #machine: Clock;
  readonly #monotonicMs: () => number;
  readonly #readNodes: () => Promise<NodeClocks>;
  /** The machine's time minus the monotonic time. It changes when the machine's clock is set, or after a suspend. */
  #originMs: number;
  #correctionMs = 0;
  /** The sum of the jumps about which the nodes are being asked. It is undefined when there are none. */
  #heldMs: number | undefined;
  #jumps = 0;
  /** What is known of the machine's clock. It is `suspect` once it has left a time that the nodes had confirmed. */
  #standing: 'unchecked' | 'confirmed' | 'suspect' | 'disputed' = 'unchecked';
  #comparing: Promise<NodeClocks> | undefined;
  /** A monotonic time. */
  #recheckAt = 0;

  /** `readNodes` gives the nodes' offsets from this very clock. */
  constructor(machine: Clock, readNodes: () => Promise<NodeClocks>, monotonicMs = () => performance.now()) {
    this.#machine = machine;
    this.#readNodes = readNodes;
    this.#monotonicMs = monotonicMs;
    this.#originMs = machine.now() - monotonicMs();
  }

  readonly now = (): number => this.#readMachine() + this.#aheadOfMachineMs();

  readonly wait = async (ms: number, signal?: AbortSignal): Promise<void> => {
    await this.#machine.wait(ms, signal);
    if (signal?.aborted) return;
    if (this.isInDoubt() && this.#monotonicMs() >= this.#recheckAt) void this.compare();
    await this.settled();
  };

  isInDoubt(): boolean {
    this.#readMachine();
    return this.#standing !== 'confirmed';
  }

  async settled(): Promise<void> {
    this.#readMachine();
    if (this.#heldMs !== undefined) await this.#comparing;
  }

  async agreesWithNodes(): Promise<boolean> {
    const nodesMs = offsetOfMajority((await this.compare()) ?? [], TOLERANCE_MS);
    if (nodesMs === undefined) return !this.isInDoubt();
    return Math.abs(nodesMs - this.#aheadOfMachineMs()) <= TOLERANCE_MS;
  }

  compare(): Promise<NodeClocks> {
    // Asking reads this clock, so it must not begin before the promise is kept.
    this.#comparing ??= Promise.resolve().then(() => this.#askNodes());
    return this.#comparing;
  }

  #aheadOfMachineMs(): number {
    return Math.round(this.#correctionMs - (this.#heldMs ?? 0));
  }

  #readMachine(): number {
    const now = this.#machine.now();
    const jumpMs = now - this.#monotonicMs() - this.#originMs;
    this.#originMs += jumpMs;
    if (Math.abs(jumpMs) <= TOLERANCE_MS) return now;
    this.#heldMs = (this.#heldMs ?? 0) + jumpMs;
    this.#jumps += 1;
    if (this.#standing === 'confirmed') this.#standing = 'suspect';
    void this.compare();
    return now;
  }

  async #askNodes(): Promise<NodeClocks> {
    this.#readMachine();
    const jumpsBefore = this.#jumps;
    const answers = await this.#readNodes();
    this.#readMachine();
    // Answers from before a suspend say nothing about the time after it.
    if (answers && this.#jumps !== jumpsBefore) return this.#askNodes();
    const offsets = answers?.map(({ node, ms }) => ({ node, ms: ms + this.#aheadOfMachineMs() }));
    if (offsets) this.#judge(offsets);
    // Without a witness the jump is followed, since it may be the one that has set the machine right.
    else if (this.#heldMs !== undefined) this.#correctionMs = 0;
    this.#heldMs = undefined;
    this.#comparing = undefined;
    this.#recheckAt = this.#monotonicMs() + (offsets ? RECHECK_MS : RETRY_MS);
    return offsets;
  }

  #judge(offsets: readonly ClockOffset[]): void {
    // A token that may read no clock leaves only the machine's.
    const nodesMs = offsets.length === 0 ? 0 : offsetOfMajority(offsets, TOLERANCE_MS);
    if (nodesMs !== undefined && Math.abs(nodesMs) <= TOLERANCE_MS) {
      this.#standing = 'confirmed';
      this.#correctionMs = 0;
      return;
    }
    // At a start nobody has seen which clock left the others. Only an earlier time is taken then, since it ends nothing.
    const startsFarAhead = this.#standing === 'unchecked' && offsets.length > 1 && (nodesMs ?? 0) < -FAR_AHEAD_MS;
    if (this.#standing !== 'suspect' && !startsFarAhead) {
      this.#standing = 'disputed';
      return;
    }
    this.#standing = 'suspect';
    // Nodes tell whole seconds, so the time runs on evenly for as long as they agree with it.
    const soFarMs = this.#aheadOfMachineMs();
    if (nodesMs !== undefined) this.#correctionMs = Math.abs(nodesMs - soFarMs) <= TOLERANCE_MS ? soFarMs : nodesMs;
    else this.#correctionMs = offsets.some(({ ms }) => Math.abs(ms - soFarMs) <= TOLERANCE_MS) ? soFarMs : 0;
  }
}
