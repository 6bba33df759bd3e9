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

/** Tells a restart from a long absence: whoever leads leaves a sign in the store every minute and when it stops. */
export class Alive {
  readonly #store: Pick<Store, 'setting' | 'saveSetting'>;
  readonly #clock: Clock;
  #signed = Number.NEGATIVE_INFINITY;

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

  /** The gap after a leader that ended without a stop. It could tell nobody: every message goes through the store. Ask once, before the first `sign`. */
  async afterCrash(): Promise<Absence | undefined> {
    const until = this.#clock.now();
    const ms = until - Number(await this.#store.setting('alive'));
    const hasCrashed = (await this.#store.setting('leading')) === 'yes';
    await this.#store.saveSetting('leading', 'yes');
    return hasCrashed && ms > WORTH_TELLING ? { until, ms } : undefined;
  }

  async signOff(): Promise<void> {
    await this.sign(0);
    await this.#store.saveSetting('leading', 'no');
  }

  async sign(every = SIGN_EVERY): Promise<void> {
    const now = this.#clock.now();
    if (now - this.#signed < every) return;
    this.#signed = now;
    await this.#store.saveSetting('alive', String(now));
  }
}

export function gapNotice(cluster: string, { ms, until }: Absence, zone: string): Notice {
  const [from, to] = [until - ms, until].map((at) => clock(at / 1000, zone, until));
  return {
    key: `gap/${until - ms}`,
    card: {
      title: `NOT monitored for ${duration(Math.round(ms / 60_000) * 60)}: cluster ${cluster}`,
      tone: 'warning',
      lines: [
        `Bascule ended without being stopped at about ${from}, and runs again since ${to}.`,
        'What failed and recovered in between may never be posted.',
        'Next: ask an admin to read the cause in the bot’s log, such as a full disk.',
      ],
    },
  };
}
