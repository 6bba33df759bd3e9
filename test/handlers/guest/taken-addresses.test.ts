import { test } from 'vitest';
import { mayHoldLease, networkedGuestOf, readNetworksAtOnce } from '../../../handlers/guest/guest-networks.ts';
import { assertHostnameFree, chooseMacAddress } from '../../../handlers/guest/hostname-and-vmid.ts';
import { readTakenAddresses } from '../../../handlers/guest/taken-addresses.ts';
import { readVmidTraces, restoresOwnVmid } from '../../../handlers/guest/used-vmids.ts';
import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { FailureKind } from '../../../src/core/failure.ts';
import type { NodeReader } from '../../../src/core/node-program/nodes.ts';
import { createCtStep } from '../../../src/core/operations/guest/create-ct.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { backup, backupJob, fakeView, fourNodes, job, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import {
  all,
  around,
  failure,
  type Given,
  guest,
  hidden,
  manyGuests,
  node,
  off,
  ssh,
  storage,
  unanswered,
  underHa,
  world,
} from '../../support/commands/scenario.ts';
import {
  answers,
  approved,
  type Context,
  CRASHES,
  cards,
  config,
  crash,
  createOnOvh1,
  expectDecision,
  having,
  leases,
  type Row,
  refused,
  reserved,
  text,
} from '../ct/create/scenario.ts';

async function taken(how: 'quickly' | 'thoroughly', context: Context) {
  const read = await (how === 'quickly' ? readTakenAddresses(context) : readTakenAddresses(context, true));
  return {
    ...read,
    ips: [...read.byIp.keys()],
    shared: [...read.shared],
    ofNodes: [...read.ofNodes],
    gateways: [...read.gateways],
  };
}
const pending = answers({
  guestDetail: async (one) => ({
    ...(await fakeView(fourNodes()).guestDetail(one)),
    next: parseGuestSetup({ net0: 'name=eth0,ip=10.1.0.9/24' }),
  }),
  guestDetailFromConfig: (one) => fakeView(fourNodes()).guestDetail(one),
});
const unreadable = (kind: FailureKind) =>
  all(unanswered('guestDetail', undefined, kind), unanswered('guestDetailFromConfig', undefined, kind));
const byDhcp = cards(103, { ip: 'dhcp' });
const TOLD = { vmid: 103, type: 'lxc', now: { net0: 'name=eth0,ip=10.1.0.8/24' }, ours: false };
const factsOf = (...guests: readonly object[]) =>
  ({ configs: { state: 'ok', facts: { guests } } }) as Awaited<ReturnType<NodeReader['systemFacts']>>;
const tells = (more: object = {}) =>
  ssh({ systemFacts: async (_node, asked) => ('configs' in asked ? factsOf({ ...TOLD, ...more }) : {}) });
const alone = all(world({ guests: [] }), guest(103, { status: 'running' }));

// biome-ignore format: this is a table
test.each<Row<'quickly' | 'thoroughly'>>([
  ['one that two guests have is shared', 'quickly', { shared: ['10.1.0.103'] }, cards(104, { ip: '10.1.0.103/24' })],
  ['a pending one counts in a thorough look', 'thoroughly', { ips: ['10.1.0.103', '10.1.0.9'] }, pending],
  ['a quick look leaves it out', 'quickly', { ips: ['10.1.0.103'] }, pending],
  ['a stopped guest has nothing pending', 'thoroughly', { ips: ['10.1.0.103'] }, pending, guest(103, { status: 'stopped' })],
  ['only the leased family is believed', 'quickly', { ips: ['10.1.0.7'] }, byDhcp],
  ...['auto', 'dhcp'].map((ip6): Row<'quickly' | 'thoroughly'> => [`ip6=${ip6} holds a lease`, 'thoroughly', { ips: ['fd00::7'] }, cards(103, { ip6 })]),
  ['a stopped container holds none', 'quickly', { ips: [] }, byDhcp, guest(103, { status: 'stopped' })],
  ['a VM tells none', 'quickly', { ips: [] }, byDhcp, guest(103, { type: 'qemu' })],
  ['a quick look does without a lease', 'quickly', { unread: [] }, byDhcp, unanswered('containerInterfaces')],
  ['a thorough look does not', 'thoroughly', { unread: ['ovh1'] }, byDhcp, unanswered('containerInterfaces')],
  ['a fixed address needs no lease', 'thoroughly', { unread: [] }, unanswered('containerInterfaces')],
  ['another node may tell their guests', 'quickly', { unread: [], ips: ['10.1.0.8'] }, off('ovh1'), manyGuests(10, { node: 'ovh2', networks: [] }), tells()],
  ['a guest that vanished is gone for a quick look', 'quickly', { unread: [], ips: [] }, unreadable('not-found')],
  ['it may have moved while its vmid is in use', 'thoroughly', { unread: ['ovh1'] }, unreadable('not-found')],
  ['it is gone once its vmid is free', 'thoroughly', { unread: [] }, unreadable('not-found'), answers({ vmidFree: async () => true })],
  ['a missing right is passed on', 'quickly', refused('no-privilege'), unreadable('no-privilege')],
  ['so is a bug', 'thoroughly', CRASHES, answers({ guestDetail: crash })],
])('the taken addresses: %s', (_name, input, expected, ...given) =>
  expectDecision(taken, input, expected, alone, leases('10.1.0.7/24', 'fd00::7/64'), ...given),
);

