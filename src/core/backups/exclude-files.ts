import { posix } from 'node:path';
import { forgetOldest } from '../basics/forget-oldest.ts';
import type { ClusterReader } from '../cluster/cluster.ts';

/**
 * The client of a Backup Server leaves out what a file `.pxarexclude` names, and keeps that file. So a container's backup
 * shows whether it may lack data, also where the container's disks cannot be read.
 */

export const EXCLUDE_FILE = '.pxarexclude';

export interface ExcludeSearch {
  /** The first file that has a pattern. */
  found?: string;
  /** The folders that are still to be listed. */
  readonly open: string[];
  listed: number;
}

type Reader = Pick<ClusterReader, 'backupFiles' | 'backupFile'>;
type ContainerBackup = Readonly<Record<'node' | 'storage' | 'volid', string>>;

/** Proxmox lists one folder with each call, so the search goes in turns, between which its run can be cancelled. */
const FOLDERS_PER_TURN = 300;
const LONGEST_FILE = 64 * 1024;

/** A backup never changes, so a search goes on where it was. After a restart it begins anew. */
const searches = new Map<string, ExcludeSearch>();
const SEARCHES_KEPT = 50;

/** Takes one more turn of the search that `run` makes. It throws Failed, and can be asked again then. */
export async function searchForExcludes(backup: ContainerBackup, run: string, reader: Reader): Promise<ExcludeSearch> {
  const { node, storage, volid } = backup;
  const key = `${run} ${volid}`;
  const search = searches.get(key) ?? { open: ['/'], listed: 0 };
  searches.set(key, search);
  forgetOldest(searches, SEARCHES_KEPT);
  for (let turn = 0; turn < FOLDERS_PER_TURN && search.found === undefined; turn += 1) {
    const [folder] = search.open;
    if (folder === undefined) break;
    const entries = await reader.backupFiles(node, storage, volid, folder);
    const file = entries.find(({ name, type }) => name === EXCLUDE_FILE && type !== 'directory');
    const path = posix.join(folder, EXCLUDE_FILE);
    if (file && (await mayHavePattern(backup, path, file.size, reader))) search.found = path;
    search.open.shift();
    for (const { name, type } of entries) if (type === 'directory') search.open.push(posix.join(folder, name));
    search.listed += 1;
  }
  return search;
}

/** A link has no size, and what it leads to is not read. */
async function mayHavePattern(
  { node, storage, volid }: ContainerBackup,
  path: string,
  size: number | undefined,
  reader: Reader,
) {
  if (size === 0) return false;
  if (size === undefined || size > LONGEST_FILE) return true;
  const text = Buffer.from(await reader.backupFile(node, storage, volid, path, LONGEST_FILE)).toString();
  // A line with `!` only takes back what another has excluded.
  return text.split('\n').some((line) => /^[^#!]/.test(line.trim()));
}
