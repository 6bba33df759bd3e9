import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { companyWorld } from '../../../adapters/simulator/cluster/site-worlds.ts';
import { ManualClock, startSimulator } from '../../../adapters/simulator/index.ts';
import { cephBlocksIo, cephOf, setCephDaemon, setCephDisk } from '../../../adapters/simulator/systems/ceph.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { SeededRandom } from '../requests/seeded-random.ts';
import { textOf } from './channel.ts';
import { ChatUser } from './chat-user.ts';
import type { GroundTruth } from './ground-truth.ts';
import { BEGINNING, StoryWorld } from './story-world.ts';

// Disks, monitors and managers of a 3/2 Ceph fail while the person drains, reboots and updates. The simulator knows
// whether guests could still write. No plan without a warning may block them, and none may be refused while every
// daemon is up.

const NODES = ['pve1', 'pve2', 'pve3'];
const DISKS = [0, 1, 2, 3, 4, 5].map((id) => `osd.${id}`);
const MANAGERS = NODES.map((node) => `mgr.${node}`);

/** Three nodes with a 3/2 Ceph and one guest. No times are compared here, so the clock takes long steps. */
class CephWorld extends StoryWorld {
  readonly interventions: GroundTruth['interventions'] = [];
  readonly user = new ChatUser(this);
  isMonitored = false;

  static async open(): Promise<CephWorld> {
    const clock = new ManualClock(BEGINNING);
    const site = companyWorld();
    const spec = { ...site, guests: site.guests?.filter(({ vmid }) => vmid === 101), ha: [], backupJobs: [] };
    const ssh = { programSha256: nodeProgramSha256() };
    const simulator = await startSimulator({ world: spec, clock, speed: 1, ssh });
    const world = new CephWorld(simulator, clock, { hasWebhooks: false });
    onTestFinished(async () => {
      if (process.env['BASCULE_STORY']) console.log(world.transcript.join('\n'));
      await world.close();
    });
    await world.startBot();
    return world;
  }

  protected async tick(): Promise<void> {
    await this.clock.advance(toMs(this.isMonitored ? MINUTE : 30));
    await this.runTriggers();
    if (!this.isMonitored) return;
    await this.poll();
    await this.running.bot.incidents.tick();
  }

  get ceph() {
    return cephOf(this.simulator.world);
  }

  minutesPass = (minutes: number) => this.passesUntil(() => false, minutes * MINUTE);

  stop(...daemons: readonly string[]): void {
    this.tell(`CEPH loses ${daemons.join(', ')}`);
    for (const daemon of daemons) setCephDaemon(this.simulator.world, daemon, false);
  }

  repair(): void {
    this.tell('CEPH is repaired');
    for (const faults of [this.ceph.dead, this.ceph.out, this.ceph.hanging]) faults.clear();
  }

  /** The truth: guests on another node can write now, and could not without this one. */
  needs(node: string): boolean {
    const from = NODES.find((other) => other !== node)!;
    return !cephBlocksIo(this.simulator.world, from) && cephBlocksIo(this.simulator.world, from, node);
  }
}

function breakSomething(world: CephWorld, random: SeededRandom): void {
  const disk = random.pick(DISKS);
  random.pick([
    () => world.stop(disk),
    () => world.stop(disk),
    () => world.stop(`mon.${random.pick(NODES)}`),
    () => world.stop(random.pick(MANAGERS)),
    () => world.stop(...MANAGERS),
    () => world.stop(...MANAGERS, disk),
    () => {
      world.stop(disk);
      world.ceph.out.add(disk);
    },
    () => {
      world.tell(`CEPH has ${disk} hanging`);
      world.ceph.hanging.add(disk);
    },
  ])();
}

const linesFor = (node: string) => [
  `node drain ${node}`,
  `node reboot ${node} down:yes`,
  `node update ${node} reboot:yes`,
];
const warns = ({ plan }: RequestRecord) => plan.risks.some(({ code }) => code.startsWith('ceph-'));

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(24)) }, (_, index) => SEED + index);

test.each([...(askedFor === undefined ? [0, 1] : []), ...fresh])(
  'seed %i: while daemons fail, no plan without a warning blocks I/O, and none is refused on a healthy Ceph',
  async (seed) => {
    const [world, random] = [await CephWorld.open(), new SeededRandom(seed)];
    for (let round = 0; round < 10; round++) {
      world.repair();
      const faults = round === 0 ? 0 : 1 + random.below(2);
      for (let count = 0; count < faults; count++) breakSomething(world, random);
      const node = random.prefer(NODES, (one) => world.needs(one));
      for (const line of faults === 0 ? linesFor(node) : [random.pick(linesFor(node))]) {
        const { request, card } = await world.user.considers(line);
        const story = `${world.transcript.slice(-8).join('\n')}\n${textOf(card)}`;
        if (faults === 0) expect(request && !warns(request), story).toBe(true);
        else if (request && !warns(request)) expect(world.needs(node), story).toBe(false);
      }
    }

    // Then a plan that was made on a healthy Ceph runs, and daemons fail on its way.
    world.repair();
    const blocked: string[] = [];
    world.simulator.world.onPowerCommand.push(({ name }) => void (world.needs(name) && blocked.push(name)));
    world.after(30 * random.below(8), () => breakSomething(world, random));
    const line = ['node update all reboot:yes', 'node reboot pve3 down:yes'][seed % 2]!;
    const { request, card } = await world.user.types(line);
    expect(request, textOf(card)).toBeDefined();
    if (!warns(request!)) expect(blocked, world.transcript.join('\n')).toEqual([]);
  },
);

