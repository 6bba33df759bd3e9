import { expect, test } from 'vitest';
import { sameAddressCheck } from '../../../handlers/checks/same-address.ts';
import { copyDescription } from '../../../handlers/guest/restore/copy-notes.ts';
import type { NetworkCard } from '../../../src/core/cluster/cluster.ts';
import { startStep, stopStep } from '../../../src/core/operations/guest/power.ts';
import { addToHaCall, haStep } from '../../../src/core/operations/ha.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { planOf } from '../../support/commands/call-command.ts';
import {
  card,
  type FakeGuest,
  type FakeWorld,
  fourNodes,
  withNodesOff,
} from '../../support/commands/fake-cluster-reader.ts';
import {
  all,
  answering,
  around,
  guest,
  jointly,
  manyGuests,
  off,
  otherRun,
  planWith,
  ssh,
  unanswered,
  underHa,
  world,
} from '../../support/commands/scenario.ts';
import { changeGuest } from './danger.ts';
import { action, expectFindings, fact, NOTHING, type Row, risk } from './findings.ts';
import { lostWith, reboot2, wired } from './network-scenarios.ts';
import {
  configure,
  create,
  ha,
  powerOff,
  reboot,
  recover,
  replace,
  restore,
  rollback,
  start,
  stop,
} from './sample-changes.ts';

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

test('starting a VM or its restored copy warns that both have the same address', async () => {
  expect(await dangerOf('vm start', 210, withCopy(200))).toContain(
    'has the same address inside as its original, VM 200',
  );
  expect(await dangerOf('vm start', 200, withCopy(210))).toContain('as its copy, VM 210 copy, which runs');
  expect(await dangerOf('vm start', 210, withCopy(200, { linkDown: true }))).toBe('');
});

