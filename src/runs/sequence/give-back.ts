import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { hasElapsed } from '../../core/clock.ts';
import type { GuestLocation } from '../../core/cluster/guest-lookup.ts';
import { unlessFailed } from '../../core/failure.ts';
import { startAtHomeStep, stopRestoreStep } from '../../core/operations/guest/recovery-calls.ts';
import type { MemberPlan } from '../../core/plans/members.ts';
import { cardText, cardTextAsString, commandText } from '../../core/text/card-text.ts';
import { throwIfInterrupted } from '../abort-signal.ts';
import type { RunContext, RunJournal } from '../steps/journal.ts';
import { RunUndo } from '../undo/undo.ts';
import { isRestored, restoreOf, startOf, takeOverOf } from './joint-recovery.ts';

/** The undo row of a step that is kept for a call of recovery-calls.ts. */
const RECOVERY_CALL_INDEX = 8;

/** A node is a member of the cluster before its API answers. */
const BOOT_WAIT_MS = toMs(3 * MINUTE);
const BOOT_PAUSE_MS = 5000;

/** Returns the guests that a recovery has not started to their own node and disks. */
export class GivingBack {
  readonly #context: RunContext;
  readonly #journal: RunJournal;
  #waitingSince: number | undefined;

  constructor(context: RunContext, journal: RunJournal) {
    this.#context = context;
    this.#journal = journal;
  }

  /** The restore's own step sees the task end. Only then does the node program give the old config back. */
  async stopRestore(member: MemberPlan): Promise<void> {
    const n = restoreOf(member);
    const { state, upid } = this.#journal.row(n) ?? {};
    const restore = this.#context.request.plan.steps[n];
    const stop = restore && state === 'intent' && upid !== undefined && stopRestoreStep(restore, upid);
    if (!stop) return;
    const rowNumber = this.#journal.undoRowNumber(n, RECOVERY_CALL_INDEX);
    await this.#journal.perform(rowNumber, `undo:${restore.name}:stop`, stop.says, { ...stop, undoes: true });
  }

  /** Resolves lines about what is still there. */
  async giveBack(member: MemberPlan): Promise<readonly string[]> {
    const journal = this.#journal;
    const restore = isRestored(member) ? journal.row(restoreOf(member)) : undefined;
    // After a long absence people may use a guest that is whole. One without a config would be lost to its node.
    const isIncomplete = isRestored(member) && restore?.state !== 'done';
    const undoing = new RunUndo(isIncomplete ? { ...this.#context, cutOff: undefined } : this.#context, journal);
    const left = await undoing.undoAll(journal.stepsOf(member));
    if (restore?.state === 'in-doubt' && this.isGivenBack(member))
      await journal.write({ ...restore, state: 'failed' }, 'result');
    return left;
  }

  isGivenBack({ first, plan }: MemberPlan): boolean {
    const n = takeOverOf({ first, plan });
    return n >= first && this.#journal.row(n)?.state === 'undone';
  }

  /** A node starts only the guests whose configs it has when it boots. Resolves lines about a guest that stays down. */
  async startAtHome(member: MemberPlan): Promise<readonly string[]> {
    const n = startOf(member);
    const planned = member.plan.steps[n - member.first];
    const start = planned && startAtHomeStep(planned, member.plan.target.name);
    if (start?.probe.kind !== 'guest-running') return [];
    const { node, vmid } = start.probe;
    const advice = cardTextAsString(cardText`Next: start it there: ${commandText('start', { vmid })}`);
    const rowNumber = this.#journal.undoRowNumber(n, RECOVERY_CALL_INDEX);
    if (!this.#journal.hasBegun(rowNumber) && !(await this.#awaitGuestAtHome(start.probe)))
      return [`${start.says}: not done, ${node} does not answer for it yet`, advice];
    const name = `undo:${this.#context.request.plan.steps[n]?.name ?? start.name}:home`;
    const row = await this.#journal.perform(rowNumber, name, start.says, { ...start, startsAfterBoot: true });
    return row.state === 'done' ? [] : [`${start.says} did not work: ${row.note}`, advice];
  }

  async #awaitGuestAtHome(home: GuestLocation): Promise<boolean> {
    const { guestLookup, parts, signal } = this.#context;
    this.#waitingSince ??= parts.clock.now();
    for (;;) {
      const found = await unlessFailed(() => guestLookup.find(home));
      if (found) return found.node === home.node;
      if (hasElapsed(BOOT_WAIT_MS, this.#waitingSince, parts.clock.now())) return false;
      await parts.clock.wait(BOOT_PAUSE_MS, signal);
      throwIfInterrupted(signal);
    }
  }
}
