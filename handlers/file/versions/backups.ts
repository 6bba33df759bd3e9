import { brokenDownloadError } from '../../../src/core/backups/archive-source.ts';
import type { BackupFile } from '../../../src/core/backups/backups.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { Backup, Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import type { FilePath } from '../../../src/core/node-program/nodes.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { withoutOtherClusters } from '../../backup/inventory/owners.ts';
import { tokenCannotSeeBackups } from '../../backup/inventory/token-rights.ts';
import { displayPath, pathToBytes, splitPath } from '../../guest/file-paths.ts';
import { isBackupOfType } from '../../guest/restore/pick-backup.ts';
import type { SourcedVersion } from './version.ts';

/** These functions find a file in its container's backups on PBS. The API gives its type, size, time and content. */

type Reader = Pick<ReadContext, 'reader'>;

/** Proxmox takes a second or so to open each backup, and a PBS has other work. */
const MAX_BACKUPS_OPENED = 8;
const OPENED_AT_ONCE = 2;

export interface BackupFileVersions {
  readonly versions: readonly SourcedVersion[];
  /** How many backups do not hold the file. */
  readonly absent: number;
  /** What could not be checked, and why. */
  readonly missing: readonly CardText[];
  /** Only the latest backups are opened. This is when the newest of the others was made, in epoch seconds. */
  readonly unopened?: number;
  /** The line of `missing` that counts those backups. */
  readonly unopenedLine?: string | undefined;
}

const VZDUMP_FILE = /:backup\/vzdump-lxc-\d+-(\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d)\.(?:tgz|tar(?:\.(?:gz|lzo|zst|bz2))?)$/;
const SHORT_NAME = /^(?:pbs:\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ|vzdump:\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d)$/;

/** Whether it is the vzdump file of a container, under the name that Proxmox gave it. */
export const isVzdumpFile = (volid: string): boolean => VZDUMP_FILE.test(volid);

export const meansBackup = (from: string): boolean => SHORT_NAME.test(from) || from.includes('/');

/** `pbs:2026-11-12T01:00:01Z` or `vzdump:2026_11_12-02_00_01`: the time is as the volume's own name has it. */
export function backupVersionName({ volid }: Pick<Backup, 'volid'>): string {
  const time = VZDUMP_FILE.exec(volid)?.[1];
  if (time !== undefined) return `vzdump:${time}`;
  return `pbs:${/\/([^/]+)$/.exec(volid)?.[1] ?? volid}`;
}

/** Any node reaches a PBS, so another one is asked when the container's own is down. */
export async function nodeForBackupQueries(guest: Guest, { reader }: Reader): Promise<string> {
  const online = (await reader.nodes()).filter((node) => node.online).map(({ name }) => name);
  return online.includes(guest.node) ? guest.node : (online[0] ?? guest.node);
}

/** The newest comes first. A guest of the other kind may have had the vmid before. */
export async function listPbsBackups(guest: Guest, context: Reader): Promise<readonly Backup[]> {
  const { reader } = context;
  const node = await nodeForBackupQueries(guest, context);
  const [backups, storages] = await Promise.all([reader.backups({ vmid: guest.vmid, node }), reader.storages(node)]);
  const pbs = new Set(storages.filter((storage) => storage.type === 'pbs').map(({ id }) => id));
  return withoutOtherClusters(backups.found)
    .filter((backup) => pbs.has(backup.storage) && isBackupOfType(guest.type, backup))
    .toSorted((a, b) => b.at - a.at);
}

/** Without the rights, Proxmox lists no backup. That must not read as if the file were in none. */
export async function closedServerLines(guest: Guest, context: Reader): Promise<string[]> {
  const { reader } = context;
  const storages = await reader.storages(await nodeForBackupQueries(guest, context));
  const lines: string[] = [];
  for (const { id } of storages.filter(({ type }) => type === 'pbs'))
    if (await tokenCannotSeeBackups(reader, id, guest.vmid))
      lines.push(`backups on ${id}: the bot's token may not open them`);
  return lines;
}

