import { fingerprint } from '../core/plan.ts';
import type { RequestRecord } from '../core/request.ts';
import { LostLead, type NewAudit } from '../core/store.ts';
import { duration } from '../core/text/format.ts';
import type { Absence } from './downtime.ts';
import type { RunnerParts } from './parts.ts';
import { type Admitted, HOLDING, laneOf, overtakes, rivalsOf, waitsForPlace, waitsForRun } from './queue.ts';
import { Run } from './run.ts';
import { Interrupted } from './step.ts';

const CHANGED = 'the stored plan is not the one that was approved: somebody changed the store. Check the audit';

/** Runs approved requests, one at a time per guest, and resumes what an earlier process left. Never plans. */
export class Runner {
  readonly #parts: RunnerParts;
  readonly #running = new Map<string, Admitted & { readonly ended: Promise<void> }>();
  readonly #stop = new AbortController();
  /** Runs begun before it were cut off for long. Known before the first `wake`. */
  absence: Absence | undefined;
  #waking: Promise<void> = Promise.resolve();

  constructor(parts: RunnerParts) {
    this.#parts = parts;
  }

  /** Looks for requests that may run now. Cheap; call it whenever something may have become ready. */
  wake(): Promise<void> {
    this.#waking = this.#waking.then(() => this.#startReady()).catch((error: unknown) => this.#parts.onBroken(error));
    return this.#waking;
  }

  /** Resolves when no run is under way. */
  async settled(): Promise<void> {
    await this.#waking;
    while (this.#running.size > 0) await Promise.allSettled([...this.#running.values()].map(({ ended }) => ended));
  }

  /** Stops between looks; what is under way is in the journal. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.settled();
  }

  async #startReady(): Promise<void> {
    if (this.#stop.signal.aborted) return;
    const { store, clock, cluster, leaves } = this.#parts;
    const ready = await store.requests({ states: ['running', 'undoing', 'approved'], cluster, limit: 200 });
    for (const request of [...ready].reverse()) {
      if (leaves?.(request.cluster) || this.#running.has(request.id)) continue;
      const lane = laneOf(request);
      // What an earlier process has begun goes on in any case.
      const isNew = request.state === 'approved';
      const full = isNew ? waitsForPlace(lane, [...this.#running.values()], clock.now()) : undefined;
      const waits = full ?? (await this.#waitsForLock(request, lane === 'emergency' && isNew));
      if (waits !== undefined) {
        await this.#note(request, waits);
        continue;
      }
      // The list may be older than the end of this run, or than a last check that sent it back.
      const now = await store.request(request.id);
      if (now?.state !== request.state) continue;
      this.#running.set(request.id, { lane, since: clock.now(), ended: this.#go(now) });
    }
  }

  /** Takes its locks, or says for whom it waits. An emergency takes those of others only after its last check. */
  async #waitsForLock(request: RequestRecord, isEmergency: boolean): Promise<string | undefined> {
    const { store } = this.#parts;
    const id = await store.lock(request.id, request.plan.locks);
    if (id === undefined) return undefined;
    const rivals = await this.#rivals(request);
    const holder = rivals.find((rival) => rival.id === id);
    if (!holder) return `waits for run ${id}`;
    if (!isEmergency || !overtakes(request, holder)) return waitsForRun(request, holder);
    const other = rivals.find((rival) => HOLDING.includes(rival.state) && !overtakes(request, rival));
    return other && waitsForRun(request, other);
  }

  async #rivals(request: RequestRecord): Promise<readonly RequestRecord[]> {
    return rivalsOf(request, await this.#parts.store.requests({ states: ['approved', ...HOLDING], limit: 500 }));
  }

  /** Resolves whether it has them all. */
  async #takeLocks(request: RequestRecord): Promise<boolean> {
    const rivals = laneOf(request) === 'emergency' ? await this.#rivals(request) : [];
    const overtaken = rivals.filter((rival) => overtakes(request, rival)).map(({ id }) => id);
    return (await this.#parts.store.lock(request.id, request.plan.locks, overtaken)) === undefined;
  }

