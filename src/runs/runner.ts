import { MINUTE, toMs, toSeconds } from '../core/basics/time-units.ts';
import { hasElapsed } from '../core/clock.ts';
import { plainFailure } from '../core/failure.ts';
import { manualCleanupLines } from '../core/plans/leftover-lines.ts';
import { currentMember, membersOfPlan } from '../core/plans/members.ts';
import { planFingerprint } from '../core/plans/plan.ts';
import {
  APPROVED_OPEN_STATES,
  LOCK_HOLDING_STATES,
  type RequestRecord,
  RUNNABLE_STATES,
  RUNNING_STATES,
} from '../core/plans/request.ts';
import { LostLead, type NewAuditEntry } from '../core/store/store.ts';
import { formatDuration } from '../core/text/format.ts';
import { Interrupted } from './abort-signal.ts';
import { RunLocks } from './locks.ts';
import { findScriptInTheWay, findShutdownInTheWay, overruleShutdown } from './overrule.ts';
import {
  type AdmittedRun,
  fullLaneNote,
  isRecovery,
  passesWorkInPlace,
  type RunLane,
  recoveryOvertakes,
  requestsSharingLocks,
  runLaneOf,
  sharesGuest,
  waitingForRunNote,
} from './queue.ts';
import type { RunnerParts } from './runner-hooks.ts';
import { reopenTestsInDoubt, stopOverdueTests, stopScheduledTests } from './scheduled-tests.ts';
import { PlanRun } from './sequence/run.ts';
import { RoomWatch } from './steps/room-watch.ts';
import { RemovalPutOff } from './undo/test-copy.ts';

const PLAN_WAS_ALTERED =
  'the stored plan is not the one that was approved: somebody changed the store. Check the audit';

/** A request with a set time that could not begin leaves its locks to others for so long. */
const RETRY_MS = toMs(10);

const REMOVAL_RETRY_MS = toMs(MINUTE);

const scriptKey = (run: string): string => `script of ${run}`;

/** Runs approved requests, one at a time for each guest, and resumes what an earlier process left. It never plans. */
export class Runner {
  readonly #parts: RunnerParts;
  readonly #roomWatch = new RoomWatch();
  readonly #running = new Map<string, AdmittedRun & { readonly ended: Promise<void> }>();
  /** The keys are the requests, and the tasks and scripts to overrule, that are not tried again yet. */
  readonly #postponedAt = new Map<string, number>();
  /** When each backup test that waits to remove its copy has last tried. */
  readonly #removalsPutOff = new Map<string, number>();
  #hasReopenedTests = false;
  readonly #stop = new AbortController();
  #waking: Promise<void> = Promise.resolve();

  constructor(parts: RunnerParts) {
    this.#parts = parts;
  }

  /** Starts the requests that may run now. It is cheap: call it whenever something may have become ready. */
  wake(): Promise<void> {
    this.#waking = this.#waking.then(() => this.#startReady()).catch((error: unknown) => this.#parts.onBroken(error));
    return this.#waking;
  }

