import type { DowntimeClaim } from '../../../core/chat/claims.ts';
import type { HaMove } from './memory.ts';

/** A downtime is an upper bound: it lasts from the last proof that a guest ran to the first proof that it runs again. */

export function downtimeOf({
  startedAt,
  ranUntil = startedAt,
  endedAt,
}: Partial<Pick<HaMove, 'startedAt' | 'ranUntil' | 'endedAt'>>): number | undefined {
  return endedAt === undefined || ranUntil === undefined ? undefined : Math.max(0, endedAt - ranUntil);
}

export const downtimeClaim = (vmid: number, seconds: number): DowntimeClaim => ({
  kind: 'downtime',
  vmid,
  seconds,
  is: 'at-most',
});
