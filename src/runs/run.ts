import { Failed } from '../core/failure.ts';
import type { GuestLookout } from '../core/guest-now.ts';
import type { Settings } from '../core/guest-settings.ts';
import { canTurnBack, isNodeCall, MARKER, type PlannedStep, type UndoCall } from '../core/plan.ts';
import type { RequestRecord, RequestState } from '../core/request.ts';
import type { NewAudit, StoredStep } from '../core/store.ts';
import { approvedWriter } from './approved-effects.ts';
import { linesByHand, madeBefore, staying } from './by-hand.ts';
import { runWriter } from './effects.ts';
import type { NotOurs, RunnerParts } from './parts.ts';
import { hasWaited, sinceLastSign } from './pauses.ts';
import { guestChanges, SameGuest } from './same-guest.ts';
import { changedSettings, leftPending, revertOf, type SettingsChange, settingsChangeOf } from './settings-left.ts';
import { groupsOf, type Numbered, sideBySide } from './side-by-side.ts';
import { signature } from './signature.ts';
import { performStep, type StepTools, type StepWork, stopHere } from './step.ts';

/** Undo rows are kept behind the plan's own steps. */
const UNDO_FROM = 1000;
/** Each step has ten of them. The last is for dropping what it left pending. */
const undoRow = (n: number, k: number): number => UNDO_FROM + n * 10 + k;
const REVERT = 9;

type End = () => Promise<void>;

/** Whether a step has left something of ours. */
interface There {
  readonly state: 'yes' | 'no' | 'unclear';
  readonly evidence: string;
}

/** One run from wherever its journal stands to its end. */
export class Run {
  readonly #parts: RunnerParts;
  readonly #request: RequestRecord;
  readonly #writer: StepTools['writer'];
  readonly #lookout: GuestLookout;
  readonly #sameGuest: SameGuest;
  readonly #signal: AbortSignal;
  readonly #cutOff: string | undefined;
  readonly #failed: string[] = [];
  readonly #doubts: (readonly [PlannedStep, StoredStep])[] = [];
  /** Names of steps that run beside each other and have not ended. */
  readonly #undecided = new Set<string>();
  #rows: StoredStep[] = [];
  /** Another process began it, and ended so long ago, seconds. */
  #unseen: number | undefined;
  #state: RequestState;

  /** `cutOff`: why what has not begun yet no longer may; what is under way is still followed to its end. */
  constructor(parts: RunnerParts, request: RequestRecord, signal: AbortSignal, cutOff?: string) {
    this.#cutOff = cutOff;
    this.#parts = parts;
    this.#request = request;
    this.#signal = signal;
    this.#state = request.state === 'approved' ? 'running' : request.state;
    const connection = parts.clusters.get(request.cluster);
    if (!connection)
      throw new Error(`run ${request.id} is for cluster ${request.cluster}, which is no longer in the config`);
    const { id, plan, approvedAt } = request;
    const yes = request.votes.filter(
      ({ kind, fingerprint }) => kind === 'approve' && fingerprint === request.fingerprint,
    );
    const by = signature(
      parts.side.nameOf(request.requester),
      yes.map(({ person }) => parts.side.nameOf(person)),
    );
    this.#writer = approvedWriter(runWriter(connection, id, parts), plan, { run: id, approvedAt }, by);
    this.#lookout = connection.lookout;
    this.#sameGuest = new SameGuest(request, connection.lookout, parts.clock, signal);
  }

