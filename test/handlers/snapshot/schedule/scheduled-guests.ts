import { scheduledSnapshotName, scheduledSnapshotNote } from '../../../../handlers/snapshot/schedule/retention.ts';
import type { Snapshot } from '../../../../src/core/cluster/cluster.ts';
import type { SnapshotClass } from '../../../../src/core/site/house-rules.ts';
import { defaults } from '../../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

export const PARIS = 'Europe/Paris';
export const HOUR = 3600;

export function scheduledSnapshot(kind: SnapshotClass, time: number, more: Partial<Snapshot> = {}): Snapshot {
  const name = scheduledSnapshotName(kind, time);
  return {
    name,
    at: time,
    description: `${scheduledSnapshotNote(kind)}\nbascule:r-1`,
    usable: true,
    memory: false,
    ...more,
  };
}

export const everyone = { ...defaults, snapshots: [{ vmids: [], tags: ['many'], keep: { hourly: 36 * HOUR } }] };
/** So many containers that a rule names. */
export function withScheduledGuests(count: number): FakeWorld {
  const world = fourNodes();
  world.jobs = [];
  world.guests = Array.from({ length: count }, (_, n) => ({
    vmid: 300 + n,
    name: `ct${n}`,
    node: 'ovh2',
    status: 'running' as const,
    tags: ['many'],
    networks: [],
  }));
  return world;
}
