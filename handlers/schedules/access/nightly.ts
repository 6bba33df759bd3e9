import { isDeepStrictEqual } from 'node:util';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { isGrantActive } from '../../ssh/github/key-changes.ts';
import { type AccessFinding, toKnownFinding } from '../../ssh/grants/compare.ts';

/** Decides which findings of the nightly check count, which are posted, and which are remembered. */

type KnownFinding = ReturnType<typeof toKnownFinding>;

export interface SortedFindings {
  readonly news: readonly AccessFinding[];
  /** How many were reported before, and were found again. */
  readonly older: number;
  readonly known: KnownFinding[];
}

/** `skipped` has the places that could not be checked. */
export function sortFindings(
  all: readonly AccessFinding[],
  reported: readonly KnownFinding[],
  skipped: ReadonlySet<string>,
  now: number,
): SortedFindings {
  // What has ended, and an account that differs from its grant, are the loop's. It goes by the sightings of these reads.
  const findings = all
    .filter(({ grant }) => !grant || isGrantActive(grant, now))
    .filter(({ user, kind }) => user === undefined || kind === 'foreign');
  // What could not be checked this time is neither reported again nor forgotten.
  const kept = reported.filter(({ place }) => skipped.has(place));
  const known = [...new Map([...kept, ...findings.map(toKnownFinding)].map((found) => [found.id, found])).values()];
  const ids = new Set(reported.map(({ id }) => id));
  const news = findings.filter(({ id }) => !ids.has(id));
  return { news, older: findings.length - news.length, known };
}

interface GrantsAndLocks {
  readonly grants: ReadonlyMap<number, readonly Grant[]>;
  isBusy(vmid: number): boolean;
}

/** The check takes long. Where a run began meanwhile, its new keys were compared with the old records. */
export const hasChangedMeanwhile = (vmid: number, before: GrantsAndLocks, after: GrantsAndLocks): boolean =>
  after.isBusy(vmid) || !isDeepStrictEqual(before.grants.get(vmid), after.grants.get(vmid));
