import { join } from 'node:path';
import type { RequestRecord } from '../../src/core/request.ts';
import { Interrupted } from '../../src/runs/interrupted.ts';
import { type Name, OPS, openWorld, PEOPLE, type World } from '../support/fakes/bot-world.ts';
import type { SlackMessage } from '../support/platforms/slack.ts';
import { someCommand } from './commands.ts';
import { Dice } from './dice.ts';
import { type Deed, Promises } from './promises.ts';

/**
 * Three people type random commands into a whole bot and give each request just the approvals that it asks for, while
 * answers get lost, tasks and nodes die, and backup jobs and replication run. The promises are checked after each step.
 * A seed fixes every choice, but not who wins a race. `BASCULE_STORY=1` prints the story as it goes.
 */

const STAFF: readonly Name[] = ['alice', 'oscar', 'nina'];
const FAULTS = [
  ...['none', 'none', 'none', 'none', 'none', 'lost answer', 'lost answer', 'lost call'],
  ...['failed task', 'killed task', 'node off', 'node cut off', 'crash', 'restart', 'cancel'],
] as const;
type Fault = (typeof FAULTS)[number];

const UNDER_WAY: readonly string[] = ['approved', 'running', 'undoing'];
const DAY = 86_400;

/** Resolves how many runs began. It throws the first broken promise, with all that led to it. */
export async function tellStory(seed: number, steps: number): Promise<number> {
  const world = await openWorld({
    ssh: true,
    automations: [],
    simulator: { speed: 1000, taskMs: 5 },
    config: { policy: { directory: join(import.meta.dirname, 'site') } },
  });
  const story = new Story(world, new Dice(seed));
  try {
    await world.polls();
    for (let step = 0; step < steps; step++) await story.step();
    await story.end();
    return story.runs;
  } catch (error) {
    throw new Error(`seed ${seed}: ${(error as Error).message}\n\n${story.told.join('\n')}`, { cause: error });
  } finally {
    await world.close();
  }
}

/** A job that keeps two, guests outside it with older backups, those of a destroyed guest 100, and a second pool. */
function setScene({ simulator, tasks }: World): void {
  const { state, volumes } = simulator.world;
  state.storages.set('tank', { ...state.storages.get('local-zfs')!, id: 'tank' });
  state.backupJobs.get('backup-nightly')!.pruneBackups = { 'keep-last': '2' };
  for (const vmid of [104, 117]) delete state.guests.get(vmid)!.config['protection'];
  for (const [n, vmid] of [100, 100, 110, 110, 110, 115, 120, 120, 120].entries()) {
    const ctime = Math.floor(tasks.now() / 1000) - (n + 1) * 9 * DAY;
    const time = new Date(ctime * 1000).toISOString().slice(0, 19).replaceAll(/[-:]/g, '_').replace('T', '-');
    const volid = `backups:backup/vzdump-lxc-${vmid}-${time}.tar.zst`;
    volumes.push({
      volid,
      storage: 'backups',
      vmid,
      content: 'backup',
      format: 'tar.zst',
      size: 1e8,
      used: 1e8,
      ctime,
    });
  }
}

class Story {
  readonly told: string[] = [];
  runs = 0;
  readonly #world: World;
  readonly #dice: Dice;
  readonly #promises: Promises;
  #hasNodeFailed = false;

  constructor(world: World, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
    setScene(world);
    this.#promises = new Promises(world.simulator);
  }

