import { expect, test } from 'vitest';
import { backupsEndCheck } from '../../../../handlers/checks/backups-end.ts';
import { bindMountsCheck } from '../../../../handlers/checks/bind-mounts.ts';
import { canRunThereCheck } from '../../../../handlers/checks/can-run-there.ts';
import { diskStorageCheck } from '../../../../handlers/checks/disk-storage.ts';
import { failoverEndsCheck } from '../../../../handlers/checks/failover-ends.ts';
import { failoverPrunesCheck } from '../../../../handlers/checks/failover-prunes.ts';
import { gatewayCheck } from '../../../../handlers/checks/gateway.ts';
import { keptOffCheck } from '../../../../handlers/checks/kept-off.ts';
import { leavesGatewayCheck } from '../../../../handlers/checks/leaves-gateway.ts';
import { prunedBackupsCheck } from '../../../../handlers/checks/pruned-backups.ts';
import { sameAddressCheck } from '../../../../handlers/checks/same-address.ts';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import type { PlanDangerCode } from '../../../../src/core/plans/danger-codes.ts';
import { defaults, planOf } from '../../../support/commands/call-command.ts';
import { backupJob, card, fourNodes, GIB, job, NOW, prunable } from '../../../support/commands/fake-cluster-reader.ts';
import {
  addDisk,
  attachDisk,
  backUp,
  empty,
  ha,
  joinJob,
  move,
  moveDisk,
  ROOT_DISK,
  reboot,
  recover,
  replication,
  restore,
  setRetention,
  setSchedule,
  snapshot,
  start,
  stop,
} from '../sample-changes.ts';
import { action, expectFindings, fact, NOTHING, note, type Row, refused, risk } from '../findings.ts';
import {
  all,
  answering,
  around,
  disks,
  type Given,
  guest,
  manyGuests,
  off,
  planWith,
  ssh,
  storage,
  unanswered,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

/** In these rows a check meets more than one guest, node, job or reason, and must keep them apart. */

const jobs = (...backupJobs: BackupJob[]) => world({ backupJobs });
const forAll = (id: string, parts: Partial<BackupJob> = {}) => backupJob(id, [], { all: true, ...parts });
const bound = forAll('bound', { node: 'ovh1' });
const byHa = (vmid: number) => move({ vmid, target: undefined });

test('the check backups-end speaks of two guests with one reason together', () =>
  expectFindings(
    backupsEndCheck,
    [byHa(103), byHa(110)],
    [103, 110].map((vmid) => risk('backups-end', vmid, 'takes them to', 'metabase have')),
    jobs(bound),
  ));

test('the check backups-end gives each node its own reason', () =>
  expectFindings(
    backupsEndCheck,
    byHa(103),
    [
      risk(
        'backups-end',
        103,
        'to ovh2 or ovh4, CT 103 robotoff has no backup job',
        '. If HA takes it to ovh3,',
        'no backup to backups',
      ),
    ],
    jobs(bound),
    jobs(bound, forAll('near', { node: 'ovh3', storage: 'local' })),
  ));

test('the check backups-end speaks of two guests with different reasons apart', () =>
  expectFindings(
    backupsEndCheck,
    [move(), move({ vmid: 110 })],
    [
      risk('backups-end', 103, /^On ovh2, CT 103 robotoff has .*job a [^.]*\.$/),
      risk('backups-end', 110, /^On ovh2, CT 110 metabase has .*job b /),
    ],
    jobs(bound),
    jobs(backupJob('a', [103], { node: 'ovh1' }), backupJob('b', [110], { node: 'ovh1' })),
  ));

// biome-ignore format: this is a table
test.each<Row>([
  ['does not name the guest that the plan is about', move(), [note(/^(?!.*robotoff)/, 'Not moved')]],
  ['says once what each kind of change leaves out', [snapshot(), backUp(), joinJob({ vmid: 103 })], [note('Not included in Proxmox snapshots'), note('Not backed up')]],
  ['says nothing of a guest that cannot be read', move(), NOTHING, off('ovh1')],
])('the check bind-mounts %s', (_name, changes, finds, ...given) =>
  expectFindings(
    bindMountsCheck,
    changes,
    finds,
    disks(103, { rootfs: ROOT_DISK, mp0: '/tank/photos,mp=/photos' }),
    ...given,
  ),
);

const mayUseNetworks: Given = ({ world }) => world.permissions['/']!.push('SDN.Audit', 'SDN.Use');

test('the check can-run-there does not add up the guests that come back to the emptied node', () =>
  expectFindings(
    canRunThereCheck,
    [empty(), move({ target: 'ovh1' })],
    NOTHING,
    mayUseNetworks,
    guest(103, { memoryTotal: 65 * GIB }),
  ));

test('the check can-run-there names the one of two targets that gets too much', () =>
  expectFindings(
    canRunThereCheck,
    [empty(), move(), move({ vmid: 110, target: 'ovh4' })],
    [risk('memory:ovh2', null)],
    mayUseNetworks,
    guest(117, { memoryTotal: 61 * GIB }),
    guest(110, { status: 'running', memoryTotal: GIB, memoryUsed: 1 }),
  ));

const onTank = { storage: 'tank' };
const FREE = fact('Free on tank');
const twoTargets = world({ jobs: [job('103-0', 'ovh1', 'ovh3'), job('103-1', 'ovh1', 'ovh4')] });
const leftOut = { ...onTank, replicate: false };

// biome-ignore format: this is a table
test.each<Row>([
  ['names both targets of a copy', addDisk(onTank), [FREE, note('to ovh3 and ovh4.')], twoTargets],
  ['names both where the disk is left out', addDisk(leftOut), [risk('disk-not-replicated', 103, 'to ovh3 or ovh4,'), FREE], twoTargets],
  ['names both where the disk would break the jobs', addDisk(onTank), refused('conflict', 'to ovh3 and ovh4,'), twoTargets, storage('tank', { type: 'lvm' })],
  ['does not mind unknown room on the target for a disk that exists', attachDisk(onTank), NOTHING, storage('tank', { free: undefined })],
  ['takes a disk that the guest has yet to get for a replicated one of unknown size', moveDisk({ disk: 'mp7' }), [risk('room-unknown', 103), FREE, note('to ovh3.')]],
  ['tells a target that cannot be read from one with unknown room', addDisk(onTank), [risk('storage-unknown:ovh3', 103, 'ovh3 has storage tank'), FREE, note()], off('ovh3')],
])('the check disk-storage %s', (_name, changes, finds, ...given) =>
  expectFindings(diskStorageCheck, changes, finds, storage('tank'), ...given),
);

test('the check disk-storage warns of an old disk that breaks the job beside a new one that is left out', () =>
  expectFindings(
    diskStorageCheck,
    attachDisk({ ...leftOut, disk: 'rootfs' }),
    [risk('old-disk-stops-replication', 103), risk('disk-not-replicated', 103)],
    storage('tank'),
    storage('local-zfs', { type: 'lvmthin' }),
  ));

test('the check disk-storage counts a new disk that is left out as the end of failover', () =>
  expectFindings(
    diskStorageCheck,
    addDisk({ ...leftOut, may: { 'ends-failover': ['disk-not-replicated'] } }),
    [risk('disk-not-replicated', 103), FREE, action('ha.remove', 'disruptive', 103)],
    storage('tank'),
  ));

test('the check failover-ends does not take an addition to HA for a new job', () =>
  expectFindings(
    failoverEndsCheck,
    [replication({ how: 'remove', does: ['ends-failover'] }), ha({ how: 'add' })],
    [action('ha.remove', 'disruptive', 103)],
    underHa(103),
  ));

const aged = (vmid: number, days: number) => prunable(vmid, days * 24);
const kept = (vmid: number, ...days: number[]) => world({ backups: days.map((age) => aged(vmid, age)) });
const keepsOne = { keep: { last: 1 } };

test('the check failover-prunes names two nodes in one danger', () =>
  expectFindings(
    failoverPrunesCheck,
    ha({ how: 'add' }),
    [risk('failover-prunes', 103, 'to ovh2, backup job a', '. If HA', 'to ovh4, backup job b')],
    jobs(forAll('a', { node: 'ovh2', ...keepsOne }), forAll('b', { node: 'ovh4', ...keepsOne })),
    kept(103, 400),
  ));

const approval = (vmid: number) => action('backup.retention', 'destructive', vmid);
const RESCHEDULED = action('backup.schedule', 'disruptive', 103);
const itemsOf = (...days: number[]) => days.map((age) => `backups@${NOW / 1000 - age * 86_400}`);
const approved = (code: PlanDangerCode, ...days: number[]) =>
  around({ previous: planWith({ risks: [{ code, vmid: 103, says: '', items: itemsOf(...days) }] }) });
const toApprove = (...days: number[]) => risk('deletes-backups', 103, `[${itemsOf(...days).join()}]`);
const keepFour = setRetention({ keep: 'keep-last=4' });
const threeOld = kept(103, 402, 401, 400);
const pooled = (parts: Partial<BackupJob> = {}) =>
  jobs(backupJob('pooled', [], { pool: 'web', ...keepsOne, ...parts }));
const keeping = (last: number, parts: Partial<BackupJob> = {}) =>
  jobs(backupJob('nightly', [103], { keep: { last }, ...parts }));
const strictOnOvh2 = jobs(forAll('strict', { node: 'ovh2', ...keepsOne }));
const onServer = world({ serverPruneJobs: [], backups: [] });
const unreadable = unanswered('storedBackups');
const comesBack = (given: Record<string, string>) => restore({ backup: aged(150, 400).volid, given });

// biome-ignore format: this is a table
test.each<Row>([
  ['goes by the newest of the backups that were approved', keepFour, [toApprove(402, 401), approval(103), approval(103)], threeOld, approved('deletes-backups', 402, 401)],
  ['goes by the approved backups for a new schedule', setSchedule(), [toApprove(2), approval(103), RESCHEDULED], keeping(3, { schedule: 'yearly' }), kept(103, 2, 1), approved('deletes-backups', 2)],
  ['does not go by the items of another danger', keepFour, [toApprove(402, 401, 400), approval(103), approval(103)], threeOld, approved('sudo', 402)],
  ['takes a young backup that a new rule rotates out for a loss', setRetention({ keep: 'keep-last=7' }), [toApprove(0.5), approval(103), approval(103)], kept(103, 0.5)],
  ['only warns of a new schedule where the storage cannot be read', setSchedule(), [risk('may-delete-backups', 103), approval(103), RESCHEDULED], keeping(3, { schedule: 'yearly' }), unreadable],
  ['finds the pool in the second of two changes', [joinJob({ job: 'a' }), joinJob({ job: 'b', pool: 'web' })], [risk('deletes-backups', 110), approval(110)], pooled(), kept(110, 400)],
  ['goes by the pool that a moved guest is in', move(), [risk('deletes-backups', 103), approval(103)], pooled({ node: 'ovh2' }), guest(103, { pool: 'web' }), kept(103, 400)],
  ['says nothing of a Backup Server for a move beside another change', [move(), joinJob({ job: 'none' })], NOTHING, strictOnOvh2, onServer],
  ['says what a Backup Server does where a move may lose backups', move(), [risk('may-delete-backups', 103), fact(), approval(103)], strictOnOvh2, onServer, unreadable],
  ['does not speak of the right to prune for a rule that keeps all', setRetention({ keep: 'keep-all=1' }), [fact('prunes nothing'), approval(103)], onServer],
])('the check pruned-backups %s', (_name, changes, finds, ...given) =>
  expectFindings(prunedBackupsCheck, changes, finds, jobs(backupJob('nightly', [103])), ...given),
);

test('the check pruned-backups goes by the approved backups where the plan does more than set the rule', () =>
  expectFindings(
    prunedBackupsCheck,
    [keepFour, move({ vmid: 117, target: 'ovh4' })],
    [toApprove(402), approval(103), approval(103)],
    jobs(backupJob('nightly', [103])),
    threeOld,
    approved('deletes-backups', 402),
  ));

test('the check pruned-backups asks for an admin only for the one of two guests that loses an old backup', () =>
  expectFindings(
    prunedBackupsCheck,
    [joinJob(), joinJob({ vmid: 117 })],
    [
      risk('deletes-backups', 117, 'will delete 1 backup of CT 117'),
      risk('deletes-backups', 110, 'will eventually delete 1 backup of CT 110'),
      approval(117),
    ],
    jobs(backupJob('nightly', [103])),
    keeping(7),
    world({ backups: [aged(110, 0.4), aged(117, 400)] }),
  ));

test('the check pruned-backups does not trust what was read for the approval of a guest that exists', () =>
  expectFindings(
    prunedBackupsCheck,
    joinJob(),
    [risk('may-delete-backups', 110), approval(110)],
    jobs(backupJob('nightly', [103])),
    keeping(1),
    unreadable,
    around({ previous: planWith({ steps: [startStep({ node: 'ovh1', type: 'lxc', vmid: 110, name: '' })] }) }),
  ));

test.each<Row>(
  ['hostname', 'name'].map(
    (key): Row => [
      `calls a guest that comes back by its ${key}`,
      comesBack({ [key]: 'shop' }),
      [risk('deletes-backups', 150, 'CT 150 shop'), approval(150)],
      jobs(forAll('all', keepsOne)),
      kept(150, 400, 401),
    ],
  ),
)('the check pruned-backups %s', (_name, changes, finds, ...given) =>
  expectFindings(prunedBackupsCheck, changes, finds, jobs(backupJob('nightly', [103])), ...given),
);

test('the short form of a loss of backups counts those of its own guest', async () => {
  const cluster = fourNodes();
  cluster.permissions['/']!.push('Sys.Modify');
  cluster.backups = [aged(110, 400), aged(110, 401), aged(117, 400)];
  cluster.backupJobs = [backupJob('nightly', [103], keepsOne)];
  const { risks } = await planOf('backup cover', { vmid: '110,117' }, cluster);
  expect(risks.map(({ brief }) => brief)).toEqual([
    expect.stringMatching(/will delete 2 backups of CT 110 metabase on backups\.$/),
    expect.stringMatching(/will delete 1 backup of CT 117 wiki on backups\.$/),
  ]);
});

const gatewayOn = (...nodes: string[]) =>
  world({ addresses: Object.fromEntries(nodes.map((name) => [name, ['10.1.0.1/24']])) });
const behind = (gateway: string) => ({ ...card('10.1.0.117/24'), gateway });
const goesDown = stop({ how: 'with-node' });

// biome-ignore format: this is a table
test.each<Row>([
  ['finds the gateway on the second card of a guest', stop(), [risk('gateway', 103, 'of 117 wiki.')], guest(117, { networks: [behind('10.1.0.1'), behind('10.1.0.103')] })],
  ['does not take another change of a guest for its move', [reboot(), goesDown, backUp({ vmid: 117 })], NOTHING, gatewayOn('ovh1', 'ovh2')],
  ['counts the unread guests of each node that is off', stop(), [fact('1 guest on ovh2', '1 guest on ovh3')], off('ovh2', 'ovh3')],
])('the check gateway %s', (_name, ...row) => expectFindings(gatewayCheck, ...row));

test('the check gateway names two addresses, and their one guest once', () =>
  expectFindings(
    gatewayCheck,
    stop(),
    [risk('gateway', 103, '(10.1.0.103, 10.1.0.104) of 117 wiki.', 'that guest')],
    guest(103, { networks: [card('10.1.0.103/24'), card('10.1.0.104/24')] }),
    guest(117, { networks: [behind('10.1.0.103'), behind('10.1.0.104')] }),
  ));

test('the check gateway names the guests of a node by their numbers, wherever they run', () =>
  expectFindings(
    gatewayCheck,
    [reboot(), goesDown],
    [risk('gateway', null, 'of 117 wiki and 190 g190. Without it')],
    gatewayOn('ovh1'),
    guest(190, { status: 'running' }),
  ));

const twoSites = around({
  defaults: {
    ...defaults,
    ct: {
      ...defaults.ct,
      gateway: { ovh1: '10.1.0.1', ovh2: '10.2.0.1' },
      gateway6: { ovh1: 'fd00::1', ovh2: 'fd00::2' },
    },
  },
});
const withBoth = guest(103, { networks: [{ ...card('10.1.0.103/24'), gateway6: 'fd00::1' }] });
const bothOnOvh1 = ['10.1.0.1/24', 'fd00::1/64'];

// biome-ignore format: this is a table
test.each<Row>([
  ['names both gateways of the config', move(), [risk('leaves-gateway', 103, 'use 10.2.0.1. CT 103', 'use fd00::2.')], twoSites],
  ['names both for a VM that is recovered', recover({ vmid: 200, target: 'ovh2' }), [risk('leaves-gateway', 200, 'ovh2 10.2.0.1. Guests', 'ovh2 fd00::2.')], twoSites],
  ['names both addresses of the node that it leaves', move(), [risk('leaves-gateway', 103, '(10.1.0.1, fd00::1)')], world({ addresses: { ovh1: bothOnOvh1 } })],
  ['names only the one that the target lacks', move(), [risk('leaves-gateway', 103, '(fd00::1)')], world({ addresses: { ovh1: bothOnOvh1, ovh2: ['10.1.0.1/24'] } })],
])('the check leaves-gateway %s', (_name, changes, finds, ...given) =>
  expectFindings(leavesGatewayCheck, changes, finds, withBoth, ...given),
);

const orders = ['ovh3', 'ovh4'].map((node) => ({ node, alert: `of-${node}`, isSoon: false }));

// biome-ignore format: this is a table
test.each<Row>([
  ['names the order of the node that is needed', [start(), move({ target: 'ovh4' })], refused('conflict', 'ovh4', 'of-ovh4')],
  ['says nothing of the job of a guest that is not listed', replication({ vmid: 999 }), NOTHING],
])('the check kept-off %s', (_name, changes, finds, ...given) =>
  expectFindings(keptOffCheck, changes, finds, off('ovh3', 'ovh4'), around({ keptOff: orders }), ...given),
);

test('the check kept-off repeats only the order of the node that a new job waits for', () =>
  expectFindings(
    keptOffCheck,
    replication({ how: 'add', target: 'ovh4' }),
    [risk('kept-off', null, /^(?!.*ovh3)(?!.*HA may)/, 'is up. Do not start or reconnect ovh4')],
    off('ovh3', 'ovh4'),
    around({ keptOff: orders }),
  ));

const start110 = start({ vmid: 110 });
const FOUND = [risk('same-address', 110, 'CT 2000'), fact('4 guests'), action('ct.start', 'disruptive', 110)];
/** CT 2000 has the address of CT 110, and comes after 200 guests on the node of that. */
const named = (own: string, twin: string, crowd: string) =>
  all(
    guest(110, { name: own }),
    manyGuests(200, { networks: [], name: crowd }),
    guest(2000, { name: twin, node: 'ovh4', networks: [card('10.1.0.110/24')] }),
  );

// biome-ignore format: this is a table
test.each<Row>([
  ['reads a sibling before the guests of its node', start110, FOUND, named('db-1', 'db-2', 'x')],
  ['takes only the last part of a name for what was added', start110, FOUND, named('eu-db-1', 'eu-db-1-copy', 'eu-db-2')],
  ['counts a starting guest that cannot be read beside one that can', [start110, start({ vmid: 190 })], [fact(': 1 guest,')], guest(190), unanswered('guestDetail', 190)],
])('the check same-address %s', (_name, ...row) => expectFindings(sameAddressCheck, ...row));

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
  ['reads the leases of 200 guests', start110, [risk('same-address', 110, 'CT 1199'), fact(': 1 guest,'), action('ct.start', 'disruptive', 110)], leasedTo(1199)],
  ['only counts the next one', start110, [fact(': 1 guest,')], leasedTo(1200)],
  ['does not count leases on another network', start110, NOTHING, leasedTo(1200, 'name=eth0,bridge=vmbr1,ip=dhcp')],
  ['does not count leases for a guest that asks for one itself', start110, NOTHING, leasedTo(1200), guest(110, { networks: [card('dhcp')] })],
])('the check same-address %s', (_name, ...row) => expectFindings(sameAddressCheck, ...row));
