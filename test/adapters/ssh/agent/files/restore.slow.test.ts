import {
  chmodSync,
  closeSync,
  existsSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, node } from '../container.ts';
import {
  breaking,
  CT,
  CT_CONFIG,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  failing,
  type Given,
  give,
  node as guarded,
  inContainer,
  instead,
  link,
  type Row,
  resultOf,
} from '../scenario.ts';
import { FILE_IN_SNAPSHOT, path, RECORD, RESTORE, SNAPSHOT, stamp, UNPACK } from './file-in-snapshot.ts';
import { addVolumes } from './zfs-volumes.ts';

describe('file.restore', () => {
  eachTestHasContainer();
  const row = (volume: string, free: number) =>
    node.write('datasets', `rpool/data/subvol-103-disk-0\tfilesystem\t1\t2\tyes\t${volume}\t${free}\n`);
  const dryRun = async (
    path: string,
    overwrite = false,
  ): Promise<{ readonly error?: { readonly kind: string; readonly why: string } }> => {
    const args = { vmid: 103, run: 'r1', path, from: 's1', overwrite, stamp: '20261121T003152Z' };
    return (await node.ask('file.restore', args, 'dry-run')).answer;
  };

  test('of what does not fit is refused in a dry run too, files and folders', async () => {
    const { volume } = addVolumes();
    node.write('state', 'RUNNING\n');
    const etc = join(volume, '.zfs/snapshot/s1/etc');
    mkdirSync(join(etc, 'big/deep'), { recursive: true });
    mkdirSync(join(volume, 'etc/big'));
    for (const name of ['big/one', 'big/deep/two']) writeFileSync(join(etc, name), 'x'.repeat(40_000));
    row(volume, 60_000);
    expect((await dryRun('/etc/big/one')).error).toBeUndefined();
    const refused = {
      kind: 'conflict',
      why: expect.stringMatching(/^the volume is full: it takes \d+ bytes, 60000 are free$/),
    };
    expect((await dryRun('/etc/big')).error).toMatchObject(refused);
    row(volume, 30_000);
    expect((await dryRun('/etc/big/one')).error).toMatchObject({ kind: 'conflict' });
    expect(existsSync(join(volume, 'etc/big/one.restored-20261121T003152Z'))).toBe(false);
  });

  test('in place is refused where the container itself has mounted something below', async () => {
    const { volume } = addVolumes();
    node.write('state', 'RUNNING\n');
    for (const root of [volume, join(volume, '.zfs/snapshot/s1')])
      mkdirSync(join(root, 'etc/big/deep'), { recursive: true });
    mkdirSync(join(node.folder, 'machine/proc/4242'), { recursive: true });
    node.write(
      'machine/proc/4242/mountinfo',
      '31 1 0:40 / / rw - zfs x rw\n32 31 0:41 / /etc/bigger rw - tmpfs x rw\n33 31 0:42 / /etc/big/of\\040old rw - nfs x rw\n',
    );
    const why = '/etc/big/of old is mounted below it and would be moved away with it';
    expect((await dryRun('/etc/big', true)).error).toMatchObject({ kind: 'refused', why });
    expect((await dryRun('/etc/big/deep', true)).error).toBeUndefined();
    expect((await dryRun('/etc/big')).error).toBeUndefined();
  });

  test('counts what a file takes on the disk and not its holes', async () => {
    const { volume } = addVolumes();
    node.write('state', 'RUNNING\n');
    const sparse = openSync(join(volume, '.zfs/snapshot/s1/etc/sparse'), 'w');
    ftruncateSync(sparse, 1_000_000_000);
    closeSync(sparse);
    row(volume, 100_000);
    expect((await dryRun('/etc/sparse')).error).toBeUndefined();
  });
});

describe('guards', () => {
  eachTestHasNode(FILE_IN_SNAPSHOT);
  const PRIVILEGED: Given = { [CT]: CT_CONFIG.replace('unprivileged: 1\n', '') };

  // biome-ignore format: this is a table
  test.each<Row>([
    ['nothing is restored through a link in the container', { 'root/etc': link('../nodestate') }, RESTORE, 'refused: it goes through a symbolic link'],
    ['nothing is restored into a read-only volume', { [CT]: 'rootfs: local-zfs:subvol-103-disk-0,ro=1\n' }, RESTORE, 'refused: is mounted read-only'],
    ['nothing is restored into a frozen container', { state: 'FROZEN\n' }, RESTORE, 'conflict: CT 103 is frozen'],
    ['nothing is restored while the mounts of the container are unknown', instead('lxc-info', '-p', ':'), RESTORE, 'conflict: the mounts of CT 103 are unknown'],
    ['no file is moved away that the container has mounted over', { 'machine/proc/4242/mountinfo': `9 8 0:50 / ${path} rw - tmpfs tmpfs rw\n` }, RESTORE, 'refused: /etc/app.conf is a mount point'],
    ['a damaged record of the run is not taken for none', { [RECORD]: '{' }, RESTORE, 'internal: is damaged'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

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

  test('a file comes back with its old mode and time', async () => {
    const old = join(guarded.folder, SNAPSHOT, path);
    chmodSync(old, 0o604);
    utimesSync(old, 1000, 1000);
    await resultOf(...RESTORE);
    expect(statSync(guarded.inside('etc/app.conf'))).toMatchObject({ mode: 0o100604, mtimeMs: 1_000_000 });
  });

  test.each([
    ['before-restore', true],
    ['restored', false],
  ])('the copy NAME.%s-TIME is closed to others', async (kind, overwrite) => {
    await resultOf('file.restore', { ...RESTORE[1], overwrite });
    expect(statSync(guarded.inside(`etc/app.conf.${kind}-${stamp}`)).mode & 0o077).toBe(0);
  });

  test('a privileged container with BusyBox gets its file back by the tools of the node', async () => {
    await give({ ...PRIVILEGED, 'tools/lxc-attach': failing("cp: unrecognized option '--version'") });
    expect(await resultOf(...RESTORE)).toMatchObject({ changed: true, restored: path });
  });
});
