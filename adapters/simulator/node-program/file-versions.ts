import { hash } from 'node:crypto';
import { readFileSync, readlinkSync, type Stats } from 'node:fs';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { assignedOwnerOf } from '../disks/owners.ts';
import type { DiskSnapshot } from '../disks/snapshots.ts';
import { hostPath, joinRelative, listFolderNames, lookUpPath, lstatOf, resolveInVolume } from '../disks/tree.ts';
import { fault, tryDecodeUtf8, visibleBytes } from './answer.ts';
import type { ProgramCall } from './call.ts';
import { localConfig } from './guest.ts';
import { namesVzdumpFile, whyOutOfReach, withVzdumpFile } from './other-storages.ts';
import { type PathPlace, placeOfPath, requireSnapshot, snapshotFacts, versionName, versionRoot } from './paths.ts';
import { sharedFacts } from './shared-data.ts';
import { mountInVm } from './vm-files.ts';
import { type GuestDataset, guestDatasets } from './volumes.ts';

/** These verbs only read: zfs.snapshots, file.versions, file.stat and file.show. */

function zfsSnapshots({ vmid }: { vmid: number }, call: ProgramCall) {
  const config = localConfig(call, vmid);
  const volumes = guestDatasets(call, vmid);
  const snapshots = volumes.flatMap((volume) =>
    volume.disk.snapshots.map((snapshot) => ({
      ...volumeNames(volume),
      ...snapshotFacts(config, snapshot),
      used: uniqueBytes(snapshot),
      refer: volume.disk.volume.used,
      holds: 0,
    })),
  );
  return {
    vmid,
    here: config !== undefined,
    volumes: volumes.map(volumeFacts),
    snapshots: snapshots.sort((a, b) => a.taken - b.taken),
  };
}

const volumeNames = ({ dataset, storage, disk, role }: GuestDataset) => ({ dataset, volume: disk.name, role, storage });

function volumeFacts(volume: GuestDataset) {
  const { used, sharedBySnapshots: shared = 0 } = volume.disk.volume;
  const usedBySnapshots = volume.disk.snapshots.reduce((sum, snapshot) => sum + uniqueBytes(snapshot), shared);
  return { ...volumeNames(volume), type: volume.type, used, refer: used - shared, usedBySnapshots };
}

/** Makes up the number of bytes that no other snapshot shares. */
const uniqueBytes = ({ guid }: DiskSnapshot): number => Number(BigInt(guid) % 40_000_000n);

/** Unless an archive or a test has given a file its owner, that follows from the path. */
export function simulatedOwnerOf(root: string, relative: string): { uid: number; gid: number } {
  if (isCopyRestrictedToRoot(root, relative)) return { uid: 0, gid: 0 };
  const stat = lstatOf(root, relative);
  const assigned = stat && assignedOwnerOf(stat);
  if (assigned) return { uid: assigned.uid, gid: assigned.gid };
  const [top, name] = relative.split('/');
  if (top === 'home' && name !== undefined) {
    const passwd = resolveInVolume(root, 'etc/passwd', true);
    const text = passwd === undefined ? '' : readFileSync(hostPath(root, passwd), 'latin1');
    const row = text
      .split('\n')
      .map((line) => line.split(':'))
      .find((fields) => fields[5] === `/home/${name}`);
    return { uid: Number(row?.[2] ?? 0), gid: Number(row?.[3] ?? 0) };
  }
  if (relative.startsWith('var/www/html')) return { uid: 33, gid: 33 };
  if (relative === 'etc/shadow') return { uid: 0, gid: 42 };
  return { uid: 0, gid: 0 };
}

function isCopyRestrictedToRoot(root: string, relative: string): boolean {
  if (!/\.(?:restored|before-restore|undone)-\d{8}T\d{6}Z$/.test(relative)) return false;
  const stat = lstatOf(root, relative);
  if (!stat) throw new Error(`there is no ${relative}`);
  return (stat.mode & 0o77) === 0 && assignedOwnerOf(stat)?.ofCopy !== relative;
}

function kindOf(stat: Stats): string {
  if (stat.isFile()) return 'file';
  if (stat.isDirectory()) return 'directory';
  return stat.isSymbolicLink() ? 'symlink' : 'fifo';
}

export interface OpenedEntry {
  readonly root: string;
  readonly relative: string;
  readonly stat: Stats;
}