  async step(): Promise<void> {
    const dice = this.#dice;
    await this.#weather();
    const asked: Asked[] = [];
    for (let left = dice.chance(0.15) ? 2 : 1; left > 0; left--)
      asked.push(...(await this.#ask(dice.pick(['alice', ...STAFF]), someCommand(this.#world.simulator, dice))));
    if (asked[0]) await this.#run(asked, dice.pick(FAULTS), dice.below(1000));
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

  #check(deeds: readonly Deed[], isCalm: boolean): void {
    const { logged, slack } = this.#world;
    const broken = [
      ...this.#promises.brokenBy(deeds, isCalm),
      ...logged.splice(0).filter((line) => /^BROKEN|an error in Bascule|could not be made/.test(line)),
      ...[...slack.postCounts()].flatMap(([key, posts]) => (posts > 1 ? [`${key} was posted ${posts} times`] : [])),
    ];
    if (broken.length > 0) throw new Error(broken.join('\n'));
  }

  /** What happens between two commands. */
  async #weather(): Promise<void> {
    const { simulator } = this.#world;
    const [dice, isWhole] = [this.#dice, this.#offNodes().length === 0];
    const [turns, isNight, victim] = [dice.chance(isWhole ? 0.1 : 0.4), dice.chance(0.15), dice.pick(simulator.nodes)];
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

  #isBusy(): boolean {
    const { nodes, tasks } = this.#world.simulator;
    return nodes.some((node) => tasks.of(node).some(({ status }) => status === 'running'));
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

  #sees(who: Name) {
    const { slack } = this.#world;
    return slack
      .messages(OPS, { as: PEOPLE[who].slack })
      .map((message) => ({ message, text: slack.visibleText(message) }));
  }

  #card(id: string, who: Name) {
    return this.#sees(who).findLast(({ text }) => text.includes(`${id} · `));
  }

  /** Resolves its request, or nothing where it was refused. */
  async #ask(asker: Name, text: string): Promise<readonly Asked[]> {
    const { slack, store } = this.#world;
    const newest = async () => (await store.requests({ limit: 1 }))[0]?.id;
    const [last, old] = [await newest(), new Set(this.#sees(asker).map(({ message }) => message.ts))];
    this.#pass(1000);
    await this.#world[asker].says(text);
    const answer = await slack.waitFor(async () => {
      const id = await newest();
      if (id !== last && id !== undefined) return this.#card(id, asker) && id;
      return this.#sees(asker).find(({ message }) => !old.has(message.ts) && isPrivate(message));
    }, `the answer to ${text}`);
    if (typeof answer !== 'string') {
      this.#tell(`${asker}: ${text} → ${inLine(answer.text)}`);
      return [];
    }
    return [{ id: answer, text, asker, approvers: [], card: this.#card(answer, asker)!.text }];
  }

  async #run(asked: readonly Asked[], fault: Fault, luck: number): Promise<void> {
    const world = this.#world;
    this.#hasNodeFailed = this.#offNodes().length > 0;
    this.#tell(`${asked.map(({ asker, text }) => `${asker}: ${text}`).join(' + ')} [${fault}]`);
    const strike = this.#arm(fault, (await world.store.request(asked[0]!.id))!, luck);
    for (const one of asked.toReversed()) await this.#agree(one);
    const ended = await this.#awaitEnd(asked, strike);
    strike.disarm();
    world.simulator.faults.clear();
    world.simulator.heal();
    for (const { id } of await world.store.requests({ states: ['waiting', 'in-doubt'] }))
      await world.bot.requests.cancel(id, 'alice');
    await this.#calmsDown();
    for (const [n, { state, note }] of ended.entries())
      this.#tell(`  ${state}, approved by [${asked[n]!.approvers}] ${inLine(note)}`);
    const deeds = asked.filter(({ id }) => ended.some((one) => one.id === id && one.startedAt !== undefined));
    this.runs += deeds.length;
    this.#check(deeds, !this.#hasNodeFailed);
  }

  /** Each click is given only while the card asks for it, so the bot alone decides how many it takes. */
  async #agree(asked: Asked): Promise<void> {
    const { slack, store } = this.#world;
    const { id, asker } = asked;
    const clicks = async (who: Name, label: string, click: () => Promise<unknown>) => {
      const card = () => this.#card(id, who)?.text ?? '';
      if ((await store.request(id))!.state !== 'waiting' || !card().includes(`[${label}]`)) return false;
      const old = new Set(this.#sees(who).map(({ message }) => message.ts));
      await click();
      const isRefused = () => this.#sees(who).some(({ message }) => !old.has(message.ts) && isPrivate(message));
      const isCounted = () => new RegExp(`${who} (approved|confirmed)|(approved|confirmed) by .*${who}`).test(card());
      await slack.waitFor(() => isCounted() || isRefused(), `what ${label} does to ${id}`);
      return isCounted();
    };
    const { target } = (await store.request(id))!.plan;
    const own = this.#world[asker];
    for (const label of ['Confirm', 'Run it']) {
      await clicks(asker, label, () => own.clicks(label, this.#card(id, asker)!.message));
      await clicks(asker, `${label}…`, () => own.fills(`${label}…`, { typed: target.id }));
    }
    for (const other of STAFF.filter((name) => name !== asker)) {
      const approves = () => this.#world[other].clicks('Approve', this.#card(id, other)!.message);
      if (await clicks(other, 'Approve', approves)) asked.approvers.push(other);
    }
  }

  /** Faults of the wire hit the call of one step, and the others come with one write of the journal. */
  #arm(fault: Fault, { id, plan }: RequestRecord, luck: number): Strike {
    const { bot, simulator, store } = this.#world;
    const { call } = plan.steps[luck % plan.steps.length]!;
    if (fault === 'lost answer' || fault === 'lost call') {
      const kind = fault === 'lost answer' ? 'lose-answer' : 'drop';
      if ('path' in call) simulator.onRequest({ method: call.method, path: call.path }, { kind });
      if ('verb' in call) simulator.onSsh({ verb: call.verb, mode: 'run' }, { kind });
    }
    if (fault === 'failed task') simulator.onTask({}, { fail: 'disk error' });
    if (fault === 'killed task') simulator.onTask({}, { kill: true });
    const victim = (luck % 3 > 0 && plan.target.node) || simulator.nodes[luck % simulator.nodes.length]!;
    const write = store.writeStep;
    const strike: Strike = { wantsRestart: false, disarm: () => Object.assign(store, { writeStep: write }) };
    let writes = luck % (2 * plan.steps.length);
    store.writeStep = async (row, audit) => {
      await write.call(store, row, audit);
      if (writes-- !== 0) return;
      if (fault === 'crash') throw new Interrupted('the process is gone');
      if (fault === 'cancel') await bot.requests.cancel(id, 'nina');
      strike.wantsRestart = fault === 'restart';
      if (this.#hasNodeFailed || !fault.startsWith('node')) return;
      this.#hasNodeFailed = true;
      if (fault === 'node off') await simulator.unplug(victim);
      else
        simulator.partition(
          [victim],
          simulator.nodes.filter((node) => node !== victim),
        );
    };
    return strike;
  }

  /** Time passes faster and faster while nothing works, since a run may wait for hours before it gives up. */
  async #awaitEnd(asked: readonly Asked[], strike: Strike): Promise<readonly RequestRecord[]> {
    const world = this.#world;
    let idle = 0;
    return world.slack.waitFor(
      async () => {
        if (strike.wantsRestart) {
          strike.wantsRestart = false;
          await world.restart();
        }
        const requests = await Promise.all(asked.map(async ({ id }) => (await world.store.request(id))!));
        if (requests.every(({ state }) => !UNDER_WAY.includes(state))) return requests;
        const hasBegun = requests.some(({ startedAt }) => startedAt !== undefined);
        if (hasBegun && !this.#isBusy()) this.#pass(Math.round(1000 * Math.min(1.15 ** idle++, 600)));
        return undefined;
      },
      `the end of ${asked.map(({ text }) => text).join(' and ')}`,
      60_000,
    );
  }
}

interface Asked extends Deed {
  readonly id: string;
  readonly asker: Name;
  readonly approvers: string[];
}

interface Strike {
  wantsRestart: boolean;
  disarm(): unknown;
}

const inLine = (text: string): string => text.replaceAll(/\n+/g, ' | ').slice(0, 220);

/** A refusal is shown to one person alone. */
const isPrivate = ({ ephemeralTo }: SlackMessage): boolean => ephemeralTo !== undefined;
