import { describe, expect, test } from 'vitest';
import { answers, cardOf, container, JUMP, openLab, plans, RANGE, runs } from '../ct/create/network-lab.ts';

describe('a range of addresses', () => {
  const guests = [
    container(100, 'ip=192.168.1.4/24', { running: false }),
    { vmid: 200, kind: 'qemu', node: 'ovh2', name: 'vm', config: { ipconfig0: 'ip=192.168.1.5/24' } } as const,
    container(101, 'ip=dhcp', { pending: { net0: 'name=eth0,bridge=vmbr0,ip=192.168.1.6/24' } }),
  ];

  test('skips gateway, nodes, guests and open requests, also two at once, until it is full', async () => {
    const world = await openLab({ ct: RANGE }, { guests, networks: [{ bridge: 'vmbr0', dhcp: '192.168.1.7-7/24' }] });
    await Promise.all([world.oscar.says('ct create one ovh1'), world.alice.says('ct create two ovh1')]);
    await world.oscar.reads(' needed: ', '192.168.1.8');
    await world.oscar.reads(' needed: ', '192.168.1.9');
    await answers(
      world,
      'ct create three ovh1',
      'No address of 192.168.1.1-192.168.1.9/24 is free',
      'house.ct.address',
    );
    await answers(world, 'ct create four ovh1 address:192.168.1.5', 'The address 192.168.1.5 is taken by guest 200');
    await answers(world, 'ct create five ovh1 address:192.168.1.3', 'taken by a node');
    await runs(world, 'ct create six ovh1 address:192.168.1.50', '192.168.1.50');
    expect(cardOf(world, 104)).toContain('gw=192.168.1.1,');
  });

  test('keeps the address of a container that is gone while the jump host leads to it', async () => {
    const world = await openLab(
      { ct: RANGE, ssh: JUMP },
      { guests: [container(100, 'ip=192.168.1.4/24')] },
      { ssh: true },
    );
    await runs(world, 'ssh grant me 100');
    world.simulator.world.state.guests.delete(100);
    await plans(world, 'ct create one ovh1', '192.168.1.5');
    await plans(world, 'ct create two ovh1 address:192.168.1.4', 'The jump host still leads to 192.168.1.4');
    await answers(world, 'ssh revoke me 100', 'emove SSH access: oscar to CT 100');
  });

  test('gives nothing out while guests cannot be read', async () => {
    const nodes = ['ovh1', 'ovh2', 'ovh3'].map((name) => ({ name }));
    const world = await openLab({ ct: RANGE }, { guests, nodes });
    await world.simulator.unplug('ovh2');
    await answers(world, 'ct create one ovh1', 'Guests on ovh2 cannot be read', 'address:');
  });
});
