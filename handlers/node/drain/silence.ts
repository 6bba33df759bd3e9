import { SILENCE_RECORDS } from '../../../src/core/alerts/incident.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { silenceId } from '../../alert/silences/id.ts';
import { describePeriod, type Period, recordedEnd } from '../../options/period.ts';
import { DRAIN_SILENCE_REASON } from './last-drain.ts';

/** With `for:` or `until:`, a drained node may be unreachable without an alert. All else about it is posted. */
export function drainSilenceStep(name: string, period: Period, { asker, reader, zone }: PlanContext): PlannedStep {
  const until = recordedEnd(period);
  const subject = { cluster: reader.name, node: name, kind: 'node-lost' };
  const id = silenceId({ ...subject, until });
  const value = { id, ...subject, until, reason: DRAIN_SILENCE_REASON, by: asker.id };
  const { undo: _, ...step } = recordStep({ shelf: SILENCE_RECORDS, key: id, value }, null, {
    name: 'quiet',
    says: `Raising no alarm while ${name} is off, ${describePeriod(period, zone)}`,
  });
  return { ...step, alone: true, needs: ['check'] };
}
