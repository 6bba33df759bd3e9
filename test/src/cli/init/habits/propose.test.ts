import { describe, expect, test } from 'vitest';
import type { ReplicationJob } from '../../../../../src/core/cluster/cluster.ts';
import { ct, node, proposed, siteOf } from './surveyed-sites.ts';

test('without guests, a rented server gets its private bridge, the storage with snapshots, and no rule', () => {
  const bridges = [
    { name: 'vmbr0', cidrs: ['203.0.113.7/26'], gateways: ['203.0.113.1'] },
    { name: 'vmbr1', cidrs: ['10.10.10.1/24'], gateways: [] },
  ];
  expect(proposed(siteOf([], { nodes: [node('a', { bridges })] }))).toEqual({
    storage: 'tank',
    bridge: 'vmbr1',
    vlan: 'none',
    address: 'dhcp',
    address6: 'none',
    template: 'debian-13-standard',
    rules: 'none',
  });
});

describe('replication and rules', () => {
  const nodes = [node('a'), node('b'), node('c')];
  const job = (guest: number): ReplicationJob => ({
    id: `${guest}-0`,
    guest,
    target: 'c',
    schedule: '*/30',
    disabled: false,
    comment: '',
    removing: false,
  });
  const guests = [100, 101, 102].map((vmid) =>
    ct(vmid, 'ip=dhcp', 'b', { onboot: 1, swap: 0, protection: Number(vmid > 100) }),
  );

  test('go by what most guests, and all guests, do', () => {
    const withJobs = (...vmids: number[]) => proposed(siteOf(guests, { nodes, jobs: vmids.map(job) }));
    expect(withJobs(100)).toMatchObject({ replicateTo: 'none', rules: 'onboot, swap' });
    expect(withJobs(100, 101)).toMatchObject({ replicateTo: 'c, b', replicateSchedule: '*/30', rules: 'onboot, swap' });
    expect(withJobs(100, 101, 102)['rules']).toBe('onboot, swap, replication');
  });

  test('the usual target stays the target while it is down', () => {
    const site = siteOf(guests, { nodes: nodes.slice(0, 2), members: ['a', 'b', 'c'], jobs: [100, 101].map(job) });
    expect(proposed(site)['replicateTo']).toBe('c, b');
  });

  test('a single node is asked about neither replication nor swap', () => {
    const values = proposed(siteOf(guests, { nodes: [node('b')] }));
    expect(values).not.toHaveProperty('replicateTo');
    expect(values['rules']).toBe('onboot');
  });
});
