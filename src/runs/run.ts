import { canTurnBack, type PlannedStep } from '../core/plan.ts';
import { type RequestRecord, STOPPED_ON_REQUEST } from '../core/request.ts';
import type { StoredStep } from '../core/store.ts';
import { approvedWriter } from './approved-effects.ts';
import { linesByHand, madeBefore } from './by-hand.ts';
import { runWriter } from './effects.ts';
import { Journal, UNDO_FROM } from './journal.ts';
import type { RunnerParts } from './parts.ts';
import { hasWaited, sinceLastSign } from './pauses.ts';
import { SameGuest } from './same-guest.ts';
import { groupsOf, type Numbered, sideBySide } from './side-by-side.ts';
import { signature } from './signature.ts';
import { stopHere } from './step.ts';
import { Undoing } from './undoing.ts';

type End = () => Promise<void>;

/** One run from wherever its journal stands to its end. */
export class Run {
  readonly #parts: RunnerParts;
  readonly #request: RequestRecord;
  readonly #journal: Journal;
  readonly #undoing: Undoing;
  readonly #sameGuest: SameGuest;
  readonly #signal: AbortSignal;
  readonly #cutOff: string | undefined;
  readonly #failed: string[] = [];
  readonly #doubts: (readonly [PlannedStep, StoredStep])[] = [];
  /** Names of steps that run beside each other and have not ended. */
  readonly #undecided = new Set<string>();
  /** Another process began it, and ended so long ago, seconds. */
  #unseen: number | undefined;