/** Only backups from before `before`, in epoch seconds, are opened. */
export async function findVersionsInBackups(
  guest: Guest,
  path: FilePath,
  context: Reader,
  before = Number.POSITIVE_INFINITY,
): Promise<BackupFileVersions> {
  const backups = (await listPbsBackups(guest, context)).filter(({ at }) => at < before);
  if (backups.length === 0) return { versions: [], absent: 0, missing: await closedServerLines(guest, context) };
  if ('pathBase64' in path)
    return { versions: [], absent: 0, missing: ['backups: they can be searched by UTF-8 names only'] };
  const missing: string[] = [];
  const versions: SourcedVersion[] = [];
  let absent = 0;
  const opened = backups.slice(0, MAX_BACKUPS_OPENED);
  await forEachLimited(opened, OPENED_AT_ONCE, async (backup) => {
    try {
      const version = await findVersionInBackup(guest, backup, path, context);
      if (version) versions.push(version);
      else absent += 1;
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      missing.push(`${backupVersionName(backup)}: ${error.why}`);
    }
  });
  const next = backups[MAX_BACKUPS_OPENED];
  const unopenedLine = next && `${countOf(backups.length - MAX_BACKUPS_OPENED, 'older backup')}: not searched`;
  if (unopenedLine) missing.push(unopenedLine);
  return { versions, absent, missing: missing.sort(), unopened: next?.at, unopenedLine };
}

/** Returns undefined when the backup does not hold the path. */
export async function findVersionInBackup(
  guest: Guest,
  backup: Backup,
  path: FilePath,
  context: Reader,
): Promise<SourcedVersion | undefined> {
  const { reader } = context;
  const parent = splitPath(path);
  const { storage, volid } = backup;
  const node = await nodeForBackupQueries(guest, context);
  if (!parent) return { ...unopenedBackup(backup, node), type: 'directory' };
  if ('pathBase64' in parent.folder) return undefined;
  const found = await reader.backupFiles(node, storage, volid, parent.folder.path).catch(emptyIfNotFound);
  const entry = found.find(({ name }) => Buffer.from(name).equals(parent.name));
  if (!entry) return undefined;
  return { ...unopenedBackup(backup, node), type: entry.type, size: entry.size, mtime: entry.mtime };
}

export function unopenedBackup(backup: Backup, node: string): SourcedVersion {
  const { storage, volid, at } = backup;
  const name = backupVersionName(backup);
  return {
    name,
    source: 'backup',
    node,
    from: volid,
    kind: 'backup',
    taken: at,
    storage,
    volid,
    backup,
    type: 'unopened',
  };
}

export function listBackupFolder(
  { node, storage = '', from }: SourcedVersion,
  folder: FilePath,
  { reader }: Reader,
): Promise<readonly BackupFile[]> {
  return reader.backupFiles(node, storage, from, pathToBytes(folder).toString());
}

/** A folder that is not in the backup holds no files. */
function emptyIfNotFound(error: unknown): readonly [] {
  if (error instanceof Failed && error.failure.kind === 'not-found') return [];
  throw error;
}

/** Proxmox lists a further name of a file without a size, and sends an empty archive for it. */
export const isHardLink = ({ type, size }: Pick<SourcedVersion, 'type' | 'size'>): boolean =>
  type === 'file' && size === undefined;

/** Reads at most `limit` bytes. */
export async function readBackupFile(
  version: SourcedVersion,
  path: FilePath,
  { reader }: Reader,
  limit: number,
): Promise<Uint8Array> {
  if (isHardLink(version))
    return fail('conflict', {
      what: `${displayPath(path)} cannot be shown`,
      why: `In ${version.name} it is a hard link to another file, and Proxmox does not send its contents`,
      next: 'show that other file',
    });
  const bytes = await reader.backupFile(
    version.node,
    version.storage ?? '',
    version.from,
    pathToBytes(path).toString(),
    limit,
  );
  const expected = Math.min(version.size ?? 0, limit);
  if (bytes.length < expected) throw brokenDownloadError(`${bytes.length} of ${expected} bytes arrived`);
  return bytes;
}

/** Returns undefined for binary data, which it recognises as the node program does. */
export function decodeIfText(bytes: Uint8Array, whole: boolean): string | undefined {
  if (bytes.includes(0)) return undefined;
  try {
    // A letter cut in two by the limit is no sign of binary data.
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: !whole });
  } catch {
    return undefined;
  }
}

async function forEachLimited<T>(items: readonly T[], limit: number, work: (item: T) => Promise<void>): Promise<void> {
  const queue = [...items];
  const worker = async (): Promise<void> => {
    for (let item = queue.shift(); item !== undefined; item = queue.shift()) await work(item);
  };
  await Promise.all(Array.from({ length: limit }, worker));
}