test('the taken addresses: both families count, in one spelling', () =>
  expectDecision(
    taken,
    'quickly',
    { ips: ['10.1.0.5', 'fd00::5'], gateways: ['fd00::1'], shared: [], unread: [], ofNodes: [] },
    alone,
    leases('10.1.0.7/24', 'fd00::7/64'),
    cards(103, { ip: '10.1.0.5/24', ip6: 'FD00:0::5/64', gateway6: 'FD00::1' }, { ip: '10.1.0.5/24' }),
  ));

test('the taken addresses: nodes that are off are not asked, and named in order', () =>
  expectDecision(
    taken,
    'thoroughly',
    { unread: ['ovh1', 'ovh2'], unreadInterfaces: ['ovh1', 'ovh2'] },
    alone,
    leases('10.1.0.7/24', 'fd00::7/64'),
    guest(101, { node: 'ovh2' }),
    off('ovh1', 'ovh2'),
    answers({ guestDetail: crash }),
  ));

test('the taken addresses: the cluster tells one address of each node', () =>
  expectDecision(
    taken,
    'quickly',
    { ofNodes: ['10.1.0.2'], unreadInterfaces: [] },
    alone,
    leases('10.1.0.7/24', 'fd00::7/64'),
    world({
      addresses: { ovh1: ['10.1.0.3'] },
      membership: { members: [{ name: 'ovh1', online: true, votes: 1, address: '10.1.0.2' }] },
    }),
  ));

test('the taken addresses: the nodes tell the others', () =>
  expectDecision(
    taken,
    'thoroughly',
    { ofNodes: ['10.1.0.3'], unreadInterfaces: ['ovh2'] },
    alone,
    leases('10.1.0.7/24', 'fd00::7/64'),
    world({ addresses: { ovh1: ['10.1.0.3'] } }),
    unanswered('membership'),
    unanswered('nodeAddresses', 'ovh2'),
  ));

const toldAmong = async (count: number, context: Context) =>
  (await readNetworksAtOnce((await context.everything.guests()).slice(0, count), context)).get(103);
const onlyFrom = (name: string, reachable = ['ovh1', 'ovh2', 'ovh3', 'ovh4']) =>
  around({
    nodes: fakeNodes(reachable, { systemFacts: async (asked) => (asked === name ? factsOf(TOLD) : failure()) }),
  });
const IS_TOLD = { vmid: 103 };
const ASKING = { now: { net0: 'name=eth0,ip=dhcp', net1: 'name=eth1' } };

