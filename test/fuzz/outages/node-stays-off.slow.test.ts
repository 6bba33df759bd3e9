import { expect, test } from 'vitest';
import {
  basculeRights,
  DEFAULT_PVE,
  ManualClock,
  type Simulator,
  startSimulator,
} from '../../../adapters/simulator/index.ts';
import { addBonds, setBondLeg } from '../../../adapters/simulator/systems/network.ts';
import { addShare, setShareHanging } from '../../../adapters/simulator/systems/shares.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { kindHasTrait } from '../../../src/core/alerts/news-kinds.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { SeededRandom } from '../requests/seeded-random.ts';
import { textOf } from './channel.ts';
import { ChatUser } from './chat-user.ts';
import { BEGINNING, StoryWorld } from './story-world.ts';

// One or two nodes never return from a power cut, two power cuts in a row, or a loss of quorum. Each downtime must be
// reported with its length, no node is “all back” while its guest is down, and in the end only the alerts about the
// absent nodes are open.

const OUTAGES = ['a power cut', 'two power cuts', 'a loss of quorum'] as const;
const SECONDS_PER_TICK = 20;
/** The first starts at boot, and the second does not. */
const [DNS, BILLING] = [101, 102];

function scenarioOf(seed: number) {
  const random = new SeededRandom(seed);
  const outage = OUTAGES[seed % OUTAGES.length]!;
  const nodes = Array.from(
    { length: outage === 'a loss of quorum' ? 5 : random.pick([3, 4]) },
    (_, n) => `pve${n + 1}`,
  );
  const first = random.pick(nodes);
  const off = nodes.length === 5 ? [first, random.pick(nodes.filter((node) => node !== first))] : [first];
  const living = nodes.filter((node) => !off.includes(node));
  return {
    outage,
    nodes,
    off,
    living,
    home: random.pick(living),
    pve: random.pick(['8.4', DEFAULT_PVE] as const),
    /** Otherwise the nodes that stay off fail in the outage itself. */
    areOffBefore: outage === 'a loss of quorum' || seed % 2 === 1,
    /** Otherwise all guests come back by themselves. */
    hasGuestWithoutBoot: seed % 4 < 2,
    minutes: random.pick([3, 4, 6]),
  };
}
type Scenario = ReturnType<typeof scenarioOf>;

class OffWorld extends StoryWorld {
  readonly interventions = [];
  /** The times in which the guest that starts at boot did not run. */
  readonly downtimes: { readonly from: number; until?: number }[] = [];

  static async open({ nodes, living, home, pve, outage, hasGuestWithoutBoot }: Scenario): Promise<OffWorld> {
    const clock = new ManualClock(BEGINNING);
    // Only a node with an active HA guest resets itself.
    const managed = outage === 'a loss of quorum' ? living.map((node, n) => ({ vmid: 110 + n, node })) : [];
    const world = {
      cluster: 'off',
      nodes: nodes.map((name) => ({ name, cores: 8, memory: 32 * GIB })),
      storages: [{ id: 'local-zfs', type: 'zfspool' as const, content: ['images', 'rootdir'], total: 900 * GIB }],
      guests: [
        { vmid: DNS, name: 'dns', kind: 'lxc' as const, node: home, onboot: true },
        { vmid: BILLING, name: 'billing', kind: 'qemu' as const, node: home, onboot: !hasGuestWithoutBoot },
        ...managed.map((guest) => ({ ...guest, name: `app-${guest.vmid}`, kind: 'lxc' as const })),
      ],
      ha: managed.map(({ vmid }) => ({ sid: `ct:${vmid}`, state: 'started' as const })),
      ...basculeRights(pve),
    };
    const ssh = { programSha256: nodeProgramSha256() };
    const simulator = await startSimulator({ pve, world, clock, speed: 1, ssh });
    addShare(simulator.world);
    addBonds(simulator.world);
    return new OffWorld(simulator, clock, { hasWebhooks: false });
  }

  protected async tick(): Promise<void> {
    const [isDown, last] = [!this.simulator.world.guest(DNS)?.running, this.downtimes.at(-1)];
    const isNoted = last !== undefined && last.until === undefined;
    if (isDown && !isNoted) this.downtimes.push({ from: this.now() });
    if (!isDown && isNoted) last.until = this.now();
    await this.clock.advance(toMs(SECONDS_PER_TICK));
    await this.runTriggers();
    await this.poll();
  }

  minutesPass = (minutes: number) => this.passesUntil(() => false, minutes * MINUTE);

  /** Lists the news of all alerts, and the keys of the problems that have not ended. */
  async alerts() {
    const news = (await this.running.store.incidents({})).flatMap((alert) =>
      alert.news.map((one) => ({ ...one, alert })),
    );
    const lastOf = (key: string) => news.findLast(({ incident }) => incident === key)!;
    const keys = [...new Set(news.map(({ incident }) => incident))];
    const isOpen = ({ alert, phase, kind, facts }: (typeof news)[number]) =>
      alert.state === 'open' && phase !== 'ends' && (!kindHasTrait(kind, 'oneOff') || facts?.stillDown);
    return { news, open: keys.filter((key) => isOpen(lastOf(key))) };
  }
}

