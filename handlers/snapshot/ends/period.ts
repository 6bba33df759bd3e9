import { toMs } from '../../../src/core/basics/time-units.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { parseStamp } from '../../../src/core/plans/placeholders.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { formatDateSeenFrom } from '../../../src/core/text/format.ts';
import { type Period, type PeriodOptions, readPeriod } from '../../options/period.ts';

/** A plan has these only if its snapshot gets an end: `until` if that was typed, and otherwise `seconds`. */
export type EndIntent = { readonly seconds?: number; readonly until?: string; readonly zone?: string };

/** Returns undefined if the snapshot is to have no end, as with `for:never`. */
export function readSnapshotPeriod(wanted: PeriodOptions, context: PlanContext<EndIntent>): Period | undefined {
  const period = readPeriod(wanted, { ...context, approvedEnd: context.previous?.intent.until });
  return period && Number.isFinite(period.seconds) ? period : undefined;
}

export function endIntentOf(period: Period | undefined, zone: string): EndIntent {
  if (!period) return {};
  return period.until ? { until: period.until, zone } : { seconds: period.seconds, zone };
}

/** Returns epoch milliseconds. A length of time counts from the approval. */
export function plannedEnd({ seconds, until }: EndIntent, { approvedAt }: RunRecord): number | undefined {
  if (until !== undefined) return parseStamp(until);
  return seconds === undefined || approvedAt === undefined ? undefined : approvedAt + toMs(seconds);
}

export function describePlannedEnd(intent: EndIntent, run: RunRecord): string {
  const end = plannedEnd(intent, run);
  if (intent.zone === undefined) return 'It stays until somebody deletes it.';
  return `Bascule deletes it after ${end === undefined ? 'its end' : formatDateSeenFrom(end, run.approvedAt ?? end, intent.zone)}.`;
}