test('an update stays approved when the last manager dies, and reboots only once one is back', async () => {
  const world = await CephWorld.open();
  const { store } = world.running;
  const hadManager: boolean[] = [];
  world.simulator.world.onPowerCommand.push(() => void hadManager.push(world.ceph.dead.size === 0));
  // The user waits for 20 minutes, in which the managers die before the set time, and return after it.
  world.after(2 * MINUTE, () => world.stop(...MANAGERS));
  world.after(10 * MINUTE, () => world.repair());
  const { request } = await world.user.types('node update pve1 reboot:yes at:09:15');
  await world.passesUntil(async () => (await store.request(request!.id))?.state === 'done', 20 * MINUTE);
  expect([(await store.request(request!.id))?.state, hadManager], world.transcript.join('\n')).toEqual([
    'done',
    [true],
  ]);
});

test('the node with the dead disk is drained and switched off, and that calls nobody', async () => {
  const world = await CephWorld.open();
  const { store } = world.running;
  const cephAlert = async () => (await store.incidents({ states: ['open'] })).find(({ key }) => key === 'ceph');
  world.isMonitored = true;
  world.stop('osd.5');
  await world.minutesPass(6);
  expect((await world.user.considers('node drain pve2')).request).toBeUndefined();
  for (const line of ['node drain pve3 for:4h', 'node shutdown pve3'])
    expect((await world.user.types(line)).request?.state, line).toBe('done');
  const posted = world.channel.messages.length;
  await world.minutesPass(25);
  expect(await cephAlert()).toMatchObject({
    news: expect.arrayContaining([expect.objectContaining({ parts: ['osd.4', 'osd.5', 'monitor 1'] })]),
  });
  expect(
    world.channel.messages
      .slice(posted)
      .map(({ card }) => card.title)
      .join('\n'),
  ).not.toContain('Ceph');
});

test('beside a drained node that is off, a disk that fails elsewhere is posted, and a blocked guest has a warning', async () => {
  const world = await CephWorld.open();
  world.isMonitored = true;
  await world.minutesPass(2);
  setCephDisk(world.simulator.world, 'full');
  await world.minutesPass(2);
  expect((await world.user.considers('show gitlab')).card.tone).toBe('warning');
  expect(warns((await world.user.considers('reboot gitlab')).request!)).toBe(true);
  setCephDisk(world.simulator.world, 'ok');
  await world.minutesPass(2);
  expect(warns((await world.user.considers('reboot gitlab')).request!)).toBe(false);
  for (const line of ['node drain pve2 for:4h', 'node shutdown pve2']) await world.user.types(line);
  const posted = world.channel.messages.length;
  const titles = () =>
    world.channel.messages
      .slice(posted)
      .map(({ card }) => card.title)
      .join('\n');
  await world.minutesPass(20);
  expect(titles()).not.toContain('Ceph');
  world.stop('osd.0');
  await world.minutesPass(3);
  expect(titles()).toContain('Ceph: some data CANNOT be used');
});

test('monitors with other names than their nodes skip no check, and the plan says what it cannot tell', async () => {
  const { user, simulator } = await CephWorld.open();
  const recording = new URL('../../fixtures/recordings/pve/ceph-20.2/old-keys-muted.json', import.meta.url);
  simulator.world.ceph = { ...JSON.parse(readFileSync(recording, 'utf8')), quorum_names: ['a', 'b'] };
  const { plan } = (await user.considers('node reboot pve1')).request!;
  expect(plan.risks).toMatchObject([{ code: 'ceph-unknown', items: ['monitors'] }]);
  expect(plan.steps.map(({ name }) => name)).toContain('noout-pve1');
  simulator.world.cephPools = [{ pool_name: 'old', size: 2, min_size: 2, crush_rule_name: 'replicated_rule' }];
  expect(textOf((await user.considers('node reboot pve1')).card)).toContain('Ceph pool old stops');
  simulator.failNext({ method: 'GET', path: /\/ceph\/pool$/, times: 99 }, { status: 500, reason: 'access denied' });
  const unchecked = await user.considers('node reboot pve1');
  expect(unchecked.request?.plan.risks).toMatchObject([{ code: 'ceph-unknown', items: ['monitors'] }]);
  expect(textOf(unchecked.card)).toContain('pools cannot be read');
});
