import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import type { ProbeAnswer, TaskResult } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import { isNodeCall } from '../../core/plans/plan.ts';
import type { StoredStep } from '../../core/store/store.ts';
import { describeTaskFailure, type JournaledStep } from './journaled-step.ts';

/** The pauses before each probe add up to two minutes. */
const PAUSES_MS = [100, 400, 1000, 2000, 3000, 5000, 8000, 10_000, 15_000, 15_000, 20_000, 20_000, 20_000] as const;
/** A node program that lost its connection goes on for as long as its call may take, and is probed this often meanwhile. */
const LATE_PAUSE_MS = 30_000;
/** A node that has crashed while it made a VM can remove the half-made one, if the run is still there when it has booted. */
const BOOT_WAIT_MS = toMs(10 * MINUTE);
/** So many probes in a row must say "absent" before a call is repeated. */
const ABSENT_PROBES_NEEDED = 3;
const NOT_SENT_TWICE = 'This command is never sent twice: ask for it again if it is still wanted';

/** The places at which a step's normal course (step.ts) is taken up again. Each resolves the final row. */
export interface NormalCourse {
  send(): Promise<StoredStep>;
  followTask(upid: string): Promise<StoredStep>;
  afterTaskFailed(note: string, exit: string): Promise<StoredStep>;
  settle(note: string): Promise<StoredStep>;
}

/**
 * Finds out what became of a call whose answer was lost, in the network or in a crash, by probing the cluster:
 * - If the call took effect, the step goes on.
 * - If it did not, it is repeated, but only where Proxmox itself would refuse a second one. A call that became a task is
 *   not repeated, since somebody may have stopped that task on purpose.
 * - If it must not be repeated, and is proved never to have begun, the step fails.
 * - If it stays unclear, or the result is lost for good, the step ends in doubt and waits for a person.
 */
export class LostAnswer {
  readonly #step: JournaledStep;
  readonly #course: NormalCourse;

  constructor(step: JournaledStep, course: NormalCourse) {
    this.#step = step;
    this.#course = course;
  }

  /** `reason` says how the answer was lost. */
  async recover(reason: string): Promise<StoredStep> {
    const step = this.#step;
    step.isInterrupted = true;
    let absentInARow = 0;
    let lastEvidence = '';
    let objection: string | undefined;
    for (const pauseMs of this.#pausesMs()) {
      await step.wait(pauseMs);
      const seen = await step.probe();
      lastEvidence = seen.evidence;
      step.tools.onLog(`checking the result: ${seen.evidence}`);
      const isUnfinished = seen.state === 'absent' || seen.again === true;
      absentInARow = isUnfinished ? absentInARow + 1 : 0;
      if (seen.isFinal) break;
      if (seen.state === 'unknown') {
        await step.work.awaitLine?.();
        continue;
      }
      if (!isUnfinished) return this.continueFrom(seen, reason);
      if (absentInARow < ABSENT_PROBES_NEEDED) continue;
      if (seen.neverBegan) return step.end('failed', `${seen.evidence}\n${reason}. ${NOT_SENT_TWICE}`);
      if (await this.#becameTask(seen)) {
        const ended = await this.#endByTask(seen);
        if (ended) return ended;
      } else if (step.isRepeatable && objection === undefined) {
        objection = await step.work.againstRepeat?.();
        if (objection === undefined) return this.#course.send();
      }
    }
    let note = `${reason}. Checked since then: ${lastEvidence}`;
    if (objection !== undefined) note += `. It was not sent again: ${objection}`;
    return step.end('in-doubt', `${note}. The step may still take effect`);
  }

  /** Takes what a probe has seen in place of the lost answer. */
  async continueFrom(seen: ProbeAnswer, reason: string): Promise<StoredStep> {
    const step = this.#step;
    // The task is read even now, for its warnings and for the cause of a failure.
    let taskEnd: TaskResult | undefined;
    const isOurs = seen.state === 'done' || seen.state === 'partial';
    if (isOurs && (await this.#becameTask(seen))) taskEnd = await this.#findTaskEnd(seen);
    if (taskEnd) step.update({ upid: step.row.upid ?? seen.upid });

    if (seen.state === 'done') return this.#course.settle(seen.evidence);
    if (seen.state === 'running' && seen.upid) {
      await step.writeTask(seen.upid);
      return this.#course.followTask(seen.upid);
    }
    // A node that works on by itself, as on an update, has no task. The step waits for it as if the answer had come.
    if (seen.state === 'running' && seen.underWay && step.work.settle) return this.#course.settle(seen.evidence);
    if (step.isAlreadySo(seen)) return step.end('done', `is so: ${seen.evidence}`);
    if (seen.state === 'running') return step.end('in-doubt', `${reason}. Checked since then: ${seen.evidence}`);
    const why = taskEnd && !taskEnd.ok ? describeTaskFailure(taskEnd) : reason;
    return step.end('failed', `${why}\n${seen.evidence}`);
  }

  *#pausesMs(): Generator<number> {
    yield* PAUSES_MS;
    const { call, probe, settle } = this.#step.work;
    let seconds = 0;
    if (isNodeCall(call)) seconds = call.seconds ?? MINUTE;
    // Guests may take longer to shut down than the pauses last, and a server takes longer to boot.
    if (probe.kind === 'node-power') seconds = settle?.seconds ?? 0;
    let remainingMs = toMs(seconds) - this.#step.elapsedMs;
    if (probe.kind === 'vm-created' || probe.kind === 'guest-cloned') remainingMs = BOOT_WAIT_MS;
    for (let leftMs = remainingMs; leftMs > 0; leftMs -= LATE_PAUSE_MS) yield LATE_PAUSE_MS;
  }

  async #becameTask({ upid }: ProbeAnswer): Promise<boolean> {
    if (this.#step.row.upid !== undefined) return true;
    if (upid === undefined) return false;
    // A probe searches some seconds back, so it may find the task of the run before.
    const isOfAnotherStep = await this.#step.tools.hasTask?.(upid);
    return !isOfAnotherStep;
  }

  /**
   * Proxmox got the call, and its effect is absent. Resolves undefined where the end of the task does not decide the
   * step, so that the probes go on.
   */
  async #endByTask(seen: ProbeAnswer): Promise<StoredStep | undefined> {
    const step = this.#step;
    const wasFollowed = step.taskEnd !== undefined;
    const end = await this.#findTaskEnd(seen);
    if (!end) return undefined;
    // After a killed task that must not run twice, such as a backup or a rollback, a person has to check.
    if (end.killed && step.work.repeat === 'never') return undefined;
    if (end.ok && !step.work.settle) return undefined;
    if (step.row.upid === undefined) await step.writeTask(seen.upid);
    if (end.ok) return this.#course.settle(end.exit);
    if (wasFollowed || end.killed) return step.end('failed', describeTaskFailure(end));
    return this.#course.afterTaskFailed(describeTaskFailure(end), end.exit);
  }

  /** A probe may find a task that nobody has followed. Resolves undefined if there is none, or its node does not answer. */
  async #findTaskEnd({ upid }: ProbeAnswer): Promise<TaskResult | undefined> {
    const step = this.#step;
    if (step.taskEnd || upid === undefined) return step.taskEnd;
    return unlessFailed(() => step.awaitTask(upid));
  }
}
