import { describe, expect, test } from 'vitest';
import { describeMissingTemplate } from '../../../../../src/cli/init/habits/propose-disks-and-template.ts';
import type { ReplicationJob } from '../../../../../src/core/cluster/cluster.ts';
import { ct, guestOf, node, proposed, siteOf } from './surveyed-sites.ts';

test('a template is not called missing on a storage that could not be read', () => {
  const site = siteOf([], { nodes: [node('a', { templates: [], unread: ['nas'] })] });
  expect(describeMissingTemplate(site, 'debian-13-standard')).toContain('nas could not be read. No other place has');
});

test('a missing template comes with the line that gets it', () => {
  const offered = [
    'debian-12-standard_12.12-1_amd64.tar.zst',
    'debian-13-standard_13.1-2_amd64.tar.zst',
    'debian-13-turnkey-x_19.0-1_amd64.tar.gz',
  ];
  const site = siteOf([], { nodes: [node('a', { templates: [] })], offered });
  expect(proposed(site)['template']).toBe('debian-13-standard');
  expect(describeMissingTemplate(site, 'debian-13-standard')).toContain(`pveam download local ${offered[1]}`);
  expect(describeMissingTemplate({ ...site, offered: [] }, 'debian-13-standard')).toContain('pveam update');
});

test('the storage of most containers is proposed', () => {
  const guests = ['tank', 'local', 'local'].map((id, n) => ct(100 + n, 'ip=dhcp', 'a', { rootfs: `${id}:disk-${n}` }));
  expect(proposed(siteOf(guests))['storage']).toBe('local');
});

test.each([
  ['order=ide2;virtio0', 'tank'],
  ['order=ide2', 'local'],
])('a VM that boots by %s counts for the storage %s', (boot, storage) => {
  const disks = { ide2: 'nas:iso/a.iso,media=cdrom', scsi0: 'local:vm-200-disk-1', virtio0: 'tank:vm-200-disk-0' };
  expect(proposed(siteOf([guestOf(200, { boot, ...disks })]))['storage']).toBe(storage);
});

test('Debian wins a tie between distributions', () => {
  const nodes = [node('a', { templates: ['alpine-3.22-default_1_amd64', 'debian-13-standard_13.1-2_amd64'] })];
  const newest = ['alpine', 'debian'].map((ostype, n) => ({ vmid: 100 + n, ostype }));
  expect(proposed(siteOf([], { nodes, newest }))['template']).toBe('debian-13-standard');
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
    expect(withJobs(100)).toMatchObject({ replicateTo: 'none', replicateSchedule: '*/30', rules: 'onboot, swap' });
    expect(withJobs(100, 101)).toMatchObject({ replicateTo: 'c, b', replicateSchedule: '*/30', rules: 'onboot, swap' });
    expect(withJobs(100, 101, 102)['rules']).toBe('onboot, swap, replication');
  });

  test('VMs count, but do not take the replica from a site that replicates its containers', () => {
    const vms = [200, 201, 202, 203].map((vmid) => guestOf(vmid, { scsi0: `tank:vm-${vmid}-disk-0` }, 'b'));
    const targets = (vmids: number[]) =>
      proposed(siteOf([...guests, ...vms], { nodes, jobs: vmids.map(job) }))['replicateTo'];
    expect(
      [
        [200, 201, 202, 203],
        [100, 101],
        [100, 200],
      ].map(targets),
    ).toEqual(['c, b', 'c, b', 'none']);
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
