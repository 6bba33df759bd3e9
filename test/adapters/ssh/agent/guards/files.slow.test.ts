import { hash } from 'node:crypto';
import { closeSync, mkdirSync, openSync, rmSync } from 'node:fs';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import {
  breaking,
  type Call,
  CT,
  CT_CONFIG,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  GONE,
  give,
  HANGING,
  inContainer,
  instead,
  link,
  node,
  type Row,
  resultOf,
  VOLUME,
} from '../scenario.ts';

/** Files on a container's own ZFS volume, and in its backups. test/system has the real sandbox and real mounts. */

const SNAPSHOT = 'root/.zfs/snapshot/s1';
const volume = (mounted = 'yes', free = 1e9): Given => ({
  datasets: `${VOLUME}\tfilesystem\t1\t1\t${mounted}\t$NODE/root\t${free}\n`,
});
const storages = (more: string): Given => ({
  'machine/etc/pve/storage.cfg': `dir: dumps\n\tpath $NODE/dumps\n\nzfspool: local-zfs\n\tpool rpool/data\n${more}`,
});

eachTestHasNode({
  ...volume(),
  ...storages(''),
  snapshots: `${VOLUME}@s1\t1795000000\t1\t1\t7\t0\n`,
  'root/etc/app.conf': 'now\n',
  [`${SNAPSHOT}/etc/app.conf`]: 'old\n',
  // In the sandbox, whoever runs the tests would be root.
  'tools/stat': `/usr/bin/stat "$@" | sed 's/^${process.getuid?.()}:/0:/'`,
  // Nothing is mounted or unpacked on the machine of this test.
  'tools/unshare': failing('not allowed'),
});

const [vmid, run, path, stamp] = [103, 'run-1', '/etc/app.conf', '20261121T003152Z'];
const RESTORE: Call = ['file.restore', { vmid, run, path, from: 's1', overwrite: true, stamp }];
const UNDO: Call = ['file.undo', { vmid, run }];
const ARCHIVE = Buffer.alloc(1024);
const UNPACK: Call = ['file.unpack', { ...RESTORE[1], bytes: 1024, sha256: hash('sha256', ARCHIVE) }, 'run', ARCHIVE];
const RECORD = 'nodestate/restores/103-run-1.json';
const KEPT = `root/etc/app.conf.before-restore-${stamp}`;
const show = (more = {}): Call => ['file.show', { vmid, path, from: 'live', ...more }];
const config = (lines: string): Given => ({ [CT]: `${CT_CONFIG}${lines}\n` });
const PRIVILEGED: Given = { [CT]: CT_CONFIG.replace('unprivileged: 1\n', '') };

