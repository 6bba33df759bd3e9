import type { PlannedStep } from '../../core/plans/plan.ts';
import type { RunJournal } from '../steps/journal.ts';

/** Earlier steps may have taken minutes: the guest to be destroyed can be another by now, or newer than its backup. */
export async function objectionToDestroying({ probe }: PlannedStep, n: number, journal: RunJournal) {
  if (probe.kind !== 'guest-gone' && probe.kind !== 'guest-replaced') return undefined;
  const seen = await journal.probe({ ...probe, kind: 'guest-gone' });
  if (seen.state === 'already') return seen.evidence;
  if (probe.kind === 'guest-gone') return undefined;
  const { evidence, state } = await journal.probe({ ...probe, kind: 'guest-unused' }, journal.row(n - 1));
  return state === 'done' ? undefined : evidence;
}
