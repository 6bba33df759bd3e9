import { expect, onTestFinished, test } from 'vitest';
import { basculeRights, ManualClock, startSimulator, type WorldSpec } from '../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { HOUR, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { StoredStep } from '../../../src/core/store/store.ts';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { textOf } from './channel.ts';
import { ChatUser } from './chat-user.ts';
import { BEGINNING, StoryWorld } from './story-world.ts';

// A node dies with one replicated guest and three that only a backup brings back, two at a time. At one step of
// `recover`, the bot is killed, the node returns, or both. No guest may ever run twice, no disk or config may be lost,
// the result must say where each guest is, and once the node is back every guest must run. The seeds from 0 to 134 play
// every moment with every upset.

const [REPLICATED, ...RESTORED] = [101, 102, 103, 104] as const;
const GUESTS = [REPLICATED, ...RESTORED];
const UPSETS = ['the bot is killed', 'the node returns', 'both'] as const;

/** Something happens just before the bot writes down that this step begins, has a task, or has ended. */
const MOMENTS = [
  ...['pause-101-0', 'take', 'start'].map((step) => `${REPLICATED}/${step}`),
  ...RESTORED.flatMap((vmid) => ['hold', 'aside', 'restore', 'keep', 'start'].map((step) => `${vmid}/${step}`)),
]
  .flatMap((step) => [`the beginning of ${step}`, `the end of ${step}`])
  .concat(
    RESTORED.flatMap((vmid) => [
      `the task of ${vmid}/restore`,
      `the task of ${vmid}/start`,
      `the middle of ${vmid}/restore`,
    ]),
  );

const scenarioOf = (seed: number) => ({
  seed,
  upset: UPSETS[seed % UPSETS.length]!,
  moment: MOMENTS[Math.floor(seed / UPSETS.length) % MOMENTS.length]!,
});
type Scenario = ReturnType<typeof scenarioOf>;

const SITE: WorldSpec = {
  cluster: 'off',
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, cores: 8, memory: 32 * GIB })),
  storages: [
    { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 900 * GIB },
    { id: 'local-lvm', type: 'lvmthin', content: ['images', 'rootdir'], total: 900 * GIB },
    { id: 'nas', type: 'nfs', content: ['backup'], shared: true, total: 8000 * GIB },
  ],
  guests: GUESTS.map((vmid) => ({
    ...{ vmid, name: `app${vmid}`, node: 'pve2', onboot: true, pool: 'prod' },
    kind: vmid === 103 ? 'qemu' : 'lxc',
    storage: vmid === REPLICATED ? 'local-zfs' : 'local-lvm',
  })),
  pools: [{ id: 'prod' }],
  replication: [{ id: `${REPLICATED}-0`, target: 'pve1', schedule: '*/1' }],
  ...basculeRights(),
};

class DeadNodeWorld extends StoryWorld {
  readonly interventions = [];
  readonly ranTwice = new Set<number>();
  wasUpset = false;
  scenario!: Scenario;

  static async open(scenario: Scenario): Promise<DeadNodeWorld> {
    const clock = new ManualClock(BEGINNING);
    const ssh = { programSha256: nodeProgramSha256() };
    const simulator = await startSimulator({ world: SITE, clock, speed: 1, taskMs: 4000, ssh });
    return Object.assign(new DeadNodeWorld(simulator, clock, { hasWebhooks: false }), { scenario });
  }

  protected override async beforeStepWrite({ name, state, upid }: StoredStep): Promise<void> {
    const ofIntent = upid === undefined ? 'beginning' : 'task';
    const part = { intent: ofIntent, done: 'end' }[state as string];
    const { moment } = this.scenario;
    if (part === 'task' && moment === `the middle of ${name}`) this.after(10, () => this.#upset());
    if (moment === `the ${part} of ${name}`) await this.#upset();
  }

  async #upset(): Promise<void> {
    if (this.wasUpset) return;
    this.wasUpset = true;
    if (this.scenario.upset !== 'the node returns') this.crashBot(10);
    if (this.scenario.upset !== 'the bot is killed') await this.simulator.plug('pve2');
  }

