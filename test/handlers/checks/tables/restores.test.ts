import { test } from 'vitest';
import { oldAccessCheck } from '../../../../handlers/checks/old-access.ts';
import { rawLinesCheck } from '../../../../handlers/checks/raw-lines.ts';
import { restoredDisksCheck } from '../../../../handlers/checks/restored-disks.ts';
import { rootOnlyCheck } from '../../../../handlers/checks/root-only.ts';
import type { ArchivedDisk } from '../../../../src/core/backups/backups.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { grantEntry, granted } from '../../../support/commands/fake-access.ts';
import { backup, type FakeWorld, GIB, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import { BACKUP_OF_110, create, destroy, recover, replace, restore, rollback, start } from '../sample-changes.ts';
import { expectFindings, NOTHING, note, type Row, refused, risk } from '../findings.ts';
import { around, disks, guest, off, ssh, storage, unanswered, world } from '../../../support/commands/scenario.ts';

const holds = (parts: NonNullable<FakeWorld['archived']>[string]) => world({ archived: { [BACKUP_OF_110]: parts } });
const description = 'CT 110 metabase as of today, restored for Alice by Bascule';
const copy = restore({ given: { description } });
const vmCopy = restore({ type: 'qemu', given: { description } });
const mayAlso = (path: string, privilege: string) => world({ permissions: { [path]: [privilege] } });
const privileged = holds({ setup: { unprivileged: false } });
const device = (key: string, mapping?: string) => holds({ setup: { devices: [{ key: 'serial0' }, { key, mapping }] } });
const MAPPED = { hostpci0: '/mapping/pci/a', usb12: '/mapping/usb/a', virtiofs0: '/mapping/dir/a' };

// biome-ignore format: this is a table
test.each<Row>([
  ['restores an unprivileged container', restore(), NOTHING],
  ['refuses a privileged one, with the line for root', restore(), refused('no-privilege', 'privileged', 'Next: restore it as root on ovh1: pct restore 150'), privileged],
  ['tells root to disconnect a copy', copy, refused('no-privilege', 'disconnect it', '--unique 1'), privileged],
  ['tells root to back up what is replaced', replace(), refused('no-privilege', 'backup run', '--force 1'), privileged],
  ['restores one for a token with Sys.Modify', restore(), NOTHING, privileged, mayAlso('/', 'Sys.Modify')],
  ['does not take unread rights for granted', restore(), refused('no-privilege'), privileged, mayAlso('/', 'Sys.Modify'), unanswered('permissions')],
  ['lets a privileged one stay so, and says that there is no way back', replace(), [risk('root-way-back', 110, 'privileged')], guest(110, { unprivileged: false })],
  ['does not mind a serial port of a VM', vmCopy, NOTHING, device('serial1')],
  ['refuses a device without a mapping', vmCopy, refused('no-privilege', '(hostpci0), and only root'), device('hostpci0')],
  ['counts the random generator of the node as a device', vmCopy, refused('no-privilege', 'on /mapping/hwrng'), holds({ hardwareRandom: true })],
  ['looks at the devices of a VM that is replaced', replace({ type: 'qemu' }), refused('no-privilege', 'usb0'), device('usb0'), guest(110, { unprivileged: false })],
  ['has a way back for an unprivileged container', replace(), NOTHING],
  ['takes no restore in place for a copy, whatever its notes say', replace({ given: { description } }), refused('no-privilege', /--force 1 \{/), privileged],
])('the check root-only %s', (_name, ...row) => expectFindings(rootOnlyCheck, ...row));

test.each<Row>(
  Object.entries(MAPPED).flatMap(([key, path]): Row[] => [
    [`refuses ${key} without the right on ${path}`, vmCopy, refused('no-privilege', `on ${path}.`), device(key, 'a')],
    [`restores ${key} with it`, vmCopy, NOTHING, device(key, 'a'), mayAlso(path, 'Mapping.Use')],
  ]),
)('the check root-only %s', (_name, ...row) => expectFindings(rootOnlyCheck, ...row));

const line = (key: string, value = 'x') => ({ key, value });
const lines = (...rawLines: ReturnType<typeof line>[]) => holds({ setup: { rawLines } });
const idMap = line('lxc.idmap', 'u 0 100000 1000');
const dropped = (...words: (string | RegExp)[]) => risk('raw-lines', 150, ...words);
const mounting = (value: string) => lines(line('lxc.mount.entry', value));
const DATA = [
  '/tank srv none bind,create=dir',
  '/devices srv none rbind',
  '/srv/dev srv none bind',
  '/dev/sdb srv ext4 rw',
  'nas:/a srv nfs4 rw',
];
const NO_DATA = [
  '/dev/net a none bind',
  '/run a none bind',
  '/usr/lib/modules a none bind',
  '/a b none bind,create=file',
  'tmpfs a tmpfs rw',
];

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing without such lines', replace(), NOTHING],
  ['names a line that is dropped', [restore(), start()], [dropped(/lxc\.cap\.drop\.$/)], lines(line('lxc.cap.drop'))],
  ['says that the guest is started without it', [restore(), start({ vmid: 150 })], [dropped('started without')], lines(line('lxc.cap.drop'))],
  ['refuses a backup with an id map', restore(), refused('no-privilege', 'The backup has an id map'), lines(line('lxc.cap.drop'), idMap)],
  ['refuses where the guest has one now', replace(), refused('no-privilege', 'The guest now has an id map'), guest(110, { rawLines: [idMap] }), lines()],
  ['gives a copy the standard map', copy, [dropped(), risk('standard-id-map', 150)], lines(line('lxc.cap.drop'), idMap)],
  ['says nothing of maps to a copy without one', copy, [dropped()], mounting(DATA[0]!)],
  ...DATA.map((value): Row => [`refuses to drop "${value}"`, restore(), refused('no-privilege', '(srv)'), mounting(value)]),
  ...NO_DATA.map((value): Row => [`only warns of "${value}"`, restore(), [dropped()], mounting(value)]),
  ['names a line that was added since the backup', replace(), [risk('newer-raw-lines', 110, 'lxc.cap.drop')], guest(110, { rawLines: [line('lxc.cap.drop')] }), lines()],
])('the check raw-lines %s', (_name, ...row) => expectFindings(rawLinesCheck, ...row));

