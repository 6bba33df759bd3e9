import { type GuestChange, isGuestChange } from '../../core/changes/change.ts';
import { changesOfPlan } from '../../core/changes/step-changes.ts';
import type { GuestLookup } from '../../core/cluster/guest-lookup.ts';
import { Failed } from '../../core/failure.ts';
import type { PlannedStep } from '../../core/plans/plan.ts';
import { throwIfInterrupted } from '../abort-signal.ts';
import type { RunnerParts } from '../runner-hooks.ts';

/** The pauses double up to the longest. Together they last 25 s, which is more than two rounds of pvestatd. */
const FIRST_PAUSE_MS = 125;
const LONGEST_PAUSE_MS = 1000;
const PAUSES = 27;

interface EndingRun {
  readonly id: string;
  /** Steps that were undone again count too. */
  readonly doneSteps: readonly PlannedStep[];
  readonly guestLookup: GuestLookup;
  readonly signal: AbortSignal;
}

/**
 * Every command finds its guest in the list of the cluster, whose names and states are up to ten seconds old. Meanwhile
 * a new guest has no name there, or that of the last guest with its number. So a run ends only once the list shows what
 * it has done, and the next command can count on that. A list that stays behind does not change the result of the run.
 */
export async function waitUntilListed(
  { id, doneSteps, guestLookup, signal }: EndingRun,
  { clock, log }: RunnerParts,
): Promise<void> {
  const changes = changesOfPlan({ steps: doneSteps }).filter(isGuestChange).filter(showsInList);
  let vmids: readonly number[] = changes.map(({ vmid }) => vmid);
  if (vmids.length === 0) return;
  for (let pause = 0; pause < PAUSES; pause++) {
    throwIfInterrupted(signal);
    try {
      vmids = await guestLookup.findOutdatedInList(vmids);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      log.warn({ run: id, why: error.why }, 'the list of guests could not be read after a run');
      return;
    }
    if (vmids.length === 0) return;
    await clock.wait(Math.min(FIRST_PAUSE_MS * 2 ** pause, LONGEST_PAUSE_MS), signal);
  }
  log.warn({ run: id, vmids }, 'the list of guests does not show yet what a run has done');
}

function showsInList(change: GuestChange): boolean {
  if (change.kind === 'configure') return 'hostname' in change.values || 'name' in change.values;
  if (change.kind === 'stop') return change.how !== 'with-node';
  return ['create', 'replace', 'rollback', 'start', 'move', 'recover', 'ha'].includes(change.kind);
}
