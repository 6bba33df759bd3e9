import type { NewsKind, Severity } from '../../../../core/news.ts';
import { count, sentence } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { hasFailed, hasGrown, isOffline, isOut, nameOf, type PoolDisk } from './disks.ts';
import { type Labels, labelOf } from './labels.ts';
import { isResilvering } from './status.ts';

/** What the state of a pool means and asks for, in the same words for its alert and for `system show`. */

export interface PoolState {
  readonly node: string;
  readonly name: string;
  readonly health: string;
  readonly scan: string;
  /** Only those that are not well. */
  readonly disks: readonly PoolDisk[];
}

export interface Finding {
  /** For a row of a table. */
  readonly word: string;
  readonly kind: NewsKind;
  readonly severity: Severity;
  readonly title: string;
  readonly says: string;
  readonly next: string;
}

const LESS_PROTECTED = 'The pool works, but is less protected if another disk fails.';
export const WAIT = 'wait for the resilver, and pull no other disk until it ends.';
/** Mail, list and tree tell of one failure in turn. Their next steps begin alike, so that people are notified once. */
const CHECK = 'check cable and SMART values';
const REPLACE = `${CHECK}, and replace what is broken.`;

const shownName = (disk: PoolDisk): string => disk.id ?? nameOf(disk);
const namesOf = (disks: readonly PoolDisk[]): string => someOf([...new Set(disks.map(shownName))], 3) || 'one disk';
const inPool = ({ name, node }: PoolState, disks: readonly PoolDisk[]) =>
  `${namesOf(disks)} in pool ${name} on ${node}`;

export const isUsable = (health: string): boolean => health === 'ONLINE' || health === 'DEGRADED';

const holdsData = ({ role = 'data' }: PoolDisk): boolean => role === 'data';

/** The pool is DEGRADED, and no disk is known that explains it. */
export const isUnexplained = ({ health, disks }: PoolState): boolean =>
  health === 'DEGRADED' && !disks.some((disk) => isOut(disk) && (holdsData(disk) || disk.role === 'log'));

/** The gravest thing about the pool and its disks. Damaged data is a finding of its own. */
export function findingOf(pool: PoolState): Finding | undefined {
  const { health, disks } = pool;
  if (!isUsable(health)) return unusable(pool);
  if (isUnexplained(pool)) return unexplained(pool);
  const missing = disks.filter((disk) => holdsData(disk) && isOut(disk) && !disk.isRelieved);
  if (missing.some(hasFailed)) return failed(pool, missing.filter(hasFailed));
  const erring = disks.filter((disk) => disk.hasErrors && !isOut(disk));
  if (erring.some(hasGrown)) return withErrors(pool, erring);
  if (missing.length > 0) return offline(pool, missing);
  const relieved = disks.filter((disk) => holdsData(disk) && isOut(disk));
  if (relieved.length > 0) return takenOver(pool, relieved);
  const helpers = disks.filter(isOut);
  if (helpers.length > 0) return helperIsOut(pool, helpers);
  if (erring.length > 0) return withErrors(pool, erring);
  return disks.length > 0 ? takenOver(pool, disks) : undefined;
}

function unusable({ name, node, health }: PoolState): Finding {
  const common = {
    word: health,
    kind: 'zfs-degraded',
    severity: 'critical',
    title: `ZFS pool ${health}: ${name} on ${node}`,
  } as const;
  if (health !== 'SUSPENDED')
    return { ...common, says: 'Its data cannot be used.', next: `run zpool status -v ${name} on ${node}.` };
  return {
    ...common,
    says: 'ZFS cannot reach its disks, and has stopped all reading and writing. Guests on it stand still.',
    next: `reconnect the disks, then run zpool clear ${name} on ${node}.`,
  };
}

function unexplained({ name, node, scan }: PoolState): Finding {
  return {
    word: 'DEGRADED',
    kind: 'zfs-degraded',
    severity: 'error',
    title: `ZFS pool DEGRADED: ${name} on ${node}`,
    says: 'The pool works, but one of its disks does not.',
    next: isResilvering(scan) ? WAIT : `${CHECK} of the disk that zpool status ${name} names on ${node}.`,
  };
}

function failed(pool: PoolState, disks: readonly PoolDisk[]): Finding {
  const { name, node, health, scan } = pool;
  const isRoleKnown = disks.some(({ role }) => role !== undefined);
  return {
    word: 'DEGRADED',
    kind: 'zfs-degraded',
    severity: 'error',
    title:
      health === 'DEGRADED'
        ? `ZFS pool DEGRADED: ${name} on ${node}, ${namesOf(disks)} failed`
        : `ZFS disk ${disks.at(-1)!.state}: ${inPool(pool, disks)}`,
    says: isRoleKnown ? LESS_PROTECTED : 'Unless it is a cache, log or spare disk, the pool is less protected now.',
    next: isResilvering(scan) ? WAIT : REPLACE,
  };
}

const backOnline = ({ name, node }: PoolState, { path }: PoolDisk) =>
  `when the work on it is done, run zpool online ${name} ${path} on ${node}.`;

