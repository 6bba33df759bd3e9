import { expect, test } from 'vitest';
import { diskLimitCheck } from '../../../../handlers/checks/disk-limit.ts';
import { disksOfOthersCheck } from '../../../../handlers/checks/disks-of-others.ts';
import { emptiedNodeCheck } from '../../../../handlers/checks/emptied-node.ts';
import { haCanStartCheck } from '../../../../handlers/checks/ha-can-start.ts';
import { haStateCheck } from '../../../../handlers/checks/ha-state.ts';
import { lockCheck } from '../../../../handlers/checks/lock.ts';
import { mountPointCheck } from '../../../../handlers/checks/mount-point.ts';
import { nextBootCheck } from '../../../../handlers/checks/next-boot.ts';
import { oldAccessCheck } from '../../../../handlers/checks/old-access.ts';
import { oldDisksCheck } from '../../../../handlers/checks/old-disks.ts';
import { pendingSettingsCheck } from '../../../../handlers/checks/pending-settings.ts';
import { protectedDiskCheck } from '../../../../handlers/checks/protected-disk.ts';
import { quorumMarginCheck } from '../../../../handlers/checks/quorum-margin.ts';
import { restoredDisksCheck } from '../../../../handlers/checks/restored-disks.ts';
import { secondCopyCheck } from '../../../../handlers/checks/second-copy.ts';
import { sharedNumberCheck } from '../../../../handlers/checks/shared-number.ts';
import { sizesFitCheck } from '../../../../handlers/checks/sizes-fit.ts';
import { sizesForHaCheck } from '../../../../handlers/checks/sizes-for-ha.ts';
import { storageAnswersCheck } from '../../../../handlers/checks/storage-answers.ts';
import { usedNumberCheck } from '../../../../handlers/checks/used-number.ts';
import { wayInCheck } from '../../../../handlers/checks/way-in.ts';
import type { Defaults } from '../../../../src/core/site/house-rules.ts';
import { BOT, defaults } from '../../../support/commands/call-command.ts';
import { grantEntry, granted } from '../../../support/commands/fake-access.ts';
import { fakeView, fourNodes, job, NOW, prunable } from '../../../support/commands/fake-cluster-reader.ts';
import {
  addDisk,
  BACKUP_OF_110,
  configure,
  create,
  destroy,
  ha,
  move,
  reboot,
  removeDisk,
  replace,
  replication,
  resizeDisk,
  restore,
  rollback,
  start,
  stop,
} from '../sample-changes.ts';
import { expectFindings, NOTHING, note, type Row, refused, risk } from '../findings.ts';
import {
  answering,
  around,
  disks,
  drained,
  type Given,
  guest,
  node,
  off,
  unanswered,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

/** In these rows a guest, a disk or a storage is not listed or cannot be read, or the list of the cluster is old. */

const unlisted = { vmid: 999 };

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a guest that is not listed', resizeDisk(unlisted), NOTHING],
  ['only warns where the storage is not listed', resizeDisk(), [risk('caps-disk', 103, 'has no limit')], disks(103, { rootfs: 'gone:subvol-103-disk-0,size=0T' })],
])('the check disk-limit %s', (_name, ...row) => expectFindings(diskLimitCheck, ...row));

// biome-ignore format: this is a table
test.each<Row>([
  ['leaves a guest on a node that is off to another check', destroy(), NOTHING, off('ovh1')],
  ['knows that a disk of that name in another pool is another disk', destroy(), NOTHING, disks(110, { mp0: 'tank:subvol-103-disk-0,mp=/mnt' })],
  ['does not know that where the pool is not listed', destroy(), refused('conflict', 'CT 110'), disks(110, { mp0: 'gone:subvol-103-disk-0,mp=/mnt' })],
])('the check disks-of-others %s', (_name, ...row) => expectFindings(disksOfOthersCheck, ...row));

test('the check protected-disk says nothing of a guest that is not listed', () =>
  expectFindings(protectedDiskCheck, removeDisk(unlisted), NOTHING));
test('the check mount-point leaves a guest on a node that is off to another check', () =>
  expectFindings(mountPointCheck, addDisk(), NOTHING, off('ovh1')));
test('the check ha-state says nothing of a guest that is not listed', () =>
  expectFindings(haStateCheck, stop(unlisted), NOTHING, underHa(103)));
test('the check second-copy says nothing of a guest that is not listed', () =>
  expectFindings(secondCopyCheck, replication(unlisted), NOTHING));