// biome-ignore format: this is a table
test.each<Row<number>>([
  ['ten guests are left to the API', 10, undefined],
  ['eleven are asked at once', 11, { name: 'g103', networks: [having({ ip: '10.1.0.8/24' })], nextNetworks: undefined, isMadeByBascule: false }],
  ['it tells pending cards and the origin', 11, { nextNetworks: [having({ ip: '10.1.0.8/24' })], isMadeByBascule: true, copyOf: 110 }, tells({ next: TOLD.now, ours: true, copyOf: 110 })],
  ['a VM with that number is another guest', 11, undefined, tells({ type: 'qemu' })],
  ['a malformed answer tells nothing', 11, undefined, tells({ now: 7 })],
  ['nor does a program that lacks the question', 11, undefined, ssh({ systemFacts: async () => ({}) })],
  ['DHCP is told where the status is known', 11, IS_TOLD, tells(ASKING)],
  ['it is left to the API otherwise', 11, undefined, tells(ASKING), guest(103, { status: 'unknown' })],
  ['a fixed address needs no status', 11, IS_TOLD, guest(103, { status: 'unknown' })],
  ['nor does a VM', 11, IS_TOLD, tells({ ...ASKING, type: 'qemu' }), guest(103, { status: 'unknown', type: 'qemu' })],
  ['the second node stands in for the first', 11, IS_TOLD, onlyFrom('ovh2')],
  ['a third is not asked', 11, undefined, onlyFrom('ovh3')],
  ['unless one is off', 11, IS_TOLD, onlyFrom('ovh3'), off('ovh2')],
  ['unless one has no SSH access', 11, IS_TOLD, onlyFrom('ovh3', ['ovh2', 'ovh3'])],
  ['unless one has stopped reporting', 11, IS_TOLD, onlyFrom('ovh3'), node('ovh1', { isUnreported: true })],
])('what the node program tells of CT 103: %s', (_name, input, expected, ...given) =>
  expectDecision(toldAmong, input, expected, alone, manyGuests(10), tells(), ...given),
);

test.each<Row<number>>(
  ['hostname', 'name'].map(
    (key): Row<number> => [
      `its ${key} fills a gap in the list`,
      11,
      { name: 'web' },
      guest(103, { name: '' }),
      tells({ now: { [key]: 'web' } }),
    ],
  ),
)('what the node program tells of CT 103: %s', (_name, input, expected, ...given) =>
  expectDecision(toldAmong, input, expected, alone, manyGuests(10), tells(), ...given),
);

async function fromApi(parts: Partial<GuestDetail>, { reader }: Context) {
  const one = networkedGuestOf({ ...(await reader.guestDetail(await reader.findGuest('103'))), ...parts });
  return { ...one, mayHoldLease: mayHoldLease(one) };
}

// biome-ignore format: this is a table
test.each<Row<Partial<GuestDetail>>>([
  ['notes that only quote the bot are not its own', { description: 'Not Made for bob by Bascule' }, { isMadeByBascule: false }],
  ['a copy names its original', { description: 'CT 110 db as of today, restored for bob by Bascule' }, { copyOf: 110 }],
  ['a stopped container holds no lease', { status: 'stopped' }, { mayHoldLease: false }, byDhcp],
])('what the API tells of a guest: %s', (_name, ...row) => expectDecision(fromApi, ...row));

async function traces(nodes: string[], context: Context) {
  const { byVmid, unread } = await readVmidTraces(context, nodes);
  return { found: [...byVmid.values()].flat(), vmids: [...byVmid.keys()], unread };
}
const volume = (content: string, vmid?: number) => ({ volid: 'any', content, vmid, size: 1, at: 0, protected: false });
const onOvh2 = (...volumes: readonly ReturnType<typeof volume>[]) =>
  world({ contents: { 'ovh2/local-zfs': [...volumes] } });
const nodeCount =
  (count: number): Given =>
  ({ world }) => {
    while (world.nodes.length < count) world.nodes.push({ name: `n${world.nodes.length}`, online: true });
  };
const oldBackup = world({ backups: [backup(120, 0)] });
const oldDisk = onOvh2(volume('rootdir', 120));

