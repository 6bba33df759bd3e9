import type { Snapshot } from '../../../src/core/cluster/cluster.ts';
import { snapshotMadeBy } from '../../guest/snapshots.ts';
import { scheduledClassOf } from '../schedule/retention.ts';

export function describeSnapshotMaker(snapshot: Snapshot): string {
  const kind = scheduledClassOf(snapshot);
  return kind ? `schedule, ${kind}` : snapshotMadeBy(snapshot);
}
