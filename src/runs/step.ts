import type { Clock } from '../core/clock.ts';
import type { Answer, Cluster, ProbeAnswer, TaskEnd, Trace } from '../core/cluster.ts';
import { Failed, type Failure } from '../core/failure.ts';
import { type Effect, isNodeCall, type Probe } from '../core/plan.ts';
import { withWarnings } from '../core/request.ts';
import type { StoredStep } from '../core/store.ts';

/**
 * One journaled call. Order on disk: intent, effect, result. A call whose answer is lost is in doubt exactly as
 * after a crash: probe; done → go on; absent → repeat only where Proxmox itself refuses a second one; anything
 * unclear waits for a person. A call that became a task is not repeated: somebody may have stopped that task on purpose.
 * What a step may do is only what its plan holds.
 */
export interface StepWork {
  readonly call: Effect;
  readonly probe: Probe;
  readonly repeat: 'refused' | 'never';
  readonly settle?: { readonly probe: Probe; readonly seconds: number };
  readonly otherwise?: string;
  /** It is for a guest that this run has made. */
  readonly own?: true;
  /** It takes an earlier step back. */
  readonly undoes?: true;
  /** Why the call may not be sent once more, such as a cancel. */
  readonly againstRepeat?: () => Promise<string | undefined>;
}

export interface StepTools {
  readonly writer: Cluster;
  readonly clock: Clock;
  readonly run: string;
  readonly signal: AbortSignal;
  /** Commits the row and its audit entry in one transaction. */
  write(row: StoredStep, kind: string): Promise<void>;
  onLog(line: string): void;
  /** Whether the journal knows that task as one of any step. */
  hasTask?(upid: string): Promise<boolean>;
  /** What a step that began then, and failed, has done to running guests. */
  interruptions?(startedAt: number): Promise<readonly string[]>;
}

/** Thrown when the bot stops while a step is under way; the journal holds what the next process needs. */
export class Interrupted extends Error {
  override readonly name = 'Interrupted';
}

const GOES_ON = 'the bot stops; the next start goes on from here';

export function stopHere(signal: AbortSignal): void {
  if (signal.aborted) throw new Interrupted(GOES_ON);
}

