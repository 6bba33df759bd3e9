import { type PlannedStep, RUN_MARKER } from '../plans/plan.ts';
import type { GuestRef } from '../pve/guest-label.ts';
import { createSnapshotStep, deleteSnapshotStep, snapshotGoneProbe } from './snapshots.ts';

/** Makes a snapshot for these steps. It is deleted again however the run ends. */
export function withTemporarySnapshot(guest: GuestRef, name: string, steps: readonly PlannedStep[]): PlannedStep[] {
  const probe = snapshotGoneProbe(guest, name, RUN_MARKER);
  return [
    { ...createSnapshotStep(guest, name, 'Temporary'), temporary: true },
    ...steps,
    { ...deleteSnapshotStep(guest, name, 0), probe, repeat: 'refused', goesWith: 'snapshot' },
  ];
}