  async finish(): Promise<void> {
    this.#rows = [...(await this.#parts.store.steps(this.#request.id))];
    this.#unseen = sinceLastSign(this.#rows, this.#parts.clock.now());
    if (this.#state === 'undoing') return this.#undo(this.#failedNote());
    for (const group of groupsOf(this.#request.plan.steps)) {
      const end = await (group.length === 1 ? this.#step(group[0]!) : this.#together(group));
      if (end) return end();
    }
    // Asked for while the last step ran; one without a way back is done all the same.
    if (canTurnBack(this.#request.plan) && (await this.#parts.store.stopAsked(this.#request.id)))
      return this.#startUndo('stopped on request');
    if (this.#doubts.length > 0) return this.#someInDoubt(this.#doubts, this.#failed);
    if (this.#failed.length === 0) return this.#end('done', '', []);
    const count = `${this.#failed.length} of ${this.#request.plan.steps.length} steps did not work`;
    await this.#end('failed', [count, ...this.#failed].join('\n'), await this.#unclear());
  }

  /** Returns how the run ends, where it goes no further. */
  async #step({ n, planned }: Numbered): Promise<End | undefined> {
    const isFollowed = planned.beside !== undefined && this.#begun(n);
    if (!isFollowed && (await this.#parts.store.stopAsked(this.#request.id)))
      return () => this.#startUndo('stopped on request');
    const lacks = planned.needs?.find((name) => !this.#worked(name) && !this.#undecided.has(name));
    if (lacks !== undefined) {
      this.#failed.push(`${planned.says}: not tried, since ${lacks} did not work`);
      return undefined;
    }
    const cutOff = this.#cutOff;
    if (cutOff && !this.#begun(n)) return () => this.#tooLate(cutOff);
    const stranger = planned.own && !this.#begun(n) ? await this.#notOurs(planned) : undefined;
    if (stranger) return () => this.#startUndo(`${planned.name} was not done: ${stranger.why}`);
    const successor = n > 0 && !this.#begun(n) ? await this.#successor(planned, n) : undefined;
    // Nothing is undone: what was done before was for a guest that is gone, and would now be done to another one.
    if (successor) {
      const left = [...(await this.#unclear()), ...madeBefore(this.#request.plan.steps, this.#rows)];
      return () => this.#end('failed', `${planned.name} was not done: ${successor}`, left);
    }
    const danger = await this.#mayRunTwice(n, planned);
    if (danger && !this.#begun(n)) return () => this.#startUndo(`${planned.name} was not done: ${danger}`);
    if (!this.#begun(n)) {
      const objection = (await this.#overtaken(planned)) ?? (await this.#sameGuest.againstStep(n));
      stopHere(this.#signal);
      // The look may have waited for a node.
      if (await this.#parts.store.stopAsked(this.#request.id)) return () => this.#startUndo('stopped on request');
      if (objection !== undefined) await this.#refuse(n, planned, objection);
    }
    const repeat = danger ? 'never' : planned.repeat;
    const againstRepeat = () => this.#againstRepeat(n, planned);
    const row = await this.#perform(n, planned.name, planned.says, { ...planned, repeat, againstRepeat });
    if (row.state === 'failed' && row.sent > 0) await this.#dropPending(n, planned);
    if (row.state === 'in-doubt' && !planned.alone) return () => this.#inDoubt(planned, row);
    if (row.state === 'done') return undefined;
    // Whoever answers in riddles, such as root of one container, must not keep a leaver in all the others.
    if (row.state === 'in-doubt') this.#doubts.push([planned, row]);
    else if (!planned.alone) return () => this.#startUndo(`${planned.name} failed: ${row.note}`);
    else this.#failed.push(`${planned.says}: ${row.note}`);
    return undefined;
  }

  /** The step fails without its call. */
  async #refuse(n: number, { name, says }: PlannedStep, note: string): Promise<void> {
    const endedAt = this.#parts.clock.now();
    await this.#write({ ...this.#freshRow(n, name, says), state: 'failed', note, endedAt }, 'result');
  }

  async #againstRepeat(n: number, planned: PlannedStep): Promise<string | undefined> {
    const objection = await this.#againstMore(n, planned);
    return (await this.#parts.store.stopAsked(this.#request.id)) ? 'the run was cancelled' : objection;
  }

  async #againstMore(n: number, planned: PlannedStep): Promise<string | undefined> {
    return (await this.#overtaken(planned)) ?? this.#sameGuest.againstMore(n);
  }

  /** A recovery has taken the guest. Even an undo could harm now: a replication that is enabled again deletes newer data. */
  async #overtaken(planned: PlannedStep): Promise<string | undefined> {
    const { cluster, id } = this.#request;
    const lost = await this.#parts.store.lostLocks(id);
    if (lost.length === 0) return undefined;
    const change = guestChanges(planned).find((one) => lost.includes(`guest/${one.cluster ?? cluster}/${one.vmid}`));
    return change && `the node of guest ${change.vmid} failed, and its recovery has taken over`;
  }

  /** Pending settings take effect at the next start, when nobody thinks of this run any more. */
  async #dropPending(n: number, planned: PlannedStep): Promise<void> {
    const change = settingsChangeOf(planned);
    const settings = change && (await this.#settingsNow(change));
    if (!change || !settings || (await this.#againstMore(n, planned))) return;
    const keys = leftPending(change, settings);
    const at = undoRow(n, REVERT);
    if (keys.length === 0 && !this.#begun(at)) return;
    const { says, call, probe } = revertOf(change, keys);
    await this.#perform(at, `undo:${planned.name}:revert`, says, { call, probe, repeat: 'refused', undoes: true });
  }

  async #settingsNow({ wanted }: SettingsChange): Promise<Settings | undefined> {
    try {
      return (await this.#lookout.now(wanted))?.settings;
    } catch (error) {
      if (error instanceof Failed) return undefined;
      throw error;
    }
  }

  /** What has begun is followed to its end, also when nothing more may begin. */
  async #together(group: readonly Numbered[]): Promise<End | undefined> {
    for (const { planned } of group) this.#undecided.add(planned.name);
    let end: End | undefined;
    await sideBySide(
      group.toSorted((a, b) => Number(this.#begun(b.n)) - Number(this.#begun(a.n)) || a.n - b.n),
      async (one) => {
        if (end && !this.#begun(one.n)) return;
        end = (await this.#step(one)) ?? end;
        this.#undecided.delete(one.planned.name);
      },
    );
    return end;
  }

  #begun(n: number): boolean {
    return this.#rows.some((row) => row.n === n && row.state !== 'pending');
  }

  /** Neither continued nor undone: nobody would expect either any more. */
  async #tooLate(why: string): Promise<void> {
    const { steps } = this.#request.plan;
    const begun = this.#rows.filter(({ n, state }) => n < UNDO_FROM && state !== 'pending');
    const ended = begun.map(
      ({ says, state, note }) => `${says}: ${state === 'done' ? 'done' : note.replaceAll('\n', '; ')}`,
    );
    const open = steps.filter((_, n) => !this.#begun(n)).map(({ says }) => says);
    const left = [...ended, ...(await this.#unclear()), `Not begun: ${open.join('; ')}`];
    await this.#end('failed', `${why}, so the rest was not begun: ask for it again if it is still wanted`, left);
  }

  /** What people saw before a restart or a long wait may no longer be so, and nothing else stands between one guest and two. */
  async #mayRunTwice(n: number, { whileOff }: PlannedStep): Promise<string | undefined> {
    const row = this.#rows.find((known) => known.n === n);
    const isOver = row !== undefined && row.state !== 'pending' && row.state !== 'intent';
    if (!whileOff || isOver) return undefined;
    if (this.#unseen === undefined && !hasWaited(this.#rows, this.#parts.clock.now())) return undefined;
    return this.#parts.side.mayRunAgain(this.#request.cluster, whileOff, this.#unseen ?? 0);
  }

  #worked(name: string): boolean {
    return this.#rows.some((row) => row.n < UNDO_FROM && row.name === name && row.state === 'done');
  }

  /** What steps that stand for themselves may have left half done, or leave on purpose. */
  async #unclear(): Promise<readonly string[]> {
    const left: string[] = [];
    for (const [n, planned] of this.#request.plan.steps.entries()) {
      const row = this.#rows.find((candidate) => candidate.n === n);
      if (!planned.alone || !row || row.state === 'pending' || row.state === 'done') continue;
      // A record was written or not; what did not come true afterwards is in the note.
      if (planned.probe.kind === 'book' && planned.settle) continue;
      const there = await this.#isThere(planned, row);
      if (there.state !== 'no')
        left.push(`${planned.name}: ${there.evidence}`, ...linesByHand(planned, this.#request.id));
    }
    return [...left, ...this.#staying()];
  }

  #staying(): readonly string[] {
    return this.#request.plan.steps.flatMap(({ alone, name, stays }) =>
      alone && stays !== undefined && this.#worked(name) ? [stays] : [],
    );
  }

  #freshRow(n: number, name: string, says: string): StoredStep {
    return { request: this.#request.id, n, name, says, state: 'pending', note: '', sent: 0, ours: false };
  }

  async #perform(n: number, name: string, says: string, work: StepWork): Promise<StoredStep> {
    const known = this.#rows.find((row) => row.n === n);
    const fresh = this.#freshRow(n, name, says);
    const log: string[] = [];
    const row = await performStep(this.#cutOff ? { ...work, repeat: 'never' } : work, known ?? fresh, {
      writer: this.#writer,
      clock: this.#parts.clock,
      run: this.#request.id,
      signal: this.#signal,
      write: (step, kind) => this.#write(step, kind),
      interruptions: (startedAt) => this.#sameGuest.interruptions(n, startedAt),
      onLog: (line) => {
        log.push(line);
        this.#parts.side.changed(this.#request.id, line).catch(this.#parts.onBroken);
      },
    });
    if (row !== known) await this.#parts.side.stepEnded(this.#request, row, log);
    return row;
  }

  async #write(step: StoredStep, kind: string): Promise<void> {
    const { name, state, upid, note, result, sent, ours } = step;
    const entry: NewAudit = {
      at: this.#parts.clock.now(),
      id: this.#request.id,
      kind,
      who: 'bot',
      body: { step: name, state, upid: upid ?? null, note, sent, ours, ...(result === undefined ? {} : { result }) },
    };
    await this.#parts.store.writeStep(step, [entry]);
    this.#rows = [...this.#rows.filter((row) => row.n !== step.n), step];
    await this.#parts.side.changed(this.#request.id);
  }

  #failedNote(): string {
    const failed = this.#rows.find((row) => row.n < UNDO_FROM && row.state === 'failed');
    return failed ? `${failed.name} failed: ${failed.note}` : this.#request.note || 'stopped on request';
  }

  async #startUndo(note: string): Promise<void> {
    await this.#parts.store.move(this.#request.id, ['running'], 'undoing', { note }, [
      this.#entry('undo', { why: note }),
    ]);
    this.#state = 'undoing';
    await this.#parts.side.changed(this.#request.id);
    return this.#undo(note);
  }

  /** Undoes, in reverse, what is known to be ours; names everything else that is still there. */
  async #undo(note: string): Promise<void> {
    const left: string[] = [];
    for (const [n, planned] of [...this.#request.plan.steps.entries()].reverse()) {
      const row = this.#rows.find((candidate) => candidate.n === n);
      if (!row || row.state === 'pending' || planned.alone || planned.goesWith !== undefined) continue;
      const there = await this.#isThere(planned, row);
      if (there.state === 'no') continue;
      if (there.state === 'unclear') {
        left.push(`${planned.name}: ${there.evidence}`, ...linesByHand(planned, this.#request.id));
        continue;
      }
      const remains = await this.#takeBack(n, planned, planned.undo ?? []);
      if (remains.length > 0) left.push(...remains);
      else if ((planned.undo ?? []).length > 0) await this.#write({ ...row, state: 'undone' }, 'undone');
      else left.push(staying(planned, row) ?? `${planned.name} was done and cannot be undone: ${row.note}`);
    }
    await this.#end('failed', note, [...left, ...(await this.#carried()), ...(await this.#unclear())]);
  }

  /** What has gone with another step's undo, and what stays since that did not work. */
  async #carried(): Promise<readonly string[]> {
    const left: string[] = [];
    for (const [n, planned] of this.#request.plan.steps.entries()) {
      const row = this.#rows.find((candidate) => candidate.n === n);
      if (planned.goesWith === undefined || !row || row.state === 'pending' || row.state === 'undone') continue;
      const taker = this.#rows.find((other) => other.n < UNDO_FROM && other.name === planned.goesWith);
      const done = row.state === 'done';
      if (taker?.state === 'undone') {
        if (done) await this.#write({ ...row, state: 'undone' }, 'undone');
        continue;
      }
      const there = await this.#isThere(planned, row);
      if (there.state !== 'no') left.push(`${planned.name} stays with it: ${there.evidence}`);
    }
    return left;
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
    const seen = await this.#probe(planned.probe, row);
    // Accepted, but it did not come in time (HA takes its own): nothing takes that wish back.
    if (seen.state === 'absent' && row.ours && (planned.undo ?? []).length === 0)
      return { state: 'unclear', evidence: `${row.note}; it may still take effect` };
    if (seen.state === 'absent') return { state: 'no', evidence: seen.evidence };
    if (seen.state === 'done' || (seen.state === 'already' && row.ours))
      return { state: 'yes', evidence: seen.evidence };
    // Killed half way, but it carries our marker: as good as finished, for taking it back.
    const marked = (planned.undo ?? []).find((undo) => undo.needsMarker);
    if (seen.state === 'partial' && marked && (await this.#notOurs(marked)) === undefined)
      return { state: 'yes', evidence: seen.evidence };
    // What is there was there before, or belongs to somebody else.
    if (seen.state === 'already') return { state: 'no', evidence: seen.evidence };
    return { state: 'unclear', evidence: seen.evidence };
  }

  /** A refused call may have set some of its values, and an accepted one others than those that were asked for. */
  async #settingsLeft(change: SettingsChange, row: StoredStep): Promise<There> {
    const settings = await this.#settingsNow(change);
    if (!settings) return { state: 'unclear', evidence: 'its settings could not be read, and some may have changed' };
    const changed = changedSettings(change, settings);
    const evidence = changed.map(({ key, value }) => `${key} is now ${value || 'the default'}`).join(', ');
    if (changed.length === 0) return { state: this.#begun(undoRow(row.n, 0)) ? 'yes' : 'no', evidence };
    return { state: row.ours || changed.every(({ isWanted }) => isWanted) ? 'yes' : 'unclear', evidence };
  }

  /** What was there before must not be put over what another run has written since. */
  async #stillNoted(planned: PlannedStep, row: StoredStep) {
    if (this.#rows.some((other) => other.n === undoRow(row.n, 0) && other.state !== 'pending'))
      return { state: 'yes', evidence: 'its undo was begun' } as const;
    const seen = await this.#probe(planned.probe, row);
    return { state: seen.state === 'done' ? 'yes' : 'unclear', evidence: seen.evidence } as const;
  }

  /** What is left, with what to type; no line that would delete a guest of somebody else. */
  async #takeBack(n: number, planned: PlannedStep, undo: readonly UndoCall[]): Promise<string[]> {
    const byHand = linesByHand(planned, this.#request.id);
    for (const [k, call] of undo.entries()) {
      const at = undoRow(n, k);
      const name = `undo:${planned.name}:${k}`;
      const begun = this.#rows.find((row) => row.n === at && row.state !== 'pending');
      // Begun before a restart, its guest may be somebody else's by now; a destroy looks at the marker by itself.
      const resumed = begun?.state === 'intent' && call.probe.kind !== 'guest-gone';
      if (call.needsMarker && (!begun || resumed)) {
        const refusal = await this.#notOurs(call);
        const endedAt = this.#parts.clock.now();
        if (refusal && begun) await this.#write({ ...begun, state: 'failed', note: refusal.why, endedAt }, 'result');
        if (refusal?.state === 'gone') continue;
        const typed = refusal?.state === 'theirs' ? [] : byHand;
        if (refusal) return [`${call.says}: ${begun ? 'not repeated' : 'not done'}, ${refusal.why}`, ...typed];
      }
      if (this.#cutOff && !begun) return [`${call.says}: not done, since ${this.#cutOff}`, ...byHand];
      const againstRepeat = () => this.#againstMore(n, planned);
      const objection = begun ? undefined : await againstRepeat();
      if (objection !== undefined) return [`${call.says}: not done, ${objection}`];
      const { probe, settle } = call;
      const own = call.needsMarker ? ({ own: true } as const) : {};
      const work = { call: call.call, probe, repeat: 'refused', ...(settle ? { settle } : {}), ...own } as const;
      const row = await this.#perform(at, name, call.says, { ...work, undoes: true, againstRepeat });
      if (row.state !== 'done') return [`${call.says} did not work: ${row.note}`, ...byHand];
    }
    return [];
  }

  /** The guest or snapshot an undo would touch must carry this run's marker; otherwise it is somebody else's by now. */
  async #notOurs(undo: Pick<UndoCall, 'probe'>): Promise<NotOurs | undefined> {
    const { probe } = undo;
    if (!('vmid' in probe) || !('type' in probe)) return undefined;
    const { node, type, vmid } = probe;
    const seen = await this.#probe(
      probe.kind === 'snapshot-gone'
        ? { ...probe, identity: MARKER }
        : { kind: 'guest-gone', node, type, vmid, identity: MARKER },
    );
    if (seen.state === 'absent') return undefined;
    if (seen.state === 'done') return { state: 'gone', why: 'it was removed meanwhile' };
    return { state: seen.state === 'already' ? 'theirs' : 'unclear', why: seen.evidence };
  }

  /** Earlier steps may have taken minutes: the guest to be destroyed can be another by now, or newer than its backup. */
  async #successor({ probe }: PlannedStep, n: number): Promise<string | undefined> {
    if (probe.kind !== 'guest-gone' && probe.kind !== 'guest-replaced') return undefined;
    const seen = await this.#probe({ ...probe, kind: 'guest-gone' });
    if (seen.state === 'already') return seen.evidence;
    if (probe.kind === 'guest-gone') return undefined;
    const backup = this.#rows.find((row) => row.n === n - 1);
    const { evidence, state } = await this.#probe({ ...probe, kind: 'guest-unused' }, backup);
    return state === 'done' ? undefined : evidence;
  }

  async #probe(probe: PlannedStep['probe'], row?: StoredStep) {
    try {
      const trace = {
        run: this.#request.id,
        intentAt: row?.startedAt ?? this.#request.startedAt ?? 0,
        ...(row?.upid ? { upid: row.upid } : {}),
      };
      return await this.#writer.probe(probe, trace);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { state: 'unknown' as const, evidence: error.failure.why };
    }
  }

  async #inDoubt(planned: PlannedStep, row: StoredStep): Promise<void> {
    const left = [`${planned.says}: ${row.note}`, ...linesByHand(planned, this.#request.id)];
    left.push(...madeBefore(this.#request.plan.steps.slice(0, row.n), this.#rows));
    const later = this.#request.plan.steps.slice(row.n + 1).map((step) => step.says);
    if (later.length > 0) left.push(`Not begun: ${later.join('; ')}`);
    await this.#end('in-doubt', `it is unknown whether "${planned.name}" took effect`, left);
  }

  /** All that stands for itself was tried; of these nobody knows. */
  async #someInDoubt(
    doubts: readonly (readonly [PlannedStep, StoredStep])[],
    failed: readonly string[],
  ): Promise<void> {
    const named = doubts.map(([{ name }]) => `"${name}"`).join(', ');
    const left = doubts.flatMap(([{ says, byHand = [] }, { note }]) => [`${says}: ${note}`, ...byHand]);
    await this.#end('in-doubt', `it is unknown whether ${named} took effect`, [...left, ...failed, ...this.#staying()]);
  }

  async #end(state: 'done' | 'failed' | 'in-doubt', note: string, left: readonly string[]): Promise<void> {
    const endedAt = this.#parts.clock.now();
    await this.#parts.store.move(this.#request.id, ['running', 'undoing'], state, { endedAt, note, left }, [
      this.#entry('outcome', { state, note, left, upids: this.#rows.flatMap((row) => (row.upid ? [row.upid] : [])) }),
    ]);
    await this.#parts.side.changed(this.#request.id);
  }

  #entry(kind: string, body: NewAudit['body']): NewAudit {
    return { at: this.#parts.clock.now(), id: this.#request.id, kind, who: 'bot', body };
  }
}
