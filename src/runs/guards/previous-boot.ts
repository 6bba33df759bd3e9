import { MINUTE } from '../../core/basics/time-units.ts';
import type { Plan, PlannedStep } from '../../core/plans/plan.ts';
import { BOOT_WAIT_BEFORE_NEXT_MINUTES, rebootAwaitedBy } from '../../core/plans/power-results.ts';

/**
 * Proxmox also calls a VM running whose kernel has panicked at boot. So the guest whose first step is `first` waits for
 * the agent of the VM before it, or a bad patch would take all of them down.
 */
export function gateOfPreviousBoot({ steps }: Pick<Plan, 'steps'>, first: number): PlannedStep['gate'] {
  const previous = steps[first - 1];
  const vm = previous && rebootAwaitedBy(previous);
  return vm && { probes: [{ kind: 'vm-booted', ...vm }], seconds: BOOT_WAIT_BEFORE_NEXT_MINUTES * MINUTE };
}