test('an original whose node is unreachable may still run', async () => {
  const world = withCopy(200);
  withNodesOff(world, world.guests.find(({ vmid }) => vmid === 200)!.node);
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

const twinOf = (vmid: number) => wired(110, { ip: `10.1.0.${vmid}/24` });
const start110 = start({ vmid: 110 });
const noRoutine = (vmid: number) => action('ct.start', 'disruptive', vmid);
const clash = (vmid: number, ...words: string[]) => [risk('same-address', vmid, ...words), noRoutine(vmid)];
const stopped117 = (onboot: boolean) => guest(117, { status: 'stopped', onboot });
const taken = [card('10.1.0.117/24')];
const takenCard = 'name=eth0,bridge=vmbr0,ip=10.1.0.117/24';
const copyOf = (vmid: number, original: number) =>
  guest(vmid, { networks: [card('manual')], description: `CT ${original} as of today, restored for Alice by Bascule` });
const manual = wired(117, { ip: 'manual' });
const notAtBoot = guest(110, { onboot: false });
const leases = answering({ containerInterfaces: async () => [{ name: 'eth0', addresses: ['10.1.0.117/24'] }] });
const vms = all(guest(110, { type: 'qemu' }), guest(117, { type: 'qemu' }));
const sameMac = all(wired(110, { mac: 'AA' }), wired(117, { mac: 'AA' }));
/** With the three others of `fourNodes` and the twin, these are four more than are read. */
const crowd = manyGuests(200, { networks: [] });
const LIKELY = {
  'its copy': { name: 'db-1-copy' },
  'a sibling': { name: 'db-2' },
  'a guest of its node': { node: 'ovh4' },
};

// biome-ignore format: this is a table
test.each<Row>([
  ['warns of the address of a running guest', start110, clash(110, 'address 10.1.0.117 with CT 117 wiki, which runs')],
  ['says nothing of a free address', start110, NOTHING, twinOf(110)],
  ['warns of the same MAC address', start110, clash(110, 'MAC address AA'), wired(110, { mac: 'AA' }), wired(117, { mac: 'AA' })],
  ['says nothing of a guest that stays off', start110, NOTHING, stopped117(false)],
  ['warns of one that starts at boot', start110, clash(110, 'starts at boot'), stopped117(true)],
  ['warns of one that HA starts', start110, clash(110, 'HA starts'), stopped117(false), underHa(117)],
  ['warns of one that another run starts', start110, clash(110, 'another run starts'), stopped117(false), otherRun(startStep({ node: 'ovh2', type: 'lxc', vmid: 117, name: '' }))],
  ['does not where that run starts a third', start110, NOTHING, stopped117(false), otherRun(startStep({ node: 'ovh3', type: 'qemu', vmid: 200, name: '' }))],
  ['says that the boot of a node starts it', [reboot(), start110], clash(110, 'ovh1 starts CT 110')],
  ['says nothing of a guest that is only started again', stop({ vmid: 110, how: 'reboot' }), NOTHING, guest(110, { status: 'running' })],
  ['warns where its reboot takes up a pending address', stop({ how: 'reboot' }), clash(103), guest(103, { next: { ...parseGuestSetup({}), networks: taken } })],
  ['warns where Start at boot is set', configure({ vmid: 110, values: { onboot: '1' } }), clash(110), notAtBoot],
  ['warns where a running guest gets that address among other settings', configure({ values: { cores: '2', net0: takenCard } }), clash(103)],
  ['warns of a guest that the same request starts', start110, clash(110, 'CT 117', 'part of this plan too'), stopped117(false), jointly(start110, start({ vmid: 117 }))],
  ['does not where that request starts a third', start110, NOTHING, stopped117(false), jointly(start110, start())],
  ['warns of a guest that is recovered with it', [recover(), start()], clash(103, 'CT 110', 'part of this plan too'), lostWith({ net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.9/24' }), jointly(recover(), start(), recover({ vmid: 110 }))],
  ['does not take a recovered guest for its own twin', [recover(), start()], NOTHING, lostWith({ net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.9/24' }), jointly(recover(), start(), start({ vmid: 200 }))],
  ['warns where HA is to start it', ha({ vmid: 110, how: 'add' }), clash(110), notAtBoot],
  ['warns of a new guest that starts at boot', create({ given: { net0: takenCard, onboot: '1', hostname: 'shop' } }), clash(150, 'CT 150 shop')],
  ['says nothing of one that nobody starts', create({ given: { net0: takenCard } }), NOTHING],
  ['lets a restore give the card another address', replace({ given: { net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.9/24' } }), NOTHING],
  ['goes by the backup otherwise', replace(), clash(110)],
  ['goes by the snapshot for a rollback', rollback(), clash(103), world({ snapshotSetups: { 103: { networks: taken } } })],
  ['goes by what the target knows for a recovery', [recover(), start()], clash(103), lostWith({ net0: takenCard })],
  ['warns a copy that sets its address inside', start110, clash(110, 'as its original'), copyOf(110, 117), manual],
  ['passes a guest that only has the number of an original', start110, NOTHING, copyOf(117, 110), guest(117, { description: 'CT 110 shop as of today, restored for Alice by Bascule' }), wired(110, { ip: 'manual' })],
  ['warns its original', start110, clash(110, 'as its copy'), copyOf(117, 110), wired(110, { ip: 'manual' })],
  ['warns another copy', start110, clash(110, 'another copy'), copyOf(110, 150), copyOf(117, 150)],
  ['does not warn strangers that do so', start110, NOTHING, copyOf(110, 150), manual],
  ['does not warn a copy of a container with a fixed address', start110, NOTHING, copyOf(110, 117)],
  ['counts a guest whose own settings cannot be read', start110, [fact('1 guest, whose')], unanswered('guestDetail', 110)],
  ['counts the others that cannot be read', start110, [fact('2 guests')], off('ovh2', 'ovh3')],
  ['keeps a start that was approved as no routine so', start110, [noRoutine(110)], twinOf(110), around({ previous: planWith({ risks: [{ code: 'same-address', vmid: 110, says: '' }] }) })],
  ['does not for another danger', start110, NOTHING, twinOf(110), around({ previous: planWith({ risks: [{ code: 'gateway', vmid: 110, says: '' }] }) })],
  ['does not take an unread state of HA for none', start110, [fact('1 guest')], unanswered('haServices')],
  ['does not mind the same address on another network', start110, NOTHING, wired(117, { tag: 2 })],
  ['does not mind another MAC address', start110, NOTHING, wired(110, { mac: 'AA' }), wired(117, { mac: 'BB' })],
  ['warns of an address that a container got by DHCP', start110, clash(110, 'address 10.1.0.117'), wired(117, { ip: 'dhcp' }), leases],
  ['compares no leases for a guest that asks for one itself', start110, NOTHING, wired(110, { ip: 'dhcp' }), wired(117, { ip: 'dhcp' }), leases],
  ['counts only the guest with the clash as no routine', [start110, start({ vmid: 190 })], clash(110), guest(190)],
  ['does not count another run that stops that guest', start110, NOTHING, stopped117(false), otherRun(stopStep({ node: 'ovh2', type: 'lxc', vmid: 117, name: '' }))],
  ['warns a copy whose original cannot be read', start110, [risk('same-address', 110, 'may have the same address', 'CT 117'), fact('1 guest'), noRoutine(110)], copyOf(110, 117), off('ovh2')],
  ['blames no boot for a shutdown, or for that of another node', [powerOff(), reboot2, start110], [risk('same-address', 110, /^(?!.*boots)/), noRoutine(110)]],
  ['reads nobody for a guest without a network', start110, NOTHING, guest(110, { networks: [] }), off('ovh2')],
  ['does not warn a copy with a fixed address of its own', start110, NOTHING, copyOf(110, 117), twinOf(110), manual],
  ['warns the copy of a VM whose address Proxmox does not know', start110, [risk('same-address', 110, 'inside'), action('vm.start', 'disruptive', 110)], copyOf(110, 117), vms],
  ['warns it where that of its original is unknown', start110, [risk('same-address', 110, 'inside'), action('vm.start', 'disruptive', 110)], copyOf(110, 117), twinOf(110), manual, vms],
  ['does not where cloud-init sets the two apart', start110, NOTHING, copyOf(110, 117), twinOf(110), vms],
  ['does not take a container for the original of a VM', start110, NOTHING, copyOf(110, 117), guest(110, { type: 'qemu' })],
  ['warns of a rollback that HA starts', rollback({ vmid: 110 }), clash(110), notAtBoot, underHa(110)],
  ['says nothing of a rollback to the same address', [rollback({ vmid: 110 }), start110], NOTHING, notAtBoot, guest(110, { status: 'running' })],
  ['warns of that for a guest that was off', [rollback({ vmid: 110 }), start110], clash(110), notAtBoot],
  ['warns of the MAC address in a backup', replace(), clash(110, 'MAC address AA'), sameMac],
  ['does not where the restore makes a new one', replace({ given: { unique: '1' } }), NOTHING, sameMac],
  ['keeps the other cards of a backup', replace({ given: { net1: 'name=eth1,bridge=vmbr1' } }), clash(110)],
  ['does not keep the address of a container whose card is given anew', replace({ given: { net0: 'name=eth0,bridge=vmbr0' } }), NOTHING],
  ['finds a lease beside the second of two addresses', start110, clash(110), guest(110, { networks: [{ ...card('10.9.0.1/24'), bridge: 'vmbr1' }, ...taken] }), wired(117, { ip: 'dhcp' }), leases],
  ['warns where one of two changes has HA start it', [ha({ vmid: 110, how: 'add' }), stop({ vmid: 110, how: 'reboot' })], clash(110), notAtBoot],
  ['reads nobody for a guest whose only card is disconnected', start110, NOTHING, wired(110, { linkDown: true }), off('ovh2')],
  ['does not count the shutdown of a guest as a start', stop(), NOTHING, guest(103, { next: { ...parseGuestSetup({}), networks: taken } })],
  ['does not count the end of Start at boot', configure({ vmid: 110, values: { onboot: '0' } }), NOTHING],
  ['does not count an order to HA that starts nothing', ha({ vmid: 110, state: 'stopped' }), NOTHING],
  ['does not mind a lease on another network', start110, NOTHING, wired(117, { ip: 'dhcp', tag: 2 }), leases],
  ['goes by the list where the other guest cannot be read again', start110, clash(110, 'which runs'), unanswered('guestDetail', 117)],
  ['does not warn a copy because another guest cannot be read', start110, [fact('1 guest')], copyOf(110, 150), twinOf(110), off('ovh2')],
  ['says nothing of a guest that is not listed', start({ vmid: 999 }), NOTHING],
  ['says nothing of a recovery that starts nothing', recover(), NOTHING, lostWith({ net0: takenCard, onboot: '1' })],
  ['warns of a restore over a guest that runs with that address', [replace({ given: { onboot: '0' } }), start110], clash(110), guest(110, { status: 'running' })],
  ['does not where the restore ends Start at boot, and nobody starts it', replace({ given: { onboot: '0' } }), NOTHING],
  ['keeps the notes of a copy through a rollback', [rollback({ vmid: 110 }), start110], clash(110, 'its original'), copyOf(110, 117), manual],
])('the check same-address %s', (_name, changes, finds, ...given) =>
  expectFindings(sameAddressCheck, changes, finds, twinOf(117), ...given),
);

test('the check same-address warns both where the plan starts both', () =>
  expectFindings(
    sameAddressCheck,
    [start110, start({ vmid: 117 })],
    [risk('same-address', 110, 'this plan too'), risk('same-address', 117), noRoutine(110), noRoutine(117)],
    twinOf(117),
    stopped117(false),
  ));

test('the check same-address counts another run that has HA start it', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    clash(110, 'another run'),
    twinOf(117),
    stopped117(false),
    otherRun(haStep('', '', addToHaCall({ type: 'lxc', vmid: 117 }, { state: 'started' }, undefined))),
  ));

test('the check same-address knows a new copy by the notes that it is given', () =>
  expectFindings(
    sameAddressCheck,
    restore({
      given: {
        onboot: '1',
        description: 'CT 117 as of today, restored for Alice by Bascule',
        net0: 'name=eth0,bridge=vmbr0,ip=manual',
      },
    }),
    clash(150, 'its original'),
    twinOf(117),
    manual,
  ));

test('the check same-address keeps the address of a VM whose card is given anew', () =>
  expectFindings(
    sameAddressCheck,
    replace({ given: { net0: 'virtio,bridge=vmbr0' } }),
    clash(110),
    twinOf(117),
    guest(110, { networks: [{ name: 'net1' }, { ...taken[0]!, name: 'net0' }] }),
  ));

test.each<Row>(
  Object.entries(LIKELY).map(
    ([who, parts]): Row => [
      `reads ${who} first among many`,
      start110,
      [risk('same-address', 110, 'CT 2000'), fact('4 guests'), noRoutine(110)],
      twinOf(9),
      guest(110, { name: 'db-1', node: 'ovh4' }),
      crowd,
      guest(2000, { networks: [card('10.1.0.9/24')], ...parts }),
    ],
  ),
)('the check same-address %s', (_name, changes, finds, ...given) =>
  expectFindings(sameAddressCheck, changes, finds, twinOf(117), ...given),
);

test('the check same-address reads its original first among many', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    [risk('same-address', 110, 'its original'), fact('4 guests'), noRoutine(110)],
    twinOf(117),
    copyOf(110, 2000),
    crowd,
    guest(2000, { node: 'ovh4', networks: [card('manual')] }),
  ));

test('the check same-address does not keep a start as no routine for the danger of another guest', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    NOTHING,
    twinOf(117),
    twinOf(110),
    around({ previous: planWith({ risks: [{ code: 'same-address', vmid: 103, says: '' }] }) }),
  ));

test('the check same-address reads its copy first among many, whatever the case of their names', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    [risk('same-address', 110, 'CT 2000'), fact('4 guests'), noRoutine(110)],
    twinOf(117),
    twinOf(9),
    guest(110, { name: 'Db' }),
    manyGuests(200, { networks: [], name: 'x' }),
    guest(2000, { name: 'DB.copy', networks: [card('10.1.0.9/24')] }),
  ));

test('the check same-address reads its copy before its many siblings', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    [risk('same-address', 110, 'CT 2000'), fact('4 guests'), noRoutine(110)],
    twinOf(117),
    twinOf(9),
    guest(110, { name: 'Db-1' }),
    manyGuests(200, { networks: [], name: 'db-2' }),
    guest(2000, { name: 'db-1-copy', networks: [card('10.1.0.9/24')] }),
  ));

test('the check same-address calls a new VM by its name', () =>
  expectFindings(
    sameAddressCheck,
    create({
      type: 'qemu',
      given: { net0: 'virtio,bridge=vmbr0', ipconfig0: 'ip=10.1.0.117/24', onboot: '1', name: 'erp' },
    }),
    [risk('same-address', 150, 'VM 150 erp'), action('vm.start', 'disruptive', 150)],
    twinOf(117),
  ));

test('the check same-address keeps the IPv6 address of a VM whose card is given anew', () =>
  expectFindings(
    sameAddressCheck,
    replace({ given: { net0: 'virtio,bridge=vmbr0' } }),
    clash(110, 'fd00::5'),
    twinOf(117),
    guest(110, { networks: [{ name: 'net0', bridge: 'vmbr0', ip6: 'fd00::5/64' }] }),
    wired(117, { ip6: 'fd00::5/64' }),
  ));

test('the check same-address warns a copy although only its second card sets its address inside', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    clash(110, 'its original'),
    twinOf(117),
    copyOf(110, 117),
    manual,
    guest(110, { networks: [card('10.1.0.9/24'), card('manual')] }),
  ));

const FOUND = [risk('same-address', 110, 'CT 2000'), fact('4 guests'), action('ct.start', 'disruptive', 110)];
/** CT 2000 has the address of CT 110, and comes after 200 guests on the node of that. */
const named = (own: string, twin: string, crowd: string) =>
  all(
    guest(110, { name: own }),
    manyGuests(200, { networks: [], name: crowd }),
    guest(2000, { name: twin, node: 'ovh4', networks: [card('10.1.0.110/24')] }),
  );
/** The node program tells of 201 running containers that ask for an address. One has got that of CT 110. */
function leasedTo(holder: number, net0 = 'name=eth0,bridge=vmbr0,ip=dhcp') {
  const guests = Array.from({ length: 201 }, (_, n) => ({ vmid: 1000 + n, type: 'lxc', now: { net0 }, ours: false }));
  return all(
    manyGuests(201, { status: 'running' }),
    ssh({ systemFacts: async () => ({ configs: { state: 'ok', facts: { guests } } }) as never }),
    answering({
      containerInterfaces: async ({ vmid }) =>
        vmid === holder ? [{ name: 'eth0', addresses: ['10.1.0.110/24'] }] : [],
    }),
  );
}
// biome-ignore format: this is a table
test.each<Row>([
  ['reads a sibling before the guests of its node', start110, FOUND, named('db-1', 'db-2', 'x')],
  ['takes only the last part of a name for what was added', start110, FOUND, named('eu-db-1', 'eu-db-1-copy', 'eu-db-2')],
  ['counts a starting guest that cannot be read beside one that can', [start110, start({ vmid: 190 })], [fact(': 1 guest,')], guest(190), unanswered('guestDetail', 190)],
  ['reads the leases of 200 guests', start110, [risk('same-address', 110, 'CT 1199'), fact(': 1 guest,'), action('ct.start', 'disruptive', 110)], leasedTo(1199)],
  ['only counts the next one', start110, [fact(': 1 guest,')], leasedTo(1200)],
  ['does not count leases on another network', start110, NOTHING, leasedTo(1200, 'name=eth0,bridge=vmbr1,ip=dhcp')],
  ['does not count leases for a guest that asks for one itself', start110, NOTHING, leasedTo(1200), guest(110, { networks: [card('dhcp')] })],
])('the check same-address %s', (_name, ...row) => expectFindings(sameAddressCheck, ...row));
