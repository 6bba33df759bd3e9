import { MINUTE } from '../core/basics/time-units.ts';
import { UNLIMITED_SIZE } from '../core/changes/planned-sizes.ts';
import { isRecordWrite, type Plan } from '../core/plans/plan.ts';

/**
 * Says for how many minutes a plan gives SSH access, so that a site can cap that. It goes by what the steps record, and
 * access with no end is longer than any.
 */
export function accessMinutesOf({ risks, steps = [] }: Pick<Plan, 'risks'> & Partial<Pick<Plan, 'steps'>>): number {
  if (risks.some(({ code }) => code === 'no-expiry')) return UNLIMITED_SIZE;
  const recorded = JSON.stringify(steps.map(({ call }) => call).filter(isRecordWrite));
  const limits = [...recorded.matchAll(/"until":"\{until:(\d+)\}"/g)].map(([, seconds]) => Number(seconds));
  return Math.ceil(Math.max(0, ...limits, ...steps.map(({ fixedAccess }) => fixedAccess?.seconds ?? 0)) / MINUTE);
}
