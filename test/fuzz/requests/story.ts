import { loadCommands } from '../../../src/app.ts';
import type { Command } from '../../../src/core/commands/command.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../src/core/store/store.ts';
import { requestCardKey } from '../../../src/messages/keys.ts';
import { Interrupted } from '../../../src/runs/abort-signal.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { PendingCalls } from '../outages/pending-calls.ts';
import { AccessRemoval, REMOVAL, readmitEverybody } from './access-removal.ts';
import { type Asked, ChatUsers, inLine, USERS } from './chat-users.ts';
import { changeInProxmox } from './colleague.ts';
import { someCommand } from './commands.ts';
import { type ExpectedChange, tagsOf } from './expected-changes.ts';
import { Invariants, type StartedRun } from './invariants.ts';
import { type RandomRequest, randomRequest } from './random-requests.ts';
import type { ScheduledRun } from './scheduled-run.ts';
import { SeededRandom } from './seeded-random.ts';
import { SequenceChecker } from './sequence-checker.ts';
import { openFuzzWorld } from './world.ts';

/**
 * Three people type random commands into a whole bot and give each request just the approvals that it asks for, while
 * answers get lost, tasks and nodes die, and backup jobs and replication run. Between any two steps of a run a node may
 * fail or return, a backup begin, or a colleague change a guest. The invariants are checked after each command.
 * Its nodes and two guests have names that also occur in the bot's sentences.
 * A seed fixes every choice, but not who wins a race. `BASCULE_STORY=1` prints the story as it goes.
 */

const FAULTS = [
  ...['none', 'none', 'none', 'none', 'none', 'lost answer', 'lost answer', 'lost call'],
  ...['failed task', 'killed task', 'node off', 'node cut off', 'crash', 'restart', 'cancel'],
] as const;
type Fault = (typeof FAULTS)[number];

const UNDER_WAY: readonly string[] = ['approved', 'running', 'undoing'];
const DAY = 86_400;

/** Resolves how many runs began. It throws the first broken invariant, with all that led to it. */
export async function playStory(seed: number, steps: number): Promise<number> {
  const { runs } = await play(seed, async (story) => {
    for (let step = 0; step < steps; step++) await story.step(0.25);
  });
  return runs;
}

/** Plays only the requests of draws.ts, until it has met all these sorts. Resolves those that it never came to. */
export async function playStoryUntil(seed: number, sorts: readonly string[]): Promise<readonly string[]> {
  const met = new Set<string>();
  const missed = () => sorts.filter((sort) => !met.has(sort));
  // Faults wear a cluster out until most requests are refused, so each chapter has a new one.
  for (let chapter = 0; chapter < 15 && missed().length > 0; chapter++)
    await play(seed + 1000 * chapter, async (story) => {
      story.met = met;
      for (let step = 0; step < 20 && missed().length > 0; step++) await story.step(1);
    });
  return missed();
}

async function play(seed: number, steps: (story: Story) => Promise<void>): Promise<Story> {
  const world = await openFuzzWorld();
  const pendingChanges = new PendingCalls(({ method, path }) => method !== 'GET' && path.startsWith('/api2/'));
  const story = new Story(world, await loadCommands(world.config), new SeededRandom(seed), pendingChanges);
  try {
    await world.polls();
    await steps(story);
    await story.end();
    return story;
  } catch (error) {
    throw new Error(`seed ${seed}: ${(error as Error).message}\n\n${story.told.join('\n')}`, { cause: error });
  } finally {
    pendingChanges.close();
    await world.close();
  }
}

class Story {
  readonly told: string[] = [];
  /** The sorts of request that it has come to. */
  met = new Set<string>();
  runs = 0;
  readonly #users: ChatUsers;
  readonly #world: World;
  readonly #commands: readonly Command[];
  readonly #random: SeededRandom;
  readonly #invariants: Invariants;
  readonly #pendingChanges: PendingCalls;
  #hasNodeFailed = false;
  #hasForgotten = false;
  /** How many steps the story itself holds up, while something happens between them. */
  #interludes = 0;
  #lastRun = 'none';
  #checker: SequenceChecker | undefined;

