import { expect, test } from 'vitest';
import { copyDescription } from '../../../handlers/guest/restore/copy-notes.ts';
import type { NetworkCard } from '../../../src/core/cluster/cluster.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { card, type FakeGuest, type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { changeGuest, switchOff } from './danger.ts';

/** What the start of a guest is said to risk. Policies must be asked as for a disruption exactly then. */
async function dangerOf(command: string, vmid: number, world: FakeWorld): Promise<string> {
  const { guests = [], risks } = await planOf(command, { vmid: String(vmid) }, world);
  const says = risks.find(({ code }) => code === 'same-address')?.says ?? '';
  const risksAsked = guests.find((guest) => guest.vmid === vmid)?.actions.map(({ risk }) => risk) ?? [];
  expect(risksAsked.includes('disruptive')).toBe(says !== '');
  return says;
}

/** 110 metabase is stopped, and gets a second card. */
function beside(own: Partial<NetworkCard>, other: Partial<FakeGuest> = {}): FakeWorld {
  const world = fourNodes();
  const theirs = { name: 'eth0', bridge: 'vmbr1', ip: '10.9.0.5/24', ip6: 'fd00::5/64', mac: 'BC:24:11:AA:BB:CC' };
  changeGuest(world, 110, { networks: [card('10.1.0.110/24'), { name: 'eth1', bridge: 'vmbr1', ...own }] });
  changeGuest(world, 117, { networks: [theirs], ...other });
  return world;
}

test.each([
  [{ ip: '10.9.0.5/16' }, 'the address 10.9.0.5'],
  [{ ip6: 'FD00:0:0::0005/64' }, 'the address fd00::5'],
  [{ ip: 'dhcp', mac: 'BC:24:11:AA:BB:CC' }, 'the MAC address BC:24:11:AA:BB:CC'],
])('a start with %o beside a guest that has the same is no routine', async (own, shared) => {
  expect(await dangerOf('ct start', 110, beside(own))).toContain(`shares ${shared} with CT 117 wiki, which runs`);
});

test.each([{ tag: 20 }, { bridge: 'vmbr2' }, { linkDown: true as const }])(
  'the same address is no danger with %o',
  async (apart) => {
    expect(await dangerOf('ct start', 110, beside({ ip: '10.9.0.5/24', ...apart }))).toBe('');
  },
);

test('a guest that is off counts only if it starts by itself', async () => {
  const own = { ip: '10.9.0.5/24' };
  expect(await dangerOf('ct start', 110, beside(own, { status: 'stopped' }))).toContain('which starts at boot');
  const world = beside(own, { status: 'stopped', onboot: false });
  expect(await dangerOf('ct start', 110, world)).toBe('');
  world.services = [{ sid: 'ct:117', node: 'ovh2', crmState: 'request_start', requested: 'started' }];
  expect(await dangerOf('ct start', 110, world)).toContain('which HA starts');
});

/** VM 200 and its restored copy 210, with another MAC address. */
function withCopy(runs: 200 | 210, more: Partial<NetworkCard> = {}): FakeWorld {
  const world = fourNodes();
  const original = world.guests.find(({ vmid }) => vmid === 200)!;
  const as = (vmid: number, rest: Partial<NetworkCard> = {}) => ({
    status: vmid === runs ? ('running' as const) : ('stopped' as const),
    onboot: false,
    networks: [{ name: 'net0', bridge: 'vmbr0', mac: `BC:24:11:00:0${vmid}`, ...rest }],
  });
  changeGuest(world, 200, as(200));
  const description = copyDescription({ type: 'qemu', vmid: 200, name: original.name }, 'Mon 02:30', 'alice');
  world.guests.push({ vmid: 210, name: 'copy', type: 'qemu', node: 'ovh4', description, ...as(210, more) });
  return world;
}

test('a connected copy of a VM meets its original, whichever is started first', async () => {
  expect(await dangerOf('vm start', 210, withCopy(200))).toContain(
    'has the same address inside as its original, VM 200',
  );
  expect(await dangerOf('vm start', 200, withCopy(210))).toContain('as its copy, VM 210 copy, which runs');
  expect(await dangerOf('vm start', 210, withCopy(200, { linkDown: true }))).toBe('');
});

test('an original whose node is unreachable may still run', async () => {
  const world = withCopy(200);
  switchOff(world, world.guests.find(({ vmid }) => vmid === 200)!.node);
  expect(await dangerOf('vm start', 210, world)).toContain('may have the same address as its original');
});

test('among thousands of guests few are read, the copy is among them, and the card says so', async () => {
  const world = withCopy(210);
  const { name } = world.guests.find(({ vmid }) => vmid === 200)!;
  changeGuest(world, 210, { vmid: 9000, name: `${name}-copy` });
  world.guests.push(...Array.from({ length: 1000 }, (_, n) => ({ vmid: 1000 + n, name: `g${n}`, node: 'ovh1' })));
  const { observations, risks } = await planOf('vm start', { vmid: '200' }, world);
  expect(risks.map(({ code }) => code)).toContain('same-address');
  expect(observations.map(({ label }) => label)).toContain('Addresses not compared');
  expect(world.asked.filter((method) => method === 'guestDetailFromConfig').length).toBeLessThan(210);
});
