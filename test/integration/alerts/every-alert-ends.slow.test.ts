import { afterEach, expect, test, vi } from 'vitest';
import { haltGuest } from '../../../adapters/simulator/cluster/world.ts';
import { driveOf, replaceDrive } from '../../../adapters/simulator/systems/drives.ts';
import { setBondLeg } from '../../../adapters/simulator/systems/network.ts';
import { openStore } from '../../../adapters/store/index.ts';
import { openMembers } from '../../../src/core/alerts/members.ts';
import {
  type FleetWorld,
  type FleetWorldOptions,
  type Heard,
  openFleetWorld,
} from '../../support/fakes/fleet-world.ts';

/** Alerts end when their subject is gone or their detector has forgotten them, and real trouble does not. */

let world: FleetWorld;
afterEach(async () => {
  await world.close();
  expect(world.logged).toEqual([]);
});

async function start(options: Partial<FleetWorldOptions> = {}): Promise<void> {
  const site = { at: '2027-01-12T09:00', isTidy: true, automations: [], nights: 1, snapshots: 0, scale: 0.5 };
  world = await openFleetWorld({ ...site, clusters: ['s1'], ...options });
  await world.startBot();
  await world.passes(8, 4);
}

const restartAfter = (change: () => unknown): Promise<Heard> =>
  world.hears(async () => {
    await world.stopBot();
    await change();
    await world.startBot();
    await world.passes(18, 6);
  });

const openKeys = async () =>
  (await world.store.incidents({ states: ['open'] })).flatMap(openMembers).map(({ incident }) => incident);

const callsIn = ({ messages, replies, pages }: Heard) => [
  ...[...messages, ...replies].filter(({ calls }) => calls).map(({ title }) => title),
  ...pages.map(({ state }) => `page ${state}`),
];

async function loseMemory(detector?: string): Promise<void> {
  const store = await openStore(world.config.store);
  await store.lead(() => undefined);
  const saved = (await store.loadMonitoring('s1'))!;
  if (detector) delete (saved.memory as { parts: Record<string, object> }).parts[detector];
  await store.saveMonitoring('s1', detector ? saved : { ...saved, memory: {} });
  await store.close();
}

test('the page of a full Backup Server is resolved when it is replaced', async () => {
  await start();
  world.fleet.fillBackupServer(1);
  expect(callsIn(await world.hears(() => world.passes(15, 5)))).toContain('page alerting');
  const heard = await restartAfter(async () => {
    world.fleet.fillBackupServer(0.2);
    Object.assign(world.config, { pbs: { second: world.config.pbs['central'] } });
    await world.passes(10, 10);
  });
  expect(callsIn(heard)).toEqual(['page ok']);
  expect(await openKeys()).toEqual([]);
});

test('the messages and the page of a removed cluster are closed, although its channel and pager went with it', async () => {
  await start({ clusters: ['s1', 's2'] });
  await world.fleet.cluster('s2').unplug('s2a');
  await world.passes(24, 3);
  const heard = await restartAfter(async () => {
    await world.fleet.cluster('s2').close();
    (world.fleet.simulators as Map<string, unknown>).delete('s2');
    Reflect.deleteProperty(world.config.clusters, 's2');
    Object.assign(world.config.pagers['phone']!, { clusters: ['s1'] });
  });
  expect(callsIn(heard)).toEqual(['page ok']);
  const cards = world.alice.sees().filter((text) => text.includes('cluster s2 · critical'));
  expect(cards.length).toBeGreaterThan(1);
  for (const card of cards) expect(card).toMatch(/Closed: .*Cluster s2 is no longer in the config/s);
});

test('a problem is closed while monitoring is off, and posted again if it outlasts that', async () => {
  await start();
  world.fleet.cluster('s1').switchStorage('nas', false);
  await world.passes(15, 3);
  const { watch } = world.config.clusters['s1']!;
  expect(callsIn(await restartAfter(() => Object.assign(watch, { enabled: false })))).toEqual([]);
  expect(await openKeys()).toEqual([]);
  const heard = await restartAfter(() => Object.assign(watch, { enabled: true }));
  expect(callsIn(heard)).toEqual([expect.stringContaining('nas')]);
});

test('what was found over SSH ends when that access is removed', async () => {
  await start({ clusters: ['z5'], scale: 0.1 });
  setBondLeg(world.fleet.cluster('z5').world, 'z5a', false);
  await world.passes(9, 3);
  expect(await openKeys()).toEqual(['network/z5a/bond0']);
  const heard = await restartAfter(() => Reflect.deleteProperty(world.config.clusters['z5']!.shell!.nodes, 'z5a'));
  // The bot could no longer recover guests on that node, which is an alert of its own.
  expect([callsIn(heard), await openKeys()]).toEqual([['⚠️ Bascule is NOT READY for a node failure'], ['setup']]);
});

test.each([
  ['all memory', undefined],
  ['the memory of one detector', 'storage'],
])('after a loss of %s, only what can be read and is over ends', async (_, detector) => {
  await start();
  const cluster = world.fleet.cluster('s1');
  const { vmid } = Object.values(world.bot.poller.memory('s1')!.world.guests).find((one) => one.status === 'running')!;
  const whileRunning = { ...cluster.world.guest(vmid) };
  haltGuest(cluster.world.guest(vmid)!);
  await world.fleet.switchBackupServer(false);
  await world.passes(20, 4);
  await restartAfter(async () => {
    await loseMemory(detector);
    await world.fleet.switchBackupServer(true);
    await world.fleet.switchLines(false);
  });
  await world.passes(180, 90);
  expect(await openKeys()).toEqual(expect.arrayContaining([`guest/${vmid}`, 'storage/pbs:central']));

  await world.fleet.switchLines(true);
  await world.passes(180, 45);
  expect(await openKeys()).toEqual([`guest/${vmid}`]);
  Object.assign(cluster.world.guest(vmid)!, whileRunning);
  const heard = await world.hears(() => world.passes(90, 45));
  expect([callsIn(heard), await openKeys()]).toEqual([[], []]);
});

test('after a loss of memory, the alert of a drive that is no longer listed stays until a person closes it', async () => {
  await start();
  const site = world.fleet.cluster('s1').world;
  driveOf(site, 's1a', 'sda').health = 'FAILED!';
  // Without its memory the bot asks every drive at once.
  await world.stopBot();
  await loseMemory();
  await world.startBot();
  await world.passes(12);
  expect(await openKeys()).toHaveLength(1);
  await restartAfter(async () => {
    await loseMemory();
    replaceDrive(site, 's1a', 'sda');
  });
  await world.passes(135, 45);
  expect(await openKeys()).toEqual([expect.stringContaining('storage/drives/s1a/')]);
  expect(world.alice.sees().join()).toContain('Check it yourself');
  const [alert] = await world.store.incidents({ states: ['open'] });
  await world.alice.says(`alert silence id:${alert!.id} reason:"replaced"`);
  await world.alice.runsIt();
  await vi.waitFor(async () => {
    await world.passes(0.1, 0.1);
    expect(await openKeys()).toEqual([]);
  }, 20_000);
});
