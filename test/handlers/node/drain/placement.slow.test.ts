import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { anywhere, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';

test('a plan to empty a node spreads its guests so that no node runs out of memory', async () => {
  const world = fourNodes();
  const big = { status: 'running', memoryTotal: 40 * 1024 ** 3, memoryUsed: 1024 ** 3, node: 'ovh1' } as const;
  world.guests = [1, 2, 3].map((n) => ({ vmid: 130 + n, name: `big${n}`, ...big }));
  const { intent } = await planOf('node drain', { node: 'ovh1' }, world);
  const moves = intent['moves'] as unknown as { to: string }[];
  expect(new Set(moves.map(({ to }) => to)).size).toBe(3);
});

test('a plan to empty a node sends guests that HA keeps together to one node, since it would move them twice', async () => {
  const world = fourNodes();
  const big = { status: 'running', memoryTotal: 40 * 1024 ** 3, memoryUsed: 1024 ** 3, node: 'ovh1' } as const;
  world.guests = [131, 132].map((vmid) => ({ vmid, name: `big${vmid}`, ...big }));
  world.services = ['ct:131', 'ct:132'].map((sid) => ({ sid, node: 'ovh1', state: 'started', requested: 'started' }));
  const beside = (sid: string, other: string) => ({ ...anywhere(sid), together: [other] });
  world.homes = [beside('ct:131', 'ct:132'), beside('ct:132', 'ct:131')];
  const nodes = fakeNodes(['ovh1'], { dryRun: async () => ({}) as never });
  const { intent } = await planOf('node drain', { node: 'ovh1' }, world, { nodes });
  const moves = intent['moves'] as unknown as { to: string }[];
  expect(moves.map(({ to }) => to)).toEqual([moves[0]!.to, moves[0]!.to]);
});

test('a plan to empty a node takes guests along that are off, and names those that stay', async () => {
  const world = fourNodes();
  const here = { ...world.guests[1]!, node: 'ovh1' };
  const large = { key: 'rootfs', volid: 'local-zfs:subvol-111-disk-0', storage: 'local-zfs', size: '90G' } as const;
  const bind = { key: 'mp0', volid: '/mnt/nas', replicate: false, mountpoint: '/nas' };
  world.guests.push(
    { ...here, vmid: 111, name: 'archive', volumes: [{ ...large, replicate: true }] },
    { ...here, vmid: 112, name: 'scans', volumes: [bind] },
  );
  const { observations, steps } = await planOf('node drain', { node: 'ovh1' }, world);
  const of = (guest: string) => observations.find(({ label }) => label === guest)?.value;
  expect(of('110 metabase')).toMatch(/^to ovh\d, stays off: /);
  expect(of('111 archive')).toMatch(/^is off, and stays there: copying its 90 GiB would take about 1\d min/);
  expect(of('112 scans')).toContain('is off, and stays there: ovh2: mp0 is /mnt/nas of ovh1');
  const check = steps.find(({ name }) => name === 'check');
  expect(steps.map(({ name }) => name)).toEqual(['move-103', 'move-110', 'check']);
  // It may go off, whatever becomes of a guest that is off.
  expect(check?.needs).toEqual(['move-103']);
});

test('a plan to empty a node counts the disks that others copy to the same storage', async () => {
  const world = fourNodes();
  const disk = (vmid: number) =>
    ({ key: 'rootfs', volid: `local-zfs:subvol-${vmid}-disk-0`, storage: 'local-zfs', replicate: true }) as const;
  world.jobs = [];
  world.guests = [131, 132, 133, 134].map((vmid) => ({
    ...{ ...world.guests[0]!, vmid, name: `big${vmid}`, node: 'ovh1', disk: 0 },
    volumes: [{ ...disk(vmid), size: '250G' }],
  }));
  const refusal = await refusalOf('node drain', { node: 'ovh1' }, world);
  expect(refusal.why).toMatch(/^134 big134 cannot move\. .*The disks need 250 GiB/);
});
