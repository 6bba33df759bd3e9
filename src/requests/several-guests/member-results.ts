import type { MemberState } from '../../core/commands/command.ts';
import { STOPPED_RESTORE_ROW } from '../../core/operations/guest/recovery-calls.ts';
import { currentMember, membersOfPlan, rowsOfMember } from '../../core/plans/members.ts';
import { type RequestRecord, RUNNING_STATES, type StepRecord } from '../../core/plans/request.ts';
import { vmidAndName } from '../../core/text/parts.ts';
import { isJointRecovery } from '../../runs/queue.ts';
import type { RequestCardContext } from '../cards/plan-card.ts';
import { isUndoStep } from '../cards/step-lines.ts';

/** What has become of one guest of a joint run. `request` and `scene` are those that its single request would have. */
export interface MemberResult {
  readonly state: MemberState;
  readonly command: string;
  readonly vmid: number;
  readonly label: string;
  readonly request: RequestRecord;
  readonly scene: RequestCardContext;
}

export function readMemberResults(request: RequestRecord, scene: RequestCardContext): readonly MemberResult[] {
  const { audit = [] } = scene;
  const current = currentMember(request.plan, scene.steps);
  const stoppedBy = audit.find(({ kind }) => kind === 'undo')?.body['stoppedBy'];
  const isJournalBehind = audit.some(({ body }) => body['isUnknown']);
  const isRunning = RUNNING_STATES.includes(request.state);
  // What is left may be that of any guest, and never makes a second recovery unsafe.
  const left = isJointRecovery(request) ? [] : request.left;

  return membersOfPlan(request.plan).map((member) => {
    const { plan, first } = member;
    const steps = rowsOfMember(scene.steps, member).filter(({ state }) => state !== 'pending');
    const isCurrent = first === current.first;
    let state = stateByRows(steps, plan.steps.length);
    if (isCurrent && state === 'not-begun' && stoppedBy === 'check') state = 'refused';
    // A recovery works on several guests at a time, and some wait half way for the others.
    const isWaiting = state === 'stopped' && !steps.some(isUndoStep);
    const isAtWork = steps.some(isUnderWay) || (isJointRecovery(request) ? isWaiting : isCurrent);
    if (isAtWork && isRunning) state = 'under-way';
    if (isJournalBehind && (isJointRecovery(request) ? state !== 'done' : first >= current.first)) state = 'unknown';
    const { command, target } = plan;
    const vmid = target.vmid ?? Number(target.id);
    return {
      state,
      command,
      vmid,
      label: vmidAndName({ vmid, name: target.name }),
      request: { ...request, command, plan, left: isCurrent ? left : [], ...(state === 'done' && { state }) },
      scene: { ...scene, command: scene.commandNamed?.(command), steps },
    };
  });
}

const isUnderWay = ({ state }: StepRecord): boolean => state === 'intent';

/** The recovery has ended the task itself, so its failure says nothing. */
export const wasRestoreStopped = (rows: readonly StepRecord[]): boolean =>
  rows.some(({ name }) => name === STOPPED_RESTORE_ROW);

function stateByRows(rows: readonly StepRecord[], stepCount: number): MemberState {
  const states = rows.filter((row) => !isUndoStep(row)).map(({ state }) => state);
  if (states.includes('in-doubt') || states.includes('intent')) return 'unknown';
  if (states.includes('failed') && !wasRestoreStopped(rows)) return 'failed';
  if (states.filter((state) => state === 'done').length === stepCount && !rows.some(isUndoStep)) return 'done';
  return rows.length === 0 ? 'not-begun' : 'stopped';
}

const HEADINGS: Readonly<Record<MemberState, string>> = {
  unknown: 'Result unknown',
  failed: 'Failed',
  refused: 'Refused',
  stopped: 'Stopped',
  'under-way': 'Now',
  done: 'Done',
  'not-begun': 'Not begun',
};

/** With these, a list fits a line of any chat, even with the longest names and numbers. */
const MOST_NAMED = 7;
const NUMBERS_PER_LINE = 50;

/** Names every one of these guests after a heading. Of many it gives only the numbers. */
export function listMemberResults(heading: string, guests: readonly MemberResult[]): readonly string[] {
  const words = guests.map(({ label, vmid }) => (guests.length > MOST_NAMED ? vmid : label));
  const lines = Map.groupBy(words, (_, index) => Math.floor(index / NUMBERS_PER_LINE));
  return [...lines.values()].map((line) => `${heading}: ${line.join(', ')}`);
}

export function listGuestsByState(guests: readonly MemberResult[]): readonly string[] {
  const byState = Map.groupBy(guests, ({ state }) => HEADINGS[state]);
  return Object.values(HEADINGS).flatMap((heading) => listMemberResults(heading, byState.get(heading) ?? []));
}
