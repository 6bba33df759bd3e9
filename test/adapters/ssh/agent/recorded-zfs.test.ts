import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { datasetOf } from '../../../../adapters/simulator/cluster/zfs.ts';
import { recording, recordingNames, zfsRows } from './recordings.ts';
import { NODE, openTwin } from './twin.ts';

/** The simulator is given the volumes and snapshots that real ZFS had, and its twin of the node program says the same. */

function guestOf(name: string) {
  const { request, files } = recording(name);
  const vmid: number = request.args.vmid;
  const [path, text] = Object.entries(files).find(([file]) => file.endsWith(`/${vmid}.conf`)) ?? [];
  if (path === undefined || text === undefined) return undefined;
  const lines = text.split(/^\[/m)[0]!.matchAll(/^(\w+): (.*)$/gm);
  return {
    vmid,
    node: /nodes\/(\w+)/.exec(path)?.[1] ?? NODE,
    config: Object.fromEntries([...lines].map(([, key, value]) => [key!, value!])),
    sections: [...text.matchAll(/^\[(.+)\]$/gm)].map(([, section]) => section!),
    running: false,
  };
}

/** A twin in the state of that recording, with empty disks. */
async function twinAsIn(name: string) {
  const spec = guestOf(name);
  if (!spec) return openTwin();
  const twin = await openTwin(spec);
  const { world, simulator } = twin;
  const rows = zfsRows(recording(name)).filter((row) => row.name!.includes(`/subvol-${spec.vmid}-`));
  const storages = [...world.state.storages.values()];
  world.volumes.length = 0;
  for (const row of rows.filter(({ type }) => type === 'filesystem')) {
    const storage = storages.find((one) => row.name!.startsWith(`${datasetOf(one)}/subvol-`));
    if (!storage) continue;
    world.volumes.push({
      volid: `${storage.id}:${row.name!.split('/').at(-1)}`,
      storage: storage.id,
      node: NODE,
      vmid: spec.vmid,
      content: 'rootdir',
      format: 'subvol',
      size: Number(row.refquota),
      used: Number(row.used),
      sharedBySnapshots: Number(row.usedbysnapshots),
      unmounted: row.mounted === 'no',
      ctime: Number(row.creation),
    });
  }
  for (const disk of simulator.disks.on(NODE, spec.vmid)) {
    const dataset = `${datasetOf(world.state.storages.get(disk.volume.storage)!)}/${disk.name}`;
    for (const row of rows.filter((one) => one.name!.startsWith(`${dataset}@`))) {
      const [snapshot, snaptime] = [row.name!.split('@')[1]!, Number(row.creation)];
      disk.add(snapshot, snaptime, 'job');
      if (spec.sections.includes(snapshot))
        world.guest(spec.vmid)!.snapshots.push({ name: snapshot, snaptime, description: '', config: {} });
    }
    if (rows.some((row) => row.name === `rpool/backup/${disk.name}`)) simulator.disks.copy(disk, NODE, 'rpool/backup');
  }
  for (const [path, text] of Object.entries(recording(name).files)) {
    const [, pool] = /kstat\/zfs\/(\w+)\/state$/.exec(path) ?? [];
    if (pool && text === 'SUSPENDED\n') world.node(NODE).pools = new Map([[pool, 'SUSPENDED']]);
  }
  return twin;
}

/** The simulator makes these up. */
const MADE_UP = ['guid', 'used', 'refer', 'usedBySnapshots'];

test.each(recordingNames().filter((name) => /^(zfs|quota)\//.test(name)))('%s', async (name) => {
  await (await twinAsIn(name)).says(name, ...MADE_UP);
});

/** The simulator cannot give files away, and writes them when the test runs. */
const OF_FILES = ['guid', 'uid', 'gid', 'mtime', 'identity', 'undoUntil'];

test('a file in three versions is shown, brought back and put away again', async () => {
  const vmid = 322;
  const { says, simulator } = await twinAsIn('file/name-with-blank');
  const daily = recording('file/stat').request.args.from;
  const versions = {
    first: simulator.snapshotFiles(vmid, daily),
    second: simulator.snapshotFiles(vmid, 'before upgrade'),
    third: simulator.files(vmid),
  };
  for (const [text, folder] of Object.entries(versions)) {
    rmSync(folder, { recursive: true });
    mkdirSync(folder);
    writeFileSync(join(folder, 'note'), `${text}\n`, { mode: 0o644 });
    symlinkSync('/etc', join(folder, 'link'));
  }
  for (const call of ['copy-that-sorts-first', 'name-with-blank', 'stat', 'restore', 'undo', 'through-a-link'])
    await says(`file/${call}`, ...OF_FILES);
});

test.each(['file/not-mounted', 'file/pack-ambiguous'])('%s is refused', async (name) => {
  await (await twinAsIn(name)).says(name);
});
