import { linkSync, mkdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, node } from '../container.ts';
import { breaking, eachTestHasNode, expectRefusal, FOLDER, type Row } from '../scenario.ts';
import { config, FILE_IN_SNAPSHOT, show, storages, volume } from './file-in-snapshot.ts';
import { addVolumes } from './zfs-volumes.ts';

eachTestHasContainer();

// biome-ignore lint/suspicious/noExplicitAny: the answer's shape is what the tests are about
const ask = async (verb: string, args: object): Promise<any> => (await node.ask(verb, { vmid: 103, ...args })).answer;

describe('file.versions', () => {
  test('tells which versions there are, newest first, and which are the same', async () => {
    const { volume } = addVolumes();
    writeFileSync(join(volume, '.zfs/snapshot/s1/etc/app.conf'), 'old');
    writeFileSync(join(volume, '.zfs/snapshot/s2/etc/app.conf'), 'new');
    writeFileSync(join(volume, 'etc/app.conf'), 'new');
    const { result } = await ask('file.versions', { path: '/etc/app.conf' });
    expect(result.versions.map((one: { from: string; hidden?: boolean }) => [one.from, one.hidden])).toEqual([
      ['live', null],
      ['s2', false],
      ['s1', true],
    ]);
    const [live, s2, s1] = result.versions;
    expect([live.sha256 === s2.sha256, s1.sha256 === s2.sha256]).toEqual([true, false]);
    expect(live.identity).not.toBe(s2.identity);
  });

  test('tells apart contents that have one inode, size and time', async () => {
    const { volume } = addVolumes();
    node.write('stable-inodes', '');
    for (const [at, folder] of ['.zfs/snapshot/s1', '.zfs/snapshot/s2', ''].entries()) {
      const file = join(volume, folder, 'etc/app.conf');
      writeFileSync(file, `version=${at}`);
      utimesSync(file, 1_700_000_000, 1_700_000_000);
      // The call also lets the clock of change times tick before the next file is written.
      const { versions } = (await ask('file.versions', { path: '/etc/app.conf' })).result;
      expect(new Set(versions.map(({ sha256 }: { sha256: string }) => sha256)).size).toBe(at + 1);
    }
  });

  test('finds the volume of a mount point, and its own snapshots', async () => {
    const { second } = addVolumes();
    mkdirSync(join(second, '.zfs/snapshot/s1/db'));
    writeFileSync(join(second, '.zfs/snapshot/s1/db/x'), 'x');
    const { result } = await ask('file.versions', { path: '/srv/data/db/x' });
    expect([result.volume, result.versions.length, result.absent]).toEqual(['subvol-103-disk-1', 1, 2]);
    expect((await ask('file.versions', { path: '/srv/database' })).result.volume).toBe('subvol-103-disk-0');
  });

  test('of a bind mount that is not on ZFS, or of no ZFS volume at all, are unavailable', async () => {
    addVolumes();
    expect((await ask('file.versions', { path: '/bind/x' })).error).toMatchObject({ kind: 'unavailable' });
    node.guest(103, 'rootfs: local-lvm:vm-103-disk-0,size=8G\n');
    expect((await ask('file.versions', { path: '/etc/x' })).error).toMatchObject({ kind: 'unavailable' });
  });

  test('of a replica are read by its volume', async () => {
    addVolumes();
    const replica = join(node.folder, 'subvol-107-disk-0');
    mkdirSync(join(replica, 'etc'), { recursive: true });
    writeFileSync(join(replica, 'etc/x'), 'x');
    node.write('datasets', `rpool/data/subvol-107-disk-0\tfilesystem\t1\t2\tyes\t${replica}\n`);
    node.write('snapshots', '');
    const look = (extra: object) => ask('file.versions', { vmid: 107, path: '/etc/x', ...extra });
    expect((await look({})).error).toMatchObject({ kind: 'not-found' });
    expect((await look({ volume: 'subvol-107-disk-0' })).result.versions).toHaveLength(1);
    expect((await look({ volume: 'subvol-103-disk-0' })).error).toMatchObject({ kind: 'bad-input' });
  });

  test('over 500 snapshots come in one call', async () => {
    const { volume } = addVolumes();
    const rows: string[] = [];
    for (let index = 0; index < 500; index += 1) {
      const folder = join(volume, '.zfs/snapshot', `auto${index}`, 'etc');
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, 'app.conf'), String(index % 3));
      rows.push(`rpool/data/subvol-103-disk-0@auto${index}\t1\t1\t1\t${index}\t0`);
    }
    node.write('snapshots', rows.join('\n'));
    const { result } = await ask('file.versions', { path: '/etc/app.conf' });
    expect(result.versions).toHaveLength(500);
    expect(new Set(result.versions.map((one: { sha256: string }) => one.sha256)).size).toBe(3);
  });
});