  /** `cutOff`: why what has not begun yet no longer may; what is under way is still followed to its end. */
  constructor(parts: RunnerParts, request: RequestRecord, signal: AbortSignal, cutOff?: string) {
    this.#cutOff = cutOff;
    this.#parts = parts;
    this.#request = request;
    this.#signal = signal;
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
    const writer = approvedWriter(runWriter(connection, id, parts), plan, { run: id, approvedAt }, by);
    this.#sameGuest = new SameGuest(request, connection.lookout, parts, signal);
    const scene = { parts, request, writer, sameGuest: this.#sameGuest, signal, cutOff };
    this.#journal = new Journal(scene);
    this.#undoing = new Undoing(scene, this.#journal, connection.lookout);
  }

  async finish(): Promise<void> {
    await this.#journal.load();
    this.#unseen = sinceLastSign(this.#journal.rows, this.#parts.clock.now());
    if (this.#request.state === 'undoing') return this.#undo(this.#failedNote());
    for (const group of groupsOf(this.#request.plan.steps)) {
      const end = await (group.length === 1 ? this.#step(group[0]!) : this.#together(group));
      if (end) return end();
    }
    // Asked for while the last step ran; one without a way back is done all the same.
    if (canTurnBack(this.#request.plan) && (await this.#parts.store.stopAsked(this.#request.id)))
      return this.#startUndo(STOPPED_ON_REQUEST);
    if (this.#doubts.length > 0) return this.#someInDoubt(this.#doubts, this.#failed);
    if (this.#failed.length === 0) return this.#end('done', '', []);
    const count = `${this.#failed.length} of ${this.#request.plan.steps.length} steps did not work`;
    await this.#end('failed', [count, ...this.#failed].join('\n'), await this.#undoing.unclear());
  }

  /** Returns how the run ends, where it goes no further. */
  async #step({ n, planned }: Numbered): Promise<End | undefined> {
    // What has begun is followed to its end, also after a cancel and a restart.
    if (!this.#journal.begun(n) && (await this.#parts.store.stopAsked(this.#request.id)))
      return () => this.#startUndo(STOPPED_ON_REQUEST);
    const lacks = planned.needs?.some((name) => !this.#journal.worked(name) && !this.#undecided.has(name));
    if (lacks) {
      this.#failed.push(`${planned.says}: not tried, since an earlier step did not work`);
      return undefined;
    }
    const cutOff = this.#cutOff;
    if (cutOff && !this.#journal.begun(n)) return () => this.#tooLate(cutOff);
    const stranger = planned.own && !this.#journal.begun(n) ? await this.#undoing.notOurs(planned) : undefined;
    if (stranger) return () => this.#startUndo(`${planned.says}: not done, ${stranger.why}`);
    const successor = n > 0 && !this.#journal.begun(n) ? await this.#successor(planned, n) : undefined;
    // Nothing is undone: what was done before was for a guest that is gone, and would now be done to another one.
    if (successor) {
      const left = [...(await this.#undoing.unclear()), ...madeBefore(this.#request.plan.steps, this.#journal.rows)];
      return () => this.#end('failed', `${planned.says}: not done, ${successor}`, left);
    }
    const danger = await this.#mayRunTwice(n, planned);
    if (danger && !this.#journal.begun(n)) return () => this.#startUndo(`${planned.says}: not done, ${danger}`);
    if (!this.#journal.begun(n)) {
      const objection = await this.#sameGuest.againstStep(n);
      stopHere(this.#signal);
      // The look may have waited for a node.
      if (await this.#parts.store.stopAsked(this.#request.id)) return () => this.#startUndo(STOPPED_ON_REQUEST);
      if (objection !== undefined) await this.#journal.refuse(n, planned, objection);
    }
    const repeat = danger ? 'never' : planned.repeat;
    const againstRepeat = () => this.#againstRepeat(n);
    const row = await this.#journal.perform(n, planned.name, planned.says, { ...planned, repeat, againstRepeat });
    if (row.state === 'failed' && row.sent > 0) await this.#undoing.dropPending(n, planned);
    if (row.state === 'in-doubt' && !planned.alone) return () => this.#inDoubt(planned, row);
    if (row.state === 'done') return undefined;
    // Whoever answers in riddles, such as root of one container, must not keep a leaver in all the others.
    if (row.state === 'in-doubt') this.#doubts.push([planned, row]);
    else if (!planned.alone) return () => this.#startUndo(`${planned.says} failed: ${row.note}`);
    else this.#failed.push(`${planned.says}: ${row.note}`);
    return undefined;
  }

  async #againstRepeat(n: number): Promise<string | undefined> {
    const objection = await this.#sameGuest.againstMore(n);
    return (await this.#parts.store.stopAsked(this.#request.id)) ? 'the run was cancelled' : objection;
  }

  /** What has begun is followed to its end, also when nothing more may begin. */
  async #together(group: readonly Numbered[]): Promise<End | undefined> {
    for (const { planned } of group) this.#undecided.add(planned.name);
    let end: End | undefined;
    await sideBySide(
      group.toSorted((a, b) => Number(this.#journal.begun(b.n)) - Number(this.#journal.begun(a.n)) || a.n - b.n),
      async (one) => {
        if (end && !this.#journal.begun(one.n)) return;
        end = (await this.#step(one)) ?? end;
        this.#undecided.delete(one.planned.name);
      },
    );
    return end;
  }

  /** Neither continued nor undone: nobody would expect either any more. */
  async #tooLate(why: string): Promise<void> {
    const { steps } = this.#request.plan;
    const begun = this.#journal.rows.filter(({ n, state }) => n < UNDO_FROM && state !== 'pending');
    const ended = begun.map(
      ({ says, state, note }) => `${says}: ${state === 'done' ? 'done' : note.replaceAll('\n', '; ')}`,
    );
    const open = steps.filter((_, n) => !this.#journal.begun(n)).map(({ says }) => says);
    const left = [...ended, ...(await this.#undoing.unclear()), `Not begun: ${open.join('; ')}`];
    await this.#end('failed', `${why}, so the rest was not begun: ask for it again if it is still wanted`, left);
  }

  /** What people saw before a restart or a long wait may no longer be so, and nothing else stands between one guest and two. */
  async #mayRunTwice(n: number, { whileOff }: PlannedStep): Promise<string | undefined> {
    const row = this.#journal.row(n);
    const isOver = row !== undefined && row.state !== 'pending' && row.state !== 'intent';
    if (!whileOff || isOver) return undefined;
    if (this.#unseen === undefined && !hasWaited(this.#journal.rows, this.#parts.clock.now())) return undefined;
    return this.#parts.side.mayRunAgain(this.#request.cluster, whileOff, this.#unseen ?? 0);
  }

  #failedNote(): string {
    const failed = this.#journal.rows.find((row) => row.n < UNDO_FROM && row.state === 'failed');
    return failed ? `${failed.says} failed: ${failed.note}` : this.#request.note || STOPPED_ON_REQUEST;
  }

  async #startUndo(note: string): Promise<void> {
    await this.#parts.store.move(this.#request.id, ['running'], 'undoing', { note }, [
      this.#journal.entry('undo', { why: note }),
    ]);
    await this.#parts.side.changed(this.#request.id);
    return this.#undo(note);
  }

  /** Earlier steps may have taken minutes: the guest to be destroyed can be another by now, or newer than its backup. */
  async #successor({ probe }: PlannedStep, n: number): Promise<string | undefined> {
    if (probe.kind !== 'guest-gone' && probe.kind !== 'guest-replaced') return undefined;
    const seen = await this.#journal.probe({ ...probe, kind: 'guest-gone' });
    if (seen.state === 'already') return seen.evidence;
    if (probe.kind === 'guest-gone') return undefined;
    const backup = this.#journal.row(n - 1);
    const { evidence, state } = await this.#journal.probe({ ...probe, kind: 'guest-unused' }, backup);
    return state === 'done' ? undefined : evidence;
  }

  async #undo(note: string): Promise<void> {
    await this.#end('failed', note, await this.#undoing.all());
  }

  async #inDoubt(planned: PlannedStep, row: StoredStep): Promise<void> {
    const left = [`${planned.says}: ${row.note}`, ...linesByHand(planned, this.#request.id)];
    left.push(...madeBefore(this.#request.plan.steps.slice(0, row.n), this.#journal.rows));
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
    await this.#end('in-doubt', `it is unknown whether ${named} took effect`, [
      ...left,
      ...failed,
      ...this.#undoing.staying(),
    ]);
  }

  async #end(state: 'done' | 'failed' | 'in-doubt', note: string, left: readonly string[]): Promise<void> {
    const endedAt = this.#parts.clock.now();
    await this.#parts.store.move(this.#request.id, ['running', 'undoing'], state, { endedAt, note, left }, [
      this.#journal.entry('outcome', {
        state,
        note,
        left,
        upids: this.#journal.rows.flatMap((row) => (row.upid ? [row.upid] : [])),
      }),
    ]);
    await this.#parts.side.changed(this.#request.id);
  }
}
