import { HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import type { Tone } from '../../../../src/core/chat/card.ts';
import { isReminderKey } from '../../../../src/messages/keys.ts';
import { listen } from '../../../support/platforms/loopback.ts';
import { ChatUser } from '../chat-user.ts';
import { clusterOfSite } from '../habits/sites.ts';
import { scenarioOf as siteOf } from '../hangs/scenario.ts';
import { FIRST_MIDNIGHT } from '../hangs/story.ts';
import { HangingWorld } from '../hangs/world.ts';
import { type Fault, faultsOf, type Verdict, verdictOf } from './ground-truth.ts';
import { coursesOf, type Scenario, type Step } from './scenario.ts';

/** Plays a story with its exception. Where something must be told, the same story without one says how soon. */

type WayToTell = 'mention' | 'page' | 'line about a shutdown' | 'mention of restarted guests';

/** What reached people first in each way, and how many minutes after the event of its step. */
type Heard = Map<WayToTell, { readonly minute: number; readonly title: string }>;

const SUMMARIES = ['alert list', 'cluster status', 'node list'] as const;
/** The time that somebody gets to set an exception. It passes in both stories, so that their looks fall together. */
const MINUTES_TO_DECLARE = 1;

class Story {
  readonly world: HangingWorld;
  readonly #scenario: Scenario;
  readonly #user: ChatUser;
  readonly #pages: string[];
  /** How many minutes after its event the last step first had something that is always told. */
  alwaysToldSince: number | undefined;
  #messagesRead = 0;
  /** When the next step begins, in epoch seconds. */
  #cursor: number;

  constructor(world: HangingWorld, scenario: Scenario, pages: string[]) {
    this.world = world;
    this.#scenario = scenario;
    this.#user = new ChatUser(world);
    this.#pages = pages;
    this.#cursor = world.now();
  }

  async takes({ name, event, looks }: Step): Promise<Heard> {
    const { world } = this;
    const heard: Heard = new Map();
    await world.jumpTo(this.#cursor);
    // A real bot has looked seconds ago, and so it knows when an absence began.
    await this.#botLooks();
    await this.#read();
    world.tell(`TRUTH ${name}`);
    await event?.(world);
    await world.settles();
    const begunAt = world.now();
    this.alwaysToldSince = undefined;
    for (const minute of looks) {
      await world.jumpTo(begunAt + minute * MINUTE);
      await this.#botLooks();
      if (faultsOf(world).some(({ isAlwaysTold }) => isAlwaysTold)) this.alwaysToldSince ??= minute;
      for (const [way, title] of await this.#read()) if (!heard.has(way)) heard.set(way, { minute, title });
    }
    this.#cursor = world.now() + MINUTES_TO_DECLARE * MINUTE;
    return heard;
  }

  async #botLooks(): Promise<void> {
    await this.world.botLooks();
    await this.world.running.bot.pagers.pass();
  }

  async #read(): Promise<[WayToTell, string][]> {
    const { channel, running } = this.world;
    const fresh = channel.messages.slice(this.#messagesRead).filter(({ key }) => !isReminderKey(key));
    this.#messagesRead = channel.messages.length;
    const told = this.#pages.splice(0).map((title): [WayToTell, string] => ['page', title]);
    for (const { key, card, hasMentioned } of fresh) {
      const [about, id = ''] = key.split('/');
      if (about === 'shutdown') told.push(['line about a shutdown', card.title]);
      if (about !== 'incident' || !hasMentioned) continue;
      const isOfRestarts = (await running.store.incident(id))?.news.every(({ kind }) => kind === 'guest-restarted');
      told.push([isOfRestarts ? 'mention of restarted guests' : 'mention', card.title]);
    }
    return told;
  }

  /** Sets the exception with one command, or with one press of the button on the worst alert. */
  async declares(): Promise<void> {
    const { way, problem } = this.#scenario;
    const end = way.endsWith('an end') || way === 'a maintenance window' ? '14d' : '';
    const { request, card } = way.startsWith('the button')
      ? await this.#pressesButton({ reason: 'known', for: end, regular: way.endsWith('regular') ? 'yes' : '' })
      : await this.#user.types(`alert silence ${problem.subject!} reason:known ${end && `for:${end}`}`);
    if (request?.state !== 'done') throw new Error(`the exception was not set: ${card.title}`);
  }

  async #pressesButton(answers: Record<string, string>) {
    const { card } = await this.#user.types('alert list');
    const buttons = await this.#user.buttonsOn(
      this.world.channel.messages.filter(({ key }) => key.startsWith('answer/')).slice(-1),
    );
    const button = buttons.find(({ label }) => label.includes('This is expected'));
    if (!button) throw new Error(`no button on: ${card.title}`);
    return this.#user.presses(button, answers);
  }

  async tones(): Promise<Map<(typeof SUMMARIES)[number], Tone>> {
    const tones = new Map<(typeof SUMMARIES)[number], Tone>();
    for (const command of SUMMARIES) tones.set(command, (await this.#user.types(command)).card.tone);
    return tones;
  }
}

async function withStory<T>(scenario: Scenario, play: (story: Story) => Promise<T>): Promise<T> {
  const { problem, nodes, seed } = scenario;
  const pages: string[] = [];
  const pager = await listen(({ body }) => {
    const { state, title } = JSON.parse(String(body));
    if (state === 'alerting') pages.push(title);
    return { status: 200, text: '' };
  });
  const site = { ...siteOf(seed), calm: undefined, isOnServer: false, serverSchedule: '01:00' as const };
  site.pve = problem.pve ?? site.pve;
  const cluster = clusterOfSite({ name: '', nodes, habits: [] }, site);
  problem.equip?.(cluster);
  const world = await HangingWorld.open(site, cluster, `http://127.0.0.1:${pager.port}`);
  try {
    await problem.prepare?.(world);
    world.simulator.backups.addRunOfEachJob(FIRST_MIDNIGHT + HOUR);
    await world.jumpTo(world.now());
    await world.startBot();
    const story = new Story(world, scenario, pages);
    await story.takes({ name: 'all is well', looks: [1, 2, 35] });
    return await play(story);
  } finally {
    if (process.env['BASCULE_STORY']) console.log(world.transcript.join('\n'));
    await world.close();
    await pager.close();
  }
}

interface Judged {
  readonly step: Step;
  readonly faults: readonly Fault[];
  readonly verdict: Verdict;
  readonly heard: Heard;
}

/** The exception has nothing more to hold back once something must be told, so the story ends there. */
async function playWithException(story: Story, scenario: Scenario, steps: readonly Step[]) {
  const { way, problem, nodes } = scenario;
  const judged: Judged[] = [];
  let seen: readonly Fault[] | undefined;
  let hasEnded = false;
  if (way === 'a maintenance window') {
    await story.declares();
    seen = [];
  }
  for (const step of steps) {
    const heard = await story.takes(step);
    const faults = faultsOf(story.world);
    if (step === steps[0]) {
      const open = await story.world.running.store.incidents({ states: ['open'] });
      const kinds = open.flatMap(({ news }) => news.map(({ kind }) => kind));
      if (faults.length === 0 || !kinds.includes(problem.raises[nodes]!))
        throw new Error(`the problem has raised ${kinds.join() || 'no alert'}, with ${faults.length} faults`);
    }
    if (!seen) {
      await story.declares();
      seen = faults;
      continue;
    }
    const { isMuchLonger = false } = step;
    const verdict = verdictOf({ way, subject: problem.subject, seen, faults, hasEnded, isMuchLonger });
    // Only its return shows that a node has lost power and not its line, so the bot says what became of its guests.
    if (way !== 'a maintenance window' && faults.length === 0 && seen.some(({ diedWithGuests }) => diedWithGuests))
      heard.delete('mention of restarted guests');
    judged.push({ step, faults, verdict, heard });
    hasEnded ||= faults.length === 0;
    if (verdict !== 'quiet') break;
  }
  return { judged, alwaysToldSince: story.alwaysToldSince, tones: await story.tones() };
}

/** Resolves the verdict on the last step, and what the bot has done wrong. */
export async function playExceptions(scenario: Scenario): Promise<{ verdict: Verdict; violations: string[] }> {
  const { problem, way, next } = scenario;
  const steps = [{ name: problem.name, event: problem.begin, looks: problem.looks }, ...coursesOf(problem)[next]!];
  const {
    judged,
    alwaysToldSince = 0,
    tones,
  } = await withStory(scenario, (story) => playWithException(story, scenario, steps));
  const { step, faults, verdict, heard } = judged.at(-1)!;

  const violations = judged
    .filter((one) => one.verdict === 'quiet')
    .flatMap((one) => [...one.heard].map(([how, { title }]) => `"${one.step.name}" costs a ${how}: ${title}`));
  const green = SUMMARIES.filter((command) => tones.get(command) === 'good');
  if (tones.get('alert list') === 'bad') violations.push(...green.map((one) => `${one} is green beside an open error`));
  if (way === 'a maintenance window' && faults.length > 0)
    violations.push(...green.filter((one) => one !== 'node list').map((one) => `${one} is green in a window`));
  if (verdict === 'quiet' || verdict === 'either') return { verdict, violations };

  const wrong = faults.map(({ name }) => name).join(', ');
  if (green.includes('alert list')) violations.push(`alert list is green, although ${wrong}`);
  const without = await withStory(scenario, async (story) => {
    for (const earlier of steps.slice(0, steps.indexOf(step))) await story.takes(earlier);
    return story.takes(step);
  });
  if (without.size === 0) violations.push(`nobody is told even without the exception, although ${wrong}`);
  for (const [how, { minute, title }] of without) {
    // The exception may explain the shutdown itself, and a node's absence until HA has moved its guest.
    if (how === 'line about a shutdown' && without.size > 1) continue;
    const due = verdict === 'told' ? Math.max(minute, alwaysToldSince) : step.looks.at(-1)!;
    if ((heard.get(how)?.minute ?? Number.POSITIVE_INFINITY) > due)
      violations.push(`no ${how} within ${due} min, although ${wrong}. Without the exception: ${title}`);
  }
  return { verdict, violations };
}
