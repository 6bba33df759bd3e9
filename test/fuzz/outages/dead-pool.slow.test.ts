import { expect, test } from 'vitest';
import { ManualClock, startSimulator } from '../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { SeededRandom } from '../requests/seeded-random.ts';
import { textOf } from './channel.ts';
import { ChatUser } from './chat-user.ts';
import type { GroundTruth } from './ground-truth.ts';
import { clusterOf, GUESTS, guestsAtHome, type Scenario, upsetScenarioOf } from './scenario.ts';
import { BEGINNING, StoryWorld } from './story-world.ts';

// The pool of a running node is suspended, cannot be imported or comes back empty. The person tries `replication
// renew`, `replication remove` and `destroy`, and then follows the cards. No replica may be deleted, and all guests
// must run again.

const FAILURES = ['cannot be imported', 'is suspended', 'comes back empty'] as const;
const STORAGE = 'local-zfs';

/** No times are compared here, so the clock takes long steps. */
class PoolWorld extends StoryWorld {
  readonly interventions: GroundTruth['interventions'] = [];

  static async open(scenario: Scenario): Promise<PoolWorld> {
    const clock = new ManualClock(BEGINNING);
    const ssh = { programSha256: nodeProgramSha256() };
    const simulator = await startSimulator({ pve: scenario.pve, world: clusterOf(scenario), clock, speed: 1, ssh });
    return new PoolWorld(simulator, clock, scenario);
  }

  protected async tick(): Promise<void> {
    await this.clock.advance(toMs(20));
    await this.runTriggers();
    await this.poll();
  }

  minutesPass = (minutes: number) => this.passesUntil(() => false, minutes * MINUTE);
}

async function losePool({ simulator }: PoolWorld, name: string, failure: (typeof FAILURES)[number]) {
  const { world } = simulator;
  if (failure === 'is suspended') {
    world.node(name).pools = new Map([[STORAGE, 'SUSPENDED']]);
    return;
  }
  await simulator.unplug(name);
  if (failure === 'cannot be imported') world.node(name).exported = new Set([STORAGE]);
  else for (const { volid } of world.volumes.filter(({ node }) => node === name)) world.dropVolume(volid, name);
  await simulator.plug(name);
}

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(18)) }, (_, index) => SEED + index);

