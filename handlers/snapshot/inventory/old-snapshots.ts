import type { Snapshot } from '../../../src/core/cluster/cluster.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { endOfSnapshot } from '../../../src/core/pve/snapshot-end.ts';
import { AUTOSNAP_NAME } from '../../guest/snapshots.ts';
import { findRequestNeeding } from '../ends/needed.ts';
import { scheduledClassOf } from '../schedule/retention.ts';

/** `older` and `now` are seconds. A snapshot without a time may be of any age, so it counts as old. */
export const isOlderThan = ({ at }: Snapshot, older: number, now: number): boolean => now - at > older;

/**
 * `snapshot delete older:` takes only what people have made and forgotten. This says why it leaves a snapshot, in words
 * that follow a count. `users` are the open requests that may need one.
 */
export function whySpared(vmid: number, snapshot: Snapshot, users: readonly RequestRecord[]): string | undefined {
  if (!snapshot.usable) return 'incomplete';
  if (snapshot.at <= 0) return 'of unknown age';
  if (scheduledClassOf(snapshot) || AUTOSNAP_NAME.test(snapshot.name)) return 'made by a schedule';
  if (snapshot.name === 'vzdump') return 'made by a backup';
  if (endOfSnapshot(snapshot) !== undefined) return 'with an end';
  return findRequestNeeding({ vmid, name: snapshot.name }, users) ? 'needed by an open request' : undefined;
}

/** The text reads `3 made by a schedule, 1 with an end`. */
export function countReasons(reasons: readonly string[]): string {
  return [...Map.groupBy(reasons, (why) => why)].map(([why, same]) => `${same.length} ${why}`).join(', ');
}