const statFacts = ({ root, relative, stat }: OpenedEntry) => ({
  type: kindOf(stat),
  size: stat.size,
  mode: (stat.mode & 0o7777).toString(8).padStart(4, '0'),
  ...simulatedOwnerOf(root, relative),
  // Copies keep times to a fraction of a microsecond only.
  mtime: toSeconds(Math.round(stat.mtimeMs)),
  links: stat.nlink,
});

/** Finds one version of a path, or ends the call. */
export function mustOpenEntry(place: PathPlace, from: string, what: string): OpenedEntry {
  const { relative } = place;
  const root = versionRoot(place, from);
  const found = lookUpPath(root, relative);
  if ('stat' in found) return { root, relative, stat: found.stat };
  let name = visibleBytes(`${place.point}/${relative}`, 500);
  if (from !== 'live') name += ` in ${from}`;
  if ('link' in found) return failAtLink(place, name, found, what);
  const next = 'file.versions lists what there is';
  return fault('not-found', what, `there is no ${name}`, next, { reason: 'no-such-path' });
}

const shownRealPath = (place: PathPlace, real: string | undefined): string | null =>
  real === undefined ? null : visibleBytes(`${place.point}/${real}`, 4000);

export function failAtLink(place: PathPlace, name: string, link: { real?: string }, what: string): never {
  const real = shownRealPath(place, link.real);
  const next = real === null ? 'check it inside the container' : `use the real path: ${real}`;
  return fault('refused', what, `${name}: it goes through a symbolic link`, next);
}

const HASH_FILE_LIMIT = 4 * 1024 * 1024;

/** Larger files are not read for their identity. */
const IDENTITY_FILE_LIMIT = 16 * HASH_FILE_LIMIT;

const sha256Of = (bytes: Buffer | string): string => hash('sha256', bytes);

/**
 * On ZFS a file keeps its inode in all snapshots, and its change time shows every write. Snapshots are copies here, so
 * the content stands for both. A file that is not read differs from every other copy.
 */
function identityOf({ root, relative, stat }: OpenedEntry): string {
  let content = `${stat.ino} ${stat.ctimeMs}`;
  if (stat.isSymbolicLink()) content = linkTarget(root, relative);
  if (stat.isFile() && stat.size <= IDENTITY_FILE_LIMIT) content = sha256Of(readFileSync(hostPath(root, relative)));
  return sha256Of([content, stat.mode, stat.size, Math.round(stat.mtimeMs)].join(':')).slice(0, 16);
}

const contentHashOf = ({ root, relative, stat }: OpenedEntry): string | null =>
  stat.isFile() && stat.size <= HASH_FILE_LIMIT ? sha256Of(readFileSync(hostPath(root, relative))) : null;

function fileVersions(args: VerbArgs<'file.versions'>, call: ProgramCall) {
  const { from } = args;
  const place = withVzdumpFile(placeOfPath(args, call), from, call);
  if (from !== undefined && from !== 'live') requireSnapshot(place, from);
  const versions = [];
  const troubles = [];
  let absent = 0;
  const snapshots = place.snapshots.toReversed().map((snapshot) => ({
    ...snapshotFacts(place.config, snapshot),
    name: versionName(snapshot),
    ...(namesVzdumpFile(snapshot.name) && { class: 'backup' }),
  }));
  const live = { name: 'live', class: 'live', guid: null, taken: null, hidden: null };
  const { storageType } = place;
  const opening = namesVzdumpFile(from ?? '') ? call.program.vzdumpProgress : undefined;
  const opened = snapshots.filter(({ name }) => (from === undefined ? !storageType : name === from && !opening));
  const outOfReach = whyOutOfReach(place);
  if (outOfReach) troubles.push({ from: 'live', why: outOfReach });
  for (const { name, ...facts } of outOfReach ? opened : [live, ...opened]) {
    const root = versionRoot(place, name);
    const found = lookUpPath(root, place.relative);
    if ('missing' in found) absent += 1;
    else if ('link' in found)
      troubles.push({ from: name, why: 'it goes through a symbolic link', real: shownRealPath(place, found.real) });
    else {
      const entry = { root, relative: place.relative, stat: found.stat };
      const identity = identityOf(entry);
      versions.push({ from: name, ...facts, ...statFacts(entry), sha256: contentHashOf(entry), identity });
    }
  }
  const answer = {
    vmid: args.vmid,
    path: visibleBytes(place.path, 4000),
    dataset: place.dataset,
    volume: place.disk.name,
    versions,
    absent,
    troubles,
    ...(opening && { opening }),
    ...sharedFacts(place, call),
  };
  if (call.vm) return { ...answer, mount: mountInVm(call.vm, place.path) };
  if (storageType === undefined) return { ...answer, storage: place.storage };
  const unopened = snapshots
    .filter(({ name }) => name !== from)
    .map(({ name, ...facts }) => ({ from: name, ...facts }));
  return { ...answer, storage: place.storage, storageType, unopened, ...(outOfReach && { stopped: true }) };
}

