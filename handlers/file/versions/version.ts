import type { Backup } from '../../../src/core/backups/backups.ts';
import { describeBackupDamage, isUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import type { FileVersion, FileVersions } from '../../../src/core/node-program/nodes.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { readVersionLabel } from '../../options/files.ts';

export interface SourcedVersion {
  /** What `from:` takes: `live`, a snapshot's name, `ovh3:<snapshot>`, `pbs:<time>`, `vzdump:<time>`. */
  readonly name: string;
  readonly source: 'live' | 'snapshot' | 'replica' | 'backup';
  /** The node on which it can be read. */
  readonly node: string;
  /** Its name on that node. */
  readonly from: string;
  readonly kind: string;
  /** When it was saved, in epoch seconds; 0 when that is unknown. */
  readonly taken: number;
  /**
   * Two types say that the snapshot or backup exists, but not whether it holds the file. `unread` cannot be checked,
   * and `unopened` is slow to open, so that waits until somebody chooses it.
   */
  readonly type: string;
  readonly size?: number;
  /** When the file was last changed, in epoch seconds. */
  readonly mtime?: number;
  readonly mode?: string;
  readonly uid?: number;
  readonly gid?: number;
  readonly sha256?: string;
  readonly identity?: string;
  readonly guid?: string;
  /** Only a backup has a storage and a volid. */
  readonly storage?: string;
  readonly volid?: string;
  readonly backup?: Backup;
}

/** A damaged backup may still give some files, so it is listed and can be named. It is never chosen for anybody. */
export const damageOfVersion = ({ backup }: SourcedVersion): string | undefined =>
  backup && describeBackupDamage(backup);

export const isReliableVersion = ({ backup }: SourcedVersion): boolean => !backup || isUsableBackup(backup);

export function damagedVersionLines(versions: readonly SourcedVersion[]): readonly string[] {
  return [...Map.groupBy(versions, damageOfVersion)].flatMap(([damage, [newest, ...older]]) => {
    if (damage === undefined || !newest) return [];
    const others = older.length > 0 ? `; the same goes for ${countOf(older.length, 'older backup')}` : '';
    return `${newest.name} is damaged: ${damage}${others}`;
  });
}

export const meansCurrentVersion = (from: string): boolean => ['current', 'live', 'now'].includes(from.toLowerCase());

/** Converts a version as a node listed it. `replica` says that the node is not the guest's own. */
export function toSourcedVersion(listed: FileVersion, node: string, replica: boolean): SourcedVersion {
  const { from, guid, taken, type, size, mtime, mode, uid, gid, sha256, identity } = listed;
  // A snapshot may be called `now`. With its node before it, that is not taken for the current version.
  const needsNode = replica || (from !== 'live' && meansCurrentVersion(from));
  let source: SourcedVersion['source'] = from === 'live' ? 'live' : 'snapshot';
  if (replica) source = 'replica';
  return {
    name: needsNode ? `${node}:${from}` : from,
    source,
    node,
    from,
    kind: describeKind(listed),
    taken: taken ?? 0,
    type,
    size,
    mtime,
    mode,
    uid,
    gid,
    identity,
    // An empty guid or hash is none, and must not make two versions look alike.
    guid: guid || undefined,
    sha256: sha256 || undefined,
  };
}

export function unopenedSnapshots({ unopened = [] }: FileVersions, node: string): readonly SourcedVersion[] {
  return unopened.map((listed) => {
    const { from, taken } = listed;
    const name = meansCurrentVersion(from) ? `${node}:${from}` : from;
    return { name, source: 'snapshot', node, from, kind: describeKind(listed), taken, type: 'unopened' };
  });
}

/** A backup that was copied to a second storage has the same short name there, so both go by their volids. */
export function withDistinctNames(backups: readonly SourcedVersion[]): readonly SourcedVersion[] {
  const byName = Map.groupBy(backups, ({ name }) => name);
  return backups.map((backup) => (byName.get(backup.name)?.length === 1 ? backup : { ...backup, name: backup.from }));
}

const AUTOSNAP_NAME = /^auto([a-z]+)\d{12}$/;
const SANOID_NAME = /^autosnap_[\d_:-]+_([a-z]+)$/;

function describeKind({ from, class: kind, hidden }: Pick<FileVersion, 'from' | 'class' | 'hidden'>): string {
  if (from === 'live') return 'now';
  const interval = SANOID_NAME.exec(from)?.[1];
  if (interval) return `sanoid, ${interval}`;
  if (kind === 'autosnap') return AUTOSNAP_NAME.exec(from)?.[1] ?? kind;
  if (kind === 'manual') return hidden ? 'zfs, not in the GUI' : 'snapshot';
  return kind;
}

export interface ReplicaVersions {
  readonly node: string;
  /** They are in the node's order: the current one first, then newest first. */
  readonly versions: readonly FileVersion[];
}

/**
 * Picks the versions that only replicas hold: most of their snapshots are those of the guest's own node, with the same
 * guid. The newest state that replication brought is kept for each node all the same, since a failover would start from
 * it. A replica's `live` is that state once more.
 */
export function versionsOnlyOnReplicas(
  own: readonly FileVersion[],
  replicas: readonly ReplicaVersions[],
): readonly SourcedVersion[] {
  const knownGuids = new Set(own.map((version) => version.guid).filter(Boolean));
  return replicas.flatMap(({ node, versions }) => {
    const snapshots = versions.filter((version) => version.from !== 'live');
    const newest = snapshots.find((version) => version.class === 'replication');
    const distinct = snapshots.filter(
      (version) => version === newest || !version.guid || !knownGuids.has(version.guid),
    );
    for (const { guid } of distinct) if (guid) knownGuids.add(guid);
    const kept = snapshots.length === 0 ? versions : distinct;
    return kept.map((version) => toSourcedVersion(version, node, true));
  });
}

/** The current version comes first, then the newest. */
export function sortVersions(versions: readonly SourcedVersion[]): readonly SourcedVersion[] {
  return versions.toSorted(
    (a, b) =>
      Number(b.source === 'live') - Number(a.source === 'live') || b.taken - a.taken || (a.name < b.name ? -1 : 1),
  );
}

/**
 * Labels each version by its content: `current`, `older 1` for the newest content that differs, `older 2`. An empty
 * label means that the version cannot be compared.
 */
export function labelContents(versions: readonly SourcedVersion[]): readonly string[] {
  const keys = contentKeys(versions);
  const groups = new ContentGroups();
  for (const sameContent of keys.values()) groups.join(sameContent);
  const groupOf = (version: SourcedVersion): string => {
    const [key] = keys.get(version) ?? [];
    if (key === undefined) throw new Error(`The content of version ${version.name} has no key`);
    return groups.find(key);
  };

  const labels = new Map<string, string>();
  const live = versions.find((version) => version.source === 'live' && isComparable(version));
  if (live) labels.set(groupOf(live), 'current');
  let older = 0;
  return versions.map((version) => {
    if (!isComparable(version)) return '';
    const group = groupOf(version);
    let label = labels.get(group);
    // A replica has its own blocks, so it may be whole where the current file is damaged.
    if (label === 'current' && version.source === 'replica' && versions.some(isCurrentUnread)) return '';
    if (label === undefined) {
      older += 1;
      label = `older ${older}`;
      labels.set(group, label);
    }
    return label;
  });
}

/** The node gives no hash for a file that is too large, or that it fails to read. */
export const isCurrentUnread = ({ source, type, sha256 }: SourcedVersion): boolean =>
  source === 'live' && type === 'file' && !sha256;

/** The label of a backup rests only on size and time. */
export const isGuessed = (version: SourcedVersion): boolean => version.source === 'backup' && isComparable(version);

export const shownLabel = (version: SourcedVersion, label: string): string =>
  isGuessed(version) && label !== version.name ? `${label}?` : label;

/** Lists the keys by which each comparable version's content is known. A backup borrows those of a version like it. */
function contentKeys(versions: readonly SourcedVersion[]): ReadonlyMap<SourcedVersion, readonly string[]> {
  const read = versions.filter((version) => isComparable(version) && version.source !== 'backup');
  const backups = versions.filter((version) => isComparable(version) && version.source === 'backup');
  const disputed = disputedIdentities(read);
  const keys = new Map(read.map((version) => [version, hashKeys(version, disputed)]));
  for (const backup of backups) {
    const like = nearestAlike(backup, read);
    keys.set(backup, like ? hashKeys(like, disputed) : [sizeAndTimeKey(backup)]);
  }
  return keys;
}

/** A union-find over keys: all keys of one content lead to the same root. */
class ContentGroups {
  readonly #parents = new Map<string, string>();

  join(keys: readonly string[]): void {
    const [root, ...others] = new Set(keys.map((key) => this.find(key)));
    if (root === undefined) return;
    for (const other of others) this.#parents.set(other, root);
  }

  find(key: string): string {
    const passed: string[] = [];
    let root = key;
    for (let parent = this.#parents.get(root); parent !== undefined; parent = this.#parents.get(root)) {
      passed.push(root);
      root = parent;
    }
    // The next search for one of these keys takes a single step.
    for (const member of passed) this.#parents.set(member, root);
    return root;
  }
}

/**
 * Lists each content once, with the newest version that surely has it. It avoids snapshots of replication and
 * “frequent” ones, which may be deleted before anybody approves. A version without a label is like no other.
 */
export function oneVersionPerContent(
  versions: readonly SourcedVersion[],
  labels: readonly string[],
): readonly (readonly [SourcedVersion, string])[] {
  const best = new Map<string, readonly [SourcedVersion, string]>();
  for (const [index, [version, label]] of withLabels(versions, labels).entries()) {
    const key = label === '' ? `only ${index}` : label;
    const rival = best.get(key);
    if (!rival || preference(version) > preference(rival[0])) best.set(key, [version, label]);
  }
  return [...best.values()];
}

export function withLabels(
  versions: readonly SourcedVersion[],
  labels: readonly string[],
): readonly (readonly [SourcedVersion, string])[] {
  return versions.map((version, index) => {
    const label = labels[index];
    if (label === undefined) throw new Error(`Version ${version.name} has no label`);
    return [version, label];
  });
}

function preference(version: SourcedVersion): number {
  const { source, kind } = version;
  if (!isReliableVersion(version)) return -1;
  if (source === 'live') return 4;
  if (kind === 'replication') return 1;
  if (source === 'backup') return 0;
  return version.from.includes('frequent') ? 2 : 3;
}

/** Folders are not compared, and nothing is known of a link in a backup. */
function isComparable({ type, source, sha256, identity, size, mtime }: SourcedVersion): boolean {
  if (source === 'backup') return type === 'file' && size !== undefined && mtime !== undefined;
  return (type === 'file' || type === 'symlink') && (sha256 !== undefined || identity !== undefined);
}

/** An identity that came with two hashes, as when a file is written while it is read, proves nothing. */
function disputedIdentities(versions: readonly SourcedVersion[]): ReadonlySet<string | undefined> {
  const hashed = Map.groupBy(
    versions.filter(({ sha256 }) => sha256),
    ({ identity }) => identity,
  );
  const disputed = [...hashed].filter(([, alike]) => new Set(alike.map(({ sha256 }) => sha256)).size > 1);
  return new Set(disputed.map(([identity]) => identity));
}

function hashKeys({ sha256, identity }: SourcedVersion, disputed: ReadonlySet<string | undefined>): readonly string[] {
  if (!sha256) return [`identity ${identity ?? ''}`];
  if (!identity || disputed.has(identity)) return [`sha ${sha256}`];
  return [`sha ${sha256}`, `identity ${identity}`];
}

/** The time is cut to whole seconds, since backups give no more. */
const sizeAndTimeKey = ({ size, mtime }: SourcedVersion): string =>
  `looks ${size ?? 'unknown'} ${Math.floor(mtime ?? 0)}`;

/** Several contents can share a size and a time. A backup most likely holds the one that was saved nearest to it. */
function nearestAlike(backup: SourcedVersion, read: readonly SourcedVersion[]): SourcedVersion | undefined {
  const distance = ({ source, taken }: SourcedVersion): number =>
    source === 'live' ? Number.MAX_SAFE_INTEGER : Math.abs(taken - backup.taken);
  return read
    .filter((other) => other.type === 'file' && sizeAndTimeKey(other) === sizeAndTimeKey(backup))
    .toSorted((a, b) => distance(a) - distance(b))[0];
}

/**
 * These lines add what the rows of {@link oneVersionPerContent} cannot say: where size and time are the same, but
 * nobody has read the content.
 */
export function notComparedLines(
  versions: readonly SourcedVersion[],
  rows: readonly (readonly [SourcedVersion, string])[],
): readonly string[] {
  const shown = rows.map(([version]) => version).filter(({ type }) => type === 'file');
  const folded = versions.filter((backup) => isGuessed(backup) && !shown.includes(backup));
  const isAmbiguous = (version: SourcedVersion): boolean =>
    shown.some(
      (other) =>
        other !== version && sizeAndTimeKey(other) === sizeAndTimeKey(version) && !(version.sha256 && other.sha256),
    );
  const ambiguous = rows.filter(([version, label]) => label !== '' && shown.includes(version) && isAmbiguous(version));
  const lines: string[] = [];
  if (ambiguous.length > 0)
    lines.push(`Same size and time, content not compared: ${ambiguous.map((row) => shownLabel(...row)).join(', ')}`);
  if (folded.length > 0)
    lines.push(`${countOf(folded.length, 'backup')} matched by size and time only; the content may differ.`);
  return lines;
}

/**
 * Picks the indexes of at most `limit` versions. Those that are like both their neighbours are dropped first, from the
 * oldest on, and `alike` counts them. After that the oldest are dropped.
 */
export function thinOutVersions(
  labels: readonly string[],
  limit: number,
): { readonly kept: readonly number[]; readonly alike: number } {
  const rows = labels.map((label, index) => ({ label, index }));
  let alike = 0;
  for (let at = rows.length - 2; at > 0 && rows.length > limit; at -= 1) {
    const [newer, label, older] = rows.slice(at - 1, at + 2).map((row) => row.label);
    if (!label || newer !== label || older !== label) continue;
    rows.splice(at, 1);
    alike += 1;
  }
  return { kept: rows.slice(0, limit).map(({ index }) => index), alike };
}

/** A card lists so many versions, and only counts the rest. */
const MAX_LISTED = 24;

/** Gives the rows of `file versions`. `from:` looks a label up in the same rows, so that both mean one version. */
export function listVersions(versions: readonly SourcedVersion[]) {
  const labelled = withLabels(versions, labelContents(versions));
  const shown = labelled.map((row) => shownLabel(...row));
  const { kept, alike } = thinOutVersions(shown, MAX_LISTED);
  const listed = labelled.filter((_, index) => kept.includes(index));
  const [sources, labels] = [listed.map(([version]) => version), listed.map(([, label]) => label)];
  const perContent = oneVersionPerContent(sources, labels);
  return { labelled, kept, alike, listed, perContent, rows: withSourceLabels(perContent) };
}

/** Gives `older 1 (by-hand)` where a label was typed. Labels move on as the file changes, so the source is named too. */
export const withTypedLabel = (name: string, typed = name): string =>
  typed !== name && readVersionLabel(typed) ? `${readVersionLabel(typed) ?? typed} (${name})` : name;

export type Row = readonly [SourcedVersion, string];

export const isUnopened = ({ type }: SourcedVersion): boolean => type === 'unopened';

/** So many unopened snapshots get a row, and as many backups. The details name the others. */
const MAX_UNOPENED_ROWS = 4;

/** Labels folders and what is not opened as `backup 1` or `snapshot 1`, so that a button can name it. */
function withSourceLabels(rows: readonly Row[]): readonly Row[] {
  const counts = new Map<string, number>();
  const hasLasting =
    rows.some(([{ source }]) => source === 'live') &&
    rows.some(([{ source, kind }]) => source !== 'live' && kind !== 'replication');
  return rows.flatMap(([version, label]): Row[] => {
    if (version.source === 'live') return [[version, 'current']];
    // Replication deletes its snapshots within minutes. Only a deleted folder, or one without other versions, needs them.
    if (version.type === 'directory' && version.kind === 'replication') return hasLasting ? [] : [[version, label]];
    if (version.type !== 'directory' && !isUnopened(version)) return [[version, label]];
    const number = (counts.get(version.source) ?? 0) + 1;
    counts.set(version.source, number);
    return isUnopened(version) && number > MAX_UNOPENED_ROWS ? [] : [[version, `${version.source} ${number}`]];
  });
}
