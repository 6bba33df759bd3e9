import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { proposeHabits } from '../../../../../src/cli/init/habits/propose.ts';
import { describeMissingTemplate } from '../../../../../src/cli/init/habits/propose-disks-and-template.ts';
import { readHabitAnswer } from '../../../../../src/cli/init/habits/questions.ts';
import { parseContainerHabits } from '../../../../../src/cli/init/habits/settings.ts';
import type { Habit, SettledHabits, SiteSurvey, SurveyedNode } from '../../../../../src/cli/init/habits/types.ts';
import type { GuestDetail, ReplicationJob, Storage } from '../../../../../src/core/cluster/cluster.ts';
import { parseGuestSetup } from '../../../../../src/core/pve/guest-config.ts';

const storage = (id: string, type: string, content = 'rootdir'): Storage => ({
  id,
  type,
  content: content.split(','),
  shared: false,
  active: true,
});

const node = (name: string, more: Partial<SurveyedNode> = {}): SurveyedNode => ({
  name,
  storages: [storage('local', 'dir', 'vztmpl,rootdir'), storage('tank', 'zfspool')],
  bridges: [{ name: 'vmbr0', cidrs: ['192.168.1.10/24'], gateways: ['192.168.1.1'] }],
  templates: ['debian-13-standard_13.1-2_amd64'],
  ...more,
});

function guestOf(vmid: number, config: Record<string, unknown>, on = 'a'): GuestDetail {
  const texts = Object.fromEntries(Object.entries(config).map(([key, value]) => [key, String(value)]));
  const type = 'rootfs' in config ? 'lxc' : 'qemu';
  return {
    vmid,
    type,
    name: `g${vmid}`,
    node: on,
    status: 'running',
    tags: [],
    template: false,
    ...parseGuestSetup(texts),
  };
}

const ct = (vmid: number, card: string, on = 'a', more = {}) =>
  guestOf(vmid, { rootfs: `tank:subvol-${vmid}-disk-0,size=8G`, net0: `name=eth0,bridge=vmbr0,${card}`, ...more }, on);

function siteOf(guests: readonly GuestDetail[], more: Partial<SiteSurvey> = {}): SiteSurvey {
  const nodes = more.nodes ?? [node('a')];
  const storages = new Map(nodes.map(({ name, storages: own }) => [name, own]));
  const empty = { unread: 0, services: [], jobs: [], backups: [], newest: [], offered: [], zones: new Map() };
  return { ...empty, guests, nodes, storages, members: nodes.map(({ name }) => name), ...more };
}

/** Whatever is proposed as a whole must also be a config that the bot takes. */
function proposed(site: SiteSurvey, settled: SettledHabits = {}) {
  const values = Object.fromEntries([...proposeHabits(site, settled)].map(([habit, { value }]) => [habit, value]));
  if (!Object.values(values).includes(undefined))
    expect(parseContainerHabits({ ...settled, ...values }).error).toBeUndefined();
  return values;
}

describe('the guests that real Proxmox described', () => {
  const recorded = (file: string) =>
    JSON.parse(readFileSync(`test/fixtures/recordings/pve/${file}.json`, 'utf8')).response.body.data;
  const nodes = [node('a', { storages: [storage('btr', 'btrfs'), storage('local', 'btrfs')] })];

  test('a container whose address ends in its vmid gives the pattern, and the VM beside it does not count', () => {
    const site = siteOf([guestOf(110, recorded('8.4/lc_config')), guestOf(200, recorded('8.4/vm_config'))], { nodes });
    expect(proposed(site)).toMatchObject({
      storage: 'btr',
      vlan: 'none',
      address: '10.78.1.{vmid}/24',
      gateway: '10.78.1.1',
    });
  });

  test('a card without an address, and a VM alone, give no fixed address', () => {
    expect(proposed(siteOf([guestOf(100, recorded('9.2/ct_config9'))], { nodes }))).toMatchObject({
      storage: 'local',
      address: 'dhcp',
    });
    expect(proposed(siteOf([guestOf(200, recorded('8.4/vm_config'))], { nodes }))).toMatchObject({
      storage: 'btr',
      address: 'dhcp',
    });
  });
});