// biome-ignore format: this is a table
test.each<Row<string[]>>([
  ['an empty cluster has none', [], { found: [], unread: [] }, answers({ sharedVmids: undefined })],
  ['a shared backup counts once', [], { found: [{ kind: 'backup', vmid: 120, storage: 'backups', at: NOW / 1000 }] }, oldBackup],
  ['it is read where its storage is active', [], { vmids: [120], unread: [] }, oldBackup, storage('backups', { active: false }, 'ovh1')],
  ['a disk is one', [], { found: [{ kind: 'disk', vmid: 120, storage: 'local-zfs', node: 'ovh2' }] }, oldDisk],
  ['other volumes are none', [], { vmids: [121] }, onOvh2(volume('images', 121), volume('images'), volume('iso', 122)), storage('local-zfs', { content: ['images', 'iso'] })],
  ['a replication job is one', [], { found: [{ kind: 'replication', vmid: 120, id: '120-0' }] }, world({ jobs: [job('120-0', 'ovh1', 'ovh2')] })],
  ['so is an entry in HA', [], { found: [{ kind: 'ha', vmid: 120, id: 'ct:120' }] }, guest(120, { volumes: [] }), underHa(120)],
  ['a list without an answer is unread', [], { found: [], unread: ['HA'] }, unanswered('haServices')],
  ['a disabled one is not', [], { unread: [] }, storage('backups', { active: false, disabled: true })],
  ['nor is one for ISO images', [], { unread: [] }, storage('isos', { active: false, content: ['iso'] })],
  ['backups that the token cannot see are unread', [], { unread: ['storage backups'] }, storage('local', { content: [] }), world({ permissions: { '/': ['VM.Audit'] } })],
  ['so is a node that is off', [], { unread: [text('ovh2')] }, off('ovh2'), answers({ storages: async () => [] })],
  ['all of 16 running nodes are read', [], { vmids: [120] }, oldDisk, nodeCount(17), off('ovh4')],
  ['of 17, the others are not', ['ovh1'], { vmids: [], unread: [] }, oldDisk, nodeCount(17)],
  ['of 17, those of the new guest are', ['ovh2'], { vmids: [120] }, oldDisk, nodeCount(17)],
])('the traces of a vmid: %s', (_name, input, expected, ...given) =>
  expectDecision(traces, input, expected, world({ guests: [], backups: [], backupJobs: [], jobs: [] }), ...given),
);

test('the traces of a vmid: a backup job keeps both of its lists', () =>
  expectDecision(
    traces,
    [],
    {
      found: [
        { kind: 'backup-job', vmid: 120, id: 'a' },
        { kind: 'excluded', vmid: 121, id: 'a' },
      ],
    },
    world({ guests: [], backups: [], backupJobs: [], jobs: [] }),
    world({ backupJobs: [backupJob('a', [120], { exclude: [121] })] }),
  ));

test('the traces of a vmid: inactive storages are unread, the shared first', () =>
  expectDecision(
    traces,
    [],
    { unread: ['storage backups', 'storage local-zfs of ovh1'] },
    world({ guests: [], backups: [], backupJobs: [], jobs: [] }),
    storage('local-zfs', { active: false }, 'ovh1'),
    storage('backups', { active: false }),
  ));

// biome-ignore format: this is a table
test.each<Row<string | undefined>>([
  ...['vzdump-lxc-120-2026', 'vzdump-qemu-120-2026', 'ct/120/2026', 'vm/120/2026'].map((name): Row<string | undefined> => [`${name} is its own`, `store:backup/${name}`, true]),
  ['that of 1200 is not', 'pbs:backup/ct/1200/2026', false],
  ['a new guest has no backup', undefined, false],
])('a restore as 120: %s', (_name, ...row) =>
  expectDecision((backup: string | undefined) => restoresOwnVmid({ vmid: 120, backup } as ChangeOf<'create'>), ...row),
);

const as150 = approved(
  {},
  {
    steps: [
      startStep({ node: 'ovh1', type: 'lxc', vmid: 110, name: 'metabase' }),
      createCtStep('ovh1', 150, 'newbie', {}, 'local-zfs'),
    ],
  },
);
const numbers = (first: number, last: number) => config({ range: [first, last] });

