import { z } from 'zod';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { hasElapsed } from '../../../src/core/clock.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { receiveLock } from '../../../src/core/plans/lock-names.ts';
import { OPEN_REQUEST_STATES } from '../../../src/core/plans/request.ts';

/** As stored: for each key the time of the last attempt in epoch milliseconds, or -1 once nothing waits there. */
const storedAttempts = z.record(z.string(), z.number());
const STORED_AS_SETTLED = -1;

const LONGEST_PAUSE_MS = toMs(5 * MINUTE);

/** Keeps when the bot last asked for the end of a receive. A key names an alert, an outage, or a guest of an outage. */
export class ReceiveAttempts {
  readonly #context: ScheduleContext;
  /** The locks of the requests that are open. */
  readonly #locks: readonly string[];
  readonly #triedAt = new Map<string, number>();
  readonly #settled = new Set<string>();
  #hasChanged = false;

  /** What is no longer current is forgotten. */
  static async recall(context: ScheduleContext, isCurrent: (key: string) => boolean): Promise<ReceiveAttempts> {
    const stored = (await context.recall(storedAttempts)) ?? {};
    const locks = (await context.requests(OPEN_REQUEST_STATES)).flatMap(({ plan }) => plan.locks);
    const attempts = new ReceiveAttempts(context, locks);
    for (const [key, value] of Object.entries(stored)) {
      if (!isCurrent(key)) attempts.#hasChanged = true;
      else if (value === STORED_AS_SETTLED) attempts.#settled.add(key);
      else attempts.#triedAt.set(key, value);
    }
    return attempts;
  }

  private constructor(context: ScheduleContext, locks: readonly string[]) {
    this.#context = context;
    this.#locks = locks;
  }

  isSettled(key: string): boolean {
    return this.#settled.has(key);
  }

  wasTried(key: string): boolean {
    return this.#triedAt.has(key);
  }

  /** `since` is when the receive could first be ended. */
  isDue(key: string, vmid: number, since: number): boolean {
    const { clock, cluster } = this.#context;
    if (this.isSettled(key) || this.#locks.includes(receiveLock(cluster, vmid))) return false;
    const lastAt = this.#triedAt.get(key);
    if (lastAt === undefined) return true;
    // The pauses double, so that a lasting refusal does not fill the audit log.
    return hasElapsed(Math.min(lastAt - since, LONGEST_PAUSE_MS), lastAt, clock.now());
  }

  async end(key: string, vmid: number, { nowOrNever = false } = {}): Promise<void> {
    await this.#context.requestCommand('replication abort', { vmid: String(vmid) }, { nowOrNever });
    this.#triedAt.set(key, this.#context.clock.now());
    this.#hasChanged = true;
  }

  settle(key: string): void {
    this.#triedAt.delete(key);
    this.#settled.add(key);
    this.#hasChanged = true;
  }

  async remember(): Promise<void> {
    if (!this.#hasChanged) return;
    const settled = [...this.#settled].map((key) => [key, STORED_AS_SETTLED] as const);
    await this.#context.remember(Object.fromEntries([...this.#triedAt, ...settled]));
  }
}
