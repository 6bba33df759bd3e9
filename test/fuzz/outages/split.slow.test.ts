import { expect, onTestFinished, test } from 'vitest';
import { basculeRights, DEFAULT_PVE, ManualClock, startSimulator } from '../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { listen } from '../../support/platforms/loopback.ts';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { SeededRandom } from '../requests/seeded-random.ts';
import { textOf } from './channel.ts';
import { ChatUser } from './chat-user.ts';
import { BEGINNING, StoryWorld } from './story-world.ts';

// The link between two nodes with `two_node` is cut, and the bot reaches both. While that lasts, people are called once,
// `quorum` and `status` say so, and a guest can be stopped but not started. Then the link returns, or a node is switched off.

const UPSETS = ['nothing else happens', 'the bot restarts', 'the bot changes sides'] as const;
const ENDS = ['the link returns', 'a node is switched off'] as const;
const NODES = ['pve1', 'pve2'] as const;
/** Each node has one of these guests. */
const guestOn = (node: string) => (node === 'pve1' ? 101 : 102);

function scenarioOf(seed: number) {
  const random = new SeededRandom(seed);
  return {
    seed,
    upset: UPSETS[seed % UPSETS.length]!,
    end: ENDS[seed % ENDS.length]!,
    off: random.pick(NODES),
    pve: random.pick(['8.4', DEFAULT_PVE] as const),
    schedule: random.pick(['*/2', '*/15']),
    secondsPerPoll: random.pick([10, 15, 20]),
    minutes: random.pick([4, 15]),
    hasWebhooks: random.chance(0.5),
  };
}
type Scenario = ReturnType<typeof scenarioOf>;

class SplitWorld extends StoryWorld {
  readonly interventions = [];
  secondsPerPoll = 10;

  static async open({ pve, schedule, secondsPerPoll, hasWebhooks }: Scenario, pagerUrl: string): Promise<SplitWorld> {
    const clock = new ManualClock(BEGINNING);
    const world = {
      cluster: 'off',
      hasTwoNodeRule: true,
      nodes: NODES.map((name) => ({ name, cores: 8, memory: 32 * GIB })),
      storages: [{ id: 'local-zfs', type: 'zfspool' as const, content: ['images', 'rootdir'], total: 900 * GIB }],
      guests: NODES.map((node) => ({ vmid: guestOn(node), name: `app-${guestOn(node)}`, node, onboot: true })),
      replication: NODES.map((node, n) => ({ id: `${guestOn(node)}-0`, target: NODES[1 - n]!, schedule })),
      ...basculeRights(pve),
    };
    const ssh = { programSha256: nodeProgramSha256() };
    const simulator = await startSimulator({ pve, world, clock, speed: 1, ssh });
    return Object.assign(new SplitWorld(simulator, clock, { hasWebhooks, pagerUrl }), { secondsPerPoll });
  }

  protected async tick(): Promise<void> {
    await this.clock.advance(toMs(this.secondsPerPoll));
    await this.runTriggers();
    await this.poll();
    if (!this.hasBot) return;
    await this.running.bot.incidents.tick();
    await this.running.bot.pagers.pass();
  }

  minutesPass = (minutes: number) => this.passesUntil(() => false, minutes * MINUTE);

  /** The titles of the messages that have called people. */
  calls = () => this.channel.messages.filter(({ hasMentioned }) => hasMentioned).map(({ card }) => card.title);

  openKeys = async () => (await this.running.store.incidents({ states: ['open'] })).map(({ key }) => key);
}

/** Returns the node that the bot asks from then on. */
async function playUpset(world: SplitWorld, { upset }: Scenario): Promise<string> {
  if (upset === 'nothing else happens') return 'pve1';
  await world.killBot();
  const off = world.config.clusters['off']!;
  if (upset === 'the bot changes sides')
    world.config = { ...world.config, clusters: { off: { ...off, urls: off.urls.toReversed() } } };
  await world.startBot();
  return upset === 'the bot changes sides' ? 'pve2' : 'pve1';
}

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(12)) }, (_, index) => SEED + index);

for (const scenario of [...(askedFor === undefined ? [2, 3] : []), ...fresh].map(scenarioOf)) {
  const { seed, upset, end, off, minutes } = scenario;

  test(`seed ${seed}: a split is one page if ${upset}, and ends when ${end}`, async () => {
    const pages: string[] = [];
    const pager = await listen(({ body }) => {
      const { state, title } = JSON.parse(String(body)) as { state: string; title: string };
      if (state === 'alerting') pages.push(title);
      return { status: 200, json: {} };
    });
    const world = await SplitWorld.open(scenario, `http://127.0.0.1:${pager.port}/`);
    onTestFinished(async () => {
      if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
      await world.close();
      await pager.close();
    });
    const person = new ChatUser(world);
    const answerTo = async (line: string) => textOf((await person.types(line)).card);
    await world.startBot();
    await world.minutesPass(2);
    const [callsBefore, openBefore] = [world.calls().length, await world.openKeys()];

    world.simulator.partition(['pve1'], ['pve2']);
    await world.minutesPass(minutes / 2);
    const asked = await playUpset(world, scenario);
    await world.minutesPass(minutes / 2);

    const SPLIT = expect.stringContaining('is SPLIT: pve1 and pve2');
    expect(pages).toEqual([SPLIT]);
    // A reminder of the same alert may follow.
    expect(
      new Set(
        world
          .calls()
          .slice(callsBefore)
          .map((title) => /SPLIT/.test(title)),
      ),
    ).toEqual(new Set([true]));
    expect(world.calls().length - callsBefore).toBeLessThanOrEqual(2);
    for (const line of ['quorum', 'status']) expect(await answerTo(line)).toMatch(/^SPLIT.*\(bad\)/);
    const vmid = guestOn(asked);
    expect((await person.types(`shutdown ${vmid}`)).request?.state).toBe('done');
    for (const line of [`start ${vmid}`, `recover ${203 - vmid} seen:"it is off"`])
      expect(await answerTo(line)).toContain('The cluster is split');

    if (end === 'the link returns') world.simulator.heal();
    else await world.simulator.unplug(off);
    await world.minutesPass(3);
    expect(await world.openKeys()).not.toContain('quorum/split');
    if (end === 'a node is switched off') {
      expect(pages.slice(1)).toEqual([expect.stringContaining(`UNREACHABLE: ${off}`)]);
      expect(await answerTo('quorum')).not.toContain('SPLIT');
      return;
    }
    expect((await person.types(`start ${vmid}`)).request?.state).toBe('done');
    await world.passesUntil(async () => (await world.openKeys()).length === openBefore.length, 40 * MINUTE);
    expect(await world.openKeys()).toEqual(openBefore);
    expect(pages).toEqual([SPLIT]);
  });
}