// biome-ignore format: this is a table
test.each<Row>([
  ['a name is taken in any case', {}, refused('conflict', 'by CT 117 on ovh2'), guest(117, { name: 'NewBie' })],
  ['also by a VM', { hostname: 'win' }, refused('conflict', 'by VM 200')],
  ['a hidden owner is not named', { hostname: 'win' }, refused('conflict', 'is taken. Next'), hidden(200)],
  ['a request holds its name', {}, refused('conflict', 'name newbie'), reserved('hostname/off/newbie')],
  ['the last number of the range may be asked for', { vmid: '199' }, { vmid: 199 }],
  ['one above may not', { vmid: '151' }, refused('bad-input', '120 to 150'), numbers(120, 150)],
  ['nor one below', { vmid: '119' }, refused('bad-input', '120 to 150'), numbers(120, 150)],
  ['nor that of a guest', { vmid: '103' }, refused('conflict', 'number 103 is taken')],
  ['nor that of a request', { vmid: '120' }, refused('conflict', 'number 120'), reserved('vmid/off/120')],
  ['nor one whose address is taken', { vmid: '120' }, refused('conflict', 'guest 110', 'leave vmid: out'), cards(110, { ip: '10.1.0.120/24' })],
  ['nor one that gives no address', { vmid: '300' }, refused('bad-input', 'number that fits'), config({ range: undefined })],
  ['requests and clusters with the same backups are passed over', {}, { vmid: 102 }, reserved('vmid/off/100', 'vmid/lab/102'), world({ vmidsOfOtherClusters: [101] })],
  ['a cluster may be the only one', {}, { vmid: 100 }, answers({ sharedVmids: undefined })],
  ['both addresses must be free', {}, { vmid: 101 }, config({ address6: 'fd00::{vmid}/64' }), cards(110, { ip6: 'fd00::100/64' })],
  ['a number with a past is avoided', {}, { vmid: 121 }, numbers(120, 121), oldBackup],
  ['unless there is no other', {}, { vmid: 120 }, numbers(120, 120), oldBackup],
  ['a large cluster is searched on its node', { node: 'ovh2' }, { vmid: 121 }, numbers(120, 121), oldDisk, nodeCount(17)],
  ['and on that of its replica', { replicate: 'ovh2' }, { vmid: 121 }, numbers(120, 121), oldDisk, nodeCount(17)],
  ['the approved number stays', {}, { vmid: 150 }, as150],
  ['unless a guest has it', {}, { vmid: 100 }, as150, cards(150)],
  ['unless another cluster has it', {}, { vmid: 100 }, as150, world({ vmidsOfOtherClusters: [150] })],
  ['unless its address is taken', {}, { vmid: 100 }, as150, reserved('address/off/10.1.0.150')],
  ['numbers end with the octet', {}, refused('conflict', 'from 254 to 255'), numbers(254, 400), reserved('address/off/10.1.0.254')],
  ['a range beyond it has none', {}, refused('conflict', 'from 300 to 300'), numbers(300, 400)],
  ['IPv6 goes further', { address: 'dhcp', address6: 'fd00::{vmid}/64' }, { vmid: 301 }, numbers(300, 302), cards(300)],
  ['a fixed address sets no limit', {}, { vmid: 301 }, numbers(300, 302), cards(300), config({ address: '10.1.0.7/24' })],
  ['nor does DHCP', { address: 'dhcp' }, { vmid: 20_001 }, numbers(20_000, 20_002), cards(20_000)],
  ['without a range, DHCP starts at 100', { address: 'dhcp' }, { vmid: 100 }, config({ range: undefined })],
  ['and so does a pattern', {}, { vmid: 100 }, config({ range: undefined })],
])('the name and number of a new container: %s', (_name, ...row) => expectDecision(createOnOvh1, ...row));

test.each<Row<number>>([
  ['it is free for that guest', 117, undefined],
  ['it is taken for another', 103, refused('conflict')],
])('a name that a guest already has: %s', (_name, ...row) =>
  expectDecision((vmid: number, context) => assertHostnameFree('wiki', context, 'Not done', vmid), ...row),
);

test.each<Row<number>>([
  ['the approved one stays with its number', 150, '02:00:00:00:00:01'],
  ['another number gets a new one with the prefix of Proxmox', 151, text(/^BC:24:11(:[0-9A-F]{2}){3}$/)],
])('the MAC address: %s', (_name, input, expected, ...given) =>
  expectDecision(
    (vmid: number, context) => chooseMacAddress(vmid, 'newbie', context),
    input,
    expected,
    approved({ mac: '02:00:00:00:00:01' }, { target: { kind: 'guest', id: '150', name: 'newbie', vmid: 150 } }),
    ...given,
  ),
);