for (const seed of [...(askedFor === undefined ? [0, 1, 5] : []), ...fresh]) {
  const scenario: Scenario = { ...upsetScenarioOf(seed), guests: GUESTS, schedule: '*/1', upset: undefined };
  const { home, spare, nodes } = scenario;
  const failure = FAILURES[seed % FAILURES.length]!;

  test(`seed ${seed}: a pool on one of ${nodes.length} nodes ${failure}; no replica is deleted, and the cards lead to it`, async () => {
    const world = await PoolWorld.open(scenario);
    const { simulator } = world;
    const [user, random, guests] = [new ChatUser(world), new SeededRandom(seed), guestsAtHome(scenario)];
    const disksOnSpare = () => simulator.world.volumes.filter(({ node }) => node === spare).map(({ volid }) => volid);
    try {
      await world.startBot();
      // What is found in the first minutes of monitoring gets no card of its own.
      await world.minutesPass(3);
      const before = disksOnSpare();
      await losePool(world, home, failure);
      // Proxmox still lists the storage as available.
      if (failure === 'cannot be imported')
        expect((await user.considers(`recover ${GUESTS.plain}`)).request).toBeDefined();
      // The first of these comes before any alert.
      for (const command of ['replication renew', 'replication remove', 'destroy']) {
        await user.types(`${command} ${random.pick(guests)}`);
        await world.minutesPass(1.5);
        expect(disksOnSpare(), command).toEqual(before);
      }
      const isAdvised = () =>
        world.channel.messages.some(({ isAlert, card }) => isAlert && textOf(card).includes(`recover ${home}`));
      await world.passesUntil(isAdvised, 20 * MINUTE);
      expect(isAdvised()).toBe(true);
      if (seed === 0) {
        // Of all these alerts, only HA's mentions people.
        const ofHa = world.channel.messages.find(({ isAlert, card }) => isAlert && textOf(card).includes('HA ERROR'));
        expect(textOf(ofHa!.card)).toContain(`recover ${home}`);
        expect(textOf(ofHa!.card)).not.toContain('has no disks');
      }
      // No guest has left its node.
      expect(world.channel.messages.map(({ card }) => textOf(card)).join()).not.toContain('its old node');
      const { card } = await user.types(`recover ${home}`);
      if (failure === 'is suspended') {
        expect(textOf(card)).toContain(`switch ${home} off`);
        await simulator.unplug(home);
        if (!simulator.world.quorate(spare)) simulator.world.expect(1);
        await world.minutesPass(4);
        await user.types(`recover ${home} seen:"switched off"`);
      }
      await world.minutesPass(1);
      for (const vmid of guests) {
        // HA may take a guest back to a new pool, together with its disks.
        const node = failure === 'comes back empty' ? expect.any(String) : spare;
        expect(simulator.world.guest(vmid)).toMatchObject({ vmid, node, running: true });
      }
      if (failure === 'cannot be imported') {
        const results = world.channel.messages.filter(({ isAlert }) => !isAlert).map(({ card }) => textOf(card));
        expect(results.join()).toContain('the storage there cannot be listed');
        expect(results.join()).not.toContain(`are kept on ${home}`);
        expect(textOf((await user.types(`node return ${home}`)).card)).toContain(`${STORAGE} has failed on ${home}`);
      }
      expect(disksOnSpare()).toEqual(before);
      expect(simulator.world.state.jobs.get(`${GUESTS.plain}-0`)?.disable).toBe(true);
    } finally {
      if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
      await world.close();
    }
  });
}

const GIVES_UP = /has failed|failed pool|switch \S+ off|repair the pool|If the pool stays down/i;

for (const seed of [...(askedFor === undefined ? [1] : []), ...fresh]) {
  const scenario: Scenario = { ...upsetScenarioOf(seed), guests: GUESTS, schedule: '*/5', upset: undefined };
  const { home, spare } = scenario;
  // Proxmox lists the storage as unknown after five minutes, and its alert takes three more.
  const minutes = seed % 2 === 1 ? 10 : 1;

  test(`seed ${seed}: a pool is slow for ${minutes} min; no card gives it up, and no replica is deleted`, async () => {
    const world = await PoolWorld.open(scenario);
    const user = new ChatUser(world);
    const vmid = GUESTS.plain;
    try {
      world.simulator.world.guest(vmid)!.running = seed % 4 > 1;
      await world.startBot();
      await world.minutesPass(1);
      world.simulator.world.node(home).slowPools = new Set([STORAGE]);
      await world.minutesPass(minutes);
      const lines = [`replication run ${vmid}`, `start ${vmid}`, `migrate ${vmid} ${spare}`];
      for (const line of lines) expect(textOf((await user.considers(line)).card), line).not.toMatch(GIVES_UP);
      const refused = ['recover', 'replication remove', 'replication renew', 'destroy'].map((one) => `${one} ${vmid}`);
      for (const line of [...refused, `recover ${home}`]) {
        const { card, request } = await user.considers(line);
        expect(request, line).toBeUndefined();
        expect(textOf(card).replace(/Only if that says SUSPENDED.*/, ''), line).not.toMatch(GIVES_UP);
        if (line.startsWith('recover')) expect(textOf(card)).toContain(`${STORAGE} does not answer on ${home}`);
      }
      const alerts = world.channel.messages.filter(({ isAlert }) => isAlert).map(({ card }) => textOf(card));
      expect(alerts.join()).not.toMatch(GIVES_UP);
      if (minutes === 10) expect(alerts.join()).toContain('only busy');
    } finally {
      if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
      await world.close();
    }
  });
}
