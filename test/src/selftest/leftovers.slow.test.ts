import { expect, test } from 'vitest';
import {
  agrees,
  agreeUntil,
  atTerminal,
  clusterOf,
  nextRequest,
  openSelftestWorld,
  progressOf,
  started,
} from './selftest-world.ts';

test('what may not be removed is named with its line, and the next selftest removes it; none runs beside another', async () => {
  const world = await openSelftestWorld({ ssh: false, watch: true });
  const before = await clusterOf(world);
  const first = await started(world);
  const snapshot = (await agreeUntil(world, 'snapshot create'))!;
  await expect(atTerminal(world).ended).rejects.toThrow('another selftest is running');

  // The bot goes on where it was, and asks for nothing twice.
  await world.restart();
  await agrees(world, snapshot);
  await agreeUntil(world, 'replication add');
  first.interrupts();
  await world.oscar.denies(undefined, 'stop CT 100');
  const { report, verdict } = await first.ended;
  expect(verdict).toBe('failed');
  expect(report).toContain('Still there: the container');
  expect(world.writes().filter((write) => write.endsWith('/snapshot'))).toHaveLength(1);
  await world.alice.reads('Selftest left something', `/pve ct destroy vmid:selftest-${first.id}`);

  const second = await started(world);
  await agreeUntil(world);
  await second.ended;
  expect(second.screen()).toContain('An earlier selftest has left something');
  expect(await clusterOf(world)).toEqual(before);
});

test('a guest that has got its number since is not touched', async () => {
  const world = await openSelftestWorld({ ssh: false, watch: true });
  const terminal = await started(world);
  await agreeUntil(world, 'snapshot create');
  Object.assign(world.guest(100)!.config, { hostname: 'payroll', description: 'made by hand' });
  terminal.interrupts();
  await terminal.ended;

  expect(await nextRequest(world)).toBeUndefined();
  expect((await progressOf(world)).removals).toEqual([]);
  expect(world.guest(100)?.running).toBe(true);
});

test('a storage that does not list its backups is not taken to have none', async () => {
  const world = await openSelftestWorld({ ssh: false, watch: true });
  const terminal = await started(world);
  await agreeUntil(world, 'snapshot create');
  world.simulator.onRequest(
    { path: /storage\/backups\/content/, times: 1000 },
    { kind: 'answer', status: 500, reason: 'I/O error' },
  );
  terminal.interrupts();
  await expect.poll(async () => (await progressOf(world)).waiting).toContain('Perhaps a backup of CT 100 on backups');
  await terminal.isKilled();
});
