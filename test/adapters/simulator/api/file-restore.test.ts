import { execFileSync } from 'node:child_process';
import { existsSync, linkSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { unpackTar } from 'modern-tar';
import { beforeEach, describe, expect, test } from 'vitest';
import { packBackupFolder } from '../../../../adapters/simulator/api/file-restore-tar.ts';
import { SimulatedDatastore } from '../../../../adapters/simulator/backup-server/datastore.ts';
import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';
import { ManualClock, type Simulator } from '../../../../adapters/simulator/index.ts';
import { type Client, openTestClient } from '../../../support/fakes/simulator-client.ts';

/** What Proxmox VE passes on from a Backup Server. */

const recorded = (name: string) =>
  readFileSync(new URL(`../../../fixtures/recordings/backup-server/${name}`, import.meta.url));

let client: Client;
let simulator: Simulator;
let clock: ManualClock;

beforeEach(async () => {
  clock = new ManualClock(Date.parse('2027-01-05T12:00:00Z'));
  client = await openTestClient({ pbs: true, clock });
  simulator = client.simulator;
});

function placeIn(backup: SimulatedVolume, path: string): string {
  const place = join(simulator.disks.archived(backup), path);
  mkdirSync(dirname(place), { recursive: true });
  return place;
}

interface ListedFile {
  text: string;
  type: string;
  leaf: boolean | number;
  size?: number;
  mtime?: number;
}

test('file-restore lists and refuses what the real program did', async () => {
  const lists: { snapshot: string; path: string; answer: ListedFile[] | { message: string; code?: number } }[] =
    JSON.parse(String(recorded('file-restore-lists.json')));
  const backups: Record<string, SimulatedVolume> = {
    'ct/103/2026-12-29T05:03:56Z': simulator.backups.add(103),
    'ct/103/2026-12-29T06:03:59Z': simulator.backups.add(103, { split: true }),
    'ct/102/2026-12-29T12:41:33Z': simulator.backups.add(102, { unfinished: true, at: 1_798_548_093 }),
  };
  for (const backup of Object.values(backups)) symlinkSync('../site/', placeIn(backup, 'srv/links/slash'));
  const comparable = (rows: ListedFile[]) =>
    rows
      .map((row) => ({ ...row, leaf: Boolean(row.leaf), size: typeof row.size, mtime: typeof row.mtime }))
      .sort((a, b) => (a.text < b.text ? -1 : 1));
  const compared = lists.filter(({ snapshot }) => snapshot in backups);
  expect(compared).toHaveLength(14);
  for (const { snapshot, path, answer } of compared) {
    const backup = backups[snapshot]!;
    for (const { text, type } of Array.isArray(answer) && path !== '/' ? comparable(answer) : []) {
      const place = placeIn(backup, `${path.replace(/.*didx/, '')}/${text}`);
      if (type === 'd') mkdirSync(place);
      if (type === 'f') writeFileSync(place, text);
      if (type === 'l') symlinkSync('settings', place);
      if (type === 'h') linkSync(join(place, '../a'), place);
      if (type === 'p') execFileSync('mkfifo', [place]);
    }
    const query = { volume: backup.volid, filepath: path === '/' ? path : btoa(path) };
    const { data, status, reason } = await client.call('GET', '/nodes/ovh1/storage/pbs/file-restore/list', query);
    if (Array.isArray(answer)) expect(comparable(data)).toEqual(comparable(answer));
    else expect([status, reason]).toEqual([answer.code ?? 500, answer.message.replace(/\(Symlink .*\)|ns\/off\//, '')]);
  }
});

describe('the tar of a folder', () => {
  const pack = (backup: SimulatedVolume, folder: string) =>
    packBackupFolder(backup, simulator.disks.archived(backup), folder);
  const sizesIn = async (tar: Uint8Array) =>
    (await unpackTar(tar, { strict: false })).map(({ header }) => [header.name.replace(/\/$/, ''), header.size]);

  function backupWithHardLink(folder: string, size: number): SimulatedVolume {
    const backup = simulator.backups.add(103);
    for (const name of ['a', 'c']) writeFileSync(placeIn(backup, `${folder}/${name}`), Buffer.alloc(size));
    linkSync(placeIn(backup, `${folder}/a`), placeIn(backup, `${folder}/b`));
    return backup;
  }

  test.each([
    ['folder-cut-at-hard-link', 'srv/hard', 2],
    ['folder-cut-after-zeros', 'srv/zero', 4096],
  ])('stops at a hard link, like the recording %s', async (name, folder, size) => {
    const real = zstdDecompressSync(recorded(`${name}.tar.zst`));
    const tar = await pack(backupWithHardLink(folder, size), folder);
    expect([tar.length, await sizesIn(tar)]).toEqual([real.length, await sizesIn(real)]);
  });

  test('directly below / has an empty file for a hard link', async () => {
    const sizes = await sizesIn(await pack(backupWithHardLink('top', 7), 'top'));
    expect(Object.fromEntries(sizes)).toEqual({ top: 0, 'top/a': 7, 'top/b': 0, 'top/c': 7 });
  });

  test('stops after the header of a damaged file', async () => {
    const backup = backupWithHardLink('top', 7);
    simulator.backups.damage(backup.volid, { path: 'top/a' });
    expect(await pack(backup, 'top')).toHaveLength(2 * 512);
  });
});

describe('a backup to a Backup Server', () => {
  const start = async (): Promise<string> =>
    (await client.call('POST', '/nodes/ovh2/vzdump', { vmid: 103, storage: 'pbs' })).data;

  async function ended(upid: string) {
    await clock.advance(1000);
    return simulator.tasks.find(upid)!;
  }

  async function newSizes(): Promise<number[]> {
    const { data } = await client.call('GET', '/nodes/ovh2/storage/pbs/content', { vmid: 103 });
    return data.slice(2).map(({ size }: SimulatedVolume) => size);
  }

  test('has the size 1 until it is finished', async () => {
    const upid = await start();
    expect(await newSizes()).toEqual([1]);
    expect((await ended(upid)).exitstatus).toBe('OK');
    expect((await newSizes()).map((size) => size > 1)).toEqual([true]);
  });

  test('leaves a fragment after a crash of the server, but not after one of the client', async () => {
    simulator.backups.crashNext(103);
    expect((await ended(await start())).exitstatus).toBe('job errors');
    simulator.tasks.kill(await start());
    expect(await newSizes()).toEqual([1]);
  });

  test('succeeds without the folders that the client may not read', async () => {
    simulator.backups.skipFolders(103, ['etc/nginx']);
    const { exitstatus, log } = await ended(await start());
    expect(exitstatus).toBe('OK');
    expect(log).toContain('INFO: failed to open file: "nginx": access denied');
    const lastTwo = simulator.backups.of(103).slice(-2);
    expect(lastTwo.map((backup) => existsSync(placeIn(backup, 'etc/nginx')))).toEqual([true, false]);
  });

  test.each<[string, (datastore: SimulatedDatastore) => void]>([
    ['No space left on device', (datastore) => datastore.fill(1)],
    ['read-only maintenance mode', (datastore) => datastore.setMaintenance('read-only')],
  ])('fails with "%s" and leaves nothing', async (error, obstruct) => {
    const datastore = new SimulatedDatastore('main');
    datastore.serve({ world: simulator.world, storage: simulator.world.state.storages.get('pbs')! });
    obstruct(datastore);
    expect((await ended(await start())).log.join('\n')).toContain(error);
    expect(await newSizes()).toEqual([]);
  });

  test.each([
    ['whole', /^OK$/],
    ['unfinished', /index.json.blob" failed - not found/],
    ['damaged', /proxmox-backup-client restore .* exit code 255/],
  ])('that is %s ends its restore with %s', async (state, outcome) => {
    const { volid } = simulator.backups.add(103, { unfinished: state === 'unfinished' });
    if (state === 'damaged') simulator.backups.damage(volid);
    const restore = { vmid: 990, ostemplate: volid, restore: 1, storage: 'local-zfs' };
    const { data } = await client.call('POST', '/nodes/ovh2/lxc', restore);
    expect((await ended(data)).exitstatus).toMatch(outcome);
    expect(simulator.backups.canRestore(volid)).toBe(state === 'whole');
  });
});
