import { EXPECTED_LABEL, REGULAR_LABEL } from '../../../../src/core/alerts/expected-offer.ts';
import { DAY, HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { listen } from '../../../support/platforms/loopback.ts';
import { type Message, textOf } from '../channel.ts';
import { ChatUser } from '../chat-user.ts';
import type { Scenario } from '../hangs/scenario.ts';
import { DAILY_STOPS, FIRST_MIDNIGHT, nextTimeOfDay, type Routine } from '../hangs/story.ts';
import { HangingWorld } from '../hangs/world.ts';
import { timeOfDay } from '../story-world.ts';
import { type Act, type Habit, SERVER_SLEEPS_BY_DAY } from './habits.ts';
import { clusterOfSite, type Site } from './sites.ts';

/** The bot looks so many minutes after people have done something, and otherwise seldom. */
const LOOKS_AFTER = [3, 8, 18, 70];
const LONGEST_PAUSE = 6 * HOUR;

const isAlarming = ({ card }: Message) => card.tone === 'warning' || card.tone === 'bad';

/** People who keep their habits, press the button on the first alert about each, and complain about any other noise. */
export class Team implements Routine {
  readonly complaints: string[] = [];
  readonly declared = new Set<Habit>();
  readonly world: HangingWorld;
  readonly user: ChatUser;
  reports = 0;
  readonly #habits: readonly Habit[];
  readonly #unreadPages: string[];
  readonly #read = new Set<Message>();
  readonly #acts: Act[];
  readonly #leftForMorning = new Map<Habit, Message>();
  #looks: number[] = [];
  #fault: { readonly title: RegExp; alerts: number; mentions: number; pages: number } | undefined;

  constructor(world: HangingWorld, habits: readonly Habit[], pages: string[]) {
    this.world = world;
    this.user = new ChatUser(world);
    this.#habits = habits;
    this.#unreadPages = pages;
    this.#acts = habits.flatMap((habit) => habit.begin(world)).sort((a, b) => a.at - b.at);
  }

  get nextStop(): number {
    return Math.min(...this.#acts.map(({ at }) => at), ...this.#looks.filter((at) => at > this.world.now()));
  }

  async doWhatIsDue(): Promise<void> {
    const { world } = this;
    while (this.#acts[0] && this.#acts[0].at <= world.now()) {
      // A real bot has looked seconds ago, and so it knows when an absence began.
      await world.botLooks();
      await this.#acts.shift()?.run();
      await world.settles();
      this.#looks = LOOKS_AFTER.map((minutes) => world.now() + minutes * MINUTE);
    }
  }

  /** `end` is in epoch seconds. */
  async livesUntil(end: number): Promise<void> {
    const { world } = this;
    while (world.now() < end) {
      const stops = DAILY_STOPS.map((time) => nextTimeOfDay(time, world.now()));
      await world.jumpTo(Math.min(end, this.nextStop, world.now() + LONGEST_PAUSE, ...stops));
      await this.doWhatIsDue();
      await world.botLooks();
      await this.#readChannel();
    }
  }

  /** Counts the alerts and pages about a real fault meanwhile. People do not complain about those. */
  async hears(title: RegExp, story: () => Promise<void>) {
    const fault = { title, alerts: 0, mentions: 0, pages: 0 };
    this.#fault = fault;
    await story();
    this.#fault = undefined;
    return fault;
  }

  #readPages(): void {
    for (const title of this.#unreadPages.splice(0))
      if (this.#fault?.title.test(title)) this.#fault.pages++;
      else if (!this.#undeclaredHabitOf(title)) this.#complain(`a page: ${title}`);
  }

  async #readChannel(): Promise<void> {
    this.#readPages();
    for (const message of this.world.channel.messages.filter((one) => !this.#read.has(one))) {
      const isReport = message.key.startsWith('digest/');
      // The end of a request notifies the person who asked for it.
      const isCall = message.hasMentioned && !message.key.startsWith('card/');
      const isNoise = isCall || (message.key.startsWith('incident/') && isAlarming(message));
      // A notice stays unread, since an edit may turn it into a warning.
      if (isReport || isNoise) this.#read.add(message);
      if (isReport) await this.#readReport(message);
      else if (isNoise) await this.#answer(message);
    }
  }

  async #readReport({ card, hasMentioned }: Message): Promise<void> {
    this.reports++;
    for (const [habit, alert] of this.#leftForMorning) await this.#declare(habit, alert);
    this.#leftForMorning.clear();
    // An empty node that was shut down is not posted, so people first read of it here.
    const habit = card.title.endsWith(': 1 open problem') && this.#undeclaredHabitOf(textOf(card).split('\n')[1] ?? '');
    if (habit) {
      await this.user.types('alert list');
      return this.#declare(habit, this.world.channel.messages.at(-1)!);
    }
    if (card.tone !== 'good' || hasMentioned) this.#complain(`a report that is not green: ${card.title}`);
    for (const { inReports, name } of this.declared)
      if (inReports?.test(textOf(card)) === false) this.#complain(`a report that leaves out "${name}"`);
  }

  async #answer(message: Message): Promise<void> {
    const { title } = message.card;
    if (this.#fault?.title.test(title)) {
      if (message.isAlert) this.#fault.alerts++;
      if (message.hasMentioned) this.#fault.mentions++;
      return;
    }
    const habit = this.#undeclaredHabitOf(title);
    if (!habit) return this.#complain(`${message.hasMentioned ? 'a mention' : 'an alert'}: ${title}`);
    if (!habit.isDeclaredAfterwards) return this.#declare(habit, message);
    if (!this.#leftForMorning.has(habit)) this.#leftForMorning.set(habit, message);
    else if (message.isAlert) this.#complain(`a second alert: ${title}`);
  }

  async #declare(habit: Habit, message: Message): Promise<void> {
    const { title } = message.card;
    const button = (await this.user.buttonsOn([message])).find(({ label }) =>
      [EXPECTED_LABEL, REGULAR_LABEL].includes(label),
    );
    if (!button) return this.#complain(`no button on: ${title}`);
    const { request, card } = await this.user.presses(button, {
      reason: habit.name,
      regular: habit.isRegular ? 'yes' : '',
    });
    if (request?.state !== 'done') this.#complain(`a declaration that failed: ${card.title}`);
    // The first alert's page may still be on its way.
    await this.world.passes(10);
    this.#readPages();
    this.declared.add(habit);
  }

  #undeclaredHabitOf(title: string): Habit | undefined {
    return this.#habits.find((habit) => !this.declared.has(habit) && habit.alert?.test(title));
  }

  #complain(about: string): void {
    const now = this.world.now();
    this.complaints.push(`day ${Math.floor((now - FIRST_MIDNIGHT) / DAY)} ${timeOfDay(now)} ${about}`);
    this.world.tell(`VIOLATION ${about}`);
  }
}

/** Starts the bot on a healthy site whose habits are about to begin. */
export async function withTeam(site: Site, wanted: Scenario, play: (team: Team) => Promise<void>): Promise<void> {
  const isOnServer = site.habits.includes(SERVER_SLEEPS_BY_DAY);
  const scenario: Scenario = { ...wanted, isOnServer, serverSchedule: '01:00', botComes: 'first' };
  const pages: string[] = [];
  const pager = await listen(({ body }) => {
    const { state, title } = JSON.parse(String(body));
    if (state !== 'ok') pages.push(title);
    return { status: 200, text: '' };
  });
  const world = await HangingWorld.open(
    scenario,
    clusterOfSite(site, scenario),
    `http://127.0.0.1:${pager.port}`,
    'setUp' in site,
  );
  try {
    await site.setUp?.(world);
    const team = new Team(world, site.habits, pages);
    world.simulator.backups.addRunOfEachJob(FIRST_MIDNIGHT + HOUR);
    await world.jumpTo(world.now());
    await world.startBot();
    for (const minutes of [1, 1, 1, 35]) await team.livesUntil(world.now() + minutes * MINUTE);
    await play(team);
  } finally {
    if (process.env['BASCULE_STORY']) console.log([site.name, ...world.transcript].join('\n'));
    await world.close();
    await pager.close();
  }
}
