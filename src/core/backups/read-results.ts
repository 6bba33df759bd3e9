import { z } from 'zod';
import { cachePerObject } from '../basics/cache-per-object.ts';
import { toSeconds } from '../basics/time-units.ts';
import type { Store } from '../store/store.ts';
import { KeyedQueue } from '../waiting/keyed-queue.ts';
import type { ReadResult } from './backups.ts';

/** Remembers whether a backup could be read in full. A result outlives its request, and the backup itself. */

const StoredResult = z.object({
  volid: z.string(),
  passed: z.boolean(),
  at: z.number(),
  isUndated: z.boolean().optional(),
  isVerification: z.boolean().optional(),
});

/** Gives `pbs:backup/ct/101`. An archive file shares nothing with others, and has no group. */
export const backupGroupOf = (volid: string): string | undefined => /^[^:]+:backup\/(?:ct|vm)\/\d+/.exec(volid)?.[0];

/** A Backup Server names each backup by its time. */
export const timeInVolid = (volid: string): number => toSeconds(Date.parse(volid.slice(volid.lastIndexOf('/') + 1)));

export const failedVolids = (results: readonly ReadResult[] = []): string[] =>
  results.filter(({ passed }) => !passed).map(({ volid }) => volid);

const groupKey = ({ volid }: { volid: string }): string => backupGroupOf(volid) ?? volid;
const byGroup = cachePerObject((results: readonly ReadResult[]) => Map.groupBy(results, groupKey));

/** Picks the results of these backups, and of all that share chunks with them. */
export const resultsAbout = (backups: readonly { volid: string }[], results: readonly ReadResult[]): ReadResult[] =>
  [...new Set(backups.map(groupKey))].flatMap((group) => byGroup(results).get(group) ?? []);

/** A pass after a failure matters, unless a backup that was made in between has passed too. */
export function mayEndDoubt(pass: ReadResult, results: readonly ReadResult[]): boolean {
  const related = resultsAbout([pass], results);
  const hasPassedBetween = (from: number, to: number) =>
    related.some(({ volid, passed }) => passed && timeInVolid(volid) > from && timeInVolid(volid) < to);
  // One verification reads several backups, and gives them all its time.
  const precedes = ({ at, isVerification }: ReadResult) => (isVerification ? at <= pass.at : at < pass.at);
  return related.some((one) => !one.passed && precedes(one) && !hasPassedBetween(one.at, timeInVolid(pass.volid)));
}

export type ReadResultParts = {
  readonly store: Pick<Store, 'setting' | 'saveSetting'>;
  readonly clock: { now(): number };
};

export async function loadReadResults(
  { store, clock }: ReadResultParts,
  cluster: string,
): Promise<readonly ReadResult[]> {
  const load = async (name: string): Promise<unknown> =>
    JSON.parse((await store.setting(`${name}/${cluster}`)) ?? '[]');
  const failed = z.array(z.string()).parse(await load('unpack-failures'));
  const results = z.array(StoredResult).parse(await load('read-results'));
  const undated = failed.filter((volid) => !results.some((result) => result.volid === volid));
  for (const volid of undated) results.push({ volid, passed: false, at: toSeconds(clock.now()), isUndated: true });
  if (undated.length > 0) await store.saveSetting(`read-results/${cluster}`, JSON.stringify(results));
  return results;
}

const queueOf = cachePerObject((_store: object) => new KeyedQueue());

/** Runs and monitoring rewrite the same list, so they take turns. */
export const saveReadResults = (parts: ReadResultParts, cluster: string, added: readonly ReadResult[]): Promise<void> =>
  queueOf(parts.store).run(cluster, () => addResults(parts, cluster, added));

const MAX_REMEMBERED = 1000;

/** Each backup keeps its last result. New passes push out neither a failure nor the passes that end its doubt. */
async function addResults(parts: ReadResultParts, cluster: string, added: readonly ReadResult[]): Promise<void> {
  const byTime = [...(await loadReadResults(parts, cluster)), ...added].sort((a, b) => a.at - b.at);
  const lastOf = new Map(byTime.map((result) => [result.volid, result]));
  const all = byTime.filter((result) => lastOf.get(result.volid) === result);
  const failures = all.filter(({ passed }) => !passed);
  const recent = new Set([...all.slice(-MAX_REMEMBERED), ...failures.slice(-MAX_REMEMBERED)]);
  const kept = all.filter((result) => recent.has(result) || (result.passed && mayEndDoubt(result, all)));
  await parts.store.saveSetting(`read-results/${cluster}`, JSON.stringify(kept));
  // After a downgrade, only this list is read.
  await parts.store.saveSetting(`unpack-failures/${cluster}`, JSON.stringify(failedVolids(kept)));
}
