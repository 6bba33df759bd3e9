import { test } from 'vitest';
import { rawLinesCheck } from '../../../handlers/checks/raw-lines.ts';
import { guest } from '../../support/commands/scenario.ts';
import { holds } from './backup-scenarios.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { replace, restore, start } from './sample-changes.ts';

const description = 'CT 110 metabase as of today, restored for Alice by Bascule';
const copy = restore({ given: { description } });

const line = (key: string, value = 'x') => ({ key, value });
const lines = (...rawLines: ReturnType<typeof line>[]) => holds({ setup: { rawLines } });
const idMap = line('lxc.idmap', 'u 0 100000 1000');
const dropped = (...words: (string | RegExp)[]) => risk('raw-lines', 150, ...words);
const mounting = (...values: string[]) => lines(...values.map((value) => line('lxc.mount.entry', value)));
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