  async #note(request: RequestRecord, note: string): Promise<void> {
    if (request.note === note) return;
    await this.#parts.store.move(request.id, [request.state], request.state, { note }, []);
    await this.#parts.side.changed(request.id);
  }

  async #go(request: RequestRecord): Promise<void> {
    try {
      const untouched = request.state === 'approved' || (await this.#nothingBegun(request));
      if (untouched && !(await this.#begin(request))) return;
      if (!this.#parts.clusters.has(request.cluster))
        return await this.#strand(
          request,
          `cluster ${request.cluster} is no longer in the config, so its result cannot be looked up`,
        );
      // Read again: sent back and approved once more during the last look, leases begin with the later approval.
      const begun = (await this.#parts.store.request(request.id)) ?? request;
      if (fingerprint(begun.plan) !== begun.fingerprint) return await this.#strand(begun, CHANGED);
      await new Run(this.#parts, begun, this.#stop.signal, this.#cutOff(begun)).finish();
    } catch (error) {
      if (error instanceof LostLead) this.#parts.onBroken(error);
      else if (!(error instanceof Interrupted)) {
        this.#parts.log.error(
          { run: request.id, error: String((error as Error).stack ?? error) },
          'an error in Bascule: a run stopped; its journal is kept',
        );
        this.#parts.onBroken(error);
      }
    } finally {
      this.#running.delete(request.id);
      if (!this.#stop.signal.aborted) queueMicrotask(() => void this.wake());
    }
  }

  #cutOff({ startedAt }: RequestRecord): string | undefined {
    if (!this.absence || startedAt === undefined || startedAt >= this.absence.until) return undefined;
    return `the bot was away for ${duration(this.absence.ms / 1000)} in the middle of this run`;
  }

  /** An earlier process died before the first intent. Nobody knows how long ago, so the last look is due once more. */
  async #nothingBegun({ cluster, id, state }: RequestRecord): Promise<boolean> {
    const { clock, clusters, store } = this.#parts;
    if (state !== 'running' || !clusters.has(cluster)) return false;
    if ((await store.steps(id)).length > 0 || (await store.stopAsked(id))) return false;
    const why = 'the bot ended before the first step';
    return store.move(id, ['running'], 'approved', {}, [
      { at: clock.now(), id, kind: 'looks-again', who: 'bot', body: { why } },
    ]);
  }

  /** It cannot be gone on with, and nobody can look what became of it; no other run may wait for it. */
  async #strand(request: RequestRecord, note: string): Promise<void> {
    const rows = await this.#parts.store.steps(request.id);
    const begun = rows.filter((row) => row.state !== 'pending' && row.state !== 'undone');
    const left = [
      ...begun.map((row) => `${row.says}: ${row.state}${row.note ? `, ${row.note}` : ''}`),
      ...request.plan.steps.flatMap((step, n) => (begun.some((row) => row.n === n) ? (step.byHand ?? []) : [])),
    ];
    const endedAt = this.#parts.clock.now();
    const upids = rows.flatMap((row) => (row.upid ? [row.upid] : []));
    await this.#parts.store.move(request.id, ['running', 'undoing'], 'in-doubt', { endedAt, note, left }, [
      { at: endedAt, id: request.id, kind: 'outcome', who: 'bot', body: { state: 'in-doubt', note, left, upids } },
    ]);
    await this.#parts.side.changed(request.id);
  }

  /** The one look before the first intent. */
  async #begin(request: RequestRecord): Promise<boolean> {
    const { store, clock, side } = this.#parts;
    const check = await side.lastCheck(request);
    const at = clock.now();
    const entry = (kind: string, body: NewAudit['body']): NewAudit => ({ at, id: request.id, kind, who: 'bot', body });
    if (check.go) {
      // Sent back and approved again meanwhile, it has lost its guest, perhaps to another run.
      if (!(await this.#takeLocks(request))) return false;
      const moved = await store.move(request.id, ['approved'], 'running', { startedAt: at, note: '' }, [
        entry('run', { fingerprint: request.fingerprint }),
      ]);
      if (moved) await side.changed(request.id);
      return moved;
    }
    if (check.failure) {
      const note = `${check.failure.why.replace(/\.$/, '')}. Nothing was changed\nNext: ${check.failure.next}`;
      await store.move(request.id, ['approved'], 'failed', { endedAt: at, note }, [
        entry('outcome', { state: 'failed', failure: check.failure }),
      ]);
    }
    await side.changed(request.id);
    return false;
  }
}
