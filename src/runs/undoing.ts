import type { Clock } from '../core/clock.ts';
import { Failed } from '../core/failure.ts';
import type { GuestLookout } from '../core/guest-now.ts';
import type { Settings } from '../core/guest-settings.ts';
import { isNodeCall, MARKER, type PlannedStep, type UndoCall } from '../core/plan.ts';
import type { RequestRecord } from '../core/request.ts';
import type { StoredStep } from '../core/store.ts';
import { linesByHand, staying } from './by-hand.ts';
import { type Journal, type RunScene, UNDO_FROM, undoRow } from './journal.ts';
import type { SameGuest } from './same-guest.ts';
import { changedSettings, leftPending, revertOf, type SettingsChange, settingsChangeOf } from './settings-left.ts';

/** The last undo row of a step is for dropping what it left pending. */
const REVERT = 9;

/** Whether a step has left something of ours. */
interface There {
  readonly state: 'yes' | 'no' | 'unclear';
  readonly evidence: string;
  readonly next?: string | undefined;
}

/** Why a guest or snapshot is not touched; `theirs`: it is known to be somebody else's. */
interface NotOurs {
  readonly why: string;
  readonly state: 'gone' | 'theirs' | 'unclear';
}

/** Takes back what a run has done, and names what stays. */
export class Undoing {
  readonly #request: RequestRecord;
  readonly #journal: Journal;
  readonly #sameGuest: SameGuest;
  readonly #lookout: GuestLookout;
  readonly #clock: Clock;
  readonly #cutOff: string | undefined;

  constructor({ cutOff, parts, request, sameGuest }: RunScene, journal: Journal, lookout: GuestLookout) {
    this.#request = request;
    this.#journal = journal;
    this.#sameGuest = sameGuest;
    this.#lookout = lookout;
    this.#clock = parts.clock;
    this.#cutOff = cutOff;
  }

