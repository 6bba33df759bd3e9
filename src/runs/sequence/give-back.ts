import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { hasElapsed } from '../../core/clock.ts';
import type { GuestLocation } from '../../core/cluster/guest-lookup.ts';
import { unlessFailed } from '../../core/failure.ts';
import { startAtHomeStep, stopRestoreStep } from '../../core/operations/guest/recovery-calls.ts';
import type { MemberPlan } from '../../core/plans/members.ts';
import { guestLabel } from '../../core/pve/guest-label.ts';
import { cardText, cardTextAsString, commandText } from '../../core/text/card-text.ts';
import { throwIfInterrupted } from '../abort-signal.ts';
import { awaitLine } from '../steps/broken-line.ts';
import type { RunContext, RunJournal } from '../steps/journal.ts';
import { RunUndo } from '../undo/undo.ts';
import { isRestored, newPlaceOf, restoreOf, startOf, takeOverOf } from './joint-recovery.ts';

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

  /** Resolves lines about what is still there. With `isNodeBack`, the guest's own disks can be used again. */
  async giveBack(member: MemberPlan, isNodeBack = false): Promise<readonly string[]> {
    const journal = this.#journal;
    const restore = isRestored(member) ? journal.row(restoreOf(member)) : undefined;
    const takeOver = member.plan.steps[takeOverOf(member) - member.first];
    const isTakenOver = journal.row(takeOverOf(member))?.state === 'done';
    if (takeOver && isTakenOver && isRestored(member)) await awaitLine(takeOver, this.#context);
    const isIncomplete = isRestored(member) && restore?.state !== 'done';
    const inUse = isTakenOver && !isIncomplete ? await this.#whyInUse(member) : undefined;
    if (inUse !== undefined) return [inUse];
    // After a long absence, a guest that is whole is of more use where it is than on a node that is still off.
    const cutOff = isIncomplete || isNodeBack ? undefined : this.#context.cutOff;
    const undoing = new RunUndo({ ...this.#context, cutOff }, journal);
    const left = await undoing.undoAll(journal.stepsOf(member));
    if (restore?.state === 'in-doubt' && this.isGivenBack(member))
      await journal.write({ ...restore, state: 'failed' }, 'result');
    return left;
  }

  /** People may have started a guest that has waited long for its start. Its own disks then lack what it has written. */
  async #whyInUse(member: MemberPlan): Promise<string | undefined> {
    const { cutOff, guestLookup, request } = this.#context;
    const place = newPlaceOf(member);
    const ownStart = this.#journal.row(startOf(member));
    const mayHaveWaited = cutOff !== undefined || (isRestored(member) && !ownStart?.sent);
    if (!place || !mayHaveWaited) return undefined;
    const stays = `${guestLabel({ ...place, name: member.plan.target.name })} stays on ${place.node}`;
    const found = await unlessFailed(async () => ({
      start: await guestLookup.lastStart(place, request.startedAt ?? 0),
    }));
    if (!found) return `${stays}, since it could not be checked whether it has run there`;
    return found.start === undefined || found.start === ownStart?.upid ? undefined : `${stays}, since it has run there`;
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
