import { isDeepStrictEqual } from 'node:util';
import { test } from 'vitest';
import { fileCopiesCheck } from '../../../../handlers/checks/file-copies.ts';
import { mountPointCheck } from '../../../../handlers/checks/mount-point.ts';
import { nodeBusyCheck } from '../../../../handlers/checks/node-busy.ts';
import { pendingSettingsCheck } from '../../../../handlers/checks/pending-settings.ts';
import { productionCheck } from '../../../../handlers/checks/production.ts';
import { rawLinesCheck } from '../../../../handlers/checks/raw-lines.ts';
import { restoredDisksCheck } from '../../../../handlers/checks/restored-disks.ts';
import { rootOnlyCheck } from '../../../../handlers/checks/root-only.ts';
import { sizesFitCheck } from '../../../../handlers/checks/sizes-fit.ts';
import { vmLayoutCheck } from '../../../../handlers/checks/vm-layout.ts';
import type { GuestSetting } from '../../../../src/core/cluster/guest-settings.ts';
import type { FileFacts, FileVersion } from '../../../../src/core/node-program/nodes.ts';
import { nodeProgramStep } from '../../../../src/core/operations/node-verb.ts';
import type { FakeWorld } from '../../../support/commands/fake-cluster-reader.ts';
import { fileVersion } from '../../../support/commands/fake-files.ts';
import {
  addDisk,
  BACKUP_OF_110,
  configure,
  ROOT_DISK,
  reboot,
  replace,
  restore,
  restoreFile,
  rollback,
  stop,
  UNUSED_DISK,
} from '../sample-changes.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from '../findings.ts';
import { disks, failure, guest, otherRun, ssh, storage, world } from '../../../support/commands/scenario.ts';

/** These rows go through the members of lists and the edges of patterns, and through the values that a check passes on. */

const setAside = (live: Partial<FileVersion>) =>
  ssh({
    versions: async () => ({ versions: [fileVersion('v1', 1, 'old'), fileVersion('live', 0, 'new', live)] }) as never,
    restrictsCopiesToRoot: async () => false,
  });

// biome-ignore format: this is a table
test.each<Row>([
  ['names an owner alone', restoreFile(), [risk('copy-readable', 103, 'by uid 5 (mode 0600)')], setAside({ mode: '0600', uid: 5 })],
  ['names a group that can only enter a folder', restoreFile(), [risk('copy-readable', 103, 'by gid 33 (mode 0710)')], setAside({ type: 'directory', mode: '0710', gid: 33 })],
  ['says nothing of a folder that others can only write to', restoreFile(), NOTHING, setAside({ type: 'directory', mode: '0722' })],
])('the check file-copies %s', (_name, ...row) => expectFindings(fileCopiesCheck, ...row));

const emptyOnlyAt = (...place: unknown[]) =>
  ssh({
    stat: async (...asked) =>
      isDeepStrictEqual(asked, place) ? ({ type: 'directory', entries: 0 } as FileFacts) : failure(),
  });

// biome-ignore format: this is a table
test.each<Row>([
  ['looks at the path as it is now, on the node of the guest', addDisk(), NOTHING, emptyOnlyAt('ovh1', 103, { path: '/srv/data' }, 'live')],
  ['says where the hidden disk is mounted', addDisk(), refused('conflict', 'mounted at /srv/data/db,'), disks(103, { rootfs: ROOT_DISK, mp3: `${UNUSED_DISK},mp=/srv/data/db` })],
])('the check mount-point %s', (_name, ...row) => expectFindings(mountPointCheck, ...row));

const recoversOn = (node: string) =>
  otherRun(
    nodeProgramStep(
      { cluster: 'off', node, verb: 'guest.adopt', args: { vmid: 117, type: 'lxc', from: 'ovh2' } } as never,
      { name: '', says: '' },
    ),
  );

// biome-ignore format: this is a table
test.each<Row>([
  ['waits for a run that recovers a guest here', reboot(), refused('conflict', 'Another run'), recoversOn('ovh1')],
  ['does not for a recovery on another node', reboot(), NOTHING, recoversOn('ovh3')],
  ['says how to unlock a VM', reboot({ node: 'ovh3' }), refused('conflict', 'on ovh3: qm unlock 200'), guest(200, { lock: 'backup' })],
])('the check node-busy %s', (_name, ...row) => expectFindings(nodeBusyCheck, ...row));

const vmHas = (settings: Record<string, GuestSetting>) => world({ settings: { 200: settings } });
const SHOWN: readonly (readonly [string, GuestSetting, string])[] = [
  ['sockets', { now: '1', next: '2' }, 'sockets 1 → 2'],
  ['vcpus', { now: '10', next: '12' }, 'vcpus 10 → 12'],
  ['swap', { now: '0', next: '512' }, 'swap 0 → 512 MiB'],
  ['memory', { now: '512', next: '1024' }, 'memory 512 → 1024 MiB'],
  ['memory', { now: '512', next: 'current=1024' }, 'memory changed'],
  ['memory', { now: 'current=512', next: '1024' }, 'memory changed'],
];

