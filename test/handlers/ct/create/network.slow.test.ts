import { describe, expect, test } from 'vitest';
import { answers, cardOf, container, JUMP, jumpLines, openLab, plans, RANGE, riskCodes, runs } from './network-lab.ts';

describe('a container that asks for its address', () => {
  test('is reported with the one that it got, and reached there through the jump host', async () => {
    const world = await openLab({ ct: { address: 'DHCP', vlan: 20 }, ssh: JUMP }, {}, { ssh: true });
    await runs(
      world,
      'ct create wiki ovh1 person:@alice',
      'IPv4 by DHCP in VLAN 20',
      'The jump host needs the container’s address',
    );
    await world.oscar.reads(
      'runs on ovh1, 10.20.0.100',
      'ssh alice-hub@10.20.0.100',
      'ssh grant person:alice vmid:101',
    );
    expect(cardOf(world, 101)).toMatch(/^name=eth0,bridge=vmbr0,hwaddr=[^,]+,ip=dhcp,tag=20,type=veth$/);
    await runs(world, 'ssh grant person:alice vmid:101', '10.20.0.100 is not a fixed address');
    expect(jumpLines(world)).toContain('permitopen="10.20.0.100:22"');

    world.simulator.world.state.leases.forEach((_, key, leases) => void leases.set(key, '10.20.0.105/24'));
    await answers(world, 'ssh list 101', 'the container no longer has that address');
    await answers(world, 'ct show 101', 'dhcp (10.20.0.105/24) vmbr0 VLAN 20');
    await answers(world, 'ssh extend alice 101 40d', 'The jump host leads to 10.20.0.100', 'ssh grant');
    await world.runs('access-reconcile');
    await world.oscar.reads('SSH access NOT as granted', 'leads to 10.20.0.100, which the container no longer has');
  });

  test('makes the start of a guest with the same fixed address a danger', async () => {
    const guests = [container(100, 'ip=dhcp'), container(101, 'ip=192.168.1.200/24', { running: false })];
    const world = await openLab({}, { guests });
    await plans(world, 'ct start 101', 'shares the address 192.168.1.200 with CT 100');
  });

  test('is kept, and said to have none, where nothing answers', async () => {
    const world = await openLab({ ct: { address: 'dhcp', vlan: 30 } }, {}, { ssh: true });
    await plans(world, 'ct create wiki ovh1');
    await world.nina.clicks('Approve');
    await expect.poll(() => world.guest(101)?.running).toBe(true);
    world.clock.passes(31_000);
    world.tasks.passes(31_000);
    await world.oscar.reads('runs on ovh1, NO address yet', 'Check that vmbr0, VLAN 30 gives one out');
    await runs(world, 'ssh grant person:alice vmid:101');
    await world.oscar.reads('⚠️ SSH access granted', 'address is unknown');
  });

  test('may have IPv6 alone, and is never reported with its link-local address', async () => {
    const world = await openLab({ ct: { address: 'none', address6: 'auto' } });
    await runs(world, 'ct create wiki ovh1', 'IPv6 by SLAAC');
    await world.oscar.reads('runs on ovh1, fd00:1::be24:11ff:fe');
  });
});

describe('fixed addresses', () => {
  test('get the gateway of their node, and a move says that it stays behind', async () => {
    const gateway = { ovh1: '192.168.1.253', ovh2: '192.168.1.254' };
    const ipv6 = { address6: 'fd00:1::{vmid}/64', gateway6: 'fe80::1' };
    const world = await openLab(
      { ct: { address: '192.168.1.{vmid}/24', gateway, ...ipv6 }, ssh: JUMP },
      {},
      { ssh: true },
    );
    await runs(world, 'ct create wiki ovh2', '192.168.1.101 and fd00:1::101');
    expect(riskCodes((await world.request()).plan)).toEqual([]);
    expect(cardOf(world, 101)).toMatch(/gw=192.168.1.254,gw6=fe80::1,.*ip=192.168.1.101\/24,ip6=fd00:1::101\/64/);
    await runs(world, 'ct create six ovh1 address:none person:alice', 'via jump host');
    expect(jumpLines(world)).toContain('permitopen="[fd00:1::102]:22"');
    await plans(world, 'ct migrate 101 ovh1', 'keeps its gateway 192.168.1.254, but guests on ovh1 use 192.168.1.253');
  });

  test('of the old default are a danger where the site has other ones, even after one such container', async () => {
    const world = await openLab({});
    const danger = ['fits no known network on vmbr0, which has 192.168.1.0/24', 'address: dhcp'];
    await runs(world, 'ct create first ovh1', '10.1.0.101/24', ...danger);
    await world.oscar.reads('⚠️ Created: CT 101', 'fits no known network');
    await plans(world, 'ct create second ovh1', '10.1.0.102/24', ...danger);
  });

  test('are held against the subnets of a vnet, and another network is named as such', async () => {
    const world = await openLab({ ct: RANGE });
    await answers(world, 'ct create a ovh1 bridge:office', 'are for vmbr0', 'address:dhcp');
    await answers(world, 'ct create b ovh1 bridge:office address:10.30.0.9/24', 'no gateway for 10.30.0.9/24');
    const fits = await plans(
      world,
      'ct create c ovh1 bridge:Office address:10.30.0.9/24 gateway:10.30.0.1',
      'CT 101 c',
    );
    expect(riskCodes(fits)).toEqual(['other-network']);
    await plans(world, 'ct create d ovh1 bridge:office address:10.31.0.9/24 gateway:none', 'which has 10.30.0.0/24');
  });
});

test('what the node lacks is refused before anything is made, with what it has', async () => {
  const world = await openLab({ ct: { address: 'dhcp', storage: 'tank' } });
  const create = 'ct create x ovh1 storage:local-zfs';
  await answers(world, `${create} bridge:office vlan:20`, 'The vnet office is not VLAN aware');
  await answers(world, `${create} bridge:vmbr1 vlan:20`, 'vmbr1 of ovh1 is not VLAN aware and has no port');
  await answers(world, `${create} bridge:vmbr9`, 'ovh1 has no bridge vmbr9', 'bridge:vmbr0, bridge:vmbr1');
  await answers(
    world,
    'ct create x',
    'has no storage tank',
    'storage:local-zfs',
    'init --changes',
    '"storage: local-zfs"',
  );
  expect(world.writes()).toEqual([]);
});
