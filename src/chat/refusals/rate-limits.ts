import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Config } from '../../config/schema.ts';
import { MINUTE, toMs, toSeconds } from '../../core/basics/time-units.ts';
import type { Clock } from '../../core/clock.ts';
import { type Failure, failure } from '../../core/failure.ts';

export type RateLimitKind = 'commands' | 'clicks' | 'completions';

/** Changes to one guest are counted within this time. */
const GUEST_WINDOW_MS = toMs(10 * MINUTE);
/** Beyond this number the oldest buckets are dropped. Those that are full again hold no information and go first. */
const MAX_BUCKETS = 5000;

/** A token bucket, which refills evenly over its window. */
interface Bucket {
  readonly tokens: number;
  readonly updatedAt: number;
  /**
   * Refusals since `windowStartedAt`. A success does not reset them: in a lasting flood one gets through now and then,
   * and the next refusal is no news.
   */
  readonly refusals: number;
  readonly windowStartedAt: number;
}

/** A refusal because a limit is exceeded. */
export interface RateLimitRefusal {
  readonly failure: Failure;
  /** Only the first refusal of a window is worth a line in the log and the audit. */
  readonly isFirst: boolean;
  /** Whether the person gets a reply. After as many refusals as the limit allows uses, they get none. */
  readonly shouldReply: boolean;
}

/**
 * Limits how much one person may ask for: a stolen chat account must not slow down those who would stop it. Each person
 * has one bucket for each kind, so that clicks (deny, cancel) still count when their commands have run out.
 */
export class RateLimits {
  readonly #limits: Config['limits'];
  readonly #clock: Clock;
  readonly #buckets = new Map<string, Bucket>();

  constructor(limits: Config['limits'], clock: Clock) {
    this.#limits = limits;
    this.#clock = clock;
  }

  /** Counts one command, click or completion. Returns the refusal if it is one too many. */
  countUse(person: string, kind: RateLimitKind): RateLimitRefusal | undefined {
    const limit = this.#limits[kind];
    return this.#take(`${kind} ${person}`, limit, toMs(MINUTE), (wait) => ({
      what: `Too many ${kind} from your account: wait ${wait}`,
      why: `The limit is ${limit} a minute, so this one was ignored`,
      next: 'if it was not you, call an admin now: somebody else uses your account',
    }));
  }

  /** Counts one change that a person asks of a guest. It does not limit what others ask of that guest. */
  countGuestChange(person: string, cluster: string, vmid: number): RateLimitRefusal | undefined {
    const limit = this.#limits.changesPerGuest;
    return this.#take(`guest ${cluster} ${vmid} ${person}`, limit, GUEST_WINDOW_MS, (wait) => ({
      what: `Not planned: too many changes to guest ${vmid}, wait ${wait}`,
      why: `You asked for more than ${limit} within ten minutes`,
      next: 'ask somebody else to check this guest',
    }));
  }

  #take(
    key: string,
    limit: number,
    windowMs: number,
    describeRefusal: (wait: string) => Pick<Failure, 'what' | 'why' | 'next'>,
  ): RateLimitRefusal | undefined {
    const now = this.#clock.now();
    const previous = this.#buckets.get(key) ?? { tokens: limit, updatedAt: now, refusals: 0, windowStartedAt: now };
    const refill = (Math.max(0, now - previous.updatedAt) * limit) / windowMs;
    let tokens = Math.min(limit, previous.tokens + refill);
    let { refusals, windowStartedAt } = previous;
    if (Math.abs(now - windowStartedAt) >= windowMs) {
      refusals = 0;
      windowStartedAt = now;
    }
    const isAllowed = tokens >= 1;
    if (isAllowed) tokens -= 1;
    else refusals += 1;
    // Deleting moves the key to the end of the map, so that the oldest buckets come first.
    this.#buckets.delete(key);
    this.#buckets.set(key, { tokens, updatedAt: now, refusals, windowStartedAt });
    this.#dropOldBuckets(now);
    if (isAllowed) return undefined;
    const waitSeconds = Math.ceil(toSeconds(((1 - tokens) * windowMs) / limit));
    return {
      failure: failure('conflict', describeRefusal(`${waitSeconds} s`)),
      isFirst: refusals === 1,
      shouldReply: refusals <= limit,
    };
  }

  #dropOldBuckets(now: number): void {
    for (const [key, { updatedAt }] of this.#buckets) {
      if (this.#buckets.size <= MAX_BUCKETS && now - updatedAt < GUEST_WINDOW_MS) return;
      this.#buckets.delete(key);
    }
  }
}

/**
 * Lets in one caller for each turn of the event loop. When thirty people press enter at once, all that has arrived is
 * acknowledged before the next command gets to work. Without this, the last of them would wait for the journal writes
 * of all others, and platforms allow three seconds for an acknowledgement.
 */
export class EventLoopQueue {
  #last: Promise<unknown> = Promise.resolve();

  enter(): Promise<unknown> {
    this.#last = this.#last.then(() => nextTurn());
    return this.#last;
  }
}
