import { DAY, HOUR, MINUTE, toSeconds } from '../../../../src/core/basics/time-units.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { ChatUser } from '../chat-user.ts';
import type { OracleReport } from '../oracle.ts';
import { BEGINNING } from '../story-world.ts';
import { allIsMended, ordinaryDayBegins, troubleBegins } from './events.ts';
import { GroundTruth } from './ground-truth.ts';
import { COMMANDS, type Command, Oracle } from './oracle.ts';
import type { Scenario } from './scenario.ts';
import { HangingWorld } from './world.ts';

/** Times are epoch seconds. The troubles begin on the third day, after two good nights. */
export const FIRST_MIDNIGHT = toSeconds(BEGINNING) - (toSeconds(BEGINNING) % DAY);
export const TROUBLES_AT = FIRST_MIDNIGHT + 2 * DAY + 14 * HOUR;
const BACKUPS = HOUR;
const REPORT = 8 * HOUR;
const ARRIVALS = { first: -10 * MINUTE, 'an hour later': HOUR, 'next morning': 17 * HOUR };

/** The clock stops at these times of each day, since a bot that had slept through them would judge by old answers. */
export const DAILY_STOPS = [BACKUPS, REPORT - 2 * MINUTE, REPORT];
/** By then a trouble of the day, or one of the first night, has made its outcome bad. */
const TURNING_POINTS = [TROUBLES_AT + 70 * MINUTE, TROUBLES_AT + 13 * HOUR + 15 * MINUTE];
/** After a start or a guest's stop, the bot needs a few looks in a row. */
const CLOSE_LOOKS = [MINUTE, MINUTE, MINUTE];
const LONGEST_PAUSE = 5 * HOUR;
const SHORTEST_PAUSE = 2 * MINUTE;

export const nextTimeOfDay = (time: number, after: number) => after + DAY - ((after - time) % DAY);

/** What people do at set times, whatever goes wrong meanwhile. */
export interface Routine {
  readonly nextStop: number;
  doWhatIsDue(): Promise<void>;
}

/** Polls are what a story costs. So the bot looks seldom, and more often the nearer a deadline of the oracle is. */
export class Story {
  readonly oracle: Oracle;
  readonly #world: HangingWorld;
  readonly #truth: GroundTruth;
  readonly #user: ChatUser;
  readonly #routine: Routine | undefined;
  /** The bad outcomes that somebody has already looked up. */
  readonly #askedAbout = new Set<string>();
  readonly #seenDown = new Set<string>();
  #closeLooks: number[] = [];

  constructor(world: HangingWorld, user = new ChatUser(world), routine?: Routine) {
    this.#routine = routine;
    this.#world = world;
    this.#truth = new GroundTruth(world);
    this.#user = user;
    this.oracle = new Oracle(world, this.#truth);
  }

  async play(): Promise<void> {
    const world = this.#world;
    const { troubles, botComes, botRestarts, calm } = world.scenario;
    const arrival = TROUBLES_AT + ARRIVALS[botComes];
    await this.#livesUntil(Math.min(arrival, TROUBLES_AT));
    if (botComes === 'first') await this.#botStarts();
    await this.#livesUntil(TROUBLES_AT);
    await ordinaryDayBegins(world);
    for (const trouble of troubles) await troubleBegins(world, trouble);
    this.#truth.record();
    this.#closeLooks = [10, ...CLOSE_LOOKS];
    await this.#livesUntil(arrival);
    if (!world.hasBot) await this.#botStarts();

    await this.#livesUntil(nextTimeOfDay(REPORT, TROUBLES_AT) + MINUTE);
    if (botRestarts) {
      await world.killBot();
      await this.#botStarts();
    }
    // A card that was true when it was posted may have aged since.
    await this.#livesUntil(world.now() + LONGEST_PAUSE);
    const end = TROUBLES_AT + 2 * DAY;
    for (let next = this.#nextDeadline(); next < end; next = this.#nextDeadline()) await this.#livesUntil(next);

    if (!calm) {
      await this.#asks((vouchesFor) => this.oracle.badFacts.some(vouchesFor));
      await allIsMended(world);
      this.#truth.record();
      await this.#step(world.now() + MINUTE);
      await this.#livesUntil(nextTimeOfDay(BACKUPS, world.now()) + HOUR + 5 * MINUTE);
      await this.#step(world.now() + 10 * MINUTE);
    }
    this.oracle.checkAllIsWell(await this.#asks(() => true));
  }

  #nextDeadline(): number {
    return Math.min(...this.oracle.deadlines.filter((at) => at > this.#world.now()));
  }

  async #botStarts(): Promise<void> {
    if (!this.#world.hasBot) await this.#world.startBot();
    this.oracle.botHasStarted();
    await this.#step(this.#world.now());
    this.#closeLooks = [...CLOSE_LOOKS];
  }

  async #livesUntil(end: number): Promise<void> {
    const { now } = this.#world;
    while (now() < end) {
      const stops = [
        ...DAILY_STOPS.map((time) => nextTimeOfDay(time, now())),
        ...TURNING_POINTS.filter((at) => at > now()),
        this.#routine?.nextStop ?? end,
      ];
      await this.#step(Math.min(end, ...stops, now() + this.#pause()));
    }
  }

  #pause(): number {
    const world = this.#world;
    if (!world.hasBot) return DAY;
    const close = this.#closeLooks.shift();
    if (close !== undefined) return close;
    const left = this.#nextDeadline() - world.now();
    return Math.min(LONGEST_PAUSE, left, Math.max(SHORTEST_PAUSE, Math.ceil(left / 3)));
  }

  async #step(at: number): Promise<void> {
    const world = this.#world;
    await world.jumpTo(at);
    await this.#routine?.doWhatIsDue();
    this.#truth.record();
    if (!world.hasBot) return;
    await world.botLooks();
    this.oracle.readChannel();

    for (const { question, subject } of this.#truth.facts) {
      if (question !== 'guest' || this.#seenDown.has(subject)) continue;
      this.#seenDown.add(subject);
      this.#closeLooks = [...CLOSE_LOOKS];
    }
    const fresh = this.oracle.badFacts.filter(({ question }) => !this.#askedAbout.has(question));
    for (const { question } of fresh) this.#askedAbout.add(question);
    await this.#asks((vouchesFor) => fresh.some(vouchesFor));
  }

  async #asks(isWanted: (vouchesFor: (typeof COMMANDS)[Command]) => boolean): Promise<Map<Command, Card>> {
    const answers = new Map<Command, Card>();
    const { ha, jobs } = this.#world.simulator.world.state;
    const isUnused: Partial<Record<Command, boolean>> = {
      'ha list': ha.resources.size === 0,
      'replication list': jobs.size === 0,
    };
    for (const command of Object.keys(COMMANDS) as Command[]) {
      if (!isWanted(COMMANDS[command]) || isUnused[command]) continue;
      const { card } = await this.#user.types(command);
      this.oracle.readAnswer(command, card);
      answers.set(command, card);
    }
    return answers;
  }
}

export async function playHangs(scenario: Scenario): Promise<OracleReport> {
  const world = await HangingWorld.open(scenario);
  try {
    const story = new Story(world);
    await story.play();
    return story.oracle;
  } finally {
    if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
    await world.close();
  }
}
