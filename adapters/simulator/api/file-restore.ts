import { readFileSync, type Stats } from 'node:fs';
import { zstdCompressSync } from 'node:zlib';
import { toSeconds } from '../../../src/core/time-units.ts';
import type { Guest, Volume } from '../cluster/state.ts';
import { packed } from '../disks/archive.ts';
import { hostPath, joined, look, lstatOf, namesIn } from '../disks/tree.ts';
import { ownerOf } from '../node-agent/file-versions.ts';
import {
  ApiError,
  type ApiRow,
  badParameters,
  broken,
  type Call,
  may,
  need,
  on,
  type Route,
  taskSpec,
} from './call.ts';
import { configOf } from './guest-rows.ts';
import { Bytes } from './router.ts';
import { flag, format, node, text } from './verify.ts';

/** Routes that look into backups: the configuration, and on a Proxmox Backup Server the files that a container had. */

const ROOT_ARCHIVE = 'root.pxar.didx';

function requireReadableBackup(call: Call, id = call.params.storage ?? ''): Volume {
  const { volume = '' } = call.params;
  const storage = call.state.storages.get(id);
  if (!storage) throw broken(`storage '${id}' does not exist`);
  const volid = volume.includes(':') ? volume : `${id}:${volume}`;
  const owner = Number(/(?:\/(?:ct|vm)\/|-(?:lxc|qemu)-)(\d+)/.exec(volid)?.[1] ?? 0);
  if (!may(call, `/storage/${id}`, 'Datastore.Allocate')) {
    need(call, `/storage/${id}`, 'Datastore.AllocateSpace');
    if (owner > 0) need(call, `/vms/${owner}`, 'VM.Backup');
  }
  const isFileRestore = call.params.storage !== undefined;
  if (isFileRestore && storage.type !== 'pbs')
    throw badParameters({ storage: 'Only PBS storages supported for file-restore.' });
  const backup = call.world.volumes.find((each) => each.volid === volid && each.content === 'backup');
  if (!backup && storage.type !== 'pbs') throw broken(`volume '${volid}' does not exist`);
  if (!backup) throw broken(`proxmox-file-restore failed: Error: no such snapshot '${volid.slice(id.length + 1)}'\n`);
  return backup;
}

/** The path below the archive, with one character for each byte. Undefined asks for the list of archives. */
function requestedPath(call: Call): string | undefined {
  const { filepath = '' } = call.params;
  if (filepath === '/') return undefined;
  const path = Buffer.from(filepath, 'base64')
    .toString('latin1')
    .replace(/^\/+|\/+$/g, '');
  const [first, ...rest] = path.split('/');
  if (first !== ROOT_ARCHIVE) throw broken(`path "${Buffer.from(path, 'latin1')}" not found in catalog`);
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
  const entry = look(root, path);
  if ('stat' in entry) return entry.stat;
  throw broken(`path "${ROOT_ARCHIVE}/${Buffer.from(path, 'latin1')}" not found in catalog`);
}

function listFiles(call: Call): object[] {
  const backup = requireReadableBackup(call);
  const path = requestedPath(call);
  if (path === undefined)
    return [{ filepath: Buffer.from(`/${ROOT_ARCHIVE}`).toString('base64'), type: 'v', text: ROOT_ARCHIVE, leaf: 0 }];
  const root = call.disks.archived(backup);
  if (!requireEntry(root, path).isDirectory()) throw broken('parent is not a directory - internal error');
  return namesIn(root, path).map((name) => entryRow(root, joined(path, name), name));
}

/** Sends a file as it is, and a folder as tar.zst. The zip that the GUI asks for is not imitated. */
async function downloadFile(call: Call): Promise<Bytes> {
  const backup = requireReadableBackup(call);
  const path = requestedPath(call);
  const root = call.disks.archived(backup);
  const notImitated = () => new ApiError(501, 'the simulator sends files as they are, and folders as tar.zst');
  if (path === undefined) throw notImitated();
  const stat = requireEntry(root, path);
  const asTar = on(call, 'tar');
  const canSend = asTar ? stat.isDirectory() : stat.isFile();
  if (!canSend) throw notImitated();
  call.tasks.start(taskSpec(call, 'pbs-download', ''), (run) => run.pass(0));
  if (!asTar) return new Bytes(readFileSync(hostPath(root, path)));
  return new Bytes(zstdCompressSync(await packed(root, path, (relative) => ownerOf(root, relative))));
}

/** The text of the guest's configuration file, as a backup keeps it. */
export const configText = (guest: Guest): string =>
  Object.entries(configOf(guest))
    .map(([key, value]) => (key === 'lxc' ? `${value}\n` : `${key}: ${value}\n`))
    .join('');

/** A backup that the world began with has no configuration of its own, so the guest's current one stands in. */
export function configIn({ state }: Call, { config, vmid = 0 }: Volume): string {
  const guest = state.guests.get(vmid);
  return config ?? (guest ? configText(guest) : '');
}

function extractConfig(call: Call): string {
  const { volume = '' } = call.params;
  const [storage = ''] = volume.split(':');
  return configIn(call, requireReadableBackup(call, storage));
}

const rules = { node, storage: format('pve-storage-id'), volume: text(), filepath: text() };

export const fileRestoreRoutes: Route[] = [
  { method: 'GET', path: '/nodes/{node}/vzdump/extractconfig', rules: { node, volume: text() }, run: extractConfig },
  { method: 'GET', path: '/nodes/{node}/storage/{storage}/file-restore/list', rules, run: listFiles },
  {
    method: 'GET',
    path: '/nodes/{node}/storage/{storage}/file-restore/download',
    rules: { ...rules, tar: flag },
    run: downloadFile,
  },
];