const disk = (parts: Partial<ArchivedDisk>) =>
  holds({ disks: [{ key: 'mp0', storage: 'local-zfs', size: GIB, held: true, rest: '', ...parts }] });
const bindMount = disk({ storage: undefined, held: false, size: 0 });
const onTank = restore({ given: { storage: 'tank' } });
const unsized = disk({ size: 0 });
const tank = (type: string) => storage('tank', { type });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a whole backup', replace(), NOTHING],
  ['names a disk whose data is not in it', restore(), [risk('not-in-backup', 150, 'empty', 'mp0')], disk({ held: false })],
  ['refuses a backup with a bind mount', restore(), refused('no-privilege', 'bind mounts (mp0)'), bindMount],
  ['refuses a VM with a disk of its node', restore({ type: 'qemu' }), refused('no-privilege', 'disks of its node (mp0)'), bindMount],
  ['refuses to replace a guest that has one now', replace(), refused('no-privilege', '(mp1 /a)'), disks(110, { mp1: '/tank,mp=/a' })],
  ['makes a copy without it', restore({ given: { description, storage: 'tank' } }), [risk('bind-mounts', 150, 'mp0')], bindMount],
  ['refuses a disk without a size on LVM', onTank, refused('conflict', 'no size for mp0', 'tank (lvmthin)'), unsized],
  ['takes one with a size there', onTank, NOTHING, disk({ size: 1 })],
  ['goes by the storage that the disk itself is given', restore({ given: { storage: 'tank', mp0: 'local-zfs:0' } }), NOTHING, unsized],
  ['leaves the sizes of a VM to its archive', restore({ type: 'qemu', given: { storage: 'tank' } }), NOTHING, unsized],
])('the check restored-disks %s', (_name, changes, finds, ...given) =>
  expectFindings(restoredDisksCheck, changes, finds, tank('lvmthin'), ...given),
);

test.each<Row>(
  ['zfspool', 'btrfs', 'dir', 'nfs', 'cifs', 'glusterfs'].map(
    (type): Row => [`takes a disk without a size on ${type}`, onTank, NOTHING, unsized, tank(type)],
  ),
)('the check restored-disks %s', (_name, changes, finds, ...given) =>
  expectFindings(restoredDisksCheck, changes, finds, tank('lvmthin'), ...given),
);

/** The snapshot of the rollback is five hours old, and Proxmox knows its time to the second. */
const TAKEN = NOW - 5 * 3_600_000;
const [BEFORE, AFTER] = [TAKEN - 60_000, TAKEN + 60_000];
type Write = readonly [at: number, grant: Partial<Grant> | 'revoked'];

