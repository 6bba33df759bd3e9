import { expect, onTestFinished, test } from 'vitest';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { SeededRandom } from '../requests/seeded-random.ts';
import { textOf } from './channel.ts';
import { ChatUser } from './chat-user.ts';
import { nightScenarioOf } from './scenario.ts';
import { OutageWorld } from './world.ts';

/** A node crashes during a send, and boots about as fast as HA fails over. Polls come every ten seconds. */

/** The first node is HA's master, whose guests are moved without any earlier sign from HA, unless another is named. */
const SAMPLE = [
  { seed: 1, returnsAfter: 150, home: 'pve1', spare: 'pve2', master: 'pve1' },
  // It also has the lowest id, so its return makes HA wait anew: for a master, for the fencing, or for its own lock.
  { seed: 2, returnsAfter: 100, home: 'pve1', spare: 'pve2', master: 'pve1' },
  { seed: 4, returnsAfter: 115, home: 'pve1', spare: 'pve2', master: 'pve2' },
  { seed: 7, returnsAfter: 61, home: 'pve1', spare: 'pve2', master: 'pve2' },
];

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(40)) }, (_, index) => ({
  seed: SEED + index,
  returnsAfter: 60 + new SeededRandom((SEED + index) * 43 + 17).below(141),
  master: (SEED + index) % 2 === 0 ? 'pve1' : 'pve2',
}));

for (const { seed, returnsAfter, master, ...nodes } of [...(askedFor === undefined ? SAMPLE : []), ...fresh]) {
  const usual = { ...nightScenarioOf(seed), ...nodes, schedule: '*/30' };
  const scenario = { ...usual, others: usual.nodes.filter((node) => node !== usual.home && node !== usual.spare) };
  const { home, night } = scenario;

  test(`seed ${seed}: no disk is rolled back, and nobody is paged for it, if ${home} returns after ${returnsAfter} s`, async () => {
    const world = await OutageWorld.open(scenario);
    const { simulator } = world;
    const { receives, harms } = simulator.world;
    try {
      simulator.world.state.ha.manager.master = master;
      await world.startBot();
      await world.passes(40 + new SeededRandom(seed).below(30));
      receives.cut(`${night!.sending}-0`);
      expect(receives.waiting).toHaveLength(1);
      await simulator.unplug(home);
      // A bot that starts during the outage has not seen it begin.
      if (seed % 3 === 0) {
        await world.killBot();
        world.after(10 + (seed % 70), () => world.startBot());
      }
      world.after(returnsAfter, () => simulator.plug(home));
      const wasEnded = () => simulator.effects.all.some(({ kind }) => kind === 'receive.ended');
      await world.passes(60);
      expect(wasEnded()).toBe(false);
      await world.passes(40);
      if (returnsAfter >= 100) expect(wasEnded()).toBe(true);
      await world.passes(Math.max(0, returnsAfter - 100) + 20);
      const isDown = () => scenario.managed.some((vmid) => !simulator.world.guest(vmid)!.running);
      const wasMoved = () => simulator.effects.all.some(({ kind }) => kind === 'ha.recover');
      const isOpen = async () =>
        (await world.running.store.incidents({ states: ['open'] })).some(({ key }) => key === `node/${home}`);
      for (let waited = 0; isDown() && !wasMoved(); waited += 10) {
        expect(waited).toBeLessThan(180);
        expect(await isOpen(), 'the outage is open while HA guests are down').toBe(true);
        await world.passes(10);
      }
      if (!wasMoved()) {
        await world.passes(70);
        expect(await isOpen(), 'the outage ends once they run').toBe(false);
      }
      expect(harms.take()).toEqual([]);
      const alerts = await world.running.store.incidents({});
      expect(alerts.map(({ kind }) => kind)).not.toContain('unfinished-receive');
      expect(alerts.flatMap(({ news }) => news.map(({ kind }) => kind))).not.toContain('fencing-stalled');
    } finally {
      if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
      await world.close();
    }
  });
}

test('a node that returns just before HA’s move and replicates again leaves an alert until somebody has checked the disk', async () => {
  const usual = { ...nightScenarioOf(4), home: 'pve1', spare: 'pve2' };
  const scenario = { ...usual, others: usual.nodes.filter((node) => node !== 'pve1' && node !== 'pve2') };
  const world = await OutageWorld.open(scenario);
  onTestFinished(() => {
    if (process.env['BASCULE_STORY']) console.log(world.transcript.join('\n'));
    return world.close();
  });
  const { simulator } = world;
  simulator.world.state.ha.manager.master = 'pve2';
  await world.startBot();
  await world.passes(40);
  const person = new ChatUser(world);
  await person.types('alert silence vmid:102 for:4h');
  await simulator.unplug('pve1');
  await world.passes(105);
  await simulator.plug('pve1');
  simulator.replicationRound();
  const texts = () => world.channel.messages.map(({ card }) => textOf(card));
  await world.passesUntil(() => texts().some((text) => text.includes('after its outage')), 1200);
  expect(texts().join('\n')).not.toContain('All back');
  expect(texts()).toContainEqual(expect.stringMatching(/CHECK the disks of 10\d/));
  const cards = world.channel.messages.filter(({ card, isAlert }) => isAlert && card.title.includes('REPLACED'));
  expect(cards.map(({ card }) => textOf(card))).toEqual([expect.stringMatching(/root on pve2: zpool history/)]);
  const doubts = async () =>
    (await world.running.store.incidents({ states: ['open'] })).filter(({ kind }) => kind === 'disk-in-doubt');
  const [alert] = await doubts();
  expect(alert).toMatchObject({ severity: 'error', news: [{ guest: { vmid: 101 } }, { guest: { vmid: 102 } }] });

  // An acknowledgement does not say that somebody has looked.
  await person.types(`alert ack ${alert!.id}`);
  await world.running.bot.incidents.tick();
  const { card: status } = await person.types('status');
  expect([status.tone, textOf(status)]).toEqual(['warning', expect.stringContaining('REPLACED')]);

  const button = (await person.buttonsOn(cards)).find(({ label }) => label === 'Mark as checked…');
  await person.presses(button!, { reason: 'no receive in the history' });
  await world.running.bot.incidents.tick();
  expect(await doubts()).toEqual([]);
});
