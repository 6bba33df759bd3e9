import { HOUR, MINUTE, toMs } from '../core/basics/time-units.ts';
import type { Clock } from '../core/clock.ts';
import { readJsonSetting } from '../core/store/json-setting.ts';
import type { Store } from '../core/store/store.ts';

const SIGN_EVERY_MS = toMs(MINUTE);
/** After a longer absence a run begins nothing more: people have gone on by hand since, and nobody expects the rest. */
const LONG_ABSENCE_MS = toMs(HOUR);
/** A shorter gap is a restart, after which monitoring catches up by itself. */
const REPORTED_GAP_MS = toMs(5 * MINUTE);

/** A long time in which no bot was the leader. It is stored as JSON. */
export interface BotAbsence {
  /** When a bot led again, in epoch milliseconds. */
  readonly until: number;
  /** How long it lasted. */
  readonly ms: number;
}

/** The last long gap stays stored for later starts, since an outage often ends in several. */
export const readAbsence = (store: Pick<Store, 'setting'>) => readJsonSetting<BotAbsence>(store, 'absence');

/**
 * A time in which nothing was monitored, in epoch milliseconds. Nobody could be notified then, since every message goes
 * through the store.
 */
export interface GapInMonitoring {
  readonly from: number;
  readonly until: number;
  readonly cause: 'stopped' | 'crashed' | 'stalled';
  /** A cluster or a channel could not be read, so the store may be an older copy. */
  readonly isStoreUnchecked?: boolean;
}

/** Tells a restart from a long absence. The leader writes a sign of life to the store every minute and when it stops. */
export class DowntimeTracker {
  readonly #store: Pick<Store, 'setting' | 'saveSetting'>;
  readonly #clock: Clock;
  #signedAt = Number.NEGATIVE_INFINITY;
  #lastTick: { readonly at: number; readonly monotonicMs: number } | undefined;

  constructor(store: Pick<Store, 'setting' | 'saveSetting'>, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /**
   * Resolves the time since a bot last monitored, if that is long. A start that fails does not end the gap, so it stays
   * stored until {@link started}. Ask once, before the first sign of life is written.
   */
  async gapBeforeStart(): Promise<GapInMonitoring | undefined> {
    const until = this.#clock.now();
    const { from, cause } = await this.#gapBeginning();
    if (from > 0) await this.#store.saveSetting('open-gap', JSON.stringify({ from, cause }));
    if (from > 0 && until - from > LONG_ABSENCE_MS)
      await this.#store.saveSetting('absence', JSON.stringify({ until, ms: until - from } satisfies BotAbsence));
    await this.#store.saveSetting('leading', 'yes');
    if (from > 0 && until - from > REPORTED_GAP_MS) return { from, until, cause };
    return undefined;
  }

  /** A store that was copied from a running bot looks the same as one whose bot has crashed. */
  async hasCrashed(): Promise<boolean> {
    return (await this.#gapBeginning()).cause === 'crashed';
  }

  async #gapBeginning(): Promise<Omit<GapInMonitoring, 'until'>> {
    const stored = await this.#store.setting('open-gap');
    if (stored) return JSON.parse(stored) as Omit<GapInMonitoring, 'until'>;
    const from = Number(await this.#store.setting('alive'));
    const neverSignedOff = (await this.#store.setting('leading')) === 'yes';
    return { from, cause: neverSignedOff ? 'crashed' : 'stopped' };
  }

  /** It is undefined if no bot has ever led with this store. */
  async lastSignOfLife(): Promise<number | undefined> {
    return Number(await this.#store.setting('alive')) || undefined;
  }

  async started(): Promise<void> {
    await this.#store.saveSetting('open-gap', '');
  }

  /**
   * Returns the time since the last call, if that is long: the process was paused, or waited for its store. The monotonic
   * clock must agree, since a clock that was set forward is no gap.
   */
  gapSinceLastTick(): GapInMonitoring | undefined {
    const until = this.#clock.now();
    const monotonicMs = performance.now();
    const last = this.#lastTick;
    this.#lastTick = { at: until, monotonicMs };
    if (!last || Math.min(until - last.at, monotonicMs - last.monotonicMs) <= REPORTED_GAP_MS) return undefined;
    return { from: last.at, until, cause: 'stalled' };
  }

  async signOff(): Promise<void> {
    await this.writeSignOfLife(0);
    await this.#store.saveSetting('leading', 'no');
  }

  /** Writes a sign of life, unless the last one is younger than `everyMs`. */
  async writeSignOfLife(everyMs = SIGN_EVERY_MS): Promise<void> {
    const now = this.#clock.now();
    if (Math.abs(now - this.#signedAt) < everyMs) return;
    this.#signedAt = now;
    await this.#store.saveSetting('alive', String(now));
  }
}