  constructor(world: World, commands: readonly Command[], random: SeededRandom, pendingChanges: PendingCalls) {
    this.#commands = commands;
    this.#pendingChanges = pendingChanges;
    this.#world = world;
    this.#random = random;
    this.#users = new ChatUsers(world, (line) => this.#tell(line));
    this.#invariants = new Invariants(world.simulator);
  }

  async step(shareOfDraws: number): Promise<void> {
    const random = this.#random;
    await readmitEverybody(this.#world);
    await this.#weather();
    this.#users.scrollDown();
    if (random.chance(shareOfDraws * (this.met.has(REMOVAL) ? 0.05 : 0.2))) return this.#playRemoval();
    if (random.chance(shareOfDraws)) return this.#playDraw(randomRequest(this.#world, random, this.met));
    const asked: Asked[] = [];
    for (let left = random.chance(0.15) ? 2 : 1; left > 0; left--)
      asked.push(
        ...(await this.#users.ask(
          random.pick(['alice', ...USERS]),
          someCommand(this.#commands, this.#world.simulator, random, this.#lastRun),
        )),
      );
    if (asked[0]) await this.#run(asked, random.pick(FAULTS), random.below(1000));
  }

  /** Whatever a job was going to delete is deleted by now. */
  async end(): Promise<void> {
    await this.#nodesReturn();
    for (let night = 0; night < 4; night++) await this.#night();
  }

  #tell(line: string): void {
    this.told.push(line);
    if (process.env['BASCULE_STORY']) console.log(line);
  }