/** Counts the entries below a folder, their bytes, and the space that they take on this machine's disk. */
export function measureTree(root: string, relative: string): { entries: number; bytes: number; space: number } {
  const sum = { entries: 0, bytes: 0, space: 0 };
  for (const name of listFolderNames(root, relative)) {
    const path = joinRelative(relative, name);
    const stat = lstatOf(root, path);
    if (!stat) continue;
    sum.entries += 1;
    sum.space += stat.blocks * 512;
    if (stat.isFile()) sum.bytes += stat.size;
    if (!stat.isDirectory()) continue;
    const below = measureTree(root, path);
    sum.entries += below.entries;
    sum.bytes += below.bytes;
    sum.space += below.space;
  }
  return sum;
}

function openVersion(args: VerbArgs<'file.show'>, call: ProgramCall, what: string) {
  const place = withVzdumpFile(placeOfPath(args, call), args.from, call);
  const entry = mustOpenEntry(place, args.from, what);
  const facts = {
    vmid: args.vmid,
    path: visibleBytes(place.path, 4000),
    from: args.from,
    ...statFacts(entry),
    ...sharedFacts(place, call),
  };
  return { entry, facts };
}

/** Lists every name below a folder, with the target of each link. */
function listTree(root: string, folder: string, above = ''): { path: string; target?: string | null }[] {
  return listFolderNames(root, folder).flatMap((name) => {
    const relative = joinRelative(folder, name);
    const path = visibleBytes(above + name, 14_000);
    const stat = lstatOf(root, relative);
    if (stat?.isDirectory()) return [{ path }, ...listTree(root, relative, `${above}${name}/`)];
    if (stat?.isSymbolicLink()) return [{ path, target: linkTarget(root, relative) }];
    return [{ path }];
  });
}

const linkTarget = (root: string, relative: string): string =>
  visibleBytes(readlinkSync(hostPath(root, relative), 'buffer').toString('latin1'), 4000);

function fileStat(args: VerbArgs<'file.stat'>, call: ProgramCall) {
  const { entry, facts } = openVersion(args, call, 'nothing was read');
  if (!entry.stat.isDirectory()) return facts;
  if (args.list) return { ...facts, below: listTree(entry.root, entry.relative) };
  const { entries, bytes } = measureTree(entry.root, entry.relative);
  return { ...facts, entries, bytes, complete: true };
}

function fileShow(args: VerbArgs<'file.show'>, call: ProgramCall) {
  const { entry, facts } = openVersion(args, call, 'nothing was shown');
  if (entry.stat.isFile()) return { ...facts, ...shownFile(entry) };
  if (entry.stat.isDirectory()) return { ...facts, ...shownFolder(entry) };
  if (!entry.stat.isSymbolicLink()) return facts;
  return { ...facts, target: linkTarget(entry.root, entry.relative) };
}

/** Returns the first 64 KiB if the file is text. */
function shownFile({ root, relative, stat }: OpenedEntry) {
  const bytes = readFileSync(hostPath(root, relative)).subarray(0, 65_536).toString('latin1');
  const whole = bytes.length >= stat.size;
  // A cut in the middle of a UTF-8 character is no sign of binary data.
  const part = whole ? bytes : bytes.replace(/[\xc2-\xf4][\x80-\xbf]{0,2}$/, '');
  if (part.includes('\0') || tryDecodeUtf8(part) === undefined) return { binary: true };
  return { text: visibleBytes(part, 80_000), whole };
}

function shownFolder({ root, relative }: OpenedEntry) {
  const names = listFolderNames(root, relative);
  const rows = names.slice(0, 1000).flatMap((name) => {
    const stat = lstatOf(root, joinRelative(relative, name));
    if (!stat) return [];
    const nameBase64 = Buffer.from(name, 'latin1').toString('base64');
    return [{ name: visibleBytes(name, 300), nameBase64, type: kindOf(stat), size: stat.size }];
  });
  return { names: rows, whole: names.length <= 1000 };
}

export const fileVersionVerbs = {
  'zfs.snapshots': { run: zfsSnapshots },
  'file.versions': { run: fileVersions },
  'file.stat': { run: fileStat },
  'file.show': { run: fileShow },
};
