import { isDeepStrictEqual } from 'node:util';
import { test } from 'vitest';
import { mountPointCheck } from '../../../handlers/checks/mount-point.ts';
import { fail } from '../../../src/core/failure.ts';
import type { FileFacts, FileVersions } from '../../../src/core/node-program/nodes.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { disks, failure, guest, off, ssh } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { addDisk, attachDisk, ROOT_DISK, UNUSED_DISK } from './sample-changes.ts';

const atPath = (facts: Partial<FileFacts>) => ssh({ stat: async () => facts as FileFacts });
const nothingThere = ssh({
  stat: async () => fail('not-found', { what: 'w', why: 'none', next: '', reason: 'no-such-path' }),
});
const mountedAt = (path: string) => disks(103, { rootfs: ROOT_DISK, mp3: `${UNUSED_DISK},mp=${path}` });
const stopped = guest(103, { status: 'stopped' });
const outOfReach = (isStopped: boolean) =>
  ssh({ stat: async () => failure('conflict'), versions: async () => ({ stopped: isStopped }) as FileVersions });
const HIDES = refused('conflict', 'Disk mp3 is mounted');
const SYSTEM = [
  '/bin',
  '/etc',
  '/lib',
  '/lib64',
  '/sbin',
  '/usr',
  '/usr/bin',
  '/usr/lib',
  '/usr/sbin',
  '/usr/share',
  '/var',
  '/var/lib',
  '/var/log',
];

// biome-ignore format: this is a table
test.each<Row>([
  ['takes a path at which nothing is', addDisk(), NOTHING],
  ['takes an empty folder', addDisk(), NOTHING, atPath({ type: 'directory', entries: 0 })],
  ['refuses a path with files, which the new disk would hide', addDisk(), refused('conflict', 'not empty'), atPath({ type: 'directory', entries: 1 })],
  ['refuses a folder whose entries were not counted', attachDisk(), refused('conflict', 'not empty'), atPath({ type: 'directory' })],
  ['refuses a file', addDisk(), refused('conflict', 'not a folder'), atPath({ type: 'file' })],
  ['refuses the place of another disk', addDisk(), HIDES, mountedAt('/srv/data')],
  ['refuses a folder above another disk, however that is spelled', addDisk(), HIDES, mountedAt('srv//data/db/')],
  ['refuses the place of a disk that is pending', addDisk(), HIDES, guest(103, { next: parseGuestSetup({ mp3: `${UNUSED_DISK},mp=/srv/data` }) })],
  ['takes a folder inside another disk', addDisk(), NOTHING, mountedAt('/srv')],
  ['takes a name that only begins like that of another', addDisk(), NOTHING, mountedAt('/srv/data2')],
  ...SYSTEM.map((path): Row => [`refuses ${path} without a look`, addDisk({ path }), refused('conflict', 'holds the guest’s system')]),
  ...['/var/lib/mysql', '/srv/etc'].map((path): Row => [`takes ${path}`, addDisk({ path }), NOTHING]),
  ['refuses a stopped container whose files can be seen once it runs', addDisk(), refused('conflict', 'ct start vmid:103'), stopped, outOfReach(true)],
  ['only warns where a start would not help', addDisk(), [risk('mount-point-unknown', 103)], stopped, outOfReach(false)],
  ['only warns for a template, which cannot start', addDisk(), [risk('mount-point-unknown', 103)], guest(103, { status: 'stopped', template: true }), outOfReach(true)],
  ['does not have a container started without the disk that it gets back', attachDisk(), [risk('mount-point-unknown', 103)], stopped, outOfReach(true)],
  ['does not take a failed look for an empty folder', addDisk(), [risk('mount-point-unknown', 103, 'timeout')], ssh({ stat: async () => failure('not-found') })],
])('the check mount-point %s', (_name, changes, finds, ...given) =>
  expectFindings(mountPointCheck, changes, finds, nothingThere, ...given),
);

test('the check mount-point says that it cannot look without SSH', () =>
  expectFindings(mountPointCheck, addDisk(), [risk('mount-point-unknown', 103, 'no node account on ovh1')]));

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

test('the check mount-point leaves a guest on a node that is off to another check', () =>
  expectFindings(mountPointCheck, addDisk(), NOTHING, off('ovh1')));
