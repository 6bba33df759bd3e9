import { readFileSync } from 'node:fs';
import { zstdCompressSync } from 'node:zlib';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { isFileDamaged, openingError, readingError } from '../cluster/backups.ts';
import { originOfBackup } from '../cluster/shared-backups.ts';
import type { SimulatedGuest, SimulatedVolume } from '../cluster/state.ts';
import { hostPath, joinRelative, listFolderNames, lookUpPath, lstatOf } from '../disks/tree.ts';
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
import { archivedTypeOf, packBackupFolder } from './file-restore-tar.ts';
import { configFileContent } from './guest-rows.ts';
import { flagParam, formatParam, nodeParam, textParam } from './param-rules.ts';
import { FileAnswer } from './router.ts';
import { downloadVmFile, listVmFiles } from './vm-file-restore.ts';

/** Routes that look into backups: the configuration, and on a Proxmox Backup Server the files that a container had. */

const rootArchiveOf = ({ split }: SimulatedVolume): string => (split ? 'root.mpxar.didx' : 'root.pxar.didx');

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
  const backup = call.world.backups.find((each) => each.volid === volid);
  if (!backup && storage.type !== 'pbs') throw serverError(`volume '${volid}' does not exist`);
  if (!backup)
    throw serverError(`proxmox-file-restore failed: Error: no such snapshot '${volid.slice(id.length + 1)}'\n`);
  const error = openingError(backup);
  if (error && isFileRestore) throw new ApiError(backup.unfinished ? 404 : 500, error);
  return backup;
}

/** The path below the archive, with one character for each byte. Undefined asks for the list of archives. */
function requestedPath(call: RouteCall, backup: SimulatedVolume): string | undefined {
  const { filepath = '' } = call.params;
  if (filepath === '/') return undefined;
  const path = Buffer.from(filepath, 'base64')
    .toString('latin1')
    .replace(/^\/+|\/+$/g, '');
  const [first, ...rest] = path.split('/');
  if (first !== rootArchiveOf(backup)) throw serverError(`path "${Buffer.from(path, 'latin1')}" not found in catalog`);
  return rest.join('/');
}

function entryRow(backup: SimulatedVolume, root: string, path: string, name: string): ApiRow {
  const stat = lstatOf(root, path);
  if (!stat) throw new Error(`'${path}' is listed in the backup but is not there`);
  const type = archivedTypeOf(root, path, stat);
  const row: ApiRow = {
    filepath: Buffer.from(`${rootArchiveOf(backup)}/${path}`, 'latin1').toString('base64'),
    type,
    text: Buffer.from(name, 'latin1').toString('utf8'),
    leaf: Number(type !== 'd'),
  };
  return type === 'f' ? { ...row, size: stat.size, mtime: Math.floor(toSeconds(stat.mtimeMs)) } : row;
}

const NO_DIRECTORY = 'parent is not a directory - internal error';

/** A split archive has no catalog, so its errors are worded differently. */
function requireEntry(backup: SimulatedVolume, root: string, path: string) {
  const entry = lookUpPath(root, path);
  if ('stat' in entry) return entry.stat;
  if ('link' in entry)
    throw serverError(backup.split ? 'lookup failed - enter_directory() on a non-directory' : NO_DIRECTORY);
  const shown = Buffer.from(path, 'latin1');
  if (backup.split) throw serverError(`lookup failed - error opening '"/${shown}"'`);
  throw serverError(`path "${rootArchiveOf(backup)}/${shown}" not found in catalog`);
}

function listFiles(call: RouteCall): object[] {
  const backup = requireReadableBackup(call);
  if (backup.format === 'pbs-vm') return listVmFiles(call, backup);
  const path = requestedPath(call, backup);
  if (path === undefined) {
    const text = rootArchiveOf(backup);
    return [{ filepath: Buffer.from(`/${text}`).toString('base64'), type: 'd', text, leaf: 0, size: backup.size }];
  }
  if (backup.damage?.some((bad) => bad.path === 'catalog.pcat1.didx')) throw serverError(readingError(backup)!);
  const root = call.disks.archived(backup);
  const stat = requireEntry(backup, root, path);
  if (!stat.isDirectory()) {
    const kind = stat.isSymbolicLink() ? 'Symlink' : 'File';
    throw serverError(backup.split ? `expected directory entry, got entry kind '${kind}'` : NO_DIRECTORY);
  }
  return listFolderNames(root, path).map((name) => entryRow(backup, root, joinRelative(path, name), name));
}

/** Sends a file as it is, and a folder as tar.zst. The zip that the GUI asks for is not imitated. */
async function downloadFile(call: RouteCall): Promise<FileAnswer> {
  const backup = requireReadableBackup(call);
  call.tasks.start(taskSpec(call, 'pbs-download', ''), (run) => run.pass(0));
  if (backup.brokenFile === 'index') return new FileAnswer(Buffer.alloc(0));
  if (backup.format === 'pbs-vm') return new FileAnswer(await downloadVmFile(call, backup));
  const path = requestedPath(call, backup);
  const root = call.disks.archived(backup);
  const notImitated = () => new ApiError(501, 'the simulator sends files as they are, and folders as tar.zst');
  if (path === undefined) throw notImitated();
  const stat = requireEntry(backup, root, path);
  const asTar = isParamOn(call, 'tar');
  if (archivedTypeOf(root, path, stat) !== (asTar ? 'd' : 'f')) throw notImitated();
  if (asTar) return new FileAnswer(zstdCompressSync(await packBackupFolder(backup, root, path)));
  // A download that meets a bad chunk ends like a complete one.
  const length = isFileDamaged(backup, path) ? Math.floor(stat.size / 2) : stat.size;
  return new FileAnswer(readFileSync(hostPath(root, path)).subarray(0, length));
}

/** The text of the guest's configuration file, as a backup keeps it. Its notes come first, as encoded comments. */
export function configFileText(guest: SimulatedGuest): string {
  const { description = '', ...settings } = configFileContent(guest);
  const notes = String(description)
    .replace(/[^\n -~]+|[:%]/g, encodeURIComponent)
    .replace(/(.*)\n|(.+)$/g, '#$1$2\n');
  const lines = Object.entries(settings).map(([key, value]) => (key === 'lxc' ? `${value}\n` : `${key}: ${value}\n`));
  return notes + lines.join('');
}

/** A backup that the world began with has no configuration of its own, so the guest's current one stands in. */
export function archivedConfigText({ state }: RouteCall, backup: SimulatedVolume): string {
  const error = openingError(backup);
  if (error) throw serverError(error);
  const { config, vmid = 0 } = backup;
  const guest = (originOfBackup(backup)?.world.state ?? state).guests.get(vmid);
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