// biome-ignore format: this is a table
test.each<Row>([
  ['starts no guest there that the plan has yet to make', start({ ...unlisted, node: 'ovh2' }), refused('conflict', 'ovh2 was emptied')],
  ['knows no node of such a guest that HA is to start', ha({ ...unlisted, how: 'add' }), NOTHING],
  ['lets HA take a guest that runs there already', ha({ vmid: 117, how: 'add' }), NOTHING],
])('the check emptied-node %s', (_name, changes, finds, ...given) =>
  expectFindings(emptiedNodeCheck, changes, finds, drained('ovh2'), ...given),
);

test.each<Row>([
  ['says nothing of the move of a guest that is not listed', move(unlisted), NOTHING],
  ['warns for a new guest', create(), [risk('quorum-margin-0', null)]],
])('the check quorum-margin %s', (_name, changes, finds, ...given) =>
  expectFindings(quorumMarginCheck, changes, finds, off('ovh4'), ...given),
);

const mayUseNetworks: Given = ({ world }) => world.permissions['/']!.push('SDN.Audit', 'SDN.Use');

// biome-ignore format: this is a table
test.each<Row>([
  ['proposes the first node where all others are off', ha({ how: 'add' }), refused('conflict', 'target:ovh2'), off('ovh2', 'ovh3', 'ovh4')],
  ['goes by the last of two orders to HA', [ha({ state: 'ignored' }), ha({ state: 'started' })], [risk('ha-no-disks', 103)], underHa(103)],
  ['has no node to propose in a cluster of one', ha({ how: 'add' }), NOTHING, ({ world }) => world.nodes.splice(1)],
])('the check ha-can-start %s', (_name, changes, finds, ...given) =>
  expectFindings(haCanStartCheck, changes, finds, mayUseNetworks, world({ jobs: [] }), ...given),
);

test('the check ha-can-start passes on the advice for a disk that no replication copies', () =>
  expectFindings(
    haCanStartCheck,
    ha({ how: 'add' }),
    refused('conflict', 'the number 999', 'Next: move that disk'),
    mayUseNetworks,
    world({ jobs: [] }),
    disks(103, { rootfs: 'local-zfs:subvol-999-disk-0' }),
  ));

const lockedSince = answering({
  guestDetailFromConfig: async (listed) => ({ ...(await fakeView(fourNodes()).guestDetail(listed)), lock: 'backup' }),
});

test('the check lock sees a lock that the list does not show yet', () =>
  expectFindings(lockCheck, start(), refused('conflict', 'locked (backup)'), lockedSince));

test('the check old-disks leaves a guest on a node that is off to another check', () =>
  expectFindings(
    oldDisksCheck,
    replication({ how: 'add', job: '103-1', target: 'ovh2' }),
    NOTHING,
    off('ovh1'),
    unanswered('contents'),
  ));

/** Alice had access for a minute, which began an hour ago. */
const entry = grantEntry(granted({ until: undefined }));
const writes = [
  { ...entry, at: NOW - 3_600_000 },
  { ...entry, at: NOW - 3_540_000, value: null },
];
const hadAccess = around({
  kept: { entries: async () => [], entry: async () => undefined, history: async () => writes },
});
const comesBack = (vmid: number, who = 'alice') => [
  risk('access-returns', vmid, `come back: ${who}.`, '[alice]'),
  note(),
];
const { volid } = prunable(103, 5);

// biome-ignore format: this is a table
test.each<Row>([
  ['takes a snapshot that is not listed for one of any moment', rollback({ snapshot: 'gone' }), comesBack(103)],
  ['does so for that of a guest that cannot be read', rollback(), comesBack(103), off('ovh1')],
  ['does so for a backup that is not listed', replace({ vmid: 103, backup: volid }), comesBack(103)],
  ['calls a guest that is replaced by the backup of another no copy', replace({ backup: volid }), comesBack(110)],
  ['calls a person by name where that is known', rollback({ snapshot: 'gone' }), comesBack(103, 'Alice Smith'), around({ findPerson: async () => ({ name: 'Alice Smith' }) as never })],
])('the check old-access %s', (_name, changes, finds, ...given) =>
  expectFindings(oldAccessCheck, changes, finds, hadAccess, ...given),
);

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of guests that are not listed', [move(unlisted), start(unlisted), ha({ ...unlisted, how: 'add' }), ha({ ...unlisted, state: 'stopped' })], NOTHING],
  ['calls a setting without a next value removed', stop(), [risk('pending-settings', 103, '[cores removed]')], answering({ pendingSettings: async () => new Map([['cores', { now: '2' }]]) })],
])('the check pending-settings %s', (_name, ...row) => expectFindings(pendingSettingsCheck, ...row));