  protected async tick(): Promise<void> {
    await this.clock.advance(toMs(2));
    await this.runTriggers();
    const { world } = this.simulator;
    for (const node of this.simulator.nodes) for (const vmid of world.node(node).strays) this.ranTwice.add(vmid);
    if (this.now() % 20 === 0 && this.hasBot) await this.poll();
  }

  runs(vmid: number): boolean {
    const guest = this.simulator.world.guest(vmid);
    return guest?.running === true && this.simulator.world.node(guest.node).powered;
  }
}

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(30)) }, (_, index) => SEED + index);
/** The bot is killed between the aside and the restore, the node returns in mid-restore, and both just before a start. */
const SAMPLE = [30, 115, 44];
/** In these the bot is killed while the answer to a call, or a record of another guest, is open, and the node returns. */
const LEFT_OPEN = [5, 53];

for (const scenario of [...new Set([...(askedFor === undefined ? [...SAMPLE, ...LEFT_OPEN] : []), ...fresh])].map(
  scenarioOf,
)) {
  const { seed, upset, moment } = scenario;
  test(`nothing runs twice or is lost, with seed ${seed}: ${upset} at ${moment}`, async () => {
    const world = await DeadNodeWorld.open(scenario);
    onTestFinished(() => world.close());
    const { simulator } = world;
    const cluster = simulator.world;
    for (const vmid of RESTORED) simulator.backups.add(vmid, { storage: 'nas', at: world.now() - 5 * HOUR });
    for (const type of ['vzrestore', 'qmrestore'])
      simulator.onTask({ type, times: 9 }, { slowMs: toMs(80), stage: 'unpacking' });
    simulator.replicationRound();
    const oldDisks = cluster.volumes.filter(({ node }) => node === 'pve2');
    await world.startBot();
    await world.passes(10);
    await simulator.unplug('pve2');
    await world.passes(10);

    const { card, request } = await new ChatUser(world).types('recover pve2 seen:"it is off" target:pve1');
    const [text, story] = [textOf(card), world.transcript.join('\n')];
    expect(world.wasUpset, story).toBe(true);
    // A call that was under way is not sent again once the node is back, so its result may stay unknown.
    const ends = { 'the bot is killed': /done/, 'the node returns': /done|failed/, both: /done|failed|in-doubt/ };
    expect(request?.state, story).toMatch(ends[upset]);
    for (const vmid of GUESTS) {
      const { node, lock } = cluster.guest(vmid) ?? {};
      const isAway = node === 'pve1';
      expect({ vmid, node, lock, isUp: world.runs(vmid) || !isAway }, story).toEqual({
        vmid,
        node: isAway ? 'pve1' : 'pve2',
        isUp: true,
      });
      const atHome = new RegExp(
        `${vmid} app${vmid}( runs on pve2| belongs to pve2)|not recovered: .*${vmid}|${vmid} app${vmid} was not recovered|✗ ${vmid} .*(undone|Stopped|FAILED)|\\? ${vmid} |^FAILED, nothing changed|Nothing to do`,
      );
      expect(text, story).toMatch(
        isAway ? new RegExp(`${vmid} app${vmid} runs on pve1|These run on pve1: .*${vmid}`) : atHome,
      );
    }

    if (!cluster.node('pve2').powered) await simulator.plug('pve2');
    await world.passesUntil(() => GUESTS.every((vmid) => world.runs(vmid)), 2 * MINUTE);
    await world.passes(5);
    expect(
      GUESTS.filter((vmid) => !world.runs(vmid)),
      story,
    ).toEqual([]);
    expect([...world.ranTwice], story).toEqual([]);
    expect(oldDisks.filter((disk) => !cluster.volumes.includes(disk))).toEqual([]);
    const kept = cluster.state.keptConfigs.filter(({ guest }) => guest.node === 'pve2').map(({ guest }) => guest.vmid);
    expect(kept.sort()).toEqual(RESTORED.filter((vmid) => cluster.guest(vmid)?.node === 'pve1'));
    expect(cluster.state.pools.get('prod')?.vms.toSorted()).toEqual(GUESTS);
    // Replication would delete the newer disks of a guest that has moved, and must go on for one that has not.
    expect(cluster.state.jobs.get(`${REPLICATED}-0`)?.disable === true, story).toBe(
      cluster.guest(REPLICATED)?.node === 'pve1',
    );
  });
}
