import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { mounted } from '../storage-node.ts';
import { openTestNode } from '../test-node.ts';
import type { NodeWorld } from '../world.ts';

/** Which data set the real program takes for a volume. */

let node: NodeWorld;
const NAME = 'subvol-104-disk-0';
const STORAGES = 'machine/etc/pve/storage.cfg';

function put(path: string, text: string): void {
  mkdirSync(dirname(join(node.folder, path)), { recursive: true });
  node.write(path, text);
}

/** `zfs list` shows a data set of that one name below each of these. */
function listed(...parents: string[]): void {
  const row = (parent: string) =>
    `${parent}/${NAME}\tfilesystem\t9\t2\tyes\t${join(node.folder, parent, NAME)}\t9\t7\n`;
  node.write('datasets', parents.map(row).join(''));
}

beforeEach(() => {
  node = openTestNode();
  node.guest(104, `rootfs: local-zfs:basevol-900-disk-0/${NAME},size=1G\nmp0: mp=srv//data/,volume=tank:${NAME}\n`);
  listed('rpool/backup', 'rpool/data', 'tank', 'tank2');
  node.write('snapshots', '');
});

async function ask(verb: string, args: object = {}, mode = 'run') {
  const { answer } = await node.ask(verb, { vmid: 104, ...args }, mode);
  return answer.ok ? answer.result : answer.error;
}

const disks = async () =>
  (await ask('zfs.snapshots')).volumes.map(({ role, storage, dataset }: Record<string, string>) => [
    role,
    storage,
    dataset,
  ]);

const shrunk = async (disk: string) => (await ask('ct.quota', { disk, mib: 512 }, 'dry-run')).would[0].command.at(-1);

test('each disk is the data set of its storage, and a copy of its name elsewhere is none', async () => {
  expect(await disks()).toEqual([
    ['rootfs', 'local-zfs', `rpool/data/${NAME}`],
    ['mp0', 'tank', `tank/${NAME}`],
  ]);
  expect([await shrunk('rootfs'), await shrunk('mp0')]).toEqual([`rpool/data/${NAME}`, `tank/${NAME}`]);
  expect(await ask('file.versions', { path: '/srv/data/x' })).toMatchObject({ dataset: `tank/${NAME}` });
});

test('storage.cfg is read as Proxmox reads it', async () => {
  const sections = [
    '#zfspool: tank\n#\tpool rpool/backup',
    'zfspool: tank\n# moved\n\tpool tank2\n\tpool tank\n\tnodes ovh3,ovh1',
    'zfspool: elsewhere\n\tpool rpool/backup\n\tnodes ovh10',
    'dir: local-zfs\n\tpath /rpool/data',
  ];
  node.write(STORAGES, sections.join('\n\n'));
  expect(await disks()).toEqual([['mp0', 'tank', `tank2/${NAME}`]]);
  expect(await ask('file.versions', { path: '/etc' })).toMatchObject({ storageType: 'dir' });
  rmSync(join(node.folder, STORAGES));
  expect(await ask('zfs.snapshots')).toMatchObject({ kind: 'unavailable', why: expect.stringContaining('missing') });
});

test('a name without its storage must be unambiguous, and a storage does not make a volume the guest’s', async () => {
  const versions = (volume: string) => ask('file.versions', { path: '/x', volume });
  expect(await versions(NAME)).toMatchObject({ kind: 'conflict' });
  expect(await versions(`tank:${NAME}`)).toMatchObject({ storage: 'tank', dataset: `tank/${NAME}` });
  expect(await versions('a-104-b:subvol-105-disk-0')).toMatchObject({ kind: 'bad-input' });
});

test('a pool that zfs leaves out is unknown, and the volumes of other pools are still served', async () => {
  listed('rpool/data', 'tank2');
  expect((await ask('zfs.snapshots')).why).toContain('the ZFS pool tank is not imported');
  put('machine/proc/spl/kstat/zfs/tank/state', 'SUSPENDED\n');
  expect(await ask('file.versions', { path: '/srv/data/x' })).toMatchObject({
    kind: 'unavailable',
    next: expect.stringContaining('zpool clear tank'),
  });
  expect(await shrunk('rootfs')).toBe(`rpool/data/${NAME}`);
});

test('a copy that is mounted over a disk is not read in its place', async () => {
  put('machine/proc/self/mountinfo', mounted(join(node.folder, 'tank', NAME), 'zfs', `tank2/${NAME}`));
  expect((await ask('file.versions', { path: '/srv/data/x' })).why).toContain(`tank2/${NAME} is mounted over`);
});

test('no line of zfs is passed over', async () => {
  const row = (name: string) => `tank/${NAME}@${name}\t1\t1\t1\t7\t0\n`;
  node.write('snapshots', ['before upgrade', '-1', '.a:b'].map(row).join(''));
  const { snapshots, volumes } = await ask('zfs.snapshots');
  expect(snapshots.map(({ name }: { name: string }) => name)).toEqual(['before upgrade', '-1', '.a:b']);
  expect(volumes[0].usedBySnapshots).toBe(7);
  node.write('snapshots', row('a/b'));
  expect(await ask('zfs.snapshots')).toMatchObject({ kind: 'unavailable' });
});

test('the record of an earlier program is followed only to the data set which that program took', async () => {
  const base64 = (text: string) => Buffer.from(text).toString('base64');
  const record = { state: 'done', volume: NAME, target: base64('x'), stamp: '20261121T003152Z' };
  const probe = (point: string) => {
    put('nodestate/restores/104-a.json', JSON.stringify({ ...record, point: base64(point) }));
    return ask('file.undo', { run: 'a' }, 'probe');
  };
  listed('rpool/data', 'tank');
  expect(await probe('')).toMatchObject({ evidence: 'recorded as done' });
  expect(await probe('/srv/data')).toMatchObject({ kind: 'changed' });
});
