import { expect, test } from 'vitest';
import { ManualClock, startSimulator } from '../../../adapters/simulator/index.ts';
import { simulatedPrograms } from '../../../adapters/simulator/shell/programs.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { SeededRandom } from '../requests/seeded-random.ts';
import { claimsOn, textOf } from './channel.ts';
import { ChatUser } from './chat-user.ts';
import { GroundTruth } from './ground-truth.ts';
import { clusterOf, GUESTS, guestsAtHome, type Scenario, upsetScenarioOf } from './scenario.ts';
import { BEGINNING, StoryWorld } from './story-world.ts';

// Each outage is played twice, and the admin recovers the guests by hand. One bot watches. The other is down, or
// starts from an older or empty store. Both must name the same disabled jobs and lost changes as the disks show,
// bring the guests home, and leave jobs alone that were only paused.

const GAPS = [
  'is down throughout',
  'starts with an empty store',
  'is restored from before the outage',
  'dies after the first alert',
  'starts from its replica during the outage',
] as const;
type Gap = (typeof GAPS)[number];

const PAUSED_JOBS = [`${GUESTS.neighbour}-0`, `${GUESTS.ballast}-0`];
const SECONDS_PER_TICK = 20;

/** No times are compared here, so the clock takes long steps. */
class MissedWorld extends StoryWorld {
  readonly truth = new GroundTruth(this.simulator, this.now, this.tell);
  readonly interventions = this.truth.interventions;

  /** Two guests of the survivor have paused jobs to the node that will fail. One of these has never run. */
  static async open(scenario: Scenario): Promise<MissedWorld> {
    const clock = new ManualClock(BEGINNING);
    const spec = clusterOf(scenario);
    const replication = [...(spec.replication ?? []), ...PAUSED_JOBS.map((id) => ({ id, target: scenario.home }))];
    const ssh = { programSha256: nodeProgramSha256() };
    const simulator = await startSimulator({
      pve: scenario.pve,
      world: { ...spec, replication },
      clock,
      speed: 1,
      ssh,
    });
    const { world } = simulator;
    for (const id of PAUSED_JOBS) world.state.jobs.get(id)!.disable = true;
    world.node(scenario.spare).replication.delete(`${GUESTS.ballast}-0`);
    for (const { volid } of world.volumes.filter(({ vmid, node }) => vmid === GUESTS.ballast && node === scenario.home))
      world.dropVolume(volid, scenario.home);
    return new MissedWorld(simulator, clock, scenario);
  }

  protected async tick(): Promise<void> {
    await this.clock.advance(toMs(SECONDS_PER_TICK));
    this.truth.recordGuests();
    await this.runTriggers();
    await this.poll();
  }

  minutesPass = (minutes: number) => this.passesUntil(() => false, minutes * MINUTE);

  async rootTypes(node: string, line: string): Promise<void> {
    const [program = '', ...args] = line.split(' ');
    const run = async () => {
      expect((await simulatedPrograms[program]!(args, { simulator: this.simulator, node })).err).toBeFalsy();
    };
    await this.finishes(run());
  }

  disabledJobs = () => [...this.simulator.world.state.jobs.values()].flatMap(({ id, disable }) => (disable ? id : []));
}

/** The admin follows “Without the bot” in the manual. With `forgotten`, the job of that guest stays enabled. */
async function playOutage(world: MissedWorld, scenario: Scenario, gap: Gap | undefined, forgotten?: number) {
  const { home, spare, managed, seed } = scenario;
  const { simulator } = world;
  const random = new SeededRandom(seed);
  let restoreStore = world.backUpStore();
  await world.startBot();
  await world.minutesPass(1.5);
  if (gap !== 'starts with an empty store') restoreStore = world.backUpStore();
  if (gap && gap !== 'dies after the first alert' && gap !== 'is restored from before the outage')
    await world.killBot();
  await simulator.unplug(home);
  if (!simulator.world.quorate(spare)) simulator.world.expect(1);
  await world.minutesPass(4);
  if (gap === 'dies after the first alert') await world.killBot();
  for (const vmid of guestsAtHome(scenario)) {
    if (vmid > GUESTS.plain && random.chance(0.4)) continue;
    if (vmid !== forgotten) await world.rootTypes(spare, `pvesh set /cluster/replication/${vmid}-0 --disable 1`);
    if (managed.includes(vmid)) continue;
    const [folder, tool] = simulator.world.guest(vmid)!.kind === 'lxc' ? ['lxc', 'pct'] : ['qemu-server', 'qm'];
    await world.rootTypes(spare, `mv /etc/pve/nodes/${home}/${folder}/${vmid}.conf /etc/pve/nodes/${spare}/${folder}/`);
    await world.rootTypes(spare, `${tool} start ${vmid}`);
  }
  if (gap === 'starts from its replica during the outage') await world.startBot();
  await world.minutesPass(2);
  await simulator.plug(home);
  await world.minutesPass(random.pick([1, 7]));
  if (gap === 'is restored from before the outage') await world.killBot();
  if (gap === 'is restored from before the outage' || gap === 'starts with an empty store') restoreStore();
  if (!world.hasBot) await world.startBot();
  await world.minutesPass(7);
  // The alert of a failover that was found late stays open for a while, and only then hands its guests over.
  const isOver = async () =>
    (await world.running.store.incidents({ states: ['open'] })).every(({ key }) => key !== `node/${home}`);
  await world.passesUntil(isOver, 30 * MINUTE);
  await world.minutesPass(0.5);
}