function offline(pool: PoolState, disks: readonly PoolDisk[]): Finding {
  return {
    word: 'disk OFFLINE',
    kind: 'zfs-degraded',
    severity: 'warning',
    title: `ZFS disk taken OFFLINE: ${inPool(pool, disks)}`,
    says: `Somebody took it offline. ${LESS_PROTECTED}`,
    next: isResilvering(pool.scan) ? WAIT : backOnline(pool, disks[0]!),
  };
}

function takenOver(pool: PoolState, disks: readonly PoolDisk[]): Finding {
  const { name, node, health, scan } = pool;
  const { relief, isRelieved, path } = disks[0]!;
  const common = { kind: 'zfs-degraded', severity: 'warning' } as const;
  const called = health === 'DEGRADED' ? ' ZFS calls it DEGRADED until the old disk has left it.' : '';
  const says = isRelieved ? `The pool has all its copies.${called}` : 'The pool works.';
  if (relief === 'replacing')
    return {
      ...common,
      word: 'disk replaced',
      title: `ZFS disk REPLACED: ${inPool(pool, disks)}`,
      says,
      next: `if zpool status ${name} on ${node} still lists the old disk, run zpool detach ${name} ${path}.`,
    };
  return {
    ...common,
    word: 'spare IN USE',
    title: `ZFS spare has taken over from ${inPool(pool, disks)}`,
    says,
    next: isResilvering(scan)
      ? WAIT
      : `replace the old disk, or keep the spare in its place: zpool detach ${name} ${path} on ${node}.`,
  };
}

/** The gravest first. */
const WITHOUT = [
  ['log', 'The data disks are not affected. Synchronous writes may be slower.'],
  ['spare', 'No data is at risk, but this spare cannot take over when a disk fails.'],
  ['cache', 'No data is at risk: a cache holds only copies. Reads may be slower.'],
] as const;

function helperIsOut(pool: PoolState, out: readonly PoolDisk[]): Finding {
  const [role, says] = WITHOUT.find(([one]) => out.some((disk) => disk.role === one))!;
  const disks = out.filter((disk) => disk.role === role);
  const { state } = disks.find(hasFailed) ?? disks[0]!;
  return {
    word: `${role} ${state}`,
    kind: 'zfs-degraded',
    severity: 'warning',
    title: `ZFS ${role} disk ${state}: ${inPool(pool, disks)}`,
    says,
    next: out.every(isOffline) ? backOnline(pool, disks[0]!) : REPLACE,
  };
}

function withErrors({ name, node }: PoolState, disks: readonly PoolDisk[]): Finding {
  const isGrowing = disks.some(hasGrown);
  const where = `on ${node}: ${namesOf(disks)} in ZFS pool ${name}`;
  return {
    word: 'with ERRORS',
    kind: 'drive-trouble',
    severity: isGrowing ? 'error' : 'warning',
    title: isGrowing ? `Disk errors GROW ${where}` : `Disk ERRORS ${where}`,
    says: 'The pool works, but a disk or its cable may be failing.',
    next: isGrowing
      ? 'replace the disk, unless its cable is the cause.'
      : `${CHECK}. If they are fine, run zpool clear ${name} on ${node}.`,
  };
}

/** `errors`: undefined where a mail did not count them. */
export function damageOf({ name, node }: Pick<PoolState, 'name' | 'node'>, errors: number | undefined): Finding {
  return {
    word: 'DAMAGED',
    kind: 'zfs-degraded',
    severity: 'critical',
    title: `ZFS data DAMAGED: ${name} on ${node}${errors ? `, ${count(errors, 'error')}` : ''}`,
    says: 'Files or disks on it are broken. Backups and replication of their guests fail until that is mended.',
    next: `run zpool status -v ${name} on ${node}, restore what it names from an older backup, and scrub the pool.`,
  };
}

/** What is wrong with a disk, by a name that changes only when something else is. */
export function partOf(disk: PoolDisk): string {
  if (hasFailed(disk)) return nameOf(disk);
  return `${nameOf(disk)} ${isOffline(disk) ? 'offline' : 'errors'}`;
}

function conditionOf(disk: PoolDisk): string {
  if (isOut(disk)) return `is ${disk.state}`;
  const kinds = Object.entries(disk.counted ?? {}).filter(([, errors]) => errors > 0);
  const said = kinds.map(([kind, errors]) => count(errors, `${kind} error`)).join(', ');
  const spare = disk.relief === 'spare' ? [disk.isRelieved ? 'a spare has taken over' : 'a spare is taking over'] : [];
  return [disk.hasErrors ? `has ${said || 'errors'}` : 'is ONLINE', ...spare].join(', and ');
}

const MOST_LINES = 6;

/** A line for each disk that is not well, unless the title says as much. */
export function diskLines({ node, disks }: PoolState, labels: Labels, at: number): string[] {
  const lines = disks.flatMap((disk) => {
    const label = labelOf(labels[node], disk, at);
    if (disks.length === 1 && !label && !disk.counted) return [];
    const what = disk.role && disk.role !== 'data' ? `${disk.role} disk` : 'disk';
    return `${sentence(what)} ${shownName(disk)} ${conditionOf(disk)}${label ? `: ${label}` : ''}.`;
  });
  const more = lines.length - MOST_LINES;
  return more > 0 ? [...lines.slice(0, MOST_LINES), `… and ${more} more.`] : lines;
}
