import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { agrees, agreeUntil, atTerminal, clusterOf, openSelftestWorld, started } from './selftest-world.ts';

const openAlerts = async (world: World) => {
  world.clock.passes(20_000);
  await world.polls();
  return (await world.store.incidents({ states: ['open'] })).map(({ key }) => key).sort();
};

test.each(['8.4', '9.2'] as const)('on %s all nine steps hold, and the cluster is as it was', async (pve) => {
  const world = await openSelftestWorld({ pve });
  // A former guest had the first free number.
  const old = 'backups:backup/vzdump-lxc-100-2020_01_01-00_00_00.tar.zst';
  const backup = { storage: 'backups', vmid: 100, content: 'backup', format: 'tar.zst', size: 1, used: 1 } as const;
  world.simulator.world.volumes.push({ ...backup, volid: old, ctime: 1_577_836_800 });
  const [before, alerts] = [await clusterOf(world), await openAlerts(world)];

  const terminal = atTerminal(world);
  await world.alice.reads('Start a selftest on cluster off?', 'in your name', '9. Restore that backup');
  await expect.poll(terminal.screen, { timeout: 30_000 }).toContain('Waiting in chat for an admin to press Start');
  await world.oscar.clicks('Start');
  await world.oscar.reads('The selftest was not started', 'ask an admin to press Start');
  expect(world.writes()).toEqual([]);
  await world.alice.clicks('Start');

  await agreeUntil(world, 'ct destroy');
  expect(world.guest(105)?.config).toMatchObject({ hostname: `selftest-${terminal.id}`, protection: 0 });
  expect(world.simulator.world.state.backupJobs).toEqual(before.backupJobs);
  await openAlerts(world);
  await agreeUntil(world);

  const { report, verdict } = await terminal.ended;
  expect(verdict, terminal.screen()).toBe('passed');
  expect(await clusterOf(world)).toEqual(before);
  expect(await openAlerts(world)).toEqual(alerts);
  await world.vera.reads('Selftest PASSED on cluster off: 9 of 9 steps held', 'Nothing of it is left');
  const requests = await world.store.requests({});
  expect(requests.map(({ requester, state, votes }) => [requester, state, votes.length > 0])).toEqual(
    Array.from({ length: 13 }, () => ['alice', 'done', true]),
  );
  expect(terminal.screen()).toContain('Expect up to 13 requests');
  expect(report).toMatch(/remove copy: ct destroy .*remove container: ct destroy /s);
  expect(report).toContain(`Proxmox VE:     ${pve}.`);
  expect(report).toMatch(/Storage: +zfspool\nBackup storage: nfs/);
});

test('a report names nothing of the site, also where Proxmox does in its error', async () => {
  const names = { ovh: 'zanzibar', 'local-zfs': 'quokka', backups: 'narwhal' };
  const renamed = Object.entries(names).reduce(
    (text, [usual, own]) => text.replaceAll(usual, own),
    JSON.stringify(demoWorld('9.2')),
  );
  const world = await openSelftestWorld({
    ssh: false,
    watch: true,
    simulator: { world: JSON.parse(renamed) },
    cluster: { house: { ct: { storage: 'quokka', tags: ['axolotl'], pool: 'web' } } },
  });
  const before = await clusterOf(world);
  world.simulator.onTask(
    { type: 'vzsnapshot' },
    { fail: 'quokka on zanzibar1 (10.9.8.7) refuses alice: SHA256:c2VjcmV0' },
  );
  const terminal = await started(world);
  await agreeUntil(world);

  const { report, verdict } = await terminal.ended;
  expect(verdict).toBe('failed');
  expect(terminal.screen()).toMatch(/FAILED: take a snapshot.*quokka on zanzibar1/);
  expect(report).toMatch(/take a snapshot +failed .* its run failed \(snapshot-exists\)/);
  expect(report).not.toMatch(
    /zanzibar|quokka|narwhal|axolotl|alice|oscar|\boff\b|\bweb\b|selftest-|SHA256|@|\d+\.\d+\.\d+\.\d+|\b100\b/i,
  );
  expect(await clusterOf(world)).toEqual(before);
});

test('a run that says "done" is not believed', async () => {
  const world = await openSelftestWorld();
  const agent = world.simulator.nodeProgram('ovh1');
  agent.config = { ...agent.config!, verbs: ['hello', 'jump.keys'] };
  const before = await clusterOf(world);
  const terminal = await started(world, { node: 'ovh1' });
  const request = await agreeUntil(world, 'snapshot create');
  // The task is accepted and ends well, and the node does not list what it made.
  world.simulator.onRequest(
    { method: 'GET', path: /\/snapshot$/, times: 10_000 },
    { kind: 'answer', status: 200, reason: 'OK', body: { data: [] } },
  );
  await agrees(world, request!);
  await world.slack.waitFor(
    () => terminal.screen().includes('the snapshot is not listed'),
    'the look for the snapshot',
  );
  world.clock.passes(61_000);
  await agreeUntil(world);

  const { report, verdict } = await terminal.ended;
  expect(verdict).toBe('failed');
  expect(report).toMatch(/give SSH access +skipped .* the config of the node does not allow it/);
  expect(report).toMatch(/take a snapshot +failed .* its result was not found/);
  expect(await clusterOf(world)).toEqual(before);
});
