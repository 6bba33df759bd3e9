import { MINUTE } from '../basics/time-units.ts';
import type { GuestHistory, GuestRun } from './history.ts';

/** Decides which of two twins has the older data: the one that was down when the other started. */

export type StaleTwin = 'here' | 'there';
type Runs = Readonly<Pick<GuestHistory, 'runs' | 'runsSince'>>;

/** Of a start that was noticed later than this, nobody knows whether people could reach the other twin. */
const NOTICED_WITHIN = 15 * MINUTE;

const OTHER = { here: 'there', there: 'here' } as const;

/** Judges as of `at`, in epoch seconds. The result is undefined where both may have data that the other lacks. */
export function findStaleTwin(here: Runs, there: Runs, at = Infinity): StaleTwin | undefined {
  const twins = { here, there };
  const knownSince = Math.max(here.runsSince ?? 0, there.runsSince ?? 0);
  const starts = (['here', 'there'] as const)
    .flatMap((twin) => twins[twin].runs.map((run) => ({ twin, run })))
    .filter(({ run }) => run.seenAt <= at && run.from >= knownSince)
    .sort((a, b) => a.run.seenAt - b.run.seenAt);
  let lead: { readonly twin: StaleTwin; readonly since: number } | undefined;
  // Such a twin has missed the other's work. A start does not bring that back; only a restore does.
  const overtaken = new Set<StaleTwin>();
  for (const { twin, run } of starts) {
    const other = OTHER[twin];
    if (run.isFirst) overtaken.delete(twin);
    const kind = kindOfStart(run, twins[other].runs);
    const hasRunOn = kind === 'resumed' && lead?.twin === other && lead.since > run.from;
    if (hasRunOn || kind === 'unobserved' || (kind === 'alone' && overtaken.has(twin))) {
      overtaken.add(twin).add(other);
      lead = undefined;
    } else if (kind === 'alone' && lead?.twin !== twin) {
      // The takeover may be among the runs that were dropped.
      if (lead || knownSince > 0) overtaken.add(other);
      lead = { twin, since: run.from };
    }
  }
  return lead && OTHER[lead.twin];
}

function kindOfStart(run: GuestRun, otherRuns: readonly GuestRun[]) {
  if (run.wasUnseen) return 'resumed';
  const overlapping = otherRuns.filter(
    ({ from, seenAt, wasUnseen, until = Infinity }) => (wasUnseen ? seenAt : from) <= run.seenAt && until >= run.from,
  );
  if (overlapping.length === 0) return 'alone';
  if (!run.isFirst) return 'beside';
  if (run.seenAt - run.from > NOTICED_WITHIN) return 'unobserved';
  // A host may boot between the start of a restored guest and the poll that shows it.
  return overlapping.every(({ from }) => from > run.from) ? 'alone' : 'beside';
}
