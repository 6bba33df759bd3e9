import { type PlanPart, partOfStep, partsOfPlan } from '../changes/parts.ts';
import type { StoredStep } from '../store/store.ts';
import { nodeMaintenanceLock } from './lock-names.ts';
import type { Plan } from './plan.ts';

/** Whether the plan updates, empties, reboots or returns nodes. A cluster has one such run at a time. */
export const isNodeMaintenance = ({ cluster, locks }: Plan): boolean => locks.includes(nodeMaintenanceLock(cluster));

/** The locks by which the plan can hold up a snapshot or a change of access. Node maintenance lets those pass. */
export const strictLocks = (plan: Plan): readonly string[] => (isNodeMaintenance(plan) ? [] : plan.locks);

/** Whether the run makes a last backup with its first step, and may then wait for hours until that is verified. */
export const awaitsLastBackup = ({ steps }: Pick<Plan, 'steps'>): boolean =>
  steps.some(({ gate }) => gate?.probes.some(({ kind }) => kind === 'last-backup-kept'));

/** Reads from the journal which part a run works on, or comes to next. */
export function currentPart(plan: Plan, rows: readonly StoredStep[]): PlanPart | undefined {
  const begun = rows.filter(({ n, name, state }) => state !== 'pending' && plan.steps[n]?.name === name);
  const open = begun.findLast(({ state }) => state === 'intent' || state === 'in-doubt');
  return partOfStep(partsOfPlan(plan), open?.n ?? Math.max(-1, ...begun.map(({ n }) => n)) + 1);
}
