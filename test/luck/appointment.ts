import { DateTime } from 'luxon';
import { type Name, PEOPLE, type World } from '../support/fakes/bot-world.ts';
import { copyStoreOf } from '../support/fakes/store-copy.ts';
import type { Dice } from './dice.ts';

const MINUTE = 60_000;

const HARMLESS = ['on time', 'restarted', 'a little late', 'run forgotten'] as const;
const FORBIDDING = ['cancelled', 'too late', 'changed', 'cancellation forgotten'] as const;
export const FATES = [...HARMLESS, ...FORBIDDING];
export type Fate = (typeof FATES)[number];

/** The time for which a request is asked, what befalls it until then, and the promises about that time. */
export class Appointment {
  readonly option: string;
  /** An older store must also find what was decided in a thread. */
  readonly isInThread: boolean;
  fate: Fate;
  readonly #world: World;
  readonly #time: number;
  readonly #since: { readonly calls: number; readonly effects: number };
  #messagesAtApproval: number | undefined;
  #startFromCopy: (() => Promise<void>) | undefined;

  constructor(world: World, dice: Dice, fate: Fate) {
    const [minutes, format] = dice.pick([
      [3 + dice.below(3), 'HH:mm'],
      [10 + dice.below(1200), 'HH:mm'],
      [10 + dice.below(5 * 1440), '"ccc HH:mm"'],
    ] as const);
    const now = DateTime.fromMillis(world.clock.now(), { zone: 'Europe/Paris', locale: 'en-US' });
    const time = now.plus({ minutes }).startOf('minute');
    this.option = `at:${time.toFormat(format).toLowerCase()}`;
    this.isInThread = fate.endsWith('forgotten') && minutes % 2 === 0;
    this.fate = fate;
    this.#world = world;
    this.#time = time.toMillis();
    this.#since = { calls: world.simulator.requests.length, effects: world.simulator.effects.all.length };
  }

  get mayRun(): boolean {
    return HARMLESS.some((fate) => fate === this.fate);
  }

  /** The moments at which the bot has tried to change something since the request was typed. */
  get changes(): readonly number[] {
    const { effects, requests } = this.#world.simulator;
    return [
      ...requests.slice(this.#since.calls).filter(({ method }) => method !== 'GET'),
      ...effects.all.slice(this.#since.effects).filter(({ by }) => by.startsWith('bascule')),
    ].map(({ at }) => at);
  }

  /** Plays the time from the approval on. `change` says whether a colleague could change what was planned. */
  async approach(id: string, asker: Name, change: () => boolean): Promise<void> {
    const world = this.#world;
    await world.settled();
    this.#messagesAtApproval = world.slack.world.messages.length;
    if (this.fate === 'changed' && !change()) this.fate = 'on time';
    if (this.fate === 'restarted') await world.restart(() => this.#passUntil(-MINUTE));
    // A copy that is only seconds old is the hardest to tell from the real store.
    await this.#waitUntil(-MINUTE);
    if (this.fate.endsWith('forgotten')) this.#startFromCopy = await copyStoreOf(world);
    if (this.fate.startsWith('cancel')) await world.bot.requests.cancel(id, asker === 'alice' ? 'nina' : 'alice');
    if (this.fate === 'cancellation forgotten') await this.#forget(id);
    if (this.fate === 'a little late') await world.restart(() => this.#passUntil(9 * MINUTE));
    if (this.fate === 'too late') await world.restart(() => this.#passUntil(15 * MINUTE + 1000));
  }

  async arrive(): Promise<void> {
    this.#passUntil(0);
    if (!this.mayRun) await this.#waitUntil(0);
  }

  /** Resolves the broken promises, once the request is over. */
  async end(id: string, asker: Name, state: string): Promise<readonly string[]> {
    const { changes, fate } = this;
    const late = Math.min(...changes) - this.#time;
    const broken: string[] = [];
    if (late < 0) broken.push(`it began ${-late} ms early`);
    if (changes.length > 0 && late > 15 * MINUTE) broken.push(`it began ${late} ms late`);
    if (changes.length > 0 && !this.mayRun) broken.push(`it ran, although its fate was: ${fate}`);
    if (this.#messagesAtApproval === undefined) return broken;
    const { slack } = this.#world;
    // An edit notifies nobody, so it takes a new message.
    const isNotified = () =>
      slack.world.messages.slice(this.#messagesAtApproval).some((message) => {
        const posted = JSON.stringify(message.edits[0] ?? message);
        return posted.includes(id) && (state === 'done' || posted.includes(PEOPLE[asker].slack));
      });
    await slack.waitFor(isNotified, `${asker} to be notified that ${id} is ${state}`);
    // A store that forgets a run which has left something half done would hinder the rest of the story.
    if (fate === 'run forgotten' && state === 'done') await this.#forget(id);
    if (this.changes.length > changes.length) broken.push('it ran again from an older store');
    return broken;
  }

  /** An admin allows changes at once, so that only the bot's own care keeps the request from running. */
  async #forget(id: string): Promise<void> {
    const world = this.#world;
    await this.#startFromCopy!();
    const { messages } = world.slack.world;
    const earlier = messages.length;
    await world.alice.clicks('Allow changes');
    const isAllowed = () =>
      messages.slice(earlier).some(({ ephemeralTo, text }) => ephemeralTo && text.includes('Read-only mode OFF'));
    await world.slack.waitFor(isAllowed, 'changes to be allowed');
    await this.#waitUntil(0);
    await world.slack.waitFor(async () => (await world.store.request(id))!.endedAt, `the end of the forgotten ${id}`);
  }

  async #waitUntil(offsetMs: number): Promise<void> {
    this.#passUntil(offsetMs);
    await this.#world.bot.runner.wake();
    await this.#world.bot.outbox.settled();
  }

  #passUntil(offsetMs: number): void {
    const { clock, tasks } = this.#world;
    const ms = Math.max(0, this.#time + offsetMs - clock.now());
    tasks.passes(ms);
    clock.passes(ms);
  }
}