/** Returns what the bot names as left to do, once that has proved true and its button has ended it. */
async function namedAfter(scenario: Scenario, gap: Gap | undefined, forgotten?: number) {
  const world = await MissedWorld.open(scenario);
  try {
    await playOutage(world, scenario, gap, forgotten);
    const { messages } = world.channel;
    const alerts = async () =>
      (await world.running.store.incidents({ states: ['open'] })).filter(({ kind }) => kind === 'failover-cleanup');
    const [alert, ...others] = await alerts();
    expect([alert?.key, ...others]).toEqual([`failover/${scenario.home}`]);
    const message = messages.find(({ key, isAlert }) => isAlert && key.includes(alert!.id))!;
    const copies = claimsOn(message.card).flatMap(({ claim }) =>
      claim.kind === 'copy' ? `${claim.vmid} ${claim.state}` : [],
    );
    const onDisks = world.truth.copies.map(
      ({ vmid, overwrittenAt }) => `${vmid} ${overwrittenAt ? 'overwritten' : 'kept'}`,
    );
    expect(copies.sort()).toEqual(onDisks.sort());
    const jobs = alert!.news
      .at(-1)!
      .facts?.oldCopies?.flatMap(({ job, switchedOff }) => (switchedOff.includes('replication') ? job : []));
    expect([...jobs!, ...PAUSED_JOBS]).toEqual(world.disabledJobs());
    expect(messages.map(({ card }) => card.title).join('\n')).not.toContain('All back');
    if (!gap) return { copies, jobs };

    const user = new ChatUser(world);
    const button = (await user.buttonsOn([message])).find(({ command }) => command === 'node return');
    expect(textOf((await user.presses(button!, {})).card)).toContain('is back to normal (good)');
    await world.minutesPass(2);
    for (const vmid of guestsAtHome(scenario))
      expect(world.simulator.world.guest(vmid)).toMatchObject({ vmid, node: scenario.home, running: true });
    expect([world.disabledJobs(), await alerts()]).toEqual([PAUSED_JOBS, []]);
    return { copies, jobs };
  } finally {
    if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
    await world.close();
  }
}

/** In the last, the returning node starts a guest in the first second of its boot task. */
const SAMPLE = [15, 1, 861_466_846];
const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(24)) }, (_, index) => SEED + index);

for (const seed of [...(askedFor === undefined ? SAMPLE : []), ...fresh]) {
  const scenario: Scenario = { ...upsetScenarioOf(seed), ha: 'equal priorities', schedule: '*/15', upset: undefined };
  const gap = GAPS[seed % GAPS.length]!;
  // Without a store, nothing tells a job that has run again from that of a migrated guest.
  const forgotten = seed % 3 === 0 && gap !== 'starts with an empty store' ? GUESTS.plain : undefined;
  test(`seed ${seed}: a bot that ${gap} names the same disabled jobs and lost changes as one that watched`, async () => {
    expect(await namedAfter(scenario, gap, forgotten)).toEqual(await namedAfter(scenario, undefined, forgotten));
  });
}

test('a paused job whose container has visited a third node is no outage, and a node that boots alone is cut off', async () => {
  const scenario: Scenario = { ...upsetScenarioOf(0), managed: [], upset: undefined };
  const { home, spare, others } = scenario;
  const world = await MissedWorld.open(scenario);
  const { simulator } = world;
  const titles = () => world.channel.messages.map(({ card }) => card.title).join('\n');
  try {
    await world.startBot();
    await world.minutesPass(1);
    const user = new ChatUser(world);
    for (const node of [others[0], spare]) {
      await user.types(`migrate ${GUESTS.neighbour} ${node}`);
      expect(simulator.world.guest(GUESTS.neighbour)?.node).toBe(node);
      await world.minutesPass(2);
    }
    await world.minutesPass(5);
    expect(titles()).not.toContain('Left to do');
    await user.types(`node return ${home}`);
    expect(world.disabledJobs()).toEqual(PAUSED_JOBS);

    await world.finishes(simulator.shutDown(home, 'restart'));
    await world.minutesPass(2);
    simulator.partition([spare, ...others], [home]);
    await simulator.plug(home);
    await world.minutesPass(16);
    expect(titles()).toContain(`Node CUT OFF: ${home}`);
    expect(titles()).not.toContain('NOT BACK');
  } finally {
    await world.close();
  }
});