  /** Undoes, in reverse, what is known to be ours; names everything else that is still there. */
  async all(): Promise<readonly string[]> {
    const left: string[] = [];
    for (const [n, planned] of [...this.#request.plan.steps.entries()].reverse()) {
      const row = this.#journal.row(n);
      if (!row || row.state === 'pending' || planned.alone || planned.goesWith !== undefined) continue;
      const there = await this.#isThere(planned, row);
      if (there.state === 'no') continue;
      if (there.state === 'unclear') {
        left.push(...this.#linesOf(planned, there));
        continue;
      }
      const remains = await this.#takeBack(n, planned, planned.undo ?? []);
      if (remains.length > 0) left.push(...remains);
      else if ((planned.undo ?? []).length > 0) await this.#journal.write({ ...row, state: 'undone' }, 'undone');
      else left.push(staying(planned, row) ?? `${planned.name} was done and cannot be undone: ${row.note}`);
    }
    return [...left, ...(await this.#carried()), ...(await this.unclear())];
  }

  /** What has gone with another step's undo, and what stays since that did not work. */
  async #carried(): Promise<readonly string[]> {
    const left: string[] = [];
    for (const [n, planned] of this.#request.plan.steps.entries()) {
      const row = this.#journal.row(n);
      if (planned.goesWith === undefined || !row || row.state === 'pending' || row.state === 'undone') continue;
      const taker = this.#journal.rows.find((other) => other.n < UNDO_FROM && other.name === planned.goesWith);
      const done = row.state === 'done';
      if (taker?.state === 'undone') {
        if (done) await this.#journal.write({ ...row, state: 'undone' }, 'undone');
        continue;
      }
      const there = await this.#isThere(planned, row);
      if (there.state !== 'no') left.push(`${planned.name} stays with it: ${there.evidence}`);
    }
    return left;
  }

  /** What steps that stand for themselves may have left half done, or leave on purpose. */
  async unclear(): Promise<readonly string[]> {
    const left: string[] = [];
    for (const [n, planned] of this.#request.plan.steps.entries()) {
      const row = this.#journal.row(n);
      if (!planned.alone || !row || row.state === 'pending' || row.state === 'done') continue;
      // A record was written or not; what did not come true afterwards is in the note.
      if (planned.probe.kind === 'book' && planned.settle) continue;
      const there = await this.#isThere(planned, row);
      if (there.state !== 'no') left.push(...this.#linesOf(planned, there));
    }
    return [...left, ...this.staying()];
  }

  #linesOf(planned: PlannedStep, { evidence, next }: There): readonly string[] {
    const byHand = linesByHand(planned, this.#request.id);
    return [`${planned.says}: ${evidence}`, ...(next === undefined ? [] : [`Next: ${next}`]), ...byHand];
  }

  staying(): readonly string[] {
    return this.#request.plan.steps.flatMap(({ alone, name, stays }) =>
      alone && stays !== undefined && this.#journal.worked(name) ? [stays] : [],
    );
  }

  /** Did this step leave something of ours? A finished step that was "so already" is not ours to take back. */
  async #isThere(planned: PlannedStep, row: StoredStep): Promise<There> {
    if (row.state === 'undone' || (row.state === 'failed' && row.sent === 0)) return { state: 'no', evidence: '' };
    if (row.state === 'done' && row.ours && planned.probe.kind === 'book') return this.#stillNoted(planned, row);
    // A lost answer, and then it was so: by our first try, or by somebody else.
    if (row.state === 'done' && !row.ours && row.sent > 1 && isNodeCall(planned.call))
      return { state: 'unclear', evidence: `${row.note}; it may have been this run, and was not undone` };
    if (row.state === 'done') return { state: row.ours ? 'yes' : 'no', evidence: row.note };
    const change = settingsChangeOf(planned);
    if (change) return this.#settingsLeft(change, row);
    const seen = await this.#journal.probe(planned.probe, row);
    // Accepted, but it did not come in time (HA takes its own): nothing takes that wish back.
    if (seen.state === 'absent' && row.ours && (planned.undo ?? []).length === 0)
      return { state: 'unclear', evidence: `${row.note}; it may still take effect` };
    if (seen.state === 'absent') return { state: 'no', evidence: seen.evidence };
    if (seen.state === 'done' || (seen.state === 'already' && row.ours))
      return { state: 'yes', evidence: seen.evidence };
    // Killed half way, but it carries our marker: as good as finished, for taking it back.
    const marked = (planned.undo ?? []).find((undo) => undo.needsMarker);
    if (seen.state === 'partial' && marked && (await this.notOurs(marked)) === undefined)
      return { state: 'yes', evidence: seen.evidence };
    // What is there was there before, or belongs to somebody else.
    if (seen.state === 'already') return { state: 'no', evidence: seen.evidence };
    return { state: 'unclear', evidence: seen.evidence, next: seen.next };
  }

  /** A refused call may have set some of its values, and an accepted one others than those that were asked for. */
  async #settingsLeft(change: SettingsChange, row: StoredStep): Promise<There> {
    const settings = await this.#settingsNow(change);
    if (!settings) return { state: 'unclear', evidence: 'its settings could not be read, and some may have changed' };
    const changed = changedSettings(change, settings);
    const evidence = changed.map(({ key, value }) => `${key} is now ${value || 'the default'}`).join(', ');
    if (changed.length === 0) return { state: this.#journal.begun(undoRow(row.n, 0)) ? 'yes' : 'no', evidence };
    return { state: row.ours || changed.every(({ isWanted }) => isWanted) ? 'yes' : 'unclear', evidence };
  }

  /** What was there before must not be put over what another run has written since. */
  async #stillNoted(planned: PlannedStep, row: StoredStep) {
    if (this.#journal.begun(undoRow(row.n, 0))) return { state: 'yes', evidence: 'its undo was begun' } as const;
    const seen = await this.#journal.probe(planned.probe, row);
    return { state: seen.state === 'done' ? 'yes' : 'unclear', evidence: seen.evidence } as const;
  }

  /** What is left, with what to type; no line that would delete a guest of somebody else. */
  async #takeBack(n: number, planned: PlannedStep, undo: readonly UndoCall[]): Promise<string[]> {
    const byHand = linesByHand(planned, this.#request.id);
    for (const [k, call] of undo.entries()) {
      const at = undoRow(n, k);
      const name = `undo:${planned.name}:${k}`;
      const begun = this.#journal.rows.find((row) => row.n === at && row.state !== 'pending');
      // Begun before a restart, its guest may be somebody else's by now; a destroy looks at the marker by itself.
      const resumed = begun?.state === 'intent' && call.probe.kind !== 'guest-gone';
      if (call.needsMarker && (!begun || resumed)) {
        const refusal = await this.notOurs(call);
        const endedAt = this.#clock.now();
        if (refusal && begun)
          await this.#journal.write({ ...begun, state: 'failed', note: refusal.why, endedAt }, 'result');
        if (refusal?.state === 'gone') continue;
        const typed = refusal?.state === 'theirs' ? [] : byHand;
        if (refusal) return [`${call.says}: ${begun ? 'not repeated' : 'not done'}, ${refusal.why}`, ...typed];
      }
      if (this.#cutOff && !begun) return [`${call.says}: not done, since ${this.#cutOff}`, ...byHand];
      const againstRepeat = () => this.#sameGuest.againstMore(n);
      const objection = begun ? undefined : await againstRepeat();
      if (objection !== undefined) return [`${call.says}: not done, ${objection}`];
      const { probe, settle } = call;
      const own = call.needsMarker ? ({ own: true } as const) : {};
      const work = { call: call.call, probe, repeat: 'refused', ...(settle ? { settle } : {}), ...own } as const;
      const row = await this.#journal.perform(at, name, call.says, { ...work, undoes: true, againstRepeat });
      if (row.state !== 'done') return [`${call.says} did not work: ${row.note}`, ...byHand];
    }
    return [];
  }

  /** Pending settings take effect at the next start, when nobody thinks of this run any more. */
  async dropPending(n: number, planned: PlannedStep): Promise<void> {
    const change = settingsChangeOf(planned);
    const settings = change && (await this.#settingsNow(change));
    if (!change || !settings || (await this.#sameGuest.againstMore(n))) return;
    const keys = leftPending(change, settings);
    const at = undoRow(n, REVERT);
    if (keys.length === 0 && !this.#journal.begun(at)) return;
    const { says, call, probe } = revertOf(change, keys);
    await this.#journal.perform(at, `undo:${planned.name}:revert`, says, {
      call,
      probe,
      repeat: 'refused',
      undoes: true,
    });
  }

  async #settingsNow({ wanted }: SettingsChange): Promise<Settings | undefined> {
    try {
      return (await this.#lookout.now(wanted))?.settings;
    } catch (error) {
      if (error instanceof Failed) return undefined;
      throw error;
    }
  }

  /** The guest or snapshot an undo would touch must carry this run's marker; otherwise it is somebody else's by now. */
  async notOurs(undo: Pick<UndoCall, 'probe'>): Promise<NotOurs | undefined> {
    const { probe } = undo;
    if (!('vmid' in probe) || !('type' in probe)) return undefined;
    const { node, type, vmid } = probe;
    const seen = await this.#journal.probe(
      probe.kind === 'snapshot-gone'
        ? { ...probe, identity: MARKER }
        : { kind: 'guest-gone', node, type, vmid, identity: MARKER },
    );
    if (seen.state === 'absent') return undefined;
    if (seen.state === 'done') return { state: 'gone', why: 'it was removed meanwhile' };
    return { state: seen.state === 'already' ? 'theirs' : 'unclear', why: seen.evidence };
  }
}
