import { expect, test } from 'vitest';
import type { Backup } from '../../../../src/core/backups/backups.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import {
  findKeptConfig,
  judgeKeptDisksOf,
  mayFreeKeptDisks,
  readLastBackup,
} from '../../../../src/core/old-disks/read.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { backup, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, nodesAllowing } from '../../../support/commands/fake-nodes.ts';
import {
  all,
  answering,
  around,
  contextOf,
  failure,
  type Given,
  guest,
  hidden,
  off,
  scenarioWith,
  ssh,
  storage,
  unanswered,
  world,
} from '../../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

/** CT 103 left its old disk on ovh2 five hours ago. */
const ASIDE = setAside({ until: NOW / 1000 - 5 * 3600, mac: 'BC:24:11:00:01:03' });
const BEFORE = backup(103, 10);

function judge(...given: Given[]) {
  const kept = around({ kept: keeping([ASIDE], 0, { since: 5, unsaved: [] }) });
  const usual = all(kept, answering({ disksOf: async () => [OLD_DISK] }), world({ backups: [BEFORE] }));
  return judgeKeptDisksOf(103, contextOf(scenarioWith(usual, ...given)));
}

const destroyed = world({ guests: [] });
const noBackups = world({ backups: [] });
const afterDestroy = (exit: string) => world({ tasks: [{ type: 'vzdestroy', id: '103', exit } as never] });
const goneOn = around({ kept: keeping([ASIDE], 0, { since: 5, unsaved: [], hasGoneOn: true }) });
const stranger = guest(103, { name: 'other', mac: 'BC:24:11:00:09:09' });

// biome-ignore format: this is a table
test.each<[string, string, boolean, ...Given[]]>([
  ['its guest has gone on', 'last-hours', true, noBackups],
  ['its guest is hidden from the asker', 'last-hours', true, noBackups, hidden(103)],
  ['its guest was renamed', 'last-hours', true, guest(103, { name: 'other' })],
  ['its guest has another MAC address', 'last-hours', true, guest(103, { mac: 'BC:24:11:00:09:09' })],
  ['its guest was rebuilt under its name', 'unknown', false, guest(103, { mac: 'BC:24:11:00:09:09' }), afterDestroy('OK')],
  ['its guest has another MAC address, and a destroy has failed', 'last-hours', true, guest(103, { mac: 'BC:24:11:00:09:09' }), afterDestroy('CT is locked')],
  ['only the name fits, and the tasks cannot be read', 'unknown', false, guest(103, { mac: 'BC:24:11:00:09:09' }), unanswered('tasks')],
  ['its guest was destroyed and restored', 'last-hours', true, guest(103, { mac: ASIDE.mac }), afterDestroy('OK')],
  ['a guest of another name cannot be read', 'last-hours', true, stranger, unanswered('guestDetailFromConfig')],
  ['another guest has its number, and backups under it', 'unknown', false, stranger],
  ['a VM that cannot be read has its number', 'unknown', false, guest(103, { type: 'qemu' }), unanswered('guestDetailFromConfig')],
  ['its guest is lost in turn, has run, and has a backup', 'last-hours', true, guest(103, { status: 'unknown' }), goneOn],
  ['its guest is lost in turn, and was never seen running', 'maybe-newest', true, guest(103, { status: 'unknown' })],
  ['its guest is lost in turn, and has none', 'only-copy', true, guest(103, { status: 'unknown' }), noBackups],
  ['its guest was destroyed, and has a backup', 'last-hours', false, destroyed],
  ['its guest was destroyed, and has none', 'only-copy', false, destroyed, noBackups],
  ['its guest was destroyed, and its node is off', 'unknown', false, destroyed, off('ovh2')],
])('if %s, a kept disk is judged as %s', async (_, kind, hasGuest, ...given) => {
  const [found] = await judge(...given);
  expect([found?.disks[0]?.holds.kind, found?.guest !== undefined, found?.isRecorded]).toEqual([kind, hasGuest, true]);
});

test('the records of other numbers are left out, and without any the cluster is not asked', async () => {
  expect(await judge(around({ kept: keeping([setAside({ vmid: 110 })]) }), unanswered('guests'))).toEqual([]);
});

const keptFile = (digest: string, rootfs: string) => ({ file: `103.conf.kept-${digest}`, digest, config: { rootfs } });
const lostGuest = async () => ({ kept: [keptFile(ASIDE.digest, OLD_DISK)] }) as never;
const withNewer = (more: Partial<Backup>, hours = 7) => world({ backups: [BEFORE, backup(103, hours, more)] });
const onlyOn = (name: string) => ssh({ lostGuest: async (node) => (node === name ? lostGuest() : failure()) });
const asSecondDisk = async () =>
  ({ kept: [{ digest: ASIDE.digest, config: { mp7: `${OLD_DISK},mp=/new,backup=1` } }] }) as never;
