import type { Config } from '../config/schema.ts';
import { DAY, HOUR, toMs } from '../core/basics/time-units.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { Clock } from '../core/clock.ts';
import type { Store } from '../core/store/store.ts';
import type { Outbox } from '../messages/outbox.ts';
import { noticePlaces, placeKey } from '../messages/places.ts';
import { type RoundupPart, threadRoundupCard, weeklyRoundupCard } from './roundup-card.ts';

export interface RoundupsParts {
  readonly config: Config;
  readonly store: Pick<Store, 'message' | 'setting' | 'saveSetting' | 'forgetSetting'>;
  readonly outbox: Pick<Outbox, 'show' | 'firstTryResult'>;
  readonly clock: Pick<Clock, 'now'>;
}

/** `roundup` is the key of the message that the notice belongs to. That of a notice which stands alone is its own. */
type StoredPart = RoundupPart & { readonly roundup?: string };

/** A notice that is new or has changed, by the key of its message. */
interface Waiting {
  readonly key: string;
  readonly roundup?: string;
  readonly isWeekly?: boolean;
}

/** The weekly lists of one morning share a card, although they are due at different hours. */
const SAME_MORNING_MS = toMs(3 * HOUR);
/** People meet the bot in its first hour, and hear what is wrong. Weekly lists come after that. */
const FIRST_HOUR_MS = toMs(HOUR);
/** A roundup that has not changed for this long is edited no more. Alerts are kept as long. */
const KEPT_MS = toMs(90 * DAY);

const FIRST_ROUND = 'roundups/since';
const WAITING = 'roundups/waiting';
const CHANGED = 'roundups/changed';
const partSetting = (key: string) => `roundups/part/${key}`;
const membersSetting = (roundup: string) => `roundups/members/${roundup}`;
const weeklySetting = (place: ChatPlace) => `roundups/weekly/${placeKey(place)}`;

/**
 * What a schedule finds in several clusters in one round becomes one message in each channel: a roundup. Weekly lists
 * stand on it in short, and other notices go to its thread as they are. A schedule forgets a notice that it has handed
 * over, so each step here is stored, and may be repeated after a crash.
 */
export class Roundups {
  readonly #parts: RoundupsParts;
  /** What the store has, once it was read. */
  #waiting: readonly Waiting[] | undefined;
  #firstRoundAt: number | undefined;

  constructor(parts: RoundupsParts) {
    this.#parts = parts;
  }

