import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { proposeHabits } from '../../../../../src/cli/init/habits/propose.ts';
import { ct, guestOf, node, proposed, siteOf, storage } from './surveyed-sites.ts';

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

  test('init never guesses a range of addresses, but proposes the gateway of a range that is typed', () => {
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

test('the IPv6 prefix of one node is not proposed for all', () => {
  const guests = [ct(100, 'ip=dhcp,ip6=fd00:a::100/64'), ct(101, 'ip=dhcp,ip6=fd00:a::101/64')];
  expect(proposed(siteOf(guests))['address6']).toBe('fd00:a::{vmid}/64');
  expect(proposed(siteOf([...guests, ct(102, 'ip=dhcp,ip6=fd00:b::102/64', 'b')]))['address6']).toBe('none');
});