function history(writes: readonly Write[], common: Partial<Grant> = {}) {
  const records = writes.map(([at, grant]) => {
    const entry = grantEntry(granted({ until: undefined, ...common, ...(grant === 'revoked' ? {} : grant) }));
    return { ...entry, at, value: grant === 'revoked' ? null : entry.value };
  });
  return around({ kept: { entries: async () => [], entry: async () => undefined, history: async () => records } });
}

const held = (from: number, until: number, grant: Partial<Grant> = {}) =>
  history(
    [
      [from, {}],
      [until, 'revoked'],
    ],
    grant,
  );
const changed = (old: Partial<Grant>, now: Partial<Grant>) =>
  history([
    [BEFORE, old],
    [AFTER, now],
  ]);
const CHECKED = note('checks who can log in');
const BACK = risk('access-returns', 103, 'come back', '[alice]');
const LOST = risk('access-lost', 103, '[alice]');
const [EARLY, LATE] = [{ until: '20270101T000000Z' }, { until: '20270201T000000Z' }];
const replicas = (...hours: number[]) =>
  ssh({ zfsSnapshots: async () => zfsOf(hours.map((age) => zfsSnapshot('__replicate_103-0_1__', age))) });
const VOLID = 'backups:backup/vzdump-lxc-103-2026_11_15-09_02_11.tar.zst';
const backedUp = world({
  backups: [backup(103, 1), { vmid: 103, volid: VOLID, storage: 'backups', at: TAKEN / 1000, size: 1 }],
});
const copyOf103 = restore({ backup: VOLID });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of access that has not changed', rollback(), NOTHING, history([[BEFORE, {}]])],
  ['warns of access that was removed since', rollback(), [BACK, CHECKED], held(BEFORE, AFTER)],
  ['names sudo that returns to a privileged container', rollback(), [BACK, risk('privileged-root', 103), CHECKED], held(BEFORE, AFTER, { sudo: true }), guest(103, { unprivileged: false })],
  ['does not name other access there', rollback(), [BACK, CHECKED], held(BEFORE, AFTER), guest(103, { unprivileged: false })],
  ['says who had sudo', rollback(), [risk('access-returns', 103, 'alice (sudo)'), CHECKED], held(BEFORE, AFTER, { sudo: true })],
  ['does not where it ended with the second of the snapshot', rollback(), NOTHING, held(BEFORE, TAKEN)],
  ['warns where it ended a millisecond later', rollback(), [BACK, CHECKED], held(BEFORE, TAKEN + 1)],
  ['warns where it began within that second', rollback(), [BACK, CHECKED], held(TAKEN + 999, AFTER)],
  ['does not where it began with the next', rollback(), NOTHING, held(TAKEN + 1000, AFTER)],
  ['does not of a key that has expired by itself', rollback(), NOTHING, held(BEFORE, AFTER, { until: '20261115T120000Z' })],
  ['does not of an earlier guest with the number', rollback(), NOTHING, held(BEFORE, AFTER, { identity: 'other' })],
  ['does not of another guest', rollback(), NOTHING, held(BEFORE, AFTER, { vmid: 110 })],
  ['takes a snapshot without a time for one of any moment', rollback(), [BACK, CHECKED], held(AFTER, AFTER + 1), unanswered('snapshots')],
  ['knows that access from the second of the snapshot stays', rollback(), NOTHING, history([[TAKEN, {}]])],
  ['warns that later access can be lost', rollback(), [LOST, CHECKED], history([[TAKEN + 1, {}]])],
  ['does not of that to a namesake in another cluster', rollback(), NOTHING, history([[AFTER, { cluster: 'lab' }]])],
  ['does not of that to an earlier guest', rollback(), NOTHING, history([[AFTER, { identity: 'other' }]])],
  ['warns that sudo comes back', rollback(), [BACK, CHECKED], changed({ sudo: true }, {})],
  ['warns that sudo is lost', rollback(), [LOST, CHECKED], changed({}, { sudo: true })],
  ['warns that a removed key comes back', rollback(), [BACK, CHECKED], changed({ fingerprints: ['a', 'b'] }, { fingerprints: ['a'] })],
  ['warns that a later end comes back', rollback(), [BACK, CHECKED], changed(LATE, EARLY)],
  ['warns that access without an end comes back', rollback(), [BACK, CHECKED], changed({}, LATE)],
  ['says nothing where the end is the same', rollback(), NOTHING, changed(LATE, LATE)],
  ['warns both ways where the account has another owner', rollback(), [BACK, risk('access-lost', 103, '[bob]'), CHECKED], changed({}, { person: 'bob' })],
  ['goes by the time of the replica in a recovery', recover(), [BACK, CHECKED], held(BEFORE, AFTER), replicas(5)],
  ['says nothing where the replica is newer', recover(), NOTHING, held(BEFORE, AFTER), replicas(1)],
  ['says nothing where the disks are shared', recover(), NOTHING, held(BEFORE, AFTER), replicas()],
  ['does not take unread replicas for none', recover(), [BACK, CHECKED], held(BEFORE, AFTER)],
  ['goes by the cluster where the card of the guest is unknown', recover(), NOTHING, held(BEFORE, AFTER, { cluster: 'lab' })],
  ['warns of a restore in place', replace({ vmid: 103, backup: VOLID }), [BACK, CHECKED], backedUp, held(BEFORE, AFTER)],
  ['goes by the time of that backup', replace({ vmid: 103, backup: VOLID }), NOTHING, backedUp, held(AFTER, AFTER + 1)],
  ['warns that a copy gets the keys of its original', copyOf103, [risk('access-returns', 150, 'nobody granted'), CHECKED], backedUp, history([[BEFORE, {}]])],
  ['does not for a copy that is destroyed again', [copyOf103, destroy({ vmid: 150 })], NOTHING, backedUp, history([[BEFORE, {}]])],
  ['says nothing where sudo stays', rollback(), NOTHING, changed({ sudo: true }, { sudo: true })],
  ['warns although another guest is destroyed', [rollback(), destroy({ vmid: 110 })], [BACK, CHECKED], held(BEFORE, AFTER)],
  ['does not take one account of a person for another', rollback(), [LOST, CHECKED], history([[BEFORE, {}], [AFTER, { user: 'second' }]])],
  ['warns that it is lost in a recovery', recover(), [LOST, CHECKED], history([[AFTER, {}]]), replicas(5), off('ovh1')],
  ['calls a guest that gets its own number back no copy', restore({ vmid: 103, backup: VOLID }), [BACK, CHECKED], backedUp, held(BEFORE, AFTER)],
  ['says nothing of another guest where the card is unknown', recover(), NOTHING, held(BEFORE, AFTER, { vmid: 110 })],
  ['does not take the access to its original for that to a copy', copyOf103, NOTHING, backedUp, history([[AFTER, {}]])],
  ['says nothing of a new guest', create({ vmid: 103 }), NOTHING, history([[AFTER, {}]])],
  ['warns that an end is brought forward', rollback(), [LOST, CHECKED], changed(EARLY, LATE)],
  ['takes a backup without a time for one of any moment', replace({ vmid: 103, backup: VOLID }), [BACK, CHECKED], backedUp, unanswered('backups'), held(AFTER, AFTER + 1)],
  ['goes by the card in the backup, also for access that was granted in another cluster', copyOf103, [risk('access-returns', 150), CHECKED], backedUp, history([[BEFORE, { cluster: 'lab' }]])],
  ['names people in the order of their ids', rollback(), [risk('access-lost', 103, '[alice,bob]'), CHECKED], history([[AFTER, { person: 'bob', user: 'bob' }], [AFTER, {}]])],
])('the check old-access %s', (_name, ...row) => expectFindings(oldAccessCheck, ...row));

test('the check old-access says of each person whether that had sudo', () =>
  expectFindings(
    oldAccessCheck,
    rollback(),
    [risk('access-lost', 103, ': alice, bob (sudo).'), CHECKED],
    history([
      [AFTER, {}],
      [AFTER, { person: 'bob', user: 'bob', sudo: true }],
      [AFTER, { person: 'bob', user: 'bob2' }],
    ]),
  ));

test('the check old-access warns that access is lost where the backup is of another guest', () =>
  expectFindings(
    oldAccessCheck,
    replace({ backup: VOLID }),
    [risk('access-lost', 110), CHECKED],
    backedUp,
    history([[BEFORE, { vmid: 110, identity: 'BC:24:11:00:01:10' }]]),
  ));

test('the check old-access does not take the old access to a replaced guest for that on the backup of another', () =>
  expectFindings(
    oldAccessCheck,
    replace({ backup: VOLID }),
    NOTHING,
    backedUp,
    unanswered('backupGuest'),
    held(BEFORE, AFTER, { vmid: 110 }),
  ));
