import type { Clock } from '../core/clock.ts';
import type { Notice } from '../core/schedule.ts';
import type { Store } from '../core/store.ts';
import { clock, duration } from '../core/text/format.ts';

const SIGN_EVERY = 60_000;
/** Cut off for longer, a run begins nothing more, milliseconds: people have gone on by hand since, and nobody saw the rest coming. */
const LONG = 3_600_000;

/** A shorter gap is a restart, and monitoring catches up by itself. Milliseconds. */
const WORTH_TELLING = 5 * 60_000;

/** While nobody led for long. */
export interface Absence {
  /** When somebody led again, epoch milliseconds. */
  readonly until: number;
  readonly ms: number;
}

/** A time in which nothing was monitored. Nobody could be told then: every message goes through the store. Epoch milliseconds. */
export interface Gap {
  readonly from: number;
  readonly until: number;
  readonly cause: 'stopped' | 'crashed' | 'stalled';
}

/** Tells a restart from a long absence: whoever leads leaves a sign in the store every minute and when it stops. */
export class Alive {
  readonly #store: Pick<Store, 'setting' | 'saveSetting'>;
  readonly #clock: Clock;
  #signed = Number.NEGATIVE_INFINITY;
  #ticked: { readonly at: number; readonly steady: number } | undefined;

  constructor(store: Pick<Store, 'setting' | 'saveSetting'>, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** The last long absence, kept for the starts after it: an outage often ends in several. Ask once, before the first `sign`. */
  async absence(): Promise<Absence | undefined> {
    const until = this.#clock.now();
    const last = Number(await this.#store.setting('alive'));
    if (last > 0 && until - last > LONG)
      await this.#store.saveSetting('absence', JSON.stringify({ until, ms: until - last } satisfies Absence));
    const kept = await this.#store.setting('absence');
    return kept === undefined ? undefined : (JSON.parse(kept) as Absence);
  }

  /**
   * The time since somebody last monitored, if that is long. A start that fails does not end it, so it is kept until
   * {@link started}. Ask once, before the first `sign`.
   */
  async gapBeforeStart(): Promise<Gap | undefined> {
    const until = this.#clock.now();
    const kept = await this.#store.setting('gap');
    const { from, cause } = kept ? (JSON.parse(kept) as Omit<Gap, 'until'>) : await this.#lastEnd();
    if (from > 0) await this.#store.saveSetting('gap', JSON.stringify({ from, cause }));
    await this.#store.saveSetting('leading', 'yes');
    return from > 0 && until - from > WORTH_TELLING ? { from, until, cause } : undefined;
  }

  async #lastEnd(): Promise<Omit<Gap, 'until'>> {
    const from = Number(await this.#store.setting('alive'));
    return { from, cause: (await this.#store.setting('leading')) === 'yes' ? 'crashed' : 'stopped' };
  }

  async started(): Promise<void> {
    await this.#store.saveSetting('gap', '');
  }

  /**
   * The time since the last call, if that is long: the process was paused, or waited for its store. A clock that was
   * set forward is no such time.
   */
  standstill(): Gap | undefined {
    const [until, steady] = [this.#clock.now(), performance.now()];
    const last = this.#ticked;
    this.#ticked = { at: until, steady };
    if (!last || Math.min(until - last.at, steady - last.steady) <= WORTH_TELLING) return undefined;
    return { from: last.at, until, cause: 'stalled' };
  }

  async signOff(): Promise<void> {
    await this.sign(0);
    await this.#store.saveSetting('leading', 'no');
  }

  async sign(every = SIGN_EVERY): Promise<void> {
    const now = this.#clock.now();
    if (Math.abs(now - this.#signed) < every) return;
    this.#signed = now;
    await this.#store.saveSetting('alive', String(now));
  }
}

export function gapNotice(cluster: string, { from, until, cause }: Gap, zone: string): Notice {
  const began = clock(from / 1000, zone, until);
  const ended = clock(until / 1000, zone, until);
  const what = {
    stopped: `Bascule was stopped at ${began}, and runs again since ${ended}.`,
    crashed: `Bascule ended without being stopped at about ${began}, and runs again since ${ended}.`,
    stalled: `Bascule stood still from ${began} to ${ended}: it was paused, or waited for its store.`,
  };
  return {
    key: `gap/${from}`,
    card: {
      title: `NOT monitored for ${duration(Math.round((until - from) / 60_000) * 60)}: cluster ${cluster}`,
      tone: cause === 'stopped' ? 'plain' : 'warning',
      lines: [
        what[cause],
        'What failed and recovered in between may never be posted.',
        ...(cause === 'crashed' ? ['Next: ask an admin to read the cause in the bot’s log, such as a full disk.'] : []),
      ],
    },
  };
}
