import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync, type Stats } from 'node:fs';
import type { DiskSnapshot } from '../disks/index.ts';
import { hostPath, joined, look, lstatOf, namesIn, resolve } from '../disks/tree.ts';
import { badInput, decoded, fault, visible } from './answer.ts';
import { type AgentCall, isBefore130, isBefore150, type Verbs, verb } from './call.ts';
import * as field from './fields.ts';
import { localConfig } from './guest.ts';
import { neededSnapshot, type Place, placeOf, snapshotFacts, versionName, versionRoot, type Where } from './paths.ts';
import { sharedFacts } from './sharers.ts';
import { type Dataset, datasets, snapshotsOf } from './volumes.ts';

/** zfs.snapshots, file.versions, file.stat, file.show. */

function zfsSnapshots({ vmid }: { vmid: number }, call: AgentCall): object {
  const config = localConfig(call, vmid);
  const found = datasets(call, vmid);
  const isOld = isBefore150(call);
  const named = ({ dataset, storage, disk, role }: Dataset) => ({
    dataset,
    volume: disk.name,
    role,
    ...(!isOld && { storage }),
  });
  return {
    vmid,
    here: config !== undefined,
    volumes: found.map((each) => {
      const { used, sharedBySnapshots = 0 } = each.disk.volume;
      const usedBySnapshots = each.disk.snapshots.reduce((sum, one) => sum + heldAlone(one), sharedBySnapshots);
      const refer = used - sharedBySnapshots;
      return { ...named(each), type: each.type, used, refer, ...(!isOld && { usedBySnapshots }) };
    }),
    snapshots: found
      .flatMap((each) =>
        snapshotsOf(call, each.disk).map((snapshot) => ({
          ...named(each),
          ...snapshotFacts(config, snapshot),
          used: heldAlone(snapshot),
          refer: each.disk.volume.used,
          holds: 0,
        })),
      )
      .sort((a, b) => a.taken - b.taken),
  };
}

/** Bytes that no other snapshot shares. They are made up. */
const heldAlone = ({ guid }: DiskSnapshot): number => Number(BigInt(guid) % 40_000_000n);

/** Owners are not on this machine's disk: they follow from the path. */
export function ownerOf(root: string, relative: string): { uid: number; gid: number } {
  if (isClosedCopy(root, relative)) return { uid: 0, gid: 0 };
  const [top, name] = relative.split('/');
  if (top === 'home' && name !== undefined) {
    const passwd = resolve(root, 'etc/passwd', true);
    const text = passwd === undefined ? '' : readFileSync(hostPath(root, passwd), 'latin1');
    const row = text
      .split('\n')
      .map((line) => line.split(':'))
      .find((fields) => fields[5] === `/home/${name}`);
    return { uid: Number(row?.[2] ?? 0), gid: Number(row?.[3] ?? 0) };
  }
  if (relative.startsWith('var/www/html')) return { uid: 33, gid: 33 };
  return relative === 'etc/shadow' ? { uid: 0, gid: 42 } : { uid: 0, gid: 0 };
}

const isClosedCopy = (root: string, relative: string): boolean =>
  /\.(?:restored|before-restore|undone)-\d{8}T\d{6}Z$/.test(relative) && (lstatOf(root, relative)!.mode & 0o77) === 0;

function kindOf(stat: Stats): string {
  if (stat.isFile()) return 'file';
  if (stat.isDirectory()) return 'directory';
  if (stat.isSymbolicLink()) return 'symlink';
  if (stat.isFIFO()) return 'fifo';
  if (stat.isSocket()) return 'socket';
  return stat.isBlockDevice() ? 'block-device' : 'character-device';
}

export interface Seen {
  readonly root: string;
  readonly relative: string;
  readonly stat: Stats;
}

const statFacts = ({ root, relative, stat }: Seen) => ({
  type: kindOf(stat),
  size: stat.size,
  mode: (stat.mode & 0o7777).toString(8).padStart(4, '0'),
  ...ownerOf(root, relative),
  // Copies keep times to a fraction of a microsecond only.
  mtime: Math.round(stat.mtimeMs) / 1000,
  links: stat.nlink,
});

