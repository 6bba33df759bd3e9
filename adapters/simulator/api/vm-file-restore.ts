import { readFileSync, readlinkSync } from 'node:fs';
import { posix } from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { packTar, type TarEntry } from 'modern-tar';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { isFileDamaged } from '../cluster/backups.ts';
import type { SimulatedVolume } from '../cluster/state.ts';
import { hostPath, listFolderNames, lstatOf, resolveInVolume } from '../disks/tree.ts';
import { FILE_SYSTEM_BYTES, mountedFileSystemOf, USUAL_FILE_SYSTEMS } from '../disks/vm-file-systems.ts';
import { simulatedOwnerOf } from '../node-program/file-versions.ts';
import { ApiError, type ApiRow, isParamOn, type RouteCall } from './call.ts';

/** File restore for a VM's backup, after the source of Proxmox's restore daemon. Paths are bytes. */

function requestedPath({ params: { filepath = '/' } }: RouteCall): string {
  if (filepath === '/') return '';
  return Buffer.from(filepath, 'base64')
    .toString('latin1')
    .replace(/^\/+|\/$/g, '');
}

function fileSystemsOf({ state }: RouteCall, { vmid = 0 }: SimulatedVolume) {
  const fileSystems = state.guests.get(vmid)?.fileSystems ?? USUAL_FILE_SYSTEMS;
  return fileSystems.map((each) => ({ ...each, prefix: each.at.replace(/^\w+/, 'drive-$&.img.fidx') }));
}

const rowOf = (path: string, type: 'v' | 'd' | 'f'): ApiRow => ({
  filepath: Buffer.from(path, 'latin1').toString('base64'),
  text: Buffer.from(posix.basename(path), 'latin1').toString(),
  type,
  leaf: Number(type === 'f'),
});

function findEntry(call: RouteCall, backup: SimulatedVolume, path: string, followLast: boolean) {
  const all = fileSystemsOf(call, backup);
  const fileSystem = all.find(({ prefix }) => `${path}/`.startsWith(`${prefix}/`));
  if (!fileSystem) throw new ApiError(400, `bucket/component path not found: ${path}`);
  const { at, holds, isSpare, prefix } = fileSystem;
  if (holds === undefined)
    throw new ApiError(400, `mounting '${prefix}' failed: all mounts failed or no supported file system`);
  const inVm = posix.join(holds, path.slice(prefix.length));
  const mount = mountedFileSystemOf(inVm, all);
  if (!isSpare && mount?.at !== at && mount?.path !== '') return undefined;
  const root = call.disks.archived(backup);
  const relative = resolveInVolume(root, inVm, followLast);
  if (relative === undefined) return undefined;
  const stat = lstatOf(root, relative);
  return stat && { root, relative, stat };
}

export function listVmFiles(call: RouteCall, backup: SimulatedVolume): ApiRow[] {
  const path = requestedPath(call);
  const { slowAnswers = 1 } = backup;
  if (path !== '' && slowAnswers > 0) {
    backup.slowAnswers = slowAnswers - 1;
    throw new ApiError(503, 'list not finished in time');
  }
  const depth = path === '' ? 0 : path.split('/').length;
  const below = fileSystemsOf(call, backup).filter(({ prefix }) => path === '' || prefix.startsWith(`${path}/`));
  const levels = new Set(below.map(({ prefix }) => `${path}/${prefix.split('/')[depth] ?? ''}`));
  if (levels.size > 0)
    return [...levels].map((level) => ({ ...rowOf(level, depth < 2 ? 'v' : 'd'), size: FILE_SYSTEM_BYTES }));

  const describe = (name: string): ApiRow[] => {
    const stat = findEntry(call, backup, name, true)?.stat;
    if (stat?.isFile()) return [{ ...rowOf(name, 'f'), size: stat.size, mtime: Math.floor(toSeconds(stat.mtimeMs)) }];
    return stat?.isDirectory() ? [rowOf(name, 'd')] : [];
  };
  const entry = findEntry(call, backup, path, true);
  if (!entry) throw new ApiError(400, 'ENOENT: No such file or directory');
  if (!entry.stat.isDirectory()) return describe(path);
  return listFolderNames(entry.root, entry.relative).flatMap((name) => describe(`${path}/${name}`));
}

/** The real tar lacks the two empty blocks at its end. */
const END_BYTES = 1024;

/** A download that fails only ends early. Of a folder's tar, the simulator sends the folder's own entry alone. */
export async function downloadVmFile(call: RouteCall, backup: SimulatedVolume): Promise<Buffer> {
  const asTar = isParamOn(call, 'tar');
  const entry = findEntry(call, backup, requestedPath(call), !asTar);
  if (!entry) return Buffer.alloc(0);
  const { root, relative, stat } = entry;
  const place = hostPath(root, relative);
  if (!asTar && !stat.isFile()) throw new ApiError(501, 'the simulator sends no zip');
  if (!asTar) return readFileSync(place).subarray(0, isFileDamaged(backup, relative) ? 0 : backup.breaksOffAt);
  const { mode, mtime, size } = stat;
  const header = { name: posix.basename(relative), size: 0, mode, mtime, ...simulatedOwnerOf(root, relative) };
  let packed: TarEntry = { header: { ...header, type: 'directory' } };
  if (stat.isFile()) packed = { header: { ...header, size }, body: readFileSync(place) };
  if (stat.isSymbolicLink()) packed = { header: { ...header, type: 'symlink', linkname: readlinkSync(place) } };
  return zstdCompressSync((await packTar([packed])).subarray(0, -END_BYTES));
}
