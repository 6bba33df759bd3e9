import { readFileSync, type Stats } from 'node:fs';
import { zstdCompressSync } from 'node:zlib';
import { toSeconds } from '../../../src/core/time-units.ts';
import type { SimulatedGuest, SimulatedVolume } from '../cluster/state.ts';
import { packVolumePath } from '../disks/archive.ts';
import { hostPath, joinRelative, listFolderNames, lookUpPath, lstatOf } from '../disks/tree.ts';
import { simulatedOwnerOf } from '../node-agent/file-versions.ts';
import {
  ApiError,
  type ApiRoute,
  type ApiRow,
  badParameters,
  hasPrivilege,
  isParamOn,
  type RouteCall,
  requirePrivileges,
  serverError,
  taskSpec,
} from './call.ts';
import { configFileContent } from './guest-rows.ts';
import { flagParam, formatParam, nodeParam, textParam } from './param-rules.ts';
import { FileAnswer } from './router.ts';
import { downloadVmFile, listVmFiles } from './vm-file-restore.ts';

/** Routes that look into backups: the configuration, and on a Proxmox Backup Server the files that a container had. */

const ROOT_ARCHIVE = 'root.pxar.didx';

function requireReadableBackup(call: RouteCall, id = call.params.storage ?? ''): SimulatedVolume {
  const { volume = '' } = call.params;
  const storage = call.state.storages.get(id);
  if (!storage) throw serverError(`storage '${id}' does not exist`);
  const volid = volume.includes(':') ? volume : `${id}:${volume}`;
  const owner = Number(/(?:\/(?:ct|vm)\/|-(?:lxc|qemu)-)(\d+)/.exec(volid)?.[1] ?? 0);
  if (!hasPrivilege(call, `/storage/${id}`, 'Datastore.Allocate')) {
    requirePrivileges(call, `/storage/${id}`, 'Datastore.AllocateSpace');
    if (owner > 0) requirePrivileges(call, `/vms/${owner}`, 'VM.Backup');
  }
  const isFileRestore = call.params.storage !== undefined;
  if (isFileRestore && storage.type !== 'pbs')
    throw badParameters({ storage: 'Only PBS storages supported for file-restore.' });
  const backup = call.world.volumes.find((each) => each.volid === volid && each.content === 'backup');
  if (!backup && storage.type !== 'pbs') throw serverError(`volume '${volid}' does not exist`);
  if (!backup)
    throw serverError(`proxmox-file-restore failed: Error: no such snapshot '${volid.slice(id.length + 1)}'\n`);
  return backup;
}

/** The path below the archive, with one character for each byte. Undefined asks for the list of archives. */
function requestedPath(call: RouteCall): string | undefined {
  const { filepath = '' } = call.params;
  if (filepath === '/') return undefined;
  const path = Buffer.from(filepath, 'base64')
    .toString('latin1')
    .replace(/^\/+|\/+$/g, '');
  const [first, ...rest] = path.split('/');
  if (first !== ROOT_ARCHIVE) throw serverError(`path "${Buffer.from(path, 'latin1')}" not found in catalog`);
  return rest.join('/');
}

function entryType(stat: Stats): 'd' | 'l' | 'f' {
  if (stat.isDirectory()) return 'd';
  return stat.isSymbolicLink() ? 'l' : 'f';
}

function entryRow(root: string, path: string, name: string): ApiRow {
  const stat = lstatOf(root, path);
  if (!stat) throw new Error(`'${path}' is listed in the backup but is not there`);
  const type = entryType(stat);
  const row: ApiRow = {
    filepath: Buffer.from(`/${ROOT_ARCHIVE}/${path}`, 'latin1').toString('base64'),
    type,
    text: Buffer.from(name, 'latin1').toString('utf8'),
    leaf: Number(type !== 'd'),
    mtime: Math.floor(toSeconds(stat.mtimeMs)),
  };
  if (type === 'f') row.size = stat.size;
  return row;
}

function requireEntry(root: string, path: string) {
  const entry = lookUpPath(root, path);
  if ('stat' in entry) return entry.stat;
  throw serverError(`path "${ROOT_ARCHIVE}/${Buffer.from(path, 'latin1')}" not found in catalog`);
}

function listFiles(call: RouteCall): object[] {
  const backup = requireReadableBackup(call);
  if (backup.format === 'pbs-vm') return listVmFiles(call, backup);
  const path = requestedPath(call);
  if (path === undefined)
    return [{ filepath: Buffer.from(`/${ROOT_ARCHIVE}`).toString('base64'), type: 'v', text: ROOT_ARCHIVE, leaf: 0 }];
  const root = call.disks.archived(backup);
  if (!requireEntry(root, path).isDirectory()) throw serverError('parent is not a directory - internal error');
  return listFolderNames(root, path).map((name) => entryRow(root, joinRelative(path, name), name));
}

/** Sends a file as it is, and a folder as tar.zst. The zip that the GUI asks for is not imitated. */
async function downloadFile(call: RouteCall): Promise<FileAnswer> {
  const backup = requireReadableBackup(call);
  call.tasks.start(taskSpec(call, 'pbs-download', ''), (run) => run.pass(0));
  if (backup.format === 'pbs-vm') return new FileAnswer(await downloadVmFile(call, backup));
  const path = requestedPath(call);
  const root = call.disks.archived(backup);
  const notImitated = () => new ApiError(501, 'the simulator sends files as they are, and folders as tar.zst');
  if (path === undefined) throw notImitated();
  const stat = requireEntry(root, path);
  const asTar = isParamOn(call, 'tar');
  const canSend = asTar ? stat.isDirectory() : stat.isFile();
  if (!canSend) throw notImitated();
  if (!asTar) return new FileAnswer(readFileSync(hostPath(root, path)));
  return new FileAnswer(
    zstdCompressSync(await packVolumePath(root, path, (relative) => simulatedOwnerOf(root, relative))),
  );
}

/** The text of the guest's configuration file, as a backup keeps it. */
export const configFileText = (guest: SimulatedGuest): string =>
  Object.entries(configFileContent(guest))
    .map(([key, value]) => (key === 'lxc' ? `${value}\n` : `${key}: ${value}\n`))
    .join('');

/** A backup that the world began with has no configuration of its own, so the guest's current one stands in. */
export function archivedConfigText({ state }: RouteCall, { config, vmid = 0 }: SimulatedVolume): string {
  const guest = state.guests.get(vmid);
  return config ?? (guest ? configFileText(guest) : '');
}

function extractConfig(call: RouteCall): string {
  const { volume = '' } = call.params;
  const [storage = ''] = volume.split(':');
  return archivedConfigText(call, requireReadableBackup(call, storage));
}

const rules = { node: nodeParam, storage: formatParam('pve-storage-id'), volume: textParam(), filepath: textParam() };

export const fileRestoreRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/nodes/{node}/vzdump/extractconfig',
    rules: { node: nodeParam, volume: textParam() },
    run: extractConfig,
  },
  { method: 'GET', path: '/nodes/{node}/storage/{storage}/file-restore/list', rules, run: listFiles },
  {
    method: 'GET',
    path: '/nodes/{node}/storage/{storage}/file-restore/download',
    rules: { ...rules, tar: flagParam },
    run: downloadFile,
  },
];