const unsized = world({
  archived: { [BACKUP_OF_110]: { disks: [{ key: 'mp0', storage: 'local-zfs', size: 0, held: true, rest: '' }] } },
});

test.each<Row>([
  ['does not judge a disk without a size where no storage is given', restore(), NOTHING],
  ['leaves a storage that is not listed to another check', restore({ given: { storage: 'gone' } }), NOTHING],
])('the check restored-disks %s', (_name, changes, finds, ...given) =>
  expectFindings(restoredDisksCheck, changes, finds, unsized, ...given),
);

const onlyCluster = answering({ sharedVmids: undefined as never });

test('the check shared-number says nothing where there is no other cluster', () =>
  expectFindings(sharedNumberCheck, create(), NOTHING, onlyCluster));

test('the check used-number counts backups where there is no other cluster', () =>
  expectFindings(
    usedNumberCheck,
    create(),
    [risk('used-number', 150, '1 backup')],
    onlyCluster,
    world({ backups: [prunable(150, 1)] }),
  ));

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing where the node is not listed', configure({ values: { cores: '99' } }), NOTHING, answering({ nodes: async () => [] })],
  ['takes all memory of a node for free where its use is unknown', configure({ values: { memory: '65536' } }), NOTHING, node('ovh1', { memoryUsed: undefined })],
])('the check sizes-fit %s', (_name, ...row) => expectFindings(sizesFitCheck, ...row));

const fiveCores = configure({ vmid: 200, values: { cores: '5' } });

// biome-ignore format: this is a table
test.each<Row>([
  ['looks at all nodes for a guest whose place is not listed', fiveCores, refused('conflict', 'ovh2 has 4 cores'), node('ovh2', { cores: 4 }), answering({ haPlacements: async () => [] })],
  ['names both nodes of unknown size', fiveCores, [risk('ha-node-size-unknown', 200, 'ovh2 or ovh4,')], node('ovh2', { cores: undefined }), node('ovh4', { cores: undefined })],
])('the check sizes-for-ha %s', (_name, changes, finds, ...given) =>
  expectFindings(sizesForHaCheck, changes, finds, underHa(200), ...given),
);

test.each<Row>([
  ['asks nobody about a disk that the guest has yet to get', resizeDisk({ disk: 'mp5' }), NOTHING],
  ['asks nobody about a guest that is not listed', [resizeDisk(unlisted), move(unlisted)], NOTHING],
])('the check storage-answers %s', (_name, changes, finds, ...given) =>
  expectFindings(storageAnswersCheck, changes, finds, world({ haveStoragesJustFailed: true }), ...given),
);

// biome-ignore format: this is a table
test.each<Row>([
  ['does not mind a database whose address is no host', stop(), NOTHING, around({ bot: { ...BOT, database: 'robotoff:port' } })],
  ['knows the database by an IPv4 address', stop(), [risk('carries-bot', 103, 'database')], around({ bot: { ...BOT, database: '10.1.0.103:5432/bascule' } })],
  ['knows the guest of the bot by its name', stop(), [risk('carries-bot', 103, 'itself')], around({ bot: { ...BOT, host: 'bot' } }), guest(103, { name: 'bot' })],
  ['names a node that is the jump host and runs the bot for both', reboot(), [risk('jump-host', null), risk('carries-bot', null)], around({ bot: { ...BOT, host: 'ovh1' } })],
])('the check way-in %s', (_name, ...row) => expectFindings(wayInCheck, ...row));

test('the check way-in names a reverse proxy whose cards cannot be read', () =>
  expectFindings(
    wayInCheck,
    stop(),
    [risk('reverse-proxy', 103)],
    unanswered('guestDetailFromConfig', 103),
    around({ defaults: { ...defaults, proxy: { vmid: 103 } as Defaults['proxy'] } }),
  ));

const mistake = new RangeError('a mistake in the bot');
const throwing = () => Promise.reject(mistake);

test('a mistake in the bot is not taken for a node that cannot tell of its next boot', async () => {
  const context = { nodes: { has: () => true, nextBoot: throwing } };
  await expect(nextBootCheck.inspect([reboot()] as never, context as never)).rejects.toBe(mistake);
});

test('a mistake in the bot is not taken for a node that cannot tell of a second copy', async () => {
  const everything = {
    ...fakeView({ ...fourNodes(), jobs: [job('103-0', 'ovh1', 'ovh3')] }),
    vmidsWithInterfacesOn: throwing,
  };
  const context = { everything, guest: () => ({ vmid: 103, node: 'ovh1' }), label: () => 'CT 103' };
  await expect(secondCopyCheck.inspect([replication()] as never, context as never)).rejects.toBe(mistake);
});