// biome-ignore format: this is a table
test.each<Row>([
  ['no file is read from the volume of another guest', config('mp0: local-zfs:subvol-104-disk-0,mp=/etc'), show(), 'refused: which belongs to guest 104'],
  ['no file is read from beneath a raw mount', config('lxc.mount.entry: /tank/etc etc none bind 0 0'), show(), 'unavailable: is in a raw mount'],
  ['no file is read from a volume that this node does not have', {}, show({ volume: 'subvol-103-disk-7' }), 'not-found: subvol-103-disk-7 is not a ZFS volume of this node'],
  ['no file is read from the folder of a volume that is not mounted', volume('no'), show(), 'unavailable: is not mounted on this node'],
  ['a file that cannot be opened is not shown as empty', breaking('sysopen', '/proc/self/fd/'), show(), 'refused: it cannot be read'],
  ['a file that cannot be read is not shown as empty', breaking('sysread', 'app.conf'), show(), 'refused: it cannot be read'],
  ['a folder that cannot be read is not shown as empty', breaking('opendir', '/proc/self/fd/'), show({ path: '/etc' }), 'refused: it cannot be read'],
  ['no file is packed out of a tar that fails', { 'tools/tar': failing('I/O error') }, ['file.pack', { vmid, path, from: 's1' }], 'refused: I/O error'],
  ['nothing is restored through a link in the container', { 'root/etc': link('../nodestate') }, RESTORE, 'refused: it goes through a symbolic link'],
  ['nothing is restored into a read-only volume', { [CT]: 'rootfs: local-zfs:subvol-103-disk-0,ro=1\n' }, RESTORE, 'refused: is mounted read-only'],
  ['nothing is restored into a frozen container', { state: 'FROZEN\n' }, RESTORE, 'conflict: CT 103 is frozen'],
  ['nothing is restored while the mounts of the container are unknown', instead('lxc-info', '-p', ':'), RESTORE, 'conflict: the mounts of CT 103 are unknown'],
  ['no file is moved away that the container has mounted over', { 'machine/proc/4242/mountinfo': `9 8 0:50 / ${path} rw - tmpfs tmpfs rw\n` }, RESTORE, 'refused: /etc/app.conf is a mount point'],
  ['nothing is restored that a container outside of vmids has too', { 'guests/200.conf': 'mp0: /$NODE/root/etc,mp=/srv\n' }, RESTORE, 'forbidden: another container has the same data'],
  ['nothing is restored while it is unknown who else has the data', breaking('opendir', 'guests'), RESTORE, 'unavailable: guests cannot be read'],
  ['a damaged record of the run is not taken for none', { [RECORD]: '{' }, RESTORE, 'internal: is damaged'],
  ['no archive is unpacked where the name for the old file is taken', { [KEPT]: 'somebody else' }, UNPACK, 'conflict: is there already'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('no file is read from a volume while the container gets another folder', () =>
  expectRefusal(show(), 'unavailable: but Proxmox gives the container', {
    ...storages('\tmountpoint $NODE/pool\n'),
    'pool/subvol-103-disk-0': FOLDER,
  }));

test('no file is moved away that the node has mounted over', () =>
  expectRefusal(RESTORE, 'refused: is a mount, or the source of one', {
    'machine/proc/self/mountinfo': `9 8 0:50 / $NODE/root${path} rw - tmpfs tmpfs rw\n`,
  }));

const copyingAnd = (commands: string): Given => ({ 'tools/cp': `/usr/bin/cp "$@" && ${commands}` });
const LOSING_SNAPSHOT = instead('lxc-info', '-s', `rm -r $NODE/${SNAPSHOT}; echo RUNNING`);

// biome-ignore format: this is a table
test.each<Row>([
  ['a copy with other content is not reported as restored', copyingAnd(`echo bad > app.conf && touch -r $NODE/${SNAPSHOT}${path} app.conf`), RESTORE, 'in-doubt: its content differs'],
  ['a copy with another mode is not reported as restored', copyingAnd('chmod 4755 app.conf'), RESTORE, 'in-doubt: its type or mode differs'],
  ['a shell that only says that it has moved the files is not believed', { 'tools/sh': '' }, RESTORE, 'in-doubt: the old one is not where it was moved to'],
  ['an old file that stays open to everybody is told', breaking('chmod', '/proc/self/fd/'), RESTORE, 'in-doubt: could not be set'],
  ['a privileged container without cp is told so', { ...PRIVILEGED, ...inContainer('sh', 'exit 127') }, RESTORE, 'unavailable: has no cp'],
  ['a snapshot that cannot be mounted for a privileged container is told', { ...PRIVILEGED, ...LOSING_SNAPSHOT }, RESTORE, 'unavailable: @s1 cannot be mounted'],
  ['an archive that cannot be unpacked is not reported as restored', {}, UNPACK, 'refused: it could not be copied'],
])('%s', (_name, given, call, refusal) => expectFailure(call, refusal, given));

test('a privileged container with BusyBox gets its file back by the tools of the node', async () => {
  await give({ ...PRIVILEGED, 'tools/lxc-attach': failing("cp: unrecognized option '--version'") });
  expect(await resultOf(...RESTORE)).toMatchObject({ changed: true, restored: path });
});

const recorded = (change: (record: { at: number }) => object): Given => ({
  [RECORD]: () => node.write(RECORD, JSON.stringify(change(JSON.parse(node.read(RECORD))))),
});
const hoursAgo = (hours: number) => recorded((record) => ({ ...record, at: record.at - hours * 3600 }));
const inState = (state: string) => recorded((record) => ({ ...record, state }));

describe('after a restore', () => {
  beforeEach(async () => {
    await resultOf(...RESTORE);
  });

  test('an undo in the 24th hour brings the file back', async () => {
    await give(hoursAgo(23));
    await resultOf(...UNDO);
    expect(node.read('root/etc/app.conf')).toBe('now\n');
  });

  test('an undo whose first move fails leaves the restore as it is, and can be tried again', async () => {
    await give({ 'tools/mv': failing('I/O error') });
    await expectFailure(UNDO, 'refused: the restored one could not be moved away');
    expect([node.read('root/etc/app.conf'), node.read(KEPT)]).toEqual(['old\n', 'now\n']);
    await give({ 'tools/mv': GONE });
    expect(await resultOf(...UNDO)).toMatchObject({ changed: true });
  });

  // biome-ignore format: this is a table
  test.each<Row>([
    ['nothing is undone after 24 hours', hoursAgo(24.01), UNDO, 'conflict: more than 24 hours have passed'],
    ['nothing is undone of a restore that has not ended', inState('begun'), UNDO, 'in-doubt: recorded as begun'],
    ['nothing is undone in a locked container', config('lock: backup'), UNDO, 'conflict: is locked (backup)'],
    ['nothing is undone on a full volume', volume('yes', 0), UNDO, 'conflict: the volume is full'],
    ['an undo overwrites no file with the name that it needs', { [`root/etc/app.conf.undone-${stamp}`]: 'somebody else' }, UNDO, 'conflict: is there already'],
    ['no archive is unpacked over a restore that has stopped halfway', inState('begun'), UNPACK, 'in-doubt: this restore was already started'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('an undo that hangs is in doubt', () =>
    expectFailure(UNDO, 'in-doubt: it is unknown what was moved', { 'tools/mv': HANGING }));
});

const dump = (owner = vmid) => `vzdump-lxc-${owner}-2026_11_20-03_00_00.tar`;
const fromDump = (more = {}) => show({ from: `dumps:backup/${dump()}`, ...more });
const DUMP = `dumps/dump/${dump()}`;

/** A keeper is a process that holds an image without a name, and has left a note of it. */
function readingFourBackups(locks: string): void {
  mkdirSync(locks, { mode: 0o700 });
  for (const number of [1, 2, 3, 4]) {
    const note = `${locks}/extract-${number}`;
    const image = openSync(note, 'w');
    onTestFinished(() => closeSync(image));
    rmSync(note);
    node.write(`locks/extract-${number}`, JSON.stringify({ image: `/proc/${process.pid}/fd/${image}`, read: 0 }));
  }
}

// biome-ignore format: this is a table
test.each<Row>([
  ['the backup of another container is not read', { [`dumps/dump/${dump(104)}`]: '' }, show({ from: `dumps:backup/${dump(104)}` }), 'forbidden: is not a backup of CT 103'],
  ['a link to the backup of another container is not followed', { [`dumps/dump/${dump(104)}`]: '', [DUMP]: link(dump(104)) }, fromDump(), 'refused: is not a plain file'],
  ['a backup is not read by the name of a volume', { [DUMP]: '' }, fromDump({ volume: 'subvol-103-disk-0' }), 'bad-input: a backup is not read by volume'],
  ['a whole backup is not unpacked', { [DUMP]: '' }, fromDump({ path: '/' }), 'refused: a whole backup is not read'],
  ['a storage without files has no backup to read', {}, show({ from: `local-zfs:backup/${dump()}` }), 'unavailable: has no backup files on the storage local-zfs'],
  ['a backup that is gone is told as such', {}, fromDump(), 'not-found: cannot be read on ovh1'],
  ['no fifth backup is unpacked while four are being read', { [DUMP]: '', locks: readingFourBackups }, fromDump(), 'conflict: is reading 4 backups already'],
  ['no backup is unpacked on a node that has no room for it', { [DUMP]: '', ...breaking('sysopen', 'nodestate/extract-') }, fromDump(), 'conflict: has no room'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