  #check(startedRuns: readonly StartedRun[], isCalm: boolean): void {
    const { logged, slack } = this.#world;
    // An older store does not know which reports and alerts went out after it was copied.
    const mayRepeat = (key: string) => this.#hasForgotten && !key.includes(requestCardKey(''));
    const broken = [
      ...this.#invariants.brokenBy(startedRuns, isCalm),
      ...logged.splice(0).filter((line) => /^BROKEN|an error in Bascule|could not be made/.test(line)),
      ...[...slack.postCounts()].flatMap(([key, posts]) =>
        posts > 1 && !mayRepeat(key) ? [`${key} was posted ${posts} times`] : [],
      ),
    ];
    if (broken.length > 0) throw new Error(broken.join('\n'));
  }

  /** What happens between two commands. */
  async #weather(): Promise<void> {
    const { simulator } = this.#world;
    const [random, isWhole] = [this.#random, this.#offNodes().length === 0];
    const [turns, isNight, victim] = [
      random.chance(isWhole ? 0.1 : 0.4),
      random.chance(0.15),
      random.pick(simulator.nodes),
    ];
    if (turns && isWhole) {
      this.#tell(`${victim} loses power`);
      await simulator.unplug(victim);
      await this.#calmsDown();
    } else if (turns) await this.#nodesReturn();
    // An admin clears what a killed task has left.
    for (const guest of simulator.world.state.guests.values())
      if (simulator.world.node(guest.node).powered && guest.lock !== 'create') guest.lock = undefined;
    this.#check([], false);
    if (isNight) await this.#night();
  }

  #offNodes(): readonly string[] {
    const { nodes, world } = this.#world.simulator;
    return nodes.filter((node) => !world.node(node).powered);
  }

  async #nodesReturn(): Promise<void> {
    const off = this.#offNodes();
    if (off.length === 0) return;
    this.#tell(`${off.join(', ')} is back`);
    for (const node of off) await this.#world.simulator.plug(node);
    await this.#calmsDown();
    this.#check([], false);
  }

  async #night(): Promise<void> {
    const { simulator } = this.#world;
    this.#tell('the backup job and replication run');
    this.#pass(20 * 60_000);
    simulator.replicationRound();
    for (const job of simulator.world.state.backupJobs.values()) simulator.backupJobs.runOnAll(job);
    await this.#calmsDown();
    this.#check([], false);
  }

  #pass(ms: number): void {
    this.#world.clock.passes(ms);
    this.#world.tasks.passes(ms);
  }

  /** On a node that boots while it is cut off, `startall` waits for quorum for ever. That must not hold up the clock. */
  #isBusy(): boolean {
    const { nodes, tasks, world } = this.#world.simulator;
    return nodes.some((node) =>
      tasks.of(node).some(({ status, type }) => status === 'running' && (type !== 'startall' || world.quorate(node))),
    );
  }

  /** Until HA has done what it is going to do, and the bot has seen that. */
  async #calmsDown(): Promise<void> {
    const { bot, simulator, slack } = this.#world;
    const { state } = simulator.world;
    const picture = () => JSON.stringify([state.ha.manager.services, [...state.guests.values()]]);
    let rounds = 0;
    // HA can try a move again for ever, so the wait has an end.
    await slack.waitFor(() => {
      if (this.#isBusy() && rounds++ < 40) return false;
      const before = picture();
      for (let round = 0; round < 4; round++) {
        this.#pass(5000);
        simulator.haRound();
      }
      return rounds++ >= 40 || (!this.#isBusy() && picture() === before);
    }, 'a calm cluster');
    await bot.poller.poll('off');
  }

  async #playDraw(draw: RandomRequest): Promise<void> {
    const { scheduled, sorts, text, expected } = draw;
    const random = this.#random;
    const [asked] = await this.#users.ask(random.pick(['alice', ...USERS]), text, scheduled?.isInThread);
    if (!asked) return;
    if (scheduled?.scenario.endsWith('forgotten')) this.#hasForgotten = true;
    const hasTagSpread = this.#spreadTag(text);
    const checker = expected && new SequenceChecker(this.#world.simulator, expected);
    this.#checker = checker;
    const fault = random.chance(0.3) ? 'none' : random.pick(FAULTS);
    const { id, state, startedAt, approvedAt } = await this.#run([asked], fault, random.below(1000), draw);
    const result = startedAt === undefined ? undefined : this.#users.card(id, asked.asker)!.text;
    const broken = [...(checker?.end(result) ?? []), ...((await scheduled?.end(id, asked.asker, state)) ?? [])];
    if (broken.length > 0) throw new Error(broken.join('\n'));
    this.#checker = undefined;

    const begun = checker?.begun.length ?? 0;
    if (state === 'done' && begun === (expected?.vmids.length ?? 0)) for (const sort of sorts) this.met.add(sort);
    if (state === 'done' && hasTagSpread) this.met.add('a tag has spread');
    if (state === 'failed' && begun > 0 && begun < expected!.vmids.length) this.met.add('stopped half way');
    if (scheduled && approvedAt && scheduled.endedAsExpected(state)) this.met.add(scheduled.scenario);
  }

  async #playRemoval(): Promise<void> {
    const random = this.#random;
    const accessRemoval = new AccessRemoval(this.#world, this.#users, random);
    const asked = await accessRemoval.ask();
    const ended = asked && (await this.#run([asked], random.pick(FAULTS), random.below(1000)));
    if (await accessRemoval.end(ended)) this.met.add(REMOVAL);
  }

  /** After the plan is made, a colleague gives its tag to one more guest. */
  #spreadTag(text: string): boolean {
    const { world } = this.#world.simulator;
    const tag = / tag:(\w+)/.exec(text)?.[1];
    const other = [...world.state.guests.values()].find((guest) => tag && !tagsOf(guest).includes(tag));
    if (!other || other.template) return false;
    other.config['tags'] = [...tagsOf(other), tag].join(';');
    world.reports.catchUp();
    this.#invariants.begin();
    return true;
  }

  /** A guest on another node needs other calls than those that were approved. Returns whether that forbids the run. */
  #moveOneOf({ isMet, text, vmids }: ExpectedChange): boolean {
    const { simulator } = this.#world;
    const moved = vmids
      .map((vmid) => simulator.world.guest(vmid)!)
      .findLast((guest) => !isMet(guest) && changeInProxmox(guest, simulator, this.#random, 'moves'));
    if (!moved) return false;
    this.#tell(`  a colleague moves ${moved.vmid}`);
    this.#invariants.noteColleague(moved, 'moves');
    // A removal still runs its approved steps, or any change would be a veto.
    return !text.startsWith('ssh revoke');
  }

  /** Resolves the first request as it has ended. */
  async #run(
    asked: readonly Asked[],
    fault: Fault,
    faultSeed: number,
    { scheduled, expected }: Partial<RandomRequest> = {},
  ): Promise<RequestRecord> {
    const world = this.#world;
    this.#hasNodeFailed = this.#offNodes().length > 0;
    this.#tell(`${asked.map(({ asker, text }) => `${asker}: ${text}`).join(' + ')} [${fault}]`);
    const first = asked[0]!;
    if (scheduled) {
      this.#tell(`  its scenario: ${scheduled.scenario}`);
      await this.#users.agree(first);
      if ((await world.store.request(first.id))!.state === 'approved')
        await scheduled.approach(first.id, first.asker, () => expected !== undefined && this.#moveOneOf(expected));
    }
    const strike = this.#arm(fault, (await world.store.request(first.id))!, faultSeed, scheduled);
    if (scheduled) await scheduled.arrive();
    else for (const one of asked.toReversed()) await this.#users.agree(one);
    const ended = await this.#awaitEnd(asked, strike, scheduled);
    scheduled?.endBackups();
    strike.disarm();
    world.simulator.faults.clear();
    world.simulator.heal();
    for (const { id } of await world.store.requests({ states: ['waiting', 'in-doubt'] }))
      await world.bot.requests.cancel(id, 'alice');
    await this.#calmsDown();
    for (const [n, { state, note }] of ended.entries())
      this.#tell(`  ${state}, approved by [${asked[n]!.approvers}] ${inLine(note)}`);
    await world.bot.outbox.settled();
    const startedRuns = asked
      .filter((_, n) => ended[n]!.startedAt !== undefined)
      .map((one) => ({ ...one, result: this.#users.card(one.id, one.asker)?.text ?? '' }));
    this.#lastRun = first.id;
    this.runs += startedRuns.length;
    this.#check(startedRuns, !this.#hasNodeFailed);
    return ended[0]!;
  }

  /** Faults of the wire hit the call of one step, and the others come with one write of the journal. */
  #arm(fault: Fault, { id, plan }: RequestRecord, faultSeed: number, scheduled?: ScheduledRun): Strike {
    const { bot, simulator } = this.#world;
    const { call } = plan.steps[faultSeed % plan.steps.length]!;
    if (fault === 'lost answer' || fault === 'lost call') {
      const kind = fault === 'lost answer' ? 'lose-answer' : 'drop';
      if ('path' in call) simulator.onRequest({ method: call.method, path: call.path }, { kind });
      if ('verb' in call) simulator.onSsh({ verb: call.verb, mode: 'run' }, { kind });
    }
    if (fault === 'failed task') simulator.onTask({}, { fail: 'disk error' });
    if (fault === 'killed task') simulator.onTask({}, { kill: true });
    const victim = (faultSeed % 3 > 0 && plan.target.node) || simulator.nodes[faultSeed % simulator.nodes.length]!;
    let writes = faultSeed % (2 * plan.steps.length);
    // The number of writes depends on races, so they get a generator of their own.
    const random = new SeededRandom(faultSeed);
    const afterWrite = async (row: StoredStep) => {
      strike.writes++;
      const isBetweenSteps = row.request === id && row.state === 'done' && row.n < plan.steps.length - 1;
      if (isBetweenSteps && random.chance(Math.min(0.4, 3 / plan.steps.length))) {
        this.#interludes++;
        await this.#meanwhile(plan, row.name, random).finally(() => this.#interludes--);
      }
      if (isBetweenSteps) scheduled?.holdUp(this.#checker?.notBegun ?? []);
      if (writes-- !== 0) return;
      if (fault === 'crash') throw new Interrupted('the process is gone');
      if (fault === 'cancel') await bot.requests.cancel(id, 'nina');
      strike.wantsRestart = fault === 'restart';
      if (this.#hasNodeFailed || !fault.startsWith('node')) return;
      this.#hasNodeFailed = true;
      this.#checker?.excuse();
      this.#tell(`  at ${row.name} (${row.state}): ${fault}, ${victim}`);
      if (fault === 'node off') await simulator.unplug(victim);
      else
        simulator.partition(
          [victim],
          simulator.nodes.filter((node) => node !== victim),
        );
    };
    const strike: Strike = {
      writes: 0,
      wantsRestart: false,
      watchJournal: () => {
        const { store } = this.#world;
        const write = store.writeStep;
        store.writeStep = async (row, audit) => {
          scheduled?.noteStep(row);
          await write.call(store, row, audit);
          await afterWrite(row);
        };
        strike.disarm = () => Object.assign(store, { writeStep: write });
      },
      disarm: () => undefined,
    };
    strike.watchJournal();
    return strike;
  }

  /** What happens between two steps of a run. The run's own guests are the likeliest to be changed. */
  async #meanwhile({ guests = [] }: RequestRecord['plan'], step: string, random: SeededRandom): Promise<void> {
    const { simulator } = this.#world;
    const { world } = simulator;
    const isWhole = simulator.nodes.every((node) => world.node(node).powered && !world.node(node).isGoingDown);
    if (isWhole && !this.#hasNodeFailed && random.chance(0.15))
      return this.#nodeCrashes(random.pick(simulator.nodes), step, random.chance(0.5));
    const vmids =
      guests.length > 0 && random.chance(0.8) ? guests.map(({ vmid }) => vmid) : [...world.state.guests.keys()];
    const guest = world.guest(random.pick(vmids));
    const change = guest && changeInProxmox(guest, simulator, random);
    if (!change) return;
    // The colleague took some seconds, in which Proxmox's list of guests has caught up.
    world.reports.catchUp();
    this.#tell(`  after ${step}: a colleague ${change} ${guest.vmid}`);
    this.#invariants.noteColleague(guest, change);
    if (change === 'stops' || change === 'moves') this.#checker?.excuse([guest.vmid]);
  }

  /** Before it returns, a colleague disables the replication of what HA has recovered, as the failover card advises. */
  async #nodeCrashes(node: string, step: string, returns: boolean): Promise<void> {
    const { simulator } = this.#world;
    const { guests, jobs } = simulator.world.state;
    const hosted = [...guests.values()].filter((guest) => guest.node === node);
    this.#hasNodeFailed = true;
    this.#checker?.excuse();
    this.#tell(`  after ${step}: ${node} crashes${returns ? ', and returns' : ''}`);
    await simulator.unplug(node);
    // The story brings a node back between two polls, so only its uptime tells, and not if that was short anyway.
    const wasUpForLong = this.#world.tasks.now() - simulator.world.node(node).bootedAt > DAY * 1000;
    if (!returns || wasUpForLong) this.#invariants.noteCrash();
    if (!returns) return;
    await this.#calmsDown();
    for (const guest of hosted.filter((one) => one.node !== node)) {
      for (const job of jobs.values()) if (job.guest === guest.vmid) job.disable = true;
      this.#invariants.noteColleague(guest, 'disables the replication of');
    }
    await simulator.plug(node);
    // What HA takes back by its own rules is overwritten without the bot.
    await this.#calmsDown();
    for (const { vmid } of hosted.filter((one) => one.node !== node)) this.#invariants.noteNewerCopy(vmid, node);
  }

  /** Time passes faster and faster while nothing works, since a run may wait for hours before it gives up. */
  async #awaitEnd(
    asked: readonly Asked[],
    strike: Strike,
    scheduled?: ScheduledRun,
  ): Promise<readonly RequestRecord[]> {
    const world = this.#world;
    let idle = 0;
    let writes = 0;
    return world.slack.waitFor(
      async () => {
        if (strike.wantsRestart) {
          strike.wantsRestart = false;
          await world.restart();
          strike.watchJournal();
        }
        const requests = await Promise.all(asked.map(async ({ id }) => (await world.store.request(id))!));
        if (requests.every(({ state }) => !UNDER_WAY.includes(state))) return requests;
        const hasBegun = requests.some(({ startedAt }) => startedAt !== undefined);
        if (writes !== strike.writes) [writes, idle] = [strike.writes, 0];
        // An interlude passes time itself. With racing time its few rounds of HA would last for days of monitoring.
        if (this.#interludes > 0) return undefined;
        scheduled?.endBackups(world.clock.now());
        // Racing time would make a bot late that is only busy with its last check.
        if (scheduled?.changes.length === 0) this.#pass(1000);
        // A call that left in time may wait behind dozens of connections, and must not arrive hours later.
        else if (hasBegun && !this.#isBusy() && this.#pendingChanges.count === 0)
          this.#pass(Math.round(1000 * Math.min(1.15 ** idle++, 600)));
        return undefined;
      },
      `the end of ${asked.map(({ text }) => text).join(' and ')}`,
      120_000,
    );
  }
}

interface Strike {
  /** How often the journal was written. */
  writes: number;
  wantsRestart: boolean;
  /** A restarted bot has a new store. Unwatched, its run would seem idle, and time would race while it works. */
  watchJournal(): void;
  disarm(): unknown;
}
