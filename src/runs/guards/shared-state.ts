import type { Plan, PlannedStep } from '../../core/plans/plan.ts';
import type { RunJournal } from '../steps/journal.ts';

/** Others may want the state of a step with `shared` too, as Ceph's noout. A run ends it only if it is the run's alone. */

type Steps = Pick<Plan, 'steps'>;

export const sharedStepEndedBy = ({ steps }: Steps, { goesWith }: PlannedStep): PlannedStep | undefined =>
  goesWith === undefined ? undefined : steps.find(({ name, shared }) => shared && name === goesWith);

/**
 * Writes the result of a step that must send nothing. Ceph does not record who set a flag, so it is looked at right
 * before the call: what is there by then is somebody else's.
 */
export async function leaveSharedStateToOthers(
  plan: Steps,
  n: number,
  planned: PlannedStep,
  journal: RunJournal,
): Promise<void> {
  const ended = sharedStepEndedBy(plan, planned);
  if (ended && !(await ownsSharedState(plan, ended, journal))) return journal.skip(n, planned);
  if (!planned.shared) return;
  const { state, evidence } = await journal.probe(planned.probe);
  if (state === 'unknown') return journal.refuse(n, planned, evidence);
  if (state !== 'absent') return journal.skip(n, planned);
}

/** Whether the run has brought the state about and has not ended it, and nobody else has asked for it since. */
export async function ownsSharedState({ steps }: Steps, planned: PlannedStep, journal: RunJournal): Promise<boolean> {
  const wasSent = (journal.row(steps.indexOf(planned))?.sent ?? 0) > 0;
  const wasEnded = journal.row(steps.findIndex(({ goesWith }) => goesWith === planned.name))?.state === 'done';
  if (!planned.shared || !wasSent || wasEnded) return false;
  const unclaimed = await journal.probe({ kind: 'book', call: { ...planned.shared, value: null } });
  return unclaimed.state === 'done';
}
