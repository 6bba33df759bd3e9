import type { GuestDetail } from '../../../src/core/cluster.ts';
import type { PlannedStep } from '../../../src/core/plan.ts';
import { shutdownStep, startStep } from '../../operations/guest-power-steps.ts';

/** Shuts the guest down for these steps. It is started again however the run ends. */
export function whileShutDown(
  guest: GuestDetail,
  steps: readonly PlannedStep[],
  seconds: number,
): readonly PlannedStep[] {
  const start = startStep(guest);
  const { call, probe, says, settle } = start;
  return [
    { ...shutdownStep(guest, seconds), undo: [{ says, call, probe, settle, needsMarker: false }], temporary: true },
    ...steps,
    { ...start, goesWith: 'shutdown' },
  ];
}