  /** Takes the message of a notice. If other clusters could have the same to say, it waits for {@link post}. */
  async take(key: string, part: RoundupPart): Promise<void> {
    const { outbox, store } = this.#parts;
    const before = await this.#load<StoredPart>(partSetting(key));
    if (!before && (!this.#isShared(part.place) || (await store.message(key))))
      return outbox.show(key, part.place, part.card);
    const roundup = before?.roundup;
    const isWeekly = part.inShort !== undefined;
    const waiting = await this.#loadWaiting();
    if (!waiting.some((other) => other.key === key)) await this.#saveWaiting([...waiting, { key, roundup, isWeekly }]);
    await this.#save(partSetting(key), { ...part, roundup });
  }

  /** Posts and edits what has waited. Notices for a thread wait on until the roundup above it has arrived. */
  async post(): Promise<void> {
    const isFirstHour = await this.#isFirstHour();
    const waiting = await this.#loadWaiting();
    const left = waiting.filter(({ isWeekly }) => isWeekly && isFirstHour);
    if (left.length === waiting.length) return;
    const ready = await this.#assignRoundups(waiting.filter((entry) => !left.includes(entry)));
    await this.#saveWaiting([...left, ...ready]);
    for (const [roundup = '', entries] of Map.groupBy(ready, (entry) => entry.roundup)) {
      const keys = entries.map(({ key }) => key);
      if (keys.includes(roundup)) await this.#showAlone(roundup);
      else if (!(await this.#showRoundup(roundup, keys))) left.push(...entries);
    }
    await this.#saveWaiting(left);
    await this.#forgetOld();
  }

  async #isFirstHour(): Promise<boolean> {
    const now = this.#parts.clock.now();
    this.#firstRoundAt ??= await this.#load<number>(FIRST_ROUND);
    if (this.#firstRoundAt === undefined) await this.#save(FIRST_ROUND, now);
    this.#firstRoundAt ??= now;
    // A clock that was set back must not make this last longer.
    return Math.abs(now - this.#firstRoundAt) < FIRST_HOUR_MS;
  }

  #isShared(place: ChatPlace): boolean {
    const { config } = this.#parts;
    const postsHere = (cluster: string) => noticePlaces(config, cluster).map(placeKey).includes(placeKey(place));
    return Object.keys(config.clusters).filter(postsHere).length > 1;
  }

  async #assignRoundups(waiting: readonly Waiting[]): Promise<readonly Waiting[]> {
    const assigned = waiting.filter(({ roundup }) => roundup !== undefined);
    const parts = await this.#loadParts(waiting.filter(({ roundup }) => roundup === undefined).map(({ key }) => key));
    const subjectOf = ({ place, inShort, schedule }: RoundupPart) => `${placeKey(place)} ${inShort ? '' : schedule}`;
    for (const [first, ...others] of Map.groupBy(parts, subjectOf).values()) {
      if (!first) continue;
      let roundup: string | undefined;
      if (first.inShort) roundup = await this.#weeklyRoundup(first.place, `roundup/${first.key}`);
      else if (others.some(({ cluster }) => cluster !== first.cluster)) roundup = `roundup/${first.key}`;
      assigned.push(...[first, ...others].map(({ key }) => ({ key, roundup: roundup ?? key })));
    }
    return assigned;
  }

  /** Returns the roundup of this morning's weekly lists, or else the new one. */
  async #weeklyRoundup(place: ChatPlace, newRoundup: string): Promise<string> {
    const at = this.#parts.clock.now();
    const last = await this.#load<{ roundup: string; at: number }>(weeklySetting(place));
    const roundup = last && Math.abs(at - last.at) < SAME_MORNING_MS ? last.roundup : newRoundup;
    await this.#save(weeklySetting(place), { roundup, at });
    return roundup;
  }

  /** From then on its own message is edited. */
  async #showAlone(key: string): Promise<void> {
    const part = await this.#load<StoredPart>(partSetting(key));
    if (part) await this.#parts.outbox.show(key, part.place, part.card);
    await this.#parts.store.forgetSetting(partSetting(key));
  }

  /** Returns false while the notices still wait for its thread. */
  async #showRoundup(roundup: string, changedKeys: readonly string[]): Promise<boolean> {
    const { outbox, store } = this.#parts;
    const keys = [...new Set([...((await this.#load<string[]>(membersSetting(roundup))) ?? []), ...changedKeys])];
    await this.#noteChange(roundup);
    await this.#save(membersSetting(roundup), keys);
    const parts = await this.#loadParts(keys);
    for (const { key, ...part } of parts) if (!part.roundup) await this.#save(partSetting(key), { ...part, roundup });
    const [first] = parts;
    if (!first) return true;
    const isNew = !(await store.message(roundup));
    const head = first.inShort ? weeklyRoundupCard(parts) : threadRoundupCard(parts);
    await outbox.show(roundup, first.place, head);
    if (first.inShort) return true;

    if (isNew) await outbox.firstTryResult(roundup);
    const posted = (await store.message(roundup))?.posted;
    if (!posted) return false;
    // A roundup that was given up has no id, and so no thread.
    if (posted.message === '') return true;
    const thread = { ...first.place, thread: posted.thread ?? posted.message };
    for (const { key, card } of parts)
      if (changedKeys.includes(key)) await outbox.show(key, thread, { ...card, threadName: head.title });
    return true;
  }

  /** The day is enough, so that a roundup which waits for its thread is not noted again at every tick. */
  async #noteChange(roundup: string): Promise<void> {
    const now = this.#parts.clock.now();
    const changedAt = (await this.#load<Record<string, number>>(CHANGED)) ?? {};
    if (now - (changedAt[roundup] ?? 0) > toMs(DAY)) await this.#save(CHANGED, { ...changedAt, [roundup]: now });
  }

  async #forgetOld(): Promise<void> {
    const { clock, store } = this.#parts;
    const all = Object.entries((await this.#load<Record<string, number>>(CHANGED)) ?? {});
    const old = all.filter(([, changedAt]) => clock.now() - changedAt > KEPT_MS);
    for (const [roundup] of old) {
      const keys = (await this.#load<string[]>(membersSetting(roundup))) ?? [];
      for (const key of keys) await store.forgetSetting(partSetting(key));
      await store.forgetSetting(membersSetting(roundup));
    }
    if (old.length > 0) await this.#save(CHANGED, Object.fromEntries(all.filter((entry) => !old.includes(entry))));
  }

  async #loadParts(keys: readonly string[]): Promise<readonly (StoredPart & { readonly key: string })[]> {
    const parts = [];
    for (const key of keys) {
      const part = await this.#load<StoredPart>(partSetting(key));
      if (part) parts.push({ ...part, key });
    }
    return parts;
  }

  async #loadWaiting(): Promise<readonly Waiting[]> {
    this.#waiting ??= (await this.#load<Waiting[]>(WAITING)) ?? [];
    return this.#waiting;
  }

  async #saveWaiting(waiting: readonly Waiting[]): Promise<void> {
    if (JSON.stringify(waiting) !== JSON.stringify(this.#waiting)) await this.#save(WAITING, waiting);
    this.#waiting = waiting;
  }

  async #load<T>(setting: string): Promise<T | undefined> {
    const text = await this.#parts.store.setting(setting);
    return text === undefined ? undefined : (JSON.parse(text) as T);
  }

  #save(setting: string, value: unknown): Promise<void> {
    return this.#parts.store.saveSetting(setting, JSON.stringify(value));
  }
}
