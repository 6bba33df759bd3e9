import type { FileVersion } from '../../../src/core/nodes.ts';
import { count } from '../../../src/core/text/format.ts';

/** One version of a file, wherever it is. */
export interface Version {
  /** What `from:` takes: `live`, a snapshot's name, `ovh3:<snapshot>`, `pbs:<time>`. */
  readonly name: string;
  readonly source: 'live' | 'snapshot' | 'replica' | 'backup';
  /** Where it is to be read. */
  readonly node: string;
  /** Name on its node. */
  readonly from: string;
  readonly kind: string;
  /** Epoch seconds; 0: unknown. */
  readonly taken: number;
  /** `unread`: the snapshot is there, and nobody looked whether it holds the file. */
  readonly type: string;
  readonly size?: number;
  /** Epoch seconds. */
  readonly mtime?: number;
  readonly mode?: string;
  readonly uid?: number;
  readonly gid?: number;
  readonly sha256?: string;
  readonly identity?: string;
  readonly guid?: string;
  /** Of a backup. */
  readonly storage?: string;
  readonly volid?: string;
}

export const meansCurrent = (from: string): boolean => ['current', 'live', 'now'].includes(from.toLowerCase());

/** What a node told of one version. `replica`: the node is not the guest's own. */
export function versionOf(told: FileVersion, node: string, replica: boolean): Version {
  const { from, guid, taken, type, size, mtime, mode, uid, gid, sha256, identity } = told;
  // A snapshot may be called `now`. With its node before it, that is not taken for the current version.
  const needsNode = replica || (from !== 'live' && meansCurrent(from));
  return {
    name: needsNode ? `${node}:${from}` : from,
    source: replica ? 'replica' : from === 'live' ? 'live' : 'snapshot',
    node,
    from,
    kind: kindOf(told),
    taken: taken ?? 0,
    type,
    size,
    mtime,
    mode,
    uid,
    gid,
    identity,
    ...(guid ? { guid } : {}),
    ...(sha256 ? { sha256 } : {}),
  };
}

const AUTO = /^auto([a-z]+)\d{12}$/;
const SANOID = /^autosnap_[\d_:-]+_([a-z]+)$/;

function kindOf({ from, class: kind, hidden }: Pick<FileVersion, 'from' | 'class' | 'hidden'>): string {
  if (from === 'live') return 'now';
  const rhythm = SANOID.exec(from)?.[1];
  if (rhythm) return `sanoid, ${rhythm}`;
  if (kind === 'autosnap') return AUTO.exec(from)?.[1] ?? kind;
  if (kind === 'manual') return hidden ? 'zfs, not in the GUI' : 'snapshot';
  return kind;
}

export interface Replica {
  readonly node: string;
  /** As the node listed them: live first, then newest first. */
  readonly versions: readonly FileVersion[];
}

/**
 * What replicas hold and nobody else: most of their snapshots are the very ones of the guest's own node (same guid).
 * The newest state that replication brought is shown for each node all the same, since it is what a failover would
 * start from. Their `live` is that state once more.
 */
export function onlyThere(own: readonly FileVersion[], replicas: readonly Replica[]): readonly Version[] {
  const known = new Set(own.map((version) => version.guid).filter(Boolean));
  return replicas.flatMap(({ node, versions }) => {
    const snapshots = versions.filter((version) => version.from !== 'live');
    const newest = snapshots.find((version) => version.class === 'replication');
    const told = snapshots.filter((version) => version === newest || !version.guid || !known.has(version.guid));
    for (const { guid } of told) if (guid) known.add(guid);
    const kept = snapshots.length === 0 ? versions : told;
    return kept.map((version) => versionOf(version, node, true));
  });
}

/** Live first, then newest first. */
export function inOrder(versions: readonly Version[]): readonly Version[] {
  return versions.toSorted(
    (a, b) =>
      Number(b.source === 'live') - Number(a.source === 'live') || b.taken - a.taken || (a.name < b.name ? -1 : 1),
  );
}

/** `current`, `older 1` for the newest content that differs, `older 2`; `older 1?` where only size and time say so. */
export function contentNames(versions: readonly Version[]): readonly string[] {
  const groups = new Map<string, number>();
  /** Where the number of a group that was found to be another one leads. */
  const leads: number[] = [];
  const lead = (number: number): number => {
    let at = number;
    while (leads[at] !== at) {
      leads[at] = leads[leads[at]!]!;
      at = leads[at]!;
    }
    return at;
  };
  /** Every name this content is known by leads to one group. */
  const group = (keys: readonly string[]): number => {
    const found = keys.map((key) => groups.get(key)).filter((number) => number !== undefined);
    const number = found.length > 0 ? Math.min(...found.map(lead)) : leads.push(leads.length) - 1;
    for (const other of found) leads[lead(other)] = number;
    for (const key of keys) groups.set(key, number);
    return number;
  };
  const read = versions.filter((version) => comparable(version) && version.source !== 'backup');
  const guessed = versions.filter((version) => comparable(version) && version.source === 'backup');
  const disputed = disputedIdentities(read);
  const keys = new Map(read.map((version) => [version, namesOf(version, disputed)]));
  for (const backup of guessed) {
    const like = nearestLike(backup, read);
    keys.set(backup, like ? keys.get(like)! : [looks(backup)]);
  }
  for (const each of keys.values()) group(each);
  const numberOf = (version: Version): number => lead(groups.get(keys.get(version)![0]!)!);
  const names = new Map<number, string>();
  const live = versions.find((version) => version.source === 'live' && comparable(version));
  if (live) names.set(numberOf(live), 'current');
  let older = 0;
  return versions.map((version) => {
    if (!comparable(version)) return '';
    const number = numberOf(version);
    if (!names.has(number)) {
      older += 1;
      names.set(number, `older ${older}`);
    }
    return `${names.get(number)!}${version.source === 'backup' ? '?' : ''}`;
  });
}