/** A look that must find something, or the call ends. */
export function mustFind(place: Place, root: string, from: string, relative: string, what: string): Seen {
  const found = look(root, relative);
  if ('stat' in found) return { root, relative, stat: found.stat };
  const name = `${visible(`${place.point}/${relative}`, 500)}${from === 'live' ? '' : ` in ${from}`}`;
  if ('missing' in found) return fault('not-found', what, `there is no ${name}`, 'file.versions lists what there is');
  return fault('refused', what, `${name}: it goes through a symbolic link`, nextOf(realOf(place, found.real)));
}

const realOf = (place: Place, real: string | undefined): string | null =>
  real === undefined ? null : visible(`${place.point}/${real}`, 4000);

export const nextOf = (real: string | null): string =>
  real === null ? 'check it inside the container' : `use the real path: ${real}`;

export const realPathOf = realOf;

const hashFile = 4 * 1024 * 1024;

/** Larger files are not read for their identity. */
const comparedFile = 16 * hashFile;

const sha256Of = (bytes: Buffer | string): string => createHash('sha256').update(bytes).digest('hex');

/**
 * On ZFS a file keeps its inode in all snapshots, and its change time shows every write. Snapshots are copies here, so
 * the content stands for both. What is not read is like no other copy.
 */
function identityOf({ root, relative, stat }: Seen): string {
  let content = `${stat.ino} ${stat.ctimeMs}`;
  if (stat.isSymbolicLink()) content = targetOf(root, relative);
  if (stat.isFile() && stat.size <= comparedFile) content = sha256Of(readFileSync(hostPath(root, relative)));
  return sha256Of([content, stat.mode, stat.size, Math.round(stat.mtimeMs)].join(':')).slice(0, 16);
}

/** Hashes each content once, within a budget. Programs before 1.5.0 take the same size and time for the same content. */
function hasher(call: AgentCall): (seen: Seen, identity: string) => string | null {
  const known = new Map<string, string>();
  let budget = 16 * hashFile;
  return ({ root, relative, stat }, identity) => {
    if (!stat.isFile()) return null;
    const key = isBefore150(call) ? `${stat.size} ${Math.round(stat.mtimeMs)}` : identity;
    if (!known.has(key) && stat.size <= Math.min(hashFile, budget)) {
      budget -= stat.size;
      known.set(key, sha256Of(readFileSync(hostPath(root, relative))));
    }
    return known.get(key) ?? null;
  };
}

function fileVersions(args: Where, call: AgentCall): object {
  const place = placeOf(args, call);
  const versions: object[] = [];
  const troubles: object[] = [];
  let absent = 0;
  const hashOf = hasher(call);
  const snapshots = place.snapshots
    .toReversed()
    .map((each) => ({ ...snapshotFacts(place.config, each), name: versionName(each) }));
  const live = { name: 'live', class: 'live', guid: null, taken: null, hidden: null };
  for (const { name, ...facts } of [live, ...snapshots]) {
    const root = versionRoot(place, name);
    const found = look(root, place.relative);
    if ('missing' in found) absent += 1;
    else if ('link' in found)
      troubles.push({ from: name, why: 'it goes through a symbolic link', real: realOf(place, found.real) });
    else {
      const seen = { root, relative: place.relative, stat: found.stat };
      const identity = identityOf(seen);
      versions.push({ from: name, ...facts, ...statFacts(seen), sha256: hashOf(seen, identity), identity });
    }
  }
  return {
    vmid: args.vmid,
    path: visible(place.path, 4000),
    dataset: place.dataset,
    ...(!isBefore150(call) && { storage: place.storage }),
    volume: place.disk.name,
    versions,
    absent,
    troubles,
    ...sharedFacts(place, call),
  };
}

/** Entries below a folder, their bytes, and the room they take on this machine's disk. */
export function weigh(root: string, relative: string): { entries: number; bytes: number; space: number } {
  const sum = { entries: 0, bytes: 0, space: 0 };
  for (const name of namesIn(root, relative)) {
    const path = joined(relative, name);
    const stat = lstatOf(root, path);
    if (!stat) continue;
    const own = { entries: 0, bytes: stat.isFile() ? stat.size : 0, space: 0 };
    const below = stat.isDirectory() ? weigh(root, path) : own;
    sum.entries += 1 + below.entries;
    sum.bytes += below.bytes;
    sum.space += stat.blocks * 512 + below.space;
  }
  return sum;
}