/** Waits between looks after a lost answer, milliseconds: two minutes in all. */
const LOOKS = [100, 400, 1000, 2000, 3000, 5000, 8000, 10_000, 15_000, 15_000, 20_000, 20_000, 20_000] as const;
/** A helper that lost us goes on for as long as its call may take; it is looked for that long, this often, milliseconds. */
const LATE_LOOK = 30_000;
/** A bot that stops still hears the answer of a helper that is nearly done, milliseconds. */
const GRACE = 5000;
/** Looks in a row that must say "absent" before it is believed enough to repeat a call that Proxmox would refuse twice. */
const ABSENT_LOOKS = 3;
const MOST_SENDS = 3;
/** A move waits 10 s for a replication of the same guest and then gives up, with nothing changed (Proxmox VE 9.2). */
const REPLICATING = /can't lock file '[^']*pve-migrate-\d+' - got timeout/;
const REPLICATING_WAIT = 30_000;
/** A backup job may have taken a copy that this run has made and now removes. */
const BACKED_UP = /is locked \(backup\)/;
const BACKED_UP_WAIT = 60_000;
const LONGEST_BACKUP = 6 * 3_600_000;
const SETTLE_LOOK = 1000;

/** Probes that ask for a state which may hold without us; for them "already so" ends the step well. */
const STATE_PROBES: readonly Probe['kind'][] = [
  'guest-running',
  'guest-config',
  'guest-moved',
  'guest-settings',
  'disk-size',
  'template-there',
  'replication-disabled',
  'backup-job-takes',
  'backup-job-keeps',
  'replication-gone',
  'replication-stays',
  'ha-entry',
  'ceph-noout',
  'node-verb',
  'book',
];

/** The other probes say "done" of a task, which may be that of an earlier run. */
const isAboutState = ({ kind }: Probe): boolean =>
  STATE_PROBES.includes(kind) || kind === 'guest-gone' || kind === 'snapshot-gone' || kind === 'backup-gone';

/** Brings the step to done, failed or in-doubt and resolves its final row. Resumes from whatever state the row is in. */
export async function performStep(work: StepWork, row: StoredStep, tools: StepTools): Promise<StoredStep> {
  return new Step(work, row, tools).perform();
}

class Step {
  readonly #work: StepWork;
  readonly #tools: StepTools;
  #row: StoredStep;
  /** They go into the note of a step that ends well. */
  #warnings: readonly string[] = [];
  /** How its task ended, once that was seen. */
  #taskEnd: TaskEnd | undefined;

  constructor(work: StepWork, row: StoredStep, tools: StepTools) {
    this.#work = work;
    this.#row = row;
    this.#tools = tools;
  }

  async perform(): Promise<StoredStep> {
    if (this.#row.state !== 'pending' && this.#row.state !== 'intent') return this.#row;
    if (this.#row.state === 'pending') return this.#send();
    return this.#row.upid
      ? this.#follow(this.#row.upid)
      : this.#recover('the bot was restarted while this call was under way');
  }

  get #trace(): Trace {
    const { startedAt, upid } = this.#row;
    return { run: this.#tools.run, intentAt: startedAt ?? this.#tools.clock.now(), ...(upid ? { upid } : {}) };
  }

  async #save(patch: Partial<StoredStep>, kind: string): Promise<StoredStep> {
    this.#row = { ...this.#row, ...patch };
    await this.#tools.write(this.#row, kind);
    return this.#row;
  }

  async #end(state: 'done' | 'failed' | 'in-doubt', why: string, ours: boolean): Promise<StoredStep> {
    const interruptions = state === 'failed' ? await this.#interruptions() : [];
    const note = withWarnings([why, ...interruptions].join('\n'), state === 'done' ? this.#warnings : []);
    return this.#save({ state, note, ours, endedAt: this.#tools.clock.now() }, 'result');
  }

  /** Only a task interrupts a guest. */
  async #interruptions(): Promise<readonly string[]> {
    const hadTask = this.#row.upid !== undefined || this.#taskEnd !== undefined;
    return (hadTask && (await this.#tools.interruptions?.(this.#trace.intentAt))) || [];
  }

  async #send(): Promise<StoredStep> {
    this.#stopHere();
    const startedAt = this.#row.startedAt ?? this.#tools.clock.now();
    this.#taskEnd = undefined;
    await this.#save({ state: 'intent', sent: this.#row.sent + 1, startedAt, upid: undefined }, 'intent');
    let answer: Answer;
    try {
      answer = await this.#ask();
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      if (error.failure.sent === 'no')
        return this.#row.sent > 1
          ? this.#recover(words(error.failure))
          : this.#end('failed', this.#refusal(error.failure), false);
      if (error.failure.sent === 'refused') return this.#refused(error.failure);
      return this.#recover(words(error.failure));
    }
    for (const line of answer.log ?? []) this.#tellLog(line);
    if (answer.result !== undefined) this.#row = { ...this.#row, result: answer.result };
    if (answer.already) return this.#wasSo(answer.says ?? '');
    if (answer.upid === undefined) return this.#settle(answer.says ?? 'OK');
    await this.#save({ upid: answer.upid }, 'task');
    return this.#follow(answer.upid);
  }

  /** A node may work for an hour on one call; a bot that stops leaves it, since a probe tells what became of it. */
  #ask(): Promise<Answer> {
    const { call } = this.#work;
    const answer = this.#tools.writer.send(call, (line) => this.#tellLog(line));
    return isNodeCall(call) ? this.#unlessStopped(answer, GRACE) : answer;
  }

  /** Nothing to do any more. After a repeat that can mean that the first try got through. */
  async #wasSo(says: string): Promise<StoredStep> {
    const seen = this.#row.sent > 1 ? await this.#look(this.#work.probe) : undefined;
    return this.#settle(`was so already: ${says}`, seen?.state === 'done');
  }

  /** The other side said no. */
  async #refused(failure: Failure): Promise<StoredStep> {
    if (await this.#backupEnded(failure.why)) return this.#send();
    if (this.#row.sent > 1) return this.#repeatRefused(failure);
    if (!this.#mayBeSoAlready(failure)) return this.#end('failed', this.#refusal(failure), false);
    const seen = await this.#look(this.#work.probe);
    if (seen.state === 'done' && isAboutState(this.#work.probe))
      return this.#settle(`was so already: ${seen.evidence}`, false);
    if (this.#isSo(seen)) return this.#end('done', `was so already: ${seen.evidence}`, false);
    return this.#end('failed', words(failure), false);
  }

  /** That can mean that the first try got through. */
  async #repeatRefused(failure: Failure): Promise<StoredStep> {
    const seen = await this.#look(this.#work.probe);
    if (seen.state === 'done' || (seen.state === 'running' && seen.upid)) return this.#believe(seen, words(failure));
    if (this.#isSo(seen) && this.#mayBeSoAlready(failure))
      return this.#end('done', `was so already: ${seen.evidence}`, false);
    // Not so now, but the lost first call may still come: after a lost answer Proxmox may begin the work at any later time.
    if (seen.state === 'unknown' || seen.state === 'absent') return this.#recover(words(failure));
    return this.#end('failed', words(failure), false);
  }

  /** A refusal is a failure whatever a probe sees, unless it says itself that there is nothing to do. */
  #mayBeSoAlready({ needless }: Failure): boolean {
    const { call, probe, undoes } = this.#work;
    // A helper answers yes to what is so already, and Proxmox shows a setting that it has refused as pending.
    if (isNodeCall(call) || probe.kind === 'guest-settings') return false;
    // An undo has also nothing to do where what it would take back is not there.
    return needless === true || undoes === true;
  }

  #isSo({ state }: ProbeAnswer): boolean {
    return state === 'already' && STATE_PROBES.includes(this.#work.probe.kind);
  }

  /** A node's own refusal knows what helps; one of the API mostly repeats what was asked. */
  #refusal(failure: Failure): string {
    return isNodeCall(this.#work.call) ? `${words(failure)}\nNext: ${failure.next}` : words(failure);
  }

  async #follow(upid: string): Promise<StoredStep> {
    let end: TaskEnd;
    try {
      end = await this.#awaitTask(upid);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return this.#recover(words(error.failure));
    }
    if (end.killed) return this.#recover(whyFailed(end));
    return end.ok ? this.#settle(end.exit) : this.#taskFailed(whyFailed(end));
  }

  /** Keeps how it ended, and what its log tells. */
  async #awaitTask(upid: string): Promise<TaskEnd> {
    const following = this.#tools.writer.followTask(upid, (line) => this.#tellLog(line));
    const end = await this.#unlessStopped(following).finally(() => this.#stopHere());
    this.#taskEnd = end;
    this.#warnings = taskWarnings(end);
    if (end.ok && end.result !== undefined) this.#row = { ...this.#row, result: end.result };
    return end;
  }

  /** A probe may find a task that nobody has followed. Undefined: there is none, or its node does not tell. */
  async #endOfTask({ upid }: ProbeAnswer): Promise<TaskEnd | undefined> {
    if (this.#taskEnd || upid === undefined) return this.#taskEnd;
    try {
      return await this.#awaitTask(upid);
    } catch (error) {
      if (error instanceof Failed) return undefined;
      throw error;
    }
  }

  /** Some calls are refused only in their task: after a repeat that can mean that the first try got through. */
  async #taskFailed(note: string): Promise<StoredStep> {
    const { probe } = this.#work;
    if ((await this.#backupEnded(note)) || (await this.#replicationEnded(note))) return this.#send();
    // A move can end with "migration problems" although the guest runs on the other node.
    const tells = ['guest-running', 'guest-moved', 'guest-replaced'].includes(probe.kind);
    const seen = this.#row.sent > 1 || tells ? await this.#look(probe) : undefined;
    if (probe.kind === 'guest-replaced' && seen) return this.#end('failed', `${seen.evidence}\n${note}`, false);
    if (seen?.state === 'unknown' && this.#row.sent > 1) return this.#recover(note);
    // Somebody was faster: of VMs only the task says that they run already.
    const isSo = seen?.state === 'already' && this.#row.sent === 1;
    if (seen?.state !== 'done' && !isSo) return this.#end('failed', note, false);
    this.#warnings = [`its task ended with an error: ${note}`];
    return isSo ? this.#end('done', `is so: ${seen.evidence}`, false) : this.#settle(seen.evidence);
  }

  /** Refused before anything was done, so this try does not count. */
  async #backupEnded(note: string): Promise<boolean> {
    const waited = this.#tools.clock.now() - (this.#row.startedAt ?? 0);
    if (!this.#work.own || !BACKED_UP.test(exitIn(note)) || waited > LONGEST_BACKUP) return false;
    if (!(await this.#waitsToRepeat('waiting for a backup of it to end', BACKED_UP_WAIT))) return false;
    this.#row = { ...this.#row, sent: this.#row.sent - 1 };
    return true;
  }

  /** The task has ended, but by itself and before it touched the guest: nobody has stopped it. */
  async #replicationEnded(note: string): Promise<boolean> {
    if (!this.#isRepeatable() || !REPLICATING.test(exitIn(note))) return false;
    return this.#waitsToRepeat('waiting for its replication to end', REPLICATING_WAIT);
  }

  /** Resolves whether the call may still be sent after the wait. */
  async #waitsToRepeat(says: string, ms: number): Promise<boolean> {
    const { clock, onLog, signal } = this.#tools;
    if (await this.#work.againstRepeat?.()) return false;
    onLog(says);
    await clock.wait(ms, signal);
    this.#stopHere();
    return (await this.#work.againstRepeat?.()) === undefined;
  }

  #isRepeatable(): boolean {
    return this.#work.repeat === 'refused' && this.#row.sent < MOST_SENDS;
  }

  #tellLog(line: string): void {
    if (!this.#tools.signal.aborted) this.#tools.onLog(line);
  }

  /** A task may take hours; a bot that stops does not wait for it, since its UPID is in the journal. */
  async #unlessStopped<T>(work: Promise<T>, grace = 0): Promise<T> {
    // Nobody listens to the look that is left behind; it ends when its connection is closed.
    work.catch(() => undefined);
    const { clock, signal } = this.#tools;
    let stop = (): void => undefined;
    const stopped = new Promise<never>((_resolve, reject) => {
      stop = () => void (grace ? clock.wait(grace) : Promise.resolve()).then(() => reject(new Interrupted(GOES_ON)));
      signal.addEventListener('abort', stop, { once: true });
      if (signal.aborted) stop();
    });
    stopped.catch(() => undefined);
    try {
      return await Promise.race([work, stopped]);
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }

  async #settle(note: string, ours = true): Promise<StoredStep> {
    const { settle } = this.#work;
    if (!settle) return this.#end('done', note, ours);
    const { clock, signal } = this.#tools;
    const until = clock.now() + settle.seconds * 1000;
    for (;;) {
      const seen = await this.#look(settle.probe);
      if (seen.warning !== undefined) this.#warnings = [...this.#warnings, seen.warning];
      if (seen.state === 'done' || seen.state === 'already') return this.#end('done', note, ours);
      if (seen.gaveUp !== undefined) return this.#taskFailed(seen.gaveUp);
      if (clock.now() >= until) return this.#tooSlow(seen, settle.seconds, ours);
      await clock.wait(SETTLE_LOOK, signal);
      this.#stopHere();
    }
  }

  /** It was accepted. Only what was seen not to be so has failed: else it may work all the same, and nothing may be undone. */
  #tooSlow({ evidence, state, underWay }: ProbeAnswer, seconds: number, ours: boolean): Promise<StoredStep> {
    const note = `accepted, but after ${seconds} s: ${evidence}`;
    if (underWay) return this.#end('in-doubt', `${note}. It may still take effect`, ours);
    if (state !== 'absent') return this.#end('in-doubt', `${note}. It may have worked`, ours);
    const { otherwise } = this.#work;
    return this.#end('failed', otherwise === undefined ? note : `${note}\nNext: ${otherwise}`, ours);
  }

  /** What became of a call nobody saw the answer of? */
  async #recover(reason: string): Promise<StoredStep> {
    let absent = 0;
    let last = '';
    let objection: string | undefined;
    for (const wait of this.#waits()) {
      await this.#tools.clock.wait(wait, this.#tools.signal);
      this.#stopHere();
      const seen = await this.#look(this.#work.probe);
      last = seen.evidence;
      this.#tools.onLog(`checking the result: ${seen.evidence}`);
      const open = seen.state === 'absent' || seen.again === true;
      absent = open ? absent + 1 : 0;
      if (seen.state === 'unknown') continue;
      if (!open) return this.#believe(seen, reason);
      if (absent < ABSENT_LOOKS) continue;
      if (await this.#becameTask(seen)) {
        const ended = await this.#notSoAfterTask(seen);
        if (ended) return ended;
      } else if (this.#isRepeatable() && objection === undefined) {
        objection = await this.#work.againstRepeat?.();
        if (objection === undefined) return this.#send();
      }
    }
    const unsent = objection === undefined ? '' : `. It was not sent again: ${objection}`;
    return this.#end('in-doubt', `${reason}. Checked since then: ${last}${unsent}. It may still take effect`, false);
  }

  /** A probe looks some seconds back, and may find the task of the run before. */
  async #becameTask({ upid }: ProbeAnswer): Promise<boolean> {
    if (this.#row.upid !== undefined) return true;
    return upid !== undefined && !(await this.#tools.hasTask?.(upid));
  }

  /** Proxmox got the call, and it has not come true. Undefined: that does not settle it, and the looks go on. */
  async #notSoAfterTask(seen: ProbeAnswer): Promise<StoredStep | undefined> {
    const isKnown = this.#taskEnd !== undefined;
    const end = await this.#endOfTask(seen);
    // After a killed task that must not run twice, such as a backup or a rollback, a person looks.
    if (!end || (end.killed && this.#work.repeat === 'never') || (end.ok && !this.#work.settle)) return undefined;
    if (this.#row.upid === undefined) await this.#save({ upid: seen.upid }, 'task');
    if (end.ok) return this.#settle(end.exit);
    return isKnown || end.killed ? this.#end('failed', whyFailed(end), false) : this.#taskFailed(whyFailed(end));
  }

  *#waits(): Generator<number> {
    yield* LOOKS;
    const { call } = this.#work;
    if (!isNodeCall(call)) return;
    const elapsed = this.#tools.clock.now() - (this.#row.startedAt ?? 0);
    for (let left = (call.seconds ?? 60) * 1000 - elapsed; left > 0; left -= LATE_LOOK) yield LATE_LOOK;
  }

  async #believe(seen: ProbeAnswer, reason: string): Promise<StoredStep> {
    // The task of a lost answer has its warnings and its cause too.
    const isOurs = seen.state === 'done' || seen.state === 'partial';
    const end = isOurs && (await this.#becameTask(seen)) ? await this.#endOfTask(seen) : undefined;
    if (end) this.#row = { ...this.#row, upid: this.#row.upid ?? seen.upid };
    if (seen.state === 'done') return this.#settle(seen.evidence);
    if (seen.state === 'running' && seen.upid) {
      await this.#save({ upid: seen.upid }, 'task');
      return this.#follow(seen.upid);
    }
    if (this.#isSo(seen)) return this.#end('done', `is so: ${seen.evidence}`, false);
    if (seen.state === 'running')
      return this.#end('in-doubt', `${reason}. Checked since then: ${seen.evidence}`, false);
    const why = end && !end.ok ? whyFailed(end) : reason;
    return this.#end('failed', `${why}\n${seen.evidence}`, false);
  }

  async #look(probe: Probe): Promise<ProbeAnswer> {
    try {
      const seen = await this.#tools.writer.probe(probe, this.#trace);
      if (seen.result !== undefined) this.#row = { ...this.#row, result: seen.result };
      return seen;
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { state: 'unknown', evidence: words(error.failure), silent: true };
    }
  }

  #stopHere(): void {
    stopHere(this.#tools.signal);
  }
}

function words(failure: Failure): string {
  return failure.why;
}

/** The exit status comes first, and then what the log says of the cause. */
function whyFailed({ cause = [], exit, killed }: TaskEnd): string {
  return killed ? `the task was killed: ${exit}` : [exit, ...cause].join('\n');
}

const exitIn = (note: string): string => note.split('\n', 1)[0] ?? '';

/** They count where the step ends well all the same. */
function taskWarnings(end: TaskEnd): readonly string[] {
  if (!end.ok) return [whyFailed(end)];
  if (end.warnings === 0) return [];
  return end.warned?.length ? end.warned : [`its task ended with ${end.exit}: read its log in Proxmox`];
}
