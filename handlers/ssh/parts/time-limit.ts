import type { Moment } from '../../../src/core/card.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { span } from '../../../src/core/text/format.ts';
import { toMs } from '../../../src/core/time-units.ts';
import { endsAt } from '../../parts/time-limits.ts';

/** Says when access ends that lasts so many seconds from the approval of a run. */
export function describeTimeLimit(seconds: number, { approvedAt }: RunRecord, zone: string): string | Moment {
  if (approvedAt === undefined) return `${span(seconds)} after the approval`;
  return endsAt(approvedAt + toMs(seconds), zone);
}