/**
 * Each content once, with the newest version that surely has it, rather not one of replication, which is deleted within
 * minutes. What has no name is like nothing else.
 */
export function eachContent(
  versions: readonly Version[],
  marks: readonly string[],
): readonly (readonly [Version, string])[] {
  const found = new Map<string, readonly [Version, string]>();
  const rank = (version: Version, mark: string): number =>
    version.source === 'live' ? 3 : version.kind === 'replication' ? 1 : mark.endsWith('?') ? 0 : 2;
  versions.forEach((version, at) => {
    const mark = marks[at]!;
    const key = mark === '' ? `only ${at}` : mark.replace('?', '');
    const known = found.get(key);
    if (!known || rank(version, mark) > rank(...known)) found.set(key, [version, mark]);
  });
  return [...found.values()];
}

/** Folders are not compared, and of backups' links nothing is known. */
function comparable({ type, source, sha256, identity, size, mtime }: Version): boolean {
  if (source === 'backup') return type === 'file' && size !== undefined && mtime !== undefined;
  return (type === 'file' || type === 'symlink') && (sha256 !== undefined || identity !== undefined);
}

/** Identities that came with two hashes, as when a file is written while it is read. They prove nothing. */
function disputedIdentities(versions: readonly Version[]): ReadonlySet<string | undefined> {
  const hashed = Map.groupBy(
    versions.filter(({ sha256 }) => sha256),
    ({ identity }) => identity,
  );
  const disputed = [...hashed].filter(([, alike]) => alike.some(({ sha256 }) => sha256 !== alike[0]!.sha256));
  return new Set(disputed.map(([identity]) => identity));
}

function namesOf({ sha256, identity }: Version, disputed: ReadonlySet<string | undefined>): readonly string[] {
  if (!sha256) return [`identity ${identity ?? ''}`];
  return identity && !disputed.has(identity) ? [`sha ${sha256}`, `identity ${identity}`] : [`sha ${sha256}`];
}

/** Backups tell whole seconds. */
const looks = ({ size, mtime }: Version): string => `looks ${size ?? 'unknown'} ${Math.floor(mtime ?? 0)}`;

/** Several contents can share a size and a time. A backup most likely holds the one that was saved nearest to it. */
function nearestLike(backup: Version, read: readonly Version[]): Version | undefined {
  const distance = ({ source, taken }: Version): number =>
    source === 'live' ? Number.MAX_SAFE_INTEGER : Math.abs(taken - backup.taken);
  return read
    .filter((other) => other.type === 'file' && looks(other) === looks(backup))
    .toSorted((a, b) => distance(a) - distance(b))[0];
}

/** What the rows of {@link eachContent} cannot say: where nobody has read the content, and size and time are the same. */
export function notCompared(
  versions: readonly Version[],
  rows: readonly (readonly [Version, string])[],
): readonly string[] {
  const shown = rows.map(([version]) => version).filter(({ type }) => type === 'file');
  const folded = versions.filter((each) => each.source === 'backup' && comparable(each) && !shown.includes(each));
  const isUnsure = (one: Version): boolean =>
    shown.some((other) => other !== one && looks(other) === looks(one) && !(one.sha256 && other.sha256));
  const unsure = rows.filter(([version, mark]) => mark !== '' && shown.includes(version) && isUnsure(version));
  return [
    ...(unsure.length > 0
      ? [`Same size and time, content not compared: ${unsure.map(([, mark]) => mark).join(', ')}`]
      : []),
    ...(folded.length > 0
      ? [`${count(folded.length, 'backup')} matched by size and time only; the content may differ.`]
      : []),
  ];
}

/**
 * At most `most` of them: those that are like both their neighbours go first, the oldest of them before the others,
 * and then the oldest.
 */
export function shorten(
  marks: readonly string[],
  most: number,
): { readonly kept: readonly number[]; readonly alike: number } {
  const kept = marks.map((_, at) => at);
  let alike = 0;
  for (let at = kept.length - 2; at > 0 && kept.length > most; at -= 1) {
    const mark = marks[kept[at]!];
    if (!mark || marks[kept[at - 1]!] !== mark || marks[kept[at + 1]!] !== mark) continue;
    kept.splice(at, 1);
    alike += 1;
  }
  return { kept: kept.slice(0, most), alike };
}
