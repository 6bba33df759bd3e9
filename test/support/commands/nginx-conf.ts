import { type FakeWorld, fourNodes, GIB, NOW } from './fake-cluster-reader.ts';
import { fileVersion } from './fake-files.ts';

/** One file of container 103 with its older versions: in snapshots, on a replica and in a backup. */

export const CONF = '/etc/nginx/nginx.conf';
export const VOLID = 'pbs:backup/ct/103/2026-11-14T01:00:01Z';
export const now = fileVersion('live', 0, 'timeout 1;\n');
export const daily = fileVersion('autodaily261114020001', 35, 'timeout 60;\n');
export const hand = fileVersion('by-hand', 30, 'timeout 60;\n', { identity: 'touched' });
export const replicate = fileVersion('__replicate_103-0_1795000000__', 1, 'timeout 1;\n');
export const gone = fileVersion('gone', 500, 'timeout 30;\n');
export const files = {
  versions: { ovh1: [now, replicate, hand, daily], ovh3: [now, replicate, daily, gone] },
  texts: { 'ovh1:live': 'timeout 1;\n', [`ovh1:${daily.from}`]: 'timeout 60;\n', 'ovh3:gone': 'timeout 30;\n' },
};
export function withBackups(world: FakeWorld = fourNodes()): FakeWorld {
  world.storages['ovh1']!.push({ id: 'pbs', type: 'pbs', content: ['backup'], shared: true, active: true, free: GIB });
  world.backups.push({ vmid: 103, volid: VOLID, storage: 'pbs', at: NOW / 1000 - 130_000, size: GIB });
  const mtime = Math.floor(daily.mtime);
  world.backupFiles[VOLID] = { [CONF]: { text: 'timeout 60;\n', mtime }, '/etc/other': { text: 'x' } };
  return world;
}
