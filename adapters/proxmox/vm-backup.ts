import { posix } from 'node:path';
import { createTarDecoder, type ParsedTarEntry } from 'modern-tar';
import { brokenDownloadError } from '../../src/core/backups/archive-source.ts';
import {
  type BackupFileOwner,
  type BackupFileSystem,
  MAX_VM_FILE_BYTES,
  type OpenVmBackup,
} from '../../src/core/backups/vm-backups.ts';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import type { Clock } from '../../src/core/clock.ts';
import { Failed, fail, plainFailure } from '../../src/core/failure.ts';
import { type ApiRead, apiReads } from '../../src/core/pve/api-reads.ts';
import { decompressDownload } from './backup-archive.ts';
import { backupFilesFrom, type FileRows } from './backup-files.ts';
import type { ReadOnlyClient } from './client.ts';

/** This reads a VM's backup through file-restore. docs/internals/proxmox-behaviour.md says how that behaves. */

interface BackupAccess {
  readonly node: string;
  readonly storage: string;
  readonly volid: string;
  readonly client: ReadOnlyClient;
  readonly clock: Clock;
  list(read: ApiRead): Promise<FileRows>;
}

const OPEN_MINUTES = 3;
const PAUSE_MS = 500;

/** So many names follow each kind before its files begin. */
const NAME_COUNTS: Readonly<Record<string, number>> = { raw: 0, part: 1, zpool: 1, lvm: 2 };

const encode = (path: string): string => (path === '/' ? path : Buffer.from(path).toString('base64'));

export async function openVmBackup(access: BackupAccess): Promise<OpenVmBackup> {
  const { client, node, storage, volid } = access;
  return {
    fileSystems: await listFileSystems(access),
    find: (path) => findEntry(access, path),
    list: async (path) => backupFilesFrom(await listWhenReady(access, path)),
    owner: (path) => readFirstHeader(client.stream(apiReads.backupFolder(node, storage, volid, encode(path)))),
    async read(path, size) {
      const bytes = await client.download(apiReads.backupFile(node, storage, volid, encode(path)), size + 1);
      if (bytes.length !== size) throw brokenDownloadError(`${bytes.length} of ${size} bytes arrived`);
      return bytes;
    },
  };
}

/** Proxmox answers 503 while it starts its restore VM or mounts a file system, and goes on with that. */
async function listWhenReady(access: BackupAccess, path: string): Promise<FileRows> {
  const { client, clock, node, storage, volid } = access;
  const end = clock.now() + toMs(OPEN_MINUTES * MINUTE);
  while (clock.now() < end) {
    try {
      return await access.list(apiReads.backupFiles(node, storage, volid, encode(path)));
    } catch (error) {
      if (!(error instanceof Failed) || error.failure.status !== 503) throw error;
    }
    await clock.wait(PAUSE_MS, client.closing);
  }
  return fail('unavailable', {
    what: `${volid} was not opened`,
    why: `Proxmox has not opened the backup within ${OPEN_MINUTES} min`,
    next: `ask again; if it stays so, read /var/log/proxmox-backup/file-restore/qemu.log on ${node}`,
  });
}

/** The questions go one after the other, since the first starts the restore VM under a lock. */
async function listFileSystems(access: BackupAccess): Promise<readonly BackupFileSystem[]> {
  const entriesOf = async (path: string) => backupFilesFrom(await listWhenReady(access, path));
  const found = new Map<string, BackupFileSystem>();
  async function descend(place: BackupFileSystem): Promise<void> {
    const { path, kind, names } = place;
    if (names.length < (NAME_COUNTS[kind] ?? 0)) {
      for (const { name, size } of await entriesOf(path))
        await descend({ ...place, path: `${path}/${name}`, names: [...names, name], bytes: size });
      return;
    }
    // A volume group or pool is listed under each of its disks.
    found.set(kind === 'lvm' || kind === 'zpool' ? [kind, ...names].join('/') : path, place);
  }
  for (const image of await entriesOf('/')) {
    const disk = /^drive-((?:scsi|virtio|sata|ide)\d+)\.img\.fidx$/.exec(image.name)?.[1];
    if (disk === undefined) continue;
    for (const { name: kind } of await entriesOf(`/${image.name}`))
      await descend({ path: `/${image.name}/${kind}`, disk, kind, names: [], bytes: image.size });
  }
  return [...found.values()];
}

/** The list of a file is that file itself, which spares listing a large folder. */
async function findEntry(access: BackupAccess, path: string): ReturnType<OpenVmBackup['find']> {
  const name = posix.basename(path);
  try {
    const rows = await listWhenReady(access, path);
    const itself = rows.filter(({ filepath }) => posix.join('/', Buffer.from(filepath, 'base64').toString()) === path);
    return backupFilesFrom(itself)[0] ?? { name, type: 'directory' };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { why } = plainFailure(error.failure);
    if (/^mounting '.*' failed/.test(why)) return 'unreadable';
    if (/ENOENT|ENOTDIR|ELOOP|bucket\/component path not found/.test(why)) return 'absent';
    if (/unsupported file type/.test(why)) return { name, type: 'special file' };
    throw error;
  }
}

/** A header fits into this, with the longest name and link before it. */
const HEADER_BYTES = 16 * 1024;

/** Only a tar tells owner, mode and links. A small one is read to its end, since its task fails in Proxmox otherwise. */
async function readFirstHeader(download: AsyncIterable<Uint8Array>): Promise<BackupFileOwner> {
  try {
    let head = Buffer.alloc(0);
    let length = 0;
    for await (const piece of decompressDownload(download)) {
      if (head.length < HEADER_BYTES) head = Buffer.concat([head, piece]);
      length += piece.length;
      if (length > MAX_VM_FILE_BYTES + HEADER_BYTES) break;
    }
    const entries = new Blob([head]).stream().pipeThrough(createTarDecoder());
    for await (const { header } of entries as unknown as AsyncIterable<ParsedTarEntry>) {
      const { type, uid, gid, mode, linkname } = header;
      if (uid === undefined || gid === undefined || mode === undefined) break;
      return { uid, gid, mode: mode & 0o7777, target: type === 'symlink' ? (linkname ?? '') : undefined };
    }
  } catch (error) {
    throw error instanceof Failed ? error : brokenDownloadError(error);
  }
  throw brokenDownloadError('owner and mode of the file did not arrive');
}
