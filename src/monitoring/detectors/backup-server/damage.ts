import { z } from 'zod';
import { maybe, num } from '../../../core/pve/answers/fields.ts';
import { name, rows, text } from '../read.ts';
import type { Damage } from './memory.ts';
import { readSnapshot, snapshotName } from './snapshots.ts';

/**
 * Damaged backups, each until it has passed a verification or is gone. A later run that ends well proves neither: it
 * skips every backup that was verified before, also one that failed (PBS 3.2).
 */

export const noDamage = (): Damage => ({ backups: [], unnamed: [], searched: [], later: [], passed: [], gone: [] });

export const isOver = ({ backups, unnamed }: Damage): boolean => backups.length + unnamed.length === 0;

const UNNAMED_KEPT = 20;

/** What one run found. Without names, the datastore is searched for backups that failed. */
export function found(damage: Damage, run: string, names: readonly string[]): void {
  const others = damage.unnamed.filter((one) => one !== run);
  damage.unnamed = names.length > 0 ? others : [...others, run].slice(-UNNAMED_KEPT);
  if (names.length === 0) damage.searched = [];
  add(damage, names);
}

function add(damage: Damage, names: readonly string[]): void {
  const known = new Set(damage.backups);
  const fresh = [...new Set(names)].filter((one) => !known.has(one));
  if (known.size > 0) damage.later = [...damage.later, ...fresh];
  damage.backups = [...damage.backups, ...fresh];
  const damaged = new Set(damage.backups);
  damage.passed = damage.passed.filter((one) => !damaged.has(one));
}

export function settle(damage: Damage, how: 'passed' | 'gone', isSo: (backup: string) => boolean): void {
  damage[how] = [...damage[how], ...damage.backups.filter(isSo)];
  damage.backups = damage.backups.filter((one) => !isSo(one));
  damage.later = damage.later.filter((one) => !isSo(one));
}

/** The last second that a date can be written for with four digits. */
const LATEST = 253_402_300_799;

const snapshotRow = z.object({
  'backup-type': name,
  'backup-id': z.union([name, z.number().transform(String)]),
  'backup-time': num.refine((time) => time >= 0 && time <= LATEST),
  verification: maybe(z.object({ state: text })),
});

/** A list of snapshots, which has one namespace, and perhaps only one group of it. */
export function seeSnapshots(
  damage: Damage,
  query: URLSearchParams,
  data: readonly unknown[],
  namespaces: readonly string[],
): void {
  const [namespace, type, id] = [query.get('ns') ?? '', query.get('backup-type'), query.get('backup-id')];
  const listed = rows(snapshotRow, data);
  const states = new Map(
    listed.map((row) => [
      snapshotName({ namespace, type: row['backup-type'], id: row['backup-id'] }, row['backup-time']),
      row.verification?.state,
    ]),
  );
  settle(damage, 'passed', (backup) => states.get(backup) === 'ok');
  const failed = [...states.keys()].filter((backup) => states.get(backup) === 'failed' && readSnapshot(backup));
  if (damage.unnamed.length > 0) add(damage, failed);
  // A row that cannot be read may be the very one.
  if (listed.length < data.length) return;
  settle(damage, 'gone', (backup) => {
    const one = readSnapshot(backup)!;
    const belongs = one.namespace === namespace && (type ?? one.type) === one.type && (id ?? one.id) === one.id;
    return belongs && !states.has(backup);
  });
  if (damage.unnamed.length === 0 || type !== null || id !== null) return;
  damage.searched = [...new Set([...damage.searched, namespace])];
  if (namespaces.length > 0 && namespaces.every((one) => damage.searched.includes(one))) damage.unnamed = [];
}

/** For more groups of a namespace than these, one list of all is cheaper. */
const GROUPS = 5;

/** The lists that show how it stands, each below `/admin/datastore/NAME/`. */
export function listsOf({ backups, unnamed, searched }: Damage, namespaces: readonly string[] = []): string[] {
  const byNamespace = Map.groupBy(
    backups.map((backup) => readSnapshot(backup)!),
    ({ namespace }) => namespace,
  );
  const list = (ns: string, more: Record<string, string> = {}) =>
    `snapshots?${new URLSearchParams({ ...(ns ? { ns } : {}), ...more }).toString()}`.replace(/\?$/, '');
  const named = [...byNamespace].flatMap(([ns, all]) => {
    const groups = new Set(all.map(({ type, id }) => list(ns, { 'backup-type': type, 'backup-id': id })));
    return groups.size > GROUPS ? [list(ns)] : [...groups];
  });
  const search = unnamed.length > 0 ? namespaces.filter((ns) => !searched.includes(ns)).map((ns) => list(ns)) : [];
  const needsNamespaces = unnamed.length > 0 || [...byNamespace.keys()].some(Boolean);
  return [...(needsNamespaces ? ['namespace'] : []), ...search, ...named];
}