describe('addresses', () => {
  test.each<[string, string[], string | undefined]>([
    ['most on DHCP', ['ip=192.168.1.2/24', 'ip=dhcp', 'ip=dhcp'], 'dhcp'],
    ['most by vmid', ['ip=10.1.0.100/24', 'ip=10.1.0.101/24', 'ip=10.1.0.7/24'], '10.1.0.{vmid}/24'],
    ['the vmid in the third octet', ['ip=10.9.100.1/16', 'ip=10.9.101.1/16'], '10.9.{vmid}.1/16'],
    ['one by vmid, by chance', ['ip=10.1.0.100/24', 'ip=10.1.0.20/24', 'ip=10.1.0.7/24'], undefined],
    ['a network that is named like the vmid', ['ip=192.168.100.7/24'], undefined],
    ['fixed, and one on DHCP', ['ip=10.1.0.20/24', 'ip=10.1.0.21/24', 'ip=dhcp'], 'dhcp'],
    ['IPv6 alone', ['ip6=auto', 'ip6=auto'], 'none'],
  ])('%s', (_, cards, address) => {
    expect(proposed(siteOf(cards.map((card, index) => ct(100 + index, card))))['address']).toBe(address);
  });

  test('a range is never made up from the gaps between fixed addresses, but its gateway follows from it', () => {
    const site = siteOf([ct(100, 'ip=10.5.0.21/24,gw=10.5.0.254'), ct(101, 'ip=10.5.0.40/24,gw=10.5.0.254')]);
    expect(proposeHabits(site).get('address')).toEqual({
      evidence: '2 of 2 containers there: 10.5.0.21 to 10.5.0.40 in 10.5.0.0/24, by no rule',
      example: '10.5.0.41-10.5.0.60/24',
    });
    expect(proposed(site, { address: '10.5.0.100-10.5.0.150/24' })['gateway']).toBe('10.5.0.254');
    expect(proposed(site, { address: '192.168.1.100-192.168.1.150/24' })['gateway']).toBe('192.168.1.1');
    expect(proposed(site, { address: '172.16.0.5-172.16.0.9/24' })).toHaveProperty('gateway', undefined);
  });

  test('of two cards, the one with the way out counts', () => {
    const guest = guestOf(100, {
      rootfs: 'tank:subvol-100-disk-0,size=8G',
      net0: 'name=eth0,bridge=vmbr1,ip=10.9.0.100/24',
      net1: 'name=eth1,bridge=vmbr0,ip=192.168.1.100/24,gw=192.168.1.1',
    });
    expect(proposed(siteOf([guest]))).toMatchObject({ address: '192.168.1.{vmid}/24', gateway: '192.168.1.1' });
  });

  test('only the guests of the chosen VLAN count', () => {
    const inVlan = (vmid: number) =>
      ct(vmid, `tag=20,ip=10.20.0.${vmid}/24,gw=10.20.0.1,ip6=fd00:20::${vmid}/64,gw6=fd00:20::1`);
    const site = siteOf([inVlan(100), inVlan(101), ct(102, 'ip=dhcp')]);
    expect(proposed(site)).toMatchObject({
      vlan: '20',
      address: '10.20.0.{vmid}/24',
      address6: 'fd00:20::{vmid}/64',
      gateway6: 'fd00:20::1',
    });
    expect(proposed(site, { vlan: 'none' })).toMatchObject({ address: 'dhcp', address6: 'none' });
  });

  test('where each node routes for its guests, a node without guests gets its gateway too', () => {
    const nodes = ['a', 'b', 'c'].map((name, index) =>
      node(name, { bridges: [{ name: 'vmbr0', cidrs: [`10.0.0.${index + 1}/8`], gateways: [] }] }),
    );
    const site = siteOf([ct(100, 'ip=10.1.0.100/24,gw=10.0.0.1'), ct(101, 'ip=10.1.0.101/24,gw=10.0.0.2', 'b')], {
      nodes,
    });
    expect(proposed(site)['gateway']).toBe('a=10.0.0.1, b=10.0.0.2, c=10.0.0.3');
  });
});

describe('without guests', () => {
  test('a rented server gets its private bridge, the storage with snapshots, and no rule', () => {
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

test.each<[Habit, string, string | RegExp]>([
  ['storage', 'TANK', 'tank'],
  ['storage', 'local-zfs', /no storage for containers local-zfs. Choose from: local, tank/],
  ['vlan', '5000', /from 1 to 4094/],
  ['address', '192.168.1.100 – 150/24', '192.168.1.100-192.168.1.150/24'],
  ['address', '192.168.1.50/24', /every container the same address/],
  ['address', 'none', 'none'],
  ['gateway', 'x=10.0.0.1', /no node x/],
  ['gateway', 'router', /must be an IPv4 address/],
  ['replicateTo', 'b', /a ZFS storage that two nodes have/],
  ['rules', 'Backup onboot', 'backup, onboot'],
  ['rules', 'backups', /no house rule backups/],
])('the answer about %s, %s, is read as %s', (habit, typed, expected) => {
  const settled = habit === 'gateway' ? { address: '10.0.0.{vmid}/24' } : { storage: 'tank' };
  const answer = readHabitAnswer(habit, typed, siteOf([]), settled);
  expect(answer).toEqual(
    typeof expected === 'string' ? { value: expected } : { problem: expect.stringMatching(expected) },
  );
});
