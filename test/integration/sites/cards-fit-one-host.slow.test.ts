import { hostname } from 'node:os';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { homeLabWorld } from '../../../adapters/simulator/cluster/site-worlds.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { OPS, openWorld } from '../../support/fakes/bot-world.ts';

let world: Awaited<ReturnType<typeof openWorld>>;
beforeAll(async () => {
  const lab = homeLabWorld();
  const guests = lab.guests!.map((guest, index) => (index === 0 ? { ...guest, name: hostname() } : guest));
  world = await openWorld({
    automations: [],
    cluster: { alerts: [{ slack: OPS }] },
    simulator: { world: { ...lab, guests } },
  });
});
afterAll(() => world.close());

test('the first card says that the bot cannot report the failure of its own host', async () => {
  await world.polls();
  expect(await world.alice.reads(MONITORING_STARTED, 'seems to run on pve, so it cannot')).toContain('heartbeat');
});

test.each([
  ['help', 'What you can do'],
  ['help all', 'Commands for alice'],
  ['help down', 'commands for down'],
  ['node update pve', 'apt dist-upgrade'],
  ['reboot 103', 'reboot CT 103'],
])('%s speaks of nothing that a single host lacks', async (line, title) => {
  await world.alice.says(line);
  expect(await world.alice.reads(title)).not.toMatch(/quorum|\bha\b|ceph|other node|replicat/i);
});

test.each([
  ['help quorum', 'Whether the cluster has quorum'],
  ['help ct migrate', 'Not available: ct migrate'],
  ['ha list', 'this is a single host'],
  ['ha add 103', 'ha add NOT POSSIBLE'],
  ['ha add 102', 'two nodes and a QDevice'],
])('%s still gets an answer, which suggests nothing futile', async (line, answer) => {
  await world.alice.says(line);
  expect(await world.alice.reads(answer)).not.toMatch(/init --ssh|puts a guest under HA/);
});

test('the guests without a copy are listed without a column for HA', async () => {
  await world.alice.says('replication missing');
  expect(await world.alice.reads('copy on another node')).not.toMatch(/\bHA\b/);
});

test('a full backup disk leads to retention', async () => {
  world.simulator.world.fill('pve', 'usb', 2 ** 30);
  await world.alice.says('storage space pve usb');
  expect(await world.alice.reads('delete older backups first')).not.toContain('move a guest');
});