const withLaterBackup = world({ backups: [backup(103, 1)] });
const SINCE_BACKUP = { since: BEFORE.at, unsaved: [] };

// biome-ignore format: this is a table
test.each<[string, object | undefined, ...Given[]]>([
  ['follows from the kept config and the backup of that time', SINCE_BACKUP],
  ['goes by the newest of those backups', { since: backup(103, 7).at, unsaved: [] }, withNewer({})],
  ['does not go by a backup of the restored guest', SINCE_BACKUP, withNewer({}, 1)],
  ['does not go by a damaged backup', SINCE_BACKUP, withNewer({ verified: 'failed' })],
  ['does not go by a backup that may be another guest’s', SINCE_BACKUP, withNewer({ owner: 'unknown' })],
  ['has no time without a backup', { unsaved: [] }, noBackups],
  ['then includes all of a disk that the guest has not got back', { unsaved: [OLD_DISK] }, noBackups, ssh({ lostGuest: asSecondDisk })],
  ['is then unknown if the guest cannot be read', undefined, noBackups, unanswered('guestDetail')],
  ['is then unknown if the guest is gone', undefined, destroyed, withLaterBackup],
  ['is unknown if the backup cannot be opened', undefined, unanswered('backupGuest')],
  ['is unknown if the backups cannot be listed', undefined, unanswered('backups')],
  ['is unknown if their storage is not active', undefined, noBackups, storage('backups', { active: false })],
  ['is asked of a node that is up', SINCE_BACKUP, off('ovh1'), onlyOn('ovh2')],
  ['is asked of a node that has the node program', SINCE_BACKUP, around({ nodes: fakeNodes(['ovh3'], { lostGuest: async (node) => (node === 'ovh3' ? lostGuest() : failure()) }) })],
  ['is unknown if no node has that', undefined, around({ nodes: fakeNodes([], { lostGuest }) })],
  ['is unknown if the node does not answer', undefined, onlyOn('none')],
  ['is unknown if the kept config is gone', undefined, ssh({ lostGuest: async () => ({}) as never })],
  ['is unknown while their node is off', undefined, off('ovh2')],
  ['is not worked out once they are gone', undefined, answering({ disksOf: async () => [] })],
])('without a record, what the disks hold %s', async (_, contents, ...given) => {
  const archive = answering({ backupGuest: async () => parseArchivedConfig(`rootfs: ${OLD_DISK},size=8G\n`) });
  const [found] = await judge(around({ kept: keeping([ASIDE]) }), ssh({ lostGuest }), archive, ...given);
  expect([found?.contents, found?.isRecorded]).toEqual([contents, false]);
});

const MOVED = { owner: 'another-cluster', twin: { maker: 'here', data: 'current' } } as const;

// biome-ignore format: this is a table
test.each<[string, unknown, ...Given[]]>([
  ['is the newest', backup(103, 7), withNewer({})],
  ['is not a damaged one', BEFORE, withNewer({ verified: 'failed' })],
  ['is not another cluster’s', BEFORE, withNewer({ owner: 'another-cluster' })],
  ['may be one that the guest made here before it moved there', { ...backup(103, 7), ...MOVED }, withNewer(MOVED)],
  ['is not one that it has made there', BEFORE, withNewer({ ...MOVED, twin: { maker: 'there', data: 'current' } })],
  ['is none if all storages list none', 'none', noBackups],
  ['is unknown if a storage is not active', 'unknown', noBackups, storage('backups', { active: false })],
  ['is unknown if the node does not answer', 'unknown', unanswered('backups')],
])('the last backup %s', async (_, expected, ...given) => {
  const { everything } = contextOf(scenarioWith(...given));
  expect(await readLastBackup(ASIDE, everything)).toEqual(expected);
});

const OF_OTHER_DISKS = keptFile('b', 'local-zfs:subvol-103-disk-0');
const CHANGED = keptFile('c', OLD_DISK);

test.each([
  ['is the one with its digest', [CHANGED, keptFile(ASIDE.digest, OLD_DISK)], ASIDE.digest],
  ['is otherwise the one that names its disks', [OF_OTHER_DISKS, CHANGED], 'c'],
  ['is never that of other disks', [OF_OTHER_DISKS], undefined],
])('the kept config of a record %s', (_, kept, digest) => {
  expect(findKeptConfig(ASIDE, { kept } as never)?.digest).toBe(digest);
});

test.each<[string, NodeReader | undefined, boolean]>([
  ['allows it', nodesAllowing('guest.free'), true],
  ['allows only other things', nodesAllowing('guest.adopt'), false],
  ['does not answer', fakeNodes(['ovh2'], { hello: async () => failure() }), false],
  ['is not set up', { ...nodesAllowing('guest.free'), has: () => false }, false],
  ['is in a cluster without the node program', undefined, false],
])('whether the bot may free kept disks on a node that %s', async (_, nodes, may) => {
  expect(await mayFreeKeptDisks('ovh2', nodes)).toBe(may);
});
