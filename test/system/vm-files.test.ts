import { createHash, randomBytes } from 'node:crypto';
import { chownSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { packTar, type TarHeader } from 'modern-tar';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { MAX_VM_FILE_BYTES } from '../../src/core/backups/vm-backups.ts';
import { NODE_VERBS } from '../../src/core/verbs/index.ts';
import { type NodeWorld, OPEN_CONFIG, openNode, run } from '../adapters/ssh/agent/world.ts';
import { startBoxedAgent } from './node/boxed-agent.ts';
import { programsOf } from './node/guest-tools.ts';
import { reasonToSkip } from './node/real-node.ts';

const vmid = 102;
const stamp = '20270113T091000Z';
const mtime = new Date('2026-11-01T00:00:00Z');
let node: NodeWorld;
let vm: Awaited<ReturnType<typeof startBoxedAgent>>;
let runs = 0;

const inVm = (path: string) => vm.root + path;
const text = (path: string) => readFileSync(inVm(path), 'utf8');
const namesBeside = (path: string) => readdirSync(inVm(dirname(path)));
const ask = async (verb: string, args: object, mode?: string) => (await node.ask(verb, { vmid, ...args }, mode)).answer;

function ownerOf(path: string): string {
  const { uid, gid, mode } = statSync(inVm(path));
  return `${uid}:${gid} ${(mode & 0o7777).toString(8)}`;
}

function broken(path: string): string {
  mkdirSync(inVm(dirname(path)), { recursive: true });
  writeFileSync(inVm(path), 'broken\n', { mode: 0o644 });
  chownSync(inVm(path), 33, 33);
  return path;
}

const standIn = (program: string, script: string) =>
  writeFileSync(inVm(`/opt/sbin/${program}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

async function restoreOf(path: string, body = Buffer.from('good\n'), more: Partial<TarHeader> = {}) {
  const header = { name: basename(path), size: body.length, uid: 1_500_000_001, gid: 44, mode: 0o2750, mtime, ...more };
  const archive = Buffer.from(await packTar([{ header, body }]));
  const sha256 = createHash('sha256').update(archive).digest('hex');
  runs += 1;
  const args = {
    vmid,
    run: `r${runs}`,
    path,
    from: 'pbs:night',
    overwrite: true,
    stamp,
    bytes: archive.length,
    sha256,
  };
  return {
    args,
    archive,
    async run(sent = archive) {
      const request = Buffer.from(JSON.stringify({ v: 1, id: args.run, verb: 'file.unpack', args }));
      return (await node.call(Buffer.concat([Buffer.from(`+${request.length}\n`), request, sent]))).answer;
    },
    probe: async () => (await ask('file.unpack', args, 'probe')).result.state,
    undo: () => ask('file.undo', { run: args.run }),
  };
}

describe.skipIf(reasonToSkip())('files of a VM, by the real program through a real guest agent', () => {
  beforeAll(async () => {
    node = openNode();
    node.allow({ ...OPEN_CONFIG, vms: [vmid] });
    vm = await startBoxedAgent(node, vmid);
  });
  afterEach(() => {
    for (const name of readdirSync(inVm('/opt/sbin'))) rmSync(inVm(`/opt/sbin/${name}`));
  });
  afterAll(async () => {
    await vm?.stop();
    node.remove();
  });

  test.each(['gnu', 'busybox', 'uutils'])(
    'with %s a file is read, replaced with its owner, and given back',
    async (tools) => {
      for (const [name, program] of programsOf(tools)) symlinkSync(program, inVm(`/opt/sbin/${name}`));
      const path = broken(`/${tools}/-é $(x) \\'`);
      symlinkSync('../keys', inVm(`/${tools}/link`));
      expect(await ask('file.show', { path, from: 'live' })).toMatchObject({ result: { text: 'broken\n', uid: 33 } });
      const folder = { path: dirname(path), from: 'live' };
      expect((await ask('file.show', folder)).result.names).toMatchObject([
        { name: basename(path) },
        { type: 'symlink' },
      ]);
      const { below } = (await ask('file.stat', { ...folder, list: true })).result;
      expect(below).toEqual([{ path: basename(path) }, { path: 'link', target: '../keys' }]);

      for (const gone of [`${path}-gone`, `/${tools}/gone/deep/a`, `${path}/a`])
        expect((await ask('file.show', { path: gone, from: 'live' })).error.kind).toBe('not-found');

      const restore = await restoreOf(path);
      const kept = `${path}.before-restore-${stamp}`;
      expect(await restore.run()).toMatchObject({ result: { restored: path, kept } });
      expect([text(path), ownerOf(path), statSync(inVm(path)).mtime]).toEqual(['good\n', '1500000001:44 2750', mtime]);
      expect([text(kept), ownerOf(kept), namesBeside(path).length]).toEqual(['broken\n', '0:33 600', 3]);
      expect(await restore.undo()).toMatchObject({ result: { back: path } });
      expect([text(path), ownerOf(path), ownerOf(`${path}.undone-${stamp}`)]).toEqual([
        'broken\n',
        '33:33 644',
        '0:44 600',
      ]);
    },
  );

  test('the largest file arrives whole as a copy for root, and is not undone once it has changed', async () => {
    const body = randomBytes(MAX_VM_FILE_BYTES);
    const restore = await restoreOf(broken('/large/a'), body);
    restore.args.overwrite = false;
    const { restored } = (await restore.run()).result;
    expect(readFileSync(inVm(restored)).equals(body)).toBe(true);
    expect([text('/large/a'), ownerOf(restored)]).toEqual(['broken\n', '0:44 600']);
    writeFileSync(inVm(restored), 'new work');
    expect((await restore.undo()).error.kind).toBe('changed');
  });

  test('the VM names the disk of a path, and gives nothing through a link or from its memory', async () => {
    const { mount, versions } = NODE_VERBS['file.versions'].schema.parse(
      (await ask('file.versions', { path: '/var/gone/a' })).result,
    );
    expect([mount, versions]).toEqual([{ path: '/gone/a', kind: 'raw', names: [], bytes: 4 * 1024 ** 2 }, []]);
    symlinkSync(dirname(broken('/real/a')), inVm('/linked'));
    expect((await (await restoreOf('/linked/a')).run()).error.next).toBe('use the real path: /real/a');
    expect((await ask('file.show', { path: broken('/run/a'), from: 'live' })).error.why).toContain('is on tmpfs');
  });

  test('logical volumes, partitions, subvolumes and pools get the names that they have in a backup', async () => {
    const told = {
      mounts: [
        '20 1 8:2 / / rw shared:1 - ext4 /dev/root rw',
        '21 20 253:0 / /var rw - xfs /dev/mapper/ubuntu--vg-var--lv rw',
        '22 20 0:31 /@home /my\\040home rw - btrfs /dev/vdb1 rw',
        '23 20 0:32 / /srv rw - zfs tank/srv rw',
      ].join('\n'),
      devices: 'sda 8:0 9 0\nsda2 8:2 4 2\nvdb1 254:17 2 1\n',
      serials: 'lrwxrwxrwx 1 root root 10 Jan 1 00:00 scsi-0QEMU_QEMU_HARDDISK_drive-scsi3-part2 -> ../../sda2\n',
    };
    const script = `require '${node.folder}/bascule-node'; my $told = JSON::PP->new->decode(<STDIN>);
      print encode([map { vm_file_system($_, { told => $told, mount => vm_mount_of($_, $told->{mounts}) }) }
        map { +{ relative => $_, shown => "/$_" } } @ARGV])`;
    const { stdout } = await run(['-e', script, 'various/a', 'var/a', 'my home/a', 'srv/a'], JSON.stringify(told));
    expect(JSON.parse(stdout)).toEqual([
      { path: '/various/a', kind: 'part', names: ['2'], disk: 'scsi3', bytes: 2048 },
      { path: '/a', kind: 'lvm', names: ['ubuntu-vg', 'var-lv'] },
      { path: '/@home/a', kind: 'part', names: ['1'], disk: null, bytes: 1024 },
      { path: '/srv/a', kind: 'zpool', names: ['tank'] },
    ]);
  });

  test('a cut or altered archive, a link and a full disk leave the current file alone', async () => {
    const path = broken('/var/lib/a');
    const restore = await restoreOf(path);
    expect((await restore.run(restore.archive.subarray(0, 600))).error.why).toContain('only 600 of');
    expect((await restore.run(Buffer.alloc(restore.archive.length))).error.why).toContain('not the approved one');
    const link = await restoreOf(path, Buffer.alloc(0), { type: 'symlink', linkname: 'b' });
    expect((await link.run()).error.why).toContain('only a single file');
    const tooMuch = await ask('file.unpack', { ...restore.args, bytes: 5_000_000 }, 'dry-run');
    expect(tooMuch.error.why).toContain('its disk is full');
    standIn('mkdir', '/bin/mkdir "$@"; yes > /var/filler 2> /dev/null; true');
    expect((await (await restoreOf(path, randomBytes(500_000))).run()).error.why).toMatch(/disk is full.*untouched$/);
    expect([text(path), namesBeside(path)]).toEqual(['broken\n', ['a']]);
  });

  test('an agent that dies before the moves changes nothing, and after them the probe finds the result', async () => {
    const path = broken('/dies/a');
    const restore = await restoreOf(path);
    standIn('touch', 'rm /opt/sbin/touch; kill -9 $(cat /run/qga.pid); false');
    expect((await restore.run()).error).toMatchObject({
      kind: 'refused',
      why: expect.stringContaining('stopped answering'),
    });
    expect([text(path), namesBeside(path), await restore.probe()]).toEqual(['broken\n', ['a'], 'absent']);
    standIn('mv', '/bin/mv "$@"; case $* in *before-restore*) rm /opt/sbin/mv; kill -9 $(cat /run/qga.pid) ;; esac');
    expect((await restore.run()).error.kind).toBe('in-doubt');
    await expect.poll(restore.probe).toBe('done');
    expect(text(path)).toBe('good\n');
    await restore.undo();
    expect([text(path), ownerOf(path)]).toEqual(['broken\n', '33:33 644']);
  });

  test('under SELinux a deleted file gets the label of its path, or does not come back', async () => {
    const restore = await restoreOf('/labelled', Buffer.alloc(0));
    standIn('selinuxenabled', 'true');
    standIn('matchpathcon', 'echo "label of $2"');
    standIn('chcon', 'false');
    expect((await restore.run()).error.why).toContain('SELinux label could not be set');
    standIn('chcon', 'echo "$1" > /run/label');
    expect(await restore.run()).toMatchObject({ result: { kept: null } });
    expect([text('/labelled'), text('/run/label')]).toEqual(['', 'label of /labelled\n']);
  });
});