type Version = Where & { readonly from: string };

function versionOf(args: Version, call: AgentCall, what: string) {
  const place = placeOf(args, call);
  if (args.from !== 'live') neededSnapshot(place, args.from);
  const root = versionRoot(place, args.from);
  const seen = mustFind(place, root, args.from, place.relative, what);
  const head = {
    vmid: args.vmid,
    path: visible(place.path, 4000),
    from: args.from,
    ...statFacts(seen),
    ...sharedFacts(place, call),
  };
  return { seen, head };
}

const mostListed = 20_000;

/** Every name below a folder, and where each link leads. */
function listed(root: string, folder: string, above = ''): object[] {
  return namesIn(root, folder).flatMap((name) => {
    const [relative, path] = [joined(folder, name), visible(above + name, 14_000)];
    const stat = lstatOf(root, relative);
    if (stat?.isDirectory()) return [{ path }, ...listed(root, relative, `${above}${name}/`)];
    return [stat?.isSymbolicLink() ? { path, target: targetOf(root, relative) } : { path }];
  });
}

const targetOf = (root: string, relative: string): string =>
  visible(readlinkSync(hostPath(root, relative), 'buffer').toString('latin1'), 4000);

function fileStat(args: Version & { readonly list?: boolean }, call: AgentCall): object {
  if (args.list !== undefined && isBefore130(call)) badInput('file.stat has no argument list');
  const { seen, head } = versionOf(args, call, 'nothing was read');
  if (!seen.stat.isDirectory()) return head;
  if (args.list) {
    const below = listed(seen.root, seen.relative);
    return { ...head, below: below.length > mostListed ? null : below };
  }
  const { entries, bytes } = weigh(seen.root, seen.relative);
  return { ...head, entries, bytes, complete: true };
}

function fileShow(args: Version, call: AgentCall): object {
  const { seen, head } = versionOf(args, call, 'nothing was shown');
  if (seen.stat.isFile()) return { ...head, ...shownFile(seen) };
  if (seen.stat.isDirectory()) return { ...head, ...shownFolder(seen) };
  if (!seen.stat.isSymbolicLink()) return head;
  return { ...head, target: targetOf(seen.root, seen.relative) };
}

/** The first 64 KiB when it is text. */
function shownFile({ root, relative, stat }: Seen): object {
  const bytes = readFileSync(hostPath(root, relative)).subarray(0, 65_536).toString('latin1');
  const whole = bytes.length >= stat.size;
  // A cut in the middle of a letter is no sign of binary data.
  const part = whole ? bytes : bytes.replace(/[\xc2-\xf4][\x80-\xbf]{0,2}$/, '');
  if (part.includes('\0') || decoded(part) === undefined) return { binary: true };
  return { text: visible(part, 80_000), whole };
}

function shownFolder({ root, relative }: Seen): object {
  const names = namesIn(root, relative);
  const rows = names.slice(0, 1000).flatMap((name) => {
    const stat = lstatOf(root, joined(relative, name));
    const nameBase64 = Buffer.from(name, 'latin1').toString('base64');
    return stat ? [{ name: visible(name, 300), nameBase64, type: kindOf(stat), size: stat.size }] : [];
  });
  return { names: rows, whole: names.length <= 1000 };
}

const where = { path: field.path, pathBase64: field.path64, volume: field.volume };
const oneVersion = { vmid: field.vmid, from: field.version };

export const fileVersionVerbs: Verbs = {
  'zfs.snapshots': verb({ needs: { vmid: field.vmid }, may: {}, run: zfsSnapshots }),
  'file.versions': verb({ needs: { vmid: field.vmid }, may: where, run: fileVersions }),
  'file.stat': verb({ needs: oneVersion, may: { ...where, list: field.flag }, run: fileStat }),
  'file.show': verb({ needs: oneVersion, may: where, run: fileShow }),
};