describe('file.stat and file.show', () => {
  test('show text, tell binary from text, list folders, and weigh them', async () => {
    const { volume } = addVolumes();
    const etc = join(volume, '.zfs/snapshot/s1/etc');
    writeFileSync(join(etc, 'text'), 'grüße\n\u001b[31m');
    writeFileSync(join(etc, 'binary'), Buffer.from([0x66, 0, 0x66]));
    writeFileSync(join(etc, 'long'), 'é'.repeat(50_000));
    linkSync(join(etc, 'text'), join(etc, 'text2'));
    const show = async (path: string) => (await ask('file.show', { path, from: 's1' })).result;
    expect(await show('/etc/text')).toMatchObject({ type: 'file', text: 'grüße\n\\x1b[31m', whole: true, links: 2 });
    expect(await show('/etc/binary')).toMatchObject({ binary: true });
    const long = await show('/etc/long');
    expect([long.whole, /^é+$/.test(long.text)]).toEqual([false, true]);
    expect((await show('/etc')).names.map((row: { name: string }) => row.name)).toEqual([
      'binary',
      'long',
      'text',
      'text2',
    ]);
    expect((await ask('file.stat', { path: '/etc', from: 's1' })).result).toMatchObject({
      type: 'directory',
      entries: 4,
      complete: true,
    });
  });

  test('follow no link, and say where it leads inside', async () => {
    const { volume } = addVolumes();
    const etc = join(volume, '.zfs/snapshot/s1/etc');
    mkdirSync(join(etc, 'real'));
    writeFileSync(join(etc, 'real/x'), 'inside');
    symlinkSync('/etc/real', join(etc, 'way'));
    symlinkSync('/etc/passwd', join(etc, 'last'));
    symlinkSync('../../../../../etc', join(etc, 'up'));
    const through = await ask('file.show', { path: '/etc/way/x', from: 's1' });
    expect(through.error).toMatchObject({ kind: 'refused', next: 'use the real path: /etc/real/x' });
    const last = await ask('file.show', { path: '/etc/last', from: 's1' });
    expect(last.result).toMatchObject({ type: 'symlink', target: '/etc/passwd' });
    expect(JSON.stringify(last)).not.toContain('root:');
    expect((await ask('file.show', { path: '/etc/up/passwd', from: 's1' })).error.kind).toBe('refused');
    expect((await ask('file.stat', { path: '/etc/up/passwd', from: 's1' })).error.kind).toBe('refused');
    expect((await ask('file.versions', { path: '/etc/up/passwd' })).result.versions).toEqual([]);
  });

  test.each([
    '/etc/../etc',
    '/etc//x',
    'etc/x',
    '/etc/.',
    '/.zfs/snapshot/s1',
    '/a\u0000b',
    '/a\nb',
    '',
    `/${'x'.repeat(300)}`,
  ])('refuse the path %j', async (path) => {
    addVolumes();
    expect((await ask('file.show', { path, from: 's1' })).error.kind).toBe('bad-input');
  });

  test('refuse a snapshot that is a path, and one that is not there', async () => {
    addVolumes();
    for (const from of ['..', '../s1', 's1/../../..', '.', ''])
      expect((await ask('file.show', { path: '/etc', from })).error.kind).toBe('bad-input');
    expect((await ask('file.show', { path: '/etc', from: 's9' })).error.kind).toBe('not-found');
    expect((await ask('file.show', { path: '/etc', pathBase64: 'L2V0Yw==', from: 's1' })).error.kind).toBe('bad-input');
    expect((await ask('file.show', { pathBase64: 'L2V0Yw==', from: 's1' })).result.type).toBe('directory');
  });
});

describe('guards', () => {
  eachTestHasNode(FILE_IN_SNAPSHOT);

  // biome-ignore format: this is a table
  test.each<Row>([
    ['no file is read from the volume of another guest', config('mp0: local-zfs:subvol-104-disk-0,mp=/etc'), show(), 'refused: which belongs to guest 104'],
    ['no file is read from beneath a raw mount', config('lxc.mount.entry: /tank/etc etc none bind 0 0'), show(), 'unavailable: is in a raw mount'],
    ['no file is read from a volume that this node does not have', {}, show({ volume: 'subvol-103-disk-7' }), 'not-found: subvol-103-disk-7 is not a ZFS volume of this node'],
    ['no file is read from the folder of a volume that is not mounted', volume('no'), show(), 'unavailable: is not mounted on this node'],
    ['a file that cannot be opened is not shown as empty', breaking('sysopen', '/proc/self/fd/'), show(), 'refused: it cannot be read'],
    ['a file that cannot be read is not shown as empty', breaking('sysread', 'app.conf'), show(), 'refused: it cannot be read'],
    ['a folder that cannot be read is not shown as empty', breaking('opendir', '/proc/self/fd/'), show({ path: '/etc' }), 'refused: it cannot be read'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('no file is read from a volume while the container gets another folder', () =>
    expectRefusal(show(), 'unavailable: but Proxmox gives the container', {
      ...storages('\tmountpoint $NODE/pool\n'),
      'pool/subvol-103-disk-0': FOLDER,
    }));
});