  /** Resolves when no run is under way. */
  async settled(): Promise<void> {
    await this.#waking;
    while (this.#running.size > 0) await Promise.allSettled([...this.#running.values()].map(({ ended }) => ended));
  }

  /** Interrupts each run at its next pause. What is under way is in the journal, for the next process. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.settled();
  }

  async #startReady(): Promise<void> {
    if (this.#stop.signal.aborted) return;
    const { store, clock, cluster, leaves } = this.#parts;
    const now = clock.now();
    for (const [id, at] of this.#postponedAt) if (hasElapsed(RETRY_MS, at, now)) this.#postponedAt.delete(id);
    if (!this.#hasReopenedTests) await reopenTestsInDoubt(this.#parts);
    this.#hasReopenedTests = true;
    const ready = await store.requests({ states: RUNNABLE_STATES, cluster, dueBy: now });
    stopOverdueTests(ready, this.#parts);
    for (const request of [...ready].reverse()) {
      if (leaves?.(request.cluster) || this.#running.has(request.id) || this.#postponedAt.has(request.id)) continue;
      const putOffAt = this.#removalsPutOff.get(request.id);
      if (putOffAt !== undefined && !hasElapsed(REMOVAL_RETRY_MS, putOffAt, now)) continue;
      if (await this.#parts.isUnchecked?.(request.id)) continue;
      const lane = runLaneOf(request);
      const waitNote = await this.#whyItWaits(request, lane);
      if (waitNote !== undefined) {
        await this.#setNote(request, waitNote);
        continue;
      }
      // Since the list was read, this run may have ended, or a last check may have sent it back.
      const current = await store.request(request.id);
      if (current?.state !== request.state) continue;
      this.#running.set(request.id, { lane, since: clock.now(), ended: this.#run(current) });
    }
  }

  /** Resolves undefined if the request may begin. It then holds its locks, unless it overtakes or overrules a run. */
  async #whyItWaits(request: RequestRecord, lane: RunLane): Promise<string | undefined> {
    const { clock, store } = this.#parts;
    // A run that an earlier process has begun goes on even if its lane is full.
    const isNew = request.state === 'approved';
    if (isNew) {
      const held = await this.#parts.whyHeld?.(request.plan);
      if (held !== undefined) return held;
      const laneIsFull = fullLaneNote(lane, [...this.#running.values()], clock.now());
      if (laneIsFull !== undefined) return laneIsFull;
      const earlier =
        (await this.#findEarlier(request)) ??
        (await stopScheduledTests(request, this.#parts)).find(({ id }) => !this.#removalsPutOff.has(id));
      if (earlier) return waitingForRunNote(request, earlier);
    }
    const holderId = await new RunLocks(store, request).takeToBegin();
    if (holderId === undefined) return undefined;
    const holder = await store.request(holderId);
    if (!holder) return `waits for run ${holderId}`;
    const shutdown = isNew && (await findShutdownInTheWay(request, store));
    if (shutdown && !this.#postponedAt.has(shutdown.upid)) return undefined;
    const script = isNew && (await findScriptInTheWay(request, store));
    if (script && script.run === holderId && !this.#postponedAt.has(scriptKey(script.run))) return undefined;
    const mayOvertake = isNew && recoveryOvertakes(request, holder);
    if (!mayOvertake) return waitingForRunNote(request, holder);
    // An emergency takes the locks of others only after its last check.
    const blocker = (await this.#findRivals(request)).find(
      (rival) => LOCK_HOLDING_STATES.includes(rival.state) && !recoveryOvertakes(request, rival),
    );
    return blocker && waitingForRunNote(request, blocker);
  }

  /** Locks alone would let tonight's reboot pass the snapshot before it, if that waits or is still at another guest. */
  async #findEarlier(request: RequestRecord): Promise<RequestRecord | undefined> {
    const { at } = request.plan;
    if (!at || passesWorkInPlace(request)) return undefined;
    for (const rival of await this.#findRivals(request)) {
      const { createdAt, id, plan, state } = rival;
      if (!plan.at || (plan.at.epochMs - at.epochMs || createdAt - request.createdAt) >= 0) continue;
      if (state === 'approved' && sharesGuest(request, rival)) return rival;
      if (state !== 'running' || !plan.members) continue;
      const current = currentMember(plan, await this.#parts.store.steps(id));
      if (membersOfPlan(plan).some((member) => member.first >= current.first && sharesGuest(request, member)))
        return rival;
    }
    return undefined;
  }

  async #findRivals(request: RequestRecord): Promise<readonly RequestRecord[]> {
    const { clock, store } = this.#parts;
    return requestsSharingLocks(request, await store.requests({ states: APPROVED_OPEN_STATES, dueBy: clock.now() }));
  }

  /** Resolves whether the request now holds all its locks, including those of the runs and the script that it overtakes. */
  async #takeLocks(request: RequestRecord): Promise<boolean> {
    const rivals = isRecovery(request) ? await this.#findRivals(request) : [];
    const overtaken = rivals.filter((rival) => recoveryOvertakes(request, rival)).map(({ id }) => id);
    const { clock, store } = this.#parts;
    const script = await findScriptInTheWay(request, store);
    if (script?.mayPass) overtaken.push(script.run);
    const holder = await new RunLocks(store, request).takeToBegin(overtaken);
    if (script && holder !== undefined) this.#postponedAt.set(scriptKey(script.run), clock.now());
    return holder === undefined;
  }

  async #setNote(request: RequestRecord, note: string): Promise<void> {
    if (request.note === note) return;
    await this.#parts.store.changeRequestState(request.id, [request.state], request.state, { note }, []);
    await this.#parts.side.changed(request.id);
  }

  async #run(request: RequestRecord): Promise<void> {
    try {
      const needsLastCheck = request.state === 'approved' || (await this.#resetIfNoStepBegan(request));
      if (needsLastCheck && !(await this.#checkAndBegin(request))) return;
      if (!this.#parts.clusters.has(request.cluster))
        return await this.#endInDoubt(
          request,
          `cluster ${request.cluster} is no longer in the config, so its result cannot be looked up`,
        );
      // The request is read again: it may have been sent back and approved once more during the last check, and time
      // limits count from the later approval.
      const begun = (await this.#parts.store.request(request.id)) ?? request;
      if (planFingerprint(begun.plan) !== begun.fingerprint) return await this.#endInDoubt(begun, PLAN_WAS_ALTERED);
      const parts = { ...this.#parts, roomWatch: this.#roomWatch, onLocksFreed: () => void this.wake() };
      await new PlanRun(parts, begun, this.#stop.signal, await this.#whyCutOff(begun)).finish();
      this.#removalsPutOff.delete(request.id);
    } catch (error) {
      if (error instanceof Interrupted) return;
      if (error instanceof RemovalPutOff) {
        this.#removalsPutOff.set(request.id, this.#parts.clock.now());
        return await this.#parts.side.changed(request.id, error.message).catch(this.#parts.onBroken);
      }
      if (!(error instanceof LostLead))
        this.#parts.log.error(
          { run: request.id, error: String((error as Error).stack ?? error) },
          'an error in Bascule: a run stopped; its journal is kept',
        );
      this.#parts.onBroken(error);
    } finally {
      this.#running.delete(request.id);
      if (!this.#stop.signal.aborted) queueMicrotask(() => void this.wake());
    }
  }

  async #whyCutOff({ startedAt }: RequestRecord): Promise<string | undefined> {
    const absence = await this.#parts.absence?.();
    if (!absence || startedAt === undefined || startedAt >= absence.until) return undefined;
    return `the bot was away for ${formatDuration(toSeconds(absence.ms))} in the middle of this run`;
  }

  /**
   * An earlier process may have died before the first call, and nobody knows how long ago. The request then becomes
   * approved again, so that it gets another last check. Resolves whether it did.
   */
  async #resetIfNoStepBegan({ cluster, id, state }: RequestRecord): Promise<boolean> {
    const { clock, clusters, store } = this.#parts;
    if (state !== 'running' || !clusters.has(cluster)) return false;
    if ((await store.steps(id)).length > 0 || (await store.stopAsked(id))) return false;
    const why = 'the bot ended before the first step';
    return store.changeRequestState(id, ['running'], 'approved', {}, [
      { at: clock.now(), id, kind: 'looks-again', who: 'bot', body: { why } },
    ]);
  }

  /** Ends a run that cannot go on and whose result cannot be probed, rather than leave it running for ever. */
  async #endInDoubt(request: RequestRecord, note: string): Promise<void> {
    const rows = await this.#parts.store.steps(request.id);
    const begun = rows.filter((row) => row.state !== 'pending' && row.state !== 'undone');
    const left = begun.map(({ says, state, note }) => (note ? `${says}: ${state}, ${note}` : `${says}: ${state}`));
    for (const [n, step] of request.plan.steps.entries())
      if (begun.some((row) => row.n === n)) left.push(...manualCleanupLines(step, request.id));
    const endedAt = this.#parts.clock.now();
    const upids = rows.map(({ upid }) => upid).filter(Boolean);
    await this.#parts.store.changeRequestState(request.id, RUNNING_STATES, 'in-doubt', { endedAt, note, left }, [
      { at: endedAt, id: request.id, kind: 'outcome', who: 'bot', body: { state: 'in-doubt', note, left, upids } },
    ]);
    await this.#parts.side.changed(request.id);
  }

  /** Makes the last check before the first call. Resolves whether the request is running now. */
  async #checkAndBegin(request: RequestRecord): Promise<boolean> {
    const { store, clock, side } = this.#parts;
    const check = await side.lastCheck(request);
    const at = clock.now();
    const entry = (kind: string, body: NewAuditEntry['body']): NewAuditEntry => ({
      at,
      id: request.id,
      kind,
      who: 'bot',
      body,
    });
    if (check.go) {
      // If the request was sent back and approved again meanwhile, it has lost its locks, perhaps to another run.
      if (!(await this.#takeLocks(request))) {
        const isStillApproved = (await store.request(request.id))?.state === 'approved';
        const overruled = isStillApproved && (await overruleShutdown(request, this.#parts));
        if (overruled) this.#postponedAt.set(overruled, clock.now());
        return false;
      }
      const begun = { startedAt: at, note: '', reserves: request.plan.at && request.plan.reserves };
      const moved = await store.changeRequestState(request.id, ['approved'], 'running', begun, [
        entry('run', { fingerprint: request.fingerprint }),
      ]);
      if (moved) await side.changed(request.id);
      return moved;
    }
    if (check.waits !== undefined) {
      this.#postponedAt.set(request.id, at);
      await new RunLocks(store, request).release();
      await store.changeRequestState(request.id, ['approved'], 'approved', { note: check.waits }, []);
    }
    if (check.failure) {
      const failure = plainFailure(check.failure);
      const note = `${failure.why.replace(/\.$/, '')}. Nothing was changed\nNext: ${failure.next}`;
      await store.changeRequestState(request.id, ['approved'], 'failed', { endedAt: at, note }, [
        entry('outcome', { state: 'failed', failure }),
      ]);
    }
    await side.changed(request.id);
    return false;
  }
}
