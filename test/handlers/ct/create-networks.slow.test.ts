import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import type { GuestSpec, WorldSpec } from '../../../adapters/simulator/cluster/types.ts';
import { accessIn } from '../../integration/ssh-access/ssh-access.ts';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';

let world: World;
afterEach(async () => {
  if (process.env['SHOW']) console.log(world.oscar.sees().join('\n-----\n'));
  await world?.close();
});
const { jump, keysOf } = accessIn(() => world);

const container = (vmid: number, card: string, more: Partial<GuestSpec> = {}): GuestSpec => ({
  vmid,
  node: 'ovh1',
  name: `old${vmid}`,
  running: true,
  config: { net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:01:${vmid - 90},${card}` },
  ...more,
});

const RANGE = { address: '192.168.1.1-192.168.1.9/24', gateway: '192.168.1.1' };
const JUMP = { jump: { node: 'ovh1', host: 'gate.example.org' } };

/** Two nodes in 192.168.1.0/24, as .2 and .3. DHCP answers there and in VLAN 20, and nothing in VLAN 30. */
async function openLab(house: object, more: Partial<WorldSpec> = {}, options: WorldOptions = {}): Promise<void> {
  const demo = demoWorld('9.2');
  const spec: WorldSpec = {
    ...demo,
    nodes: ['ovh1', 'ovh2'].map((name, index) => ({
      name,
      bridges: [
        { iface: 'vmbr0', cidr: `192.168.1.${index + 2}/24`, gateway: '192.168.1.1', vlanAware: true },
        { iface: 'vmbr1', ports: '' },
      ],
    })),
    templates: demo.templates?.map(({ volid }) => ({ volid })),
    vnets: [{ id: 'office', zone: 'localnetwork', subnets: [{ cidr: '10.30.0.0/24', gateway: '10.30.0.1' }] }],
    networks: [
      { bridge: 'vmbr0', dhcp: '192.168.1.200-192.168.1.210/24', slaac: 'fd00:1::/64' },
      { bridge: 'vmbr0', vlan: 20, dhcp: '10.20.0.100-10.20.0.110/24' },
    ],
    guests: [container(100, 'ip=dhcp')],
    replication: [],
    ha: [],
    haRules: [],
    backupJobs: [],
    ...more,
  };
  world = await openWorld({ ...options, simulator: { speed: 0, world: spec }, cluster: { house } });
}

async function plans(line: string, ...parts: string[]) {
  await world.oscar.says(line);
  await world.oscar.reads('Requested by', ...parts);
  return (await world.request()).plan;
}

async function runs(line: string, ...parts: string[]): Promise<void> {
  await plans(line, ...parts);
  await world.nina.clicks('Approve');
  await world.becomes('done');
}

async function refuses(line: string, ...parts: string[]): Promise<void> {
  await world.oscar.says(line);
  await world.oscar.reads(...parts);
}

const cardOf = (vmid: number) => world.guest(vmid)?.config['net0'];
const riskCodes = ({ risks }: { risks: readonly { code: string }[] }) =>
  risks.map(({ code }) => code).filter((code) => !code.startsWith('quorum'));

describe('a container that asks for its address', () => {
  test('is reported with the one that it got, and reached there through the jump host', async () => {
    await openLab({ ct: { address: 'DHCP', vlan: 20 }, ssh: JUMP }, {}, { ssh: true });
    await runs(
      'ct create wiki ovh1 person:@alice',
      'IPv4 by DHCP in VLAN 20',
      'The jump host needs the container’s address',
    );
    await world.oscar.reads(
      'runs on ovh1, 10.20.0.100',
      'ssh alice-hub@10.20.0.100',
      'ssh grant person:alice vmid:101',
    );
    expect(cardOf(101)).toMatch(/^name=eth0,bridge=vmbr0,hwaddr=[^,]+,ip=dhcp,tag=20,type=veth$/);
    await runs('ssh grant person:alice vmid:101', '10.20.0.100 is not a fixed address');
    expect(jump()).toContain('permitopen="10.20.0.100:22"');

    world.simulator.world.state.leases.forEach((_, key, leases) => void leases.set(key, '10.20.0.105/24'));
    await refuses('ssh list 101', 'the container no longer has that address');
    await refuses('ct show 101', 'dhcp (10.20.0.105/24) vmbr0 VLAN 20');
    await refuses('ssh extend alice 101 2d', 'The jump host leads to 10.20.0.100', 'ssh grant');
    await world.runs('access-reconcile');
    await world.oscar.reads('SSH access NOT as granted', 'leads to 10.20.0.100, which the container no longer has');
  });

  test('opens no way to another container by claiming its lease', async () => {
    await openLab({ ssh: JUMP }, { guests: [container(100, 'ip=dhcp'), container(101, 'ip=dhcp')] }, { ssh: true });
    for (const vmid of [100, 101]) await refuses(`ct show ${vmid}`, `old${vmid}`, 'dhcp (192.168.1.20');
    world.simulator.world.state.leases.forEach((_, key, leases) => void leases.set(key, '192.168.1.205/24'));
    await plans(
      'ssh grant me 101',
      'oscar to CT 101',
      'reports the address 192.168.1.205, which belongs to another guest',
    );
  });

  test('opens no way to a node by claiming its address', async () => {
    await openLab({ ssh: JUMP }, { networks: [{ bridge: 'vmbr0', dhcp: '192.168.1.3-3/24' }] }, { ssh: true });
    await runs('ssh grant person:alice vmid:100', 'reports the address 192.168.1.3, which belongs to a node');
    expect(jump()).toBe('');
  });

  test('makes the start of a guest with the same fixed address a danger', async () => {
    const guests = [container(100, 'ip=dhcp'), container(101, 'ip=192.168.1.200/24', { running: false })];
    await openLab({}, { guests });
    await plans('ct start 101', 'shares the address 192.168.1.200 with CT 100');
  });

  test('is kept, and said to have none, where nothing answers', async () => {
    await openLab({ ct: { address: 'dhcp', vlan: 30 } });
    await plans('ct create wiki ovh1');
    await world.nina.clicks('Approve');
    await expect.poll(() => world.guest(101)?.running).toBe(true);
    world.clock.passes(31_000);
    await world.oscar.reads('runs on ovh1, NO address yet', 'Check that vmbr0, VLAN 30 gives one out');
  });

  test('may have IPv6 alone, and is never reported with its link-local address', async () => {
    await openLab({ ct: { address: 'none', address6: 'auto' } });
    await runs('ct create wiki ovh1', 'IPv6 by SLAAC');
    await world.oscar.reads('runs on ovh1, fd00:1::be24:11ff:fe');
  });
});

describe('a range of addresses', () => {
  const guests = [
    container(100, 'ip=192.168.1.4/24', { running: false }),
    { vmid: 200, kind: 'qemu', node: 'ovh2', name: 'vm', config: { ipconfig0: 'ip=192.168.1.5/24' } } as const,
    container(101, 'ip=dhcp', { pending: { net0: 'name=eth0,bridge=vmbr0,ip=192.168.1.6/24' } }),
  ];

  test('skips gateway, nodes, guests and open requests, also two at once, until it is full', async () => {
    await openLab({ ct: RANGE }, { guests, networks: [{ bridge: 'vmbr0', dhcp: '192.168.1.7-7/24' }] });
    await Promise.all([world.oscar.says('ct create one ovh1'), world.alice.says('ct create two ovh1')]);
    await world.oscar.reads('Requested by', '192.168.1.8');
    await world.oscar.reads('Requested by', '192.168.1.9');
    await refuses('ct create three ovh1', 'No address of 192.168.1.1-192.168.1.9/24 is free', 'house.ct.address');
    await refuses('ct create four ovh1 address:192.168.1.5', 'The address 192.168.1.5 is taken by guest 200');
    await refuses('ct create five ovh1 address:192.168.1.3', 'taken by a node');
    await runs('ct create six ovh1 address:192.168.1.50', '192.168.1.50');
    expect(cardOf(104)).toContain('gw=192.168.1.1,');
  });

  test('keeps the address of a container that is gone while the jump host leads to it', async () => {
    await openLab({ ct: RANGE, ssh: JUMP }, { guests: [container(100, 'ip=192.168.1.4/24')] }, { ssh: true });
    await runs('ssh grant me 100');
    world.simulator.world.state.guests.delete(100);
    await plans('ct create one ovh1', '192.168.1.5');
    await plans('ct create two ovh1 address:192.168.1.4', 'The jump host still leads to 192.168.1.4');
    await refuses('ssh revoke me 100', 'emove SSH access: oscar to CT 100');
  });

  test('gives nothing out while guests cannot be read', async () => {
    const nodes = ['ovh1', 'ovh2', 'ovh3'].map((name) => ({ name }));
    await openLab({ ct: RANGE }, { guests, nodes });
    await world.simulator.unplug('ovh2');
    await refuses('ct create one ovh1', 'Guests on ovh2 cannot be read', 'address:');
  });
});

describe('fixed addresses', () => {
  test('get the gateway of their node, and a move says that it stays behind', async () => {
    const gateway = { ovh1: '192.168.1.253', ovh2: '192.168.1.254' };
    const ipv6 = { address6: 'fd00:1::{vmid}/64', gateway6: 'fe80::1' };
    await openLab({ ct: { address: '192.168.1.{vmid}/24', gateway, ...ipv6 }, ssh: JUMP }, {}, { ssh: true });
    await runs('ct create wiki ovh2', '192.168.1.101 and fd00:1::101');
    expect(riskCodes((await world.request()).plan)).toEqual([]);
    expect(cardOf(101)).toMatch(/gw=192.168.1.254,gw6=fe80::1,.*ip=192.168.1.101\/24,ip6=fd00:1::101\/64/);
    await runs('ct create six ovh1 address:none person:alice', 'via jump host');
    expect(jump()).toContain('permitopen="[fd00:1::102]:22"');
    await plans('ct migrate 101 ovh1', 'keeps its gateway 192.168.1.254, but guests on ovh1 use 192.168.1.253');
  });

  test('of the old default are a danger where the site has other ones, even after one such container', async () => {
    await openLab({});
    const danger = ['fits no known network on vmbr0, which has 192.168.1.0/24', 'address: dhcp'];
    await runs('ct create first ovh1', '10.1.0.101/24', ...danger);
    await world.oscar.reads('⚠️ Created: CT 101', 'fits no known network');
    await plans('ct create second ovh1', '10.1.0.102/24', ...danger);
  });

  test('are held against the subnets of a vnet, and another network is named as such', async () => {
    await openLab({ ct: RANGE });
    await refuses('ct create a ovh1 bridge:office', 'are for vmbr0', 'address:dhcp');
    await refuses('ct create b ovh1 bridge:office address:10.30.0.9/24', 'no gateway for 10.30.0.9/24');
    const fits = await plans('ct create c ovh1 bridge:Office address:10.30.0.9/24 gateway:10.30.0.1', 'CT 101 c');
    expect(riskCodes(fits)).toEqual(['other-network']);
    await plans('ct create d ovh1 bridge:office address:10.31.0.9/24 gateway:none', 'which has 10.30.0.0/24');
  });
});

test('a VLAN tag is held against the bridge of the node that a guest is made on or moves to', async () => {
  const bridges = { ovh1: { vlanAware: true }, ovh2: { vlanAware: true, vlans: '2-10 30' }, ovh3: { ports: '' } };
  const nodes = Object.entries(bridges).map(([name, bridge]) => ({ name, bridges: [{ iface: 'vmbr0', ...bridge }] }));
  await openLab({ ct: { address: 'dhcp', vlan: 20 } }, { nodes, guests: [container(100, 'ip=dhcp,tag=20')] });
  await refuses('ct migrate 100 ovh3', 'vmbr0 of ovh3 is not VLAN aware and has no port');
  await plans('ct migrate 100 ovh2', 'CT 100', 'carry only the VLANs 2-10 30: in VLAN 20 it reaches nothing');
  expect(riskCodes(await plans('ct create wiki ovh2', 'CT 101 wiki'))).toEqual(['vlan-not-carried']);
});

test('what the node lacks is refused before anything is made, with what it has', async () => {
  await openLab({ ct: { address: 'dhcp', storage: 'tank' } });
  const create = 'ct create x ovh1 storage:local-zfs';
  await refuses(`${create} bridge:office vlan:20`, 'The vnet office is not VLAN aware');
  await refuses(`${create} bridge:vmbr1 vlan:20`, 'vmbr1 of ovh1 is not VLAN aware and has no port');
  await refuses(`${create} bridge:vmbr9`, 'ovh1 has no bridge vmbr9', 'bridge:vmbr0, bridge:vmbr1');
  await refuses('ct create x', 'has no storage tank', 'storage:local-zfs', 'init --changes', '"storage: local-zfs"');
  expect(world.writes()).toEqual([]);
});

describe('access with no end', () => {
  const guests = [container(100, 'ip=192.168.1.100/24')];

  test('is refused unless the config allows it, and a year is understood', async () => {
    await openLab({ ssh: { longest: '1y' } }, { guests }, { ssh: true });
    await refuses('ssh grant alice 100 for:never', 'allows no access without an end', 'longest: never');
    await plans('ssh grant alice 100 for:1y', 'alice to CT 100');
    await refuses('ssh grant alice 100', 'is about the access of alice-hub to 100 too', 'wait until it has ended');
    await plans('ssh grant oscar 100', 'oscar to CT 100');
  });

  test('passes the nightly check, and is removed like any other', async () => {
    await openLab({ ssh: { ...JUMP, longest: 'Unlimited' } }, { guests }, { ssh: true });
    await runs('ssh grant alice 100 for:forever', 'with no end');
    expect(keysOf(100, 'alice-hub')).toMatch(/^ssh-ed25519 /);
    expect(jump()).toContain('expiry-time="99991231235959Z"');
    const before = world.oscar.sees().length;
    await world.runs('access-reconcile');
    expect(world.oscar.sees()).toHaveLength(before);
    await refuses('ssh who 100', '1 account may log in', 'with no end');
    await refuses('ssh extend alice 100 2d', 'The access already lasts longer: with no end');
    await world.alice.says('ssh revoke alice 100');
    await world.alice.runsIt();
    await world.becomes('done', 'ssh revoke');
    expect([keysOf(100, 'alice-hub'), jump()]).toEqual(['', '']);
  });

  test('raises no alarm at night where several lines on the jump host have none, until one is changed', async () => {
    await openLab({ ssh: { ...JUMP, longest: 'never' } }, { guests }, { ssh: true });
    await runs('ssh grant alice 100 for:never', 'alice to CT 100');
    await runs('ssh grant oscar 100', 'oscar to CT 100');
    await runs('ssh extend oscar 100 never', 'The access will have no end');
    await world.runs('access-reconcile');
    expect(world.oscar.sees().join()).not.toContain('new finding');
    world.simulator.nodeProgram('ovh1').jumpKeys.set('bascule-jump', jump().replace('1.100:22', '1.2:22'));
    await world.runs('access-reconcile');
    await world.oscar.reads('100 alice-hub: access via jump host ovh1 is not as granted');
  });

  test('is longer than any limit of a policy', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'policies-'));
    const policy =
      '@id("site.a-week")\n@says("Access lasts a week at most.")\nforbid (principal, action, resource) when { context.accessMinutes > 10080 };';
    writeFileSync(join(directory, 'site.cedar'), policy);
    await openLab({ ssh: { longest: 'never' } }, { guests }, { ssh: true, config: { policy: { directory } } });
    rmSync(directory, { recursive: true });
    for (const line of [
      'ssh grant alice 100 for:never',
      'ssh grant alice 100 for:8d',
      'ct create x ovh1 person:alice for:never',
    ]) {
      const refusals = () => world.oscar.sees().filter((text) => text.includes('Access lasts a week at most')).length;
      const before = refusals();
      await world.oscar.says(line);
      await expect.poll(refusals).toBe(before + 1);
    }
    await runs('ssh grant alice 100 for:7d');
  });
});
