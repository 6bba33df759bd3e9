import { afterAll, beforeAll, expect, test } from 'vitest';
import type { SimulatedGuest } from '../../../../adapters/simulator/cluster/state.ts';
import { haltGuest } from '../../../../adapters/simulator/cluster/world.ts';
import { DAY, toMs } from '../../../../src/core/basics/time-units.ts';
import { type FleetWorld, openFleetWorld } from '../../../support/fakes/fleet-world.ts';

let world: FleetWorld;
const cluster = () => world.fleet.cluster('z2').world;
const guest = (vmid: number) => cluster().guest(vmid)!;
const postedWithin = async (minutes: number) => (await world.hears(() => world.passes(minutes, 1))).messages;
const chat = () => world.alice.sees().join('\n');

function addVm(vmid: number, more: Partial<SimulatedGuest> = {}): void {
  const startedAt = cluster().clock.now() - toMs(2 * DAY);
  const config = { name: `vm${vmid}` };
  cluster().state.guests.set(vmid, { ...guest(102103), kind: 'qemu', vmid, config, startedAt, ...more });
}

async function expectAnswer(line: string, answer: RegExp): Promise<void> {
  await world.alice.says(line);
  await expect.poll(chat, { timeout: 10_000 }).toMatch(answer);
}

beforeAll(async () => {
  const site = { isTidy: true, automations: [], nights: 1, snapshots: 0 };
  world = await openFleetWorld({ at: '2027-01-12T09:00', clusters: ['z2'], ...site });
  for (const vmid of [701, 702, 703]) addVm(vmid);
  addVm(9700, { template: true, running: false });
  await world.startBot();
  await world.passes(8, 4);
});
afterAll(() => world.close());

test('guests that stop by themselves share one message without a mention', async () => {
  for (const vmid of [701, 702]) haltGuest(guest(vmid));
  const posted = await postedWithin(5);
  expect(posted).toMatchObject([{ text: expect.stringMatching(/701.*without a task.*702.*crashed/s) }]);
  expect(posted[0]?.text).not.toMatch(/@|Acknowledge/);
});

test('alerts and `show` follow the status of a guest while the list wrongly says that it runs', async () => {
  guest(703).halted = 'io-error';
  haltGuest(guest(102103));
  expect(await postedWithin(4)).toHaveLength(2);
  for (const vmid of [703, 102103]) guest(vmid).listedAs = 'running';
  expect(await world.hears(() => world.passes(3, 1))).toMatchObject({ messages: [], replies: [] });
  await expectAnswer('vm show 703', /vm703: halted \(disk I\/O error\)/);
  await expectAnswer('ct show 102103', /102103 \S+: stopped/);
  expect(chat()).not.toContain('runs again');

  delete guest(703).halted;
  guest(102103).running = true;
  await world.passes(2, 1);
  for (const vmid of [703, 102103]) expect(chat()).toMatch(new RegExp(`${vmid} \\S+ runs again`));
});

test('a template stays a template while its node reports nothing', async () => {
  cluster().node(guest(9700).node).hasNoReports = true;
  await world.passes(10, 5);
  await expectAnswer('vm list', /VMs, .*UNKNOWN/);
  expect(chat()).not.toContain('9700');
});