async function withWorld(scenario: Scenario, play: (world: OffWorld) => Promise<void>): Promise<void> {
  const world = await OffWorld.open(scenario);
  try {
    await world.startBot();
    await world.minutesPass(2);
    await play(world);
  } finally {
    if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
    await world.close();
  }
}

async function playOutage(world: OffWorld, { outage, off, living, areOffBefore, minutes }: Scenario): Promise<void> {
  const { simulator } = world;
  for (const node of off) await simulator.unplug(node);
  if (areOffBefore) await world.minutesPass(4);
  if (outage === 'a loss of quorum') {
    simulator.partition(...living.map((node) => [node]));
    await world.minutesPass(minutes);
    simulator.heal();
    return;
  }
  for (let cuts = outage === 'two power cuts' ? 2 : 1; cuts > 0; cuts--) {
    for (const node of living) await simulator.unplug(node);
    await world.minutesPass(minutes);
    for (const node of living) await simulator.plug(node);
    await world.passesUntil(() => simulator.world.guest(DNS)?.running === true, 3 * MINUTE);
    await world.passes(1);
  }
}

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(24)) }, (_, index) => SEED + index);

for (const seed of [...(askedFor === undefined ? [0, 4, 2] : []), ...fresh]) {
  const scenario = scenarioOf(seed);
  const { outage, off, home, hasGuestWithoutBoot } = scenario;
  test(`seed ${seed}: after ${outage} with ${off.join(' and ')} off, every downtime is reported with its length`, () =>
    withWorld(scenario, async (world) => {
      await playOutage(world, scenario);
      await world.minutesPass(9);

      const reports = (await world.alerts()).news.filter(({ kind }) => kind === 'guest-restarted');
      const ofDns = reports.filter(({ guests }) => guests?.some(({ vmid }) => vmid === DNS));
      // Two cuts in a row are reported as one.
      expect(ofDns).toHaveLength(1);
      const [{ from }, { until }] = [world.downtimes[0]!, world.downtimes.at(-1)!];
      const { startedAt, endedAt = until } = ofDns[0]!;
      // A node that resets itself goes on answering for up to a minute after it has lost its quorum.
      expect(Math.abs(startedAt! - from)).toBeLessThanOrEqual(70);
      if (outage !== 'a loss of quorum') expect(Math.abs(endedAt! - until!)).toBeLessThanOrEqual(40);

      expect(world.simulator.world.guest(BILLING)?.running).toBe(!hasGuestWithoutBoot);
      if (hasGuestWithoutBoot) {
        const cards = world.channel.messages.map(({ card }) => card);
        expect(cards.map(textOf).join('\n')).toMatch(/Still DOWN after the outage: 102 billing.*That lasted/s);
        expect(cards.filter(({ title, tone }) => tone === 'good' && String(title).includes(`of ${home}`))).toEqual([]);
        const user = new ChatUser(world);
        expect(textOf((await user.types('cluster status')).card)).toMatch(/1 guest DOWN.*102 billing/s);
        await user.types(`start ${BILLING}`);
        await world.minutesPass(2);
      }
      const { open } = await world.alerts();
      expect(open.filter((key) => key.startsWith('node/')).sort()).toEqual(off.map((node) => `node/${node}`).sort());
      // The guests that make their nodes reset are under HA without a replica.
      const weak = [...world.simulator.world.state.ha.resources.keys()].map((sid) => `guest/${sid.slice(3)}/failover`);
      expect(open.filter((key) => !/^(node\/|backup)/.test(key)).sort()).toEqual(weak.sort());
    }));
}

test('faults that all nodes share end with their repair, which calls nobody, and the absent node keeps its own', () => {
  const scenario = scenarioOf(0);
  const { nodes, living, off } = scenario;
  const switchAll = (simulator: Simulator, isWell: boolean) => {
    setShareHanging(simulator.world, !isWell);
    simulator.switchLink(living[0]!, 1, isWell);
    for (const node of nodes) setBondLeg(simulator.world, node, isWell);
  };
  return withWorld(scenario, async (world) => {
    const { simulator } = world;
    const faults = async () => (await world.alerts()).open.filter((key) => !/^(node\/|backup)/.test(key)).sort();
    switchAll(simulator, false);
    simulator.world.node(off[0]!).damaged = new Map([['local-zfs', 3]]);
    await world.minutesPass(17);
    const opened = await faults();
    const own = opened.filter((key) => key.includes('zfs'));
    expect([opened.length, own.length]).toEqual([3 + nodes.length, 1]);

    await simulator.unplug(off[0]!);
    await world.minutesPass(3);
    expect(await faults()).toEqual(opened);

    const repairedAt = world.now();
    switchAll(simulator, true);
    await world.passesUntil(async () => (await faults()).length === 1, 20 * MINUTE);
    expect(await faults()).toEqual(own);
    const since = (await world.alerts()).news.filter(({ at = 0 }) => at > repairedAt);
    expect(since.filter(({ phase }) => phase !== 'ends').map(({ text }) => text)).toEqual([]);
  });
});