test.each<Row>(
  SHOWN.map(
    ([key, setting, shown]): Row => [
      `shows ${key} from ${setting.now} to ${setting.next} as "${shown}"`,
      stop({ vmid: 200 }),
      [risk('pending-settings', 200, `[${shown}]`)],
      vmHas({ [key]: setting }),
    ],
  ),
)('the check pending-settings %s', (_name, ...row) => expectFindings(pendingSettingsCheck, ...row));

test('the check production speaks of a rollback to a scheduled snapshot', () =>
  expectFindings(productionCheck, rollback({ vmid: 117, snapshot: 'bascule-daily-20261101T0200' }), [
    risk('prod-tag', 117),
  ]));

const holds = (parts: NonNullable<FakeWorld['archived']>[string]) => world({ archived: { [BACKUP_OF_110]: parts } });
const mounting = (...values: string[]) =>
  holds({ setup: { rawLines: values.map((value) => ({ key: 'lxc.mount.entry', value })) } });
const DROPPED = [risk('raw-lines', 150)];

test('the check raw-lines names each folder of data', () =>
  expectFindings(
    rawLinesCheck,
    restore(),
    refused('no-privilege', '(a, c)'),
    mounting('/tank a none bind', '/dev b none bind', '/pool c none bind'),
  ));

test.each<Row>(
  ['ext2', 'xfs', 'btrfs', 'zfs', 'nfs', 'cifs', 'smb3', 'ceph', 'vfat', 'ntfs', 'ntfs3'].map(
    (type): Row => [
      `refuses to drop a mount of ${type}`,
      restore(),
      refused('no-privilege', '(srv)'),
      mounting(`a srv ${type} rw`),
    ],
  ),
)('the check raw-lines %s', (_name, ...row) => expectFindings(rawLinesCheck, ...row));

test.each<Row>(
  ['lxcfs', 'fuse.lxfs', 'sysfs', 'nfsd', 'rpc_nfs'].map(
    (type): Row => [`only warns of a mount of ${type}`, restore(), DROPPED, mounting(`a srv ${type} rw`)],
  ),
)('the check raw-lines %s', (_name, ...row) => expectFindings(rawLinesCheck, ...row));

test.each<Row>(
  ['/dev', '/sys/fs/cgroup', '/proc', '/lib/modules/6.17'].map(
    (source): Row => [`only warns of a bind mount of ${source}`, restore(), DROPPED, mounting(`${source} a none bind`)],
  ),
)('the check raw-lines %s', (_name, ...row) => expectFindings(rawLinesCheck, ...row));

test('the check restored-disks refuses a disk without a size that is itself given to LVM', () =>
  expectFindings(
    restoredDisksCheck,
    restore({ given: { storage: 'local-zfs', mp0: 'tank:0' } }),
    refused('conflict', 'tank (lvm)'),
    storage('tank', { type: 'lvm' }),
    holds({ disks: [{ key: 'mp0', storage: 'local-zfs', size: 0, held: true, rest: '' }] }),
  ));

const replaceVm = replace({ type: 'qemu' });

// biome-ignore format: this is a table
test.each<Row>([
  ['has a way back for a VM without devices', replaceVm, NOTHING],
  ['restores the random generator of the node with the right to use it', replaceVm, NOTHING, holds({ hardwareRandom: true }), world({ permissions: { '/mapping/hwrng': ['Mapping.Use'] } })],
])('the check root-only %s', (_name, changes, finds, ...given) =>
  expectFindings(rootOnlyCheck, changes, finds, guest(110, { type: 'qemu' }), ...given),
);

test('the check root-only has none for a VM that has got a device since its backup', () =>
  expectFindings(
    rootOnlyCheck,
    replaceVm,
    [risk('root-way-back', 110, 'hostpci0')],
    guest(110, { type: 'qemu' }),
    guest(110, { devices: [{ key: 'hostpci0' }] }),
    holds({ setup: { devices: [] } }),
  ));

test('the check sizes-fit proposes at least one core', () =>
  expectFindings(
    sizesFitCheck,
    configure({ vmid: 200, values: { cores: '2' } }),
    refused('conflict', 'cores:1 '),
    world({ settings: { 200: { sockets: { now: '17' } } } }),
  ));

test('the check vm-layout minds the hotplug that a running VM gets with its next start', () =>
  expectFindings(
    vmLayoutCheck,
    configure({ vmid: 200, values: { memory: '1600' } }),
    refused('conflict', 'modules'),
    vmHas({ numa: { now: '1' }, hotplug: { now: 'disk', next: 'memory' } }),
  ));
