import type { Cluster } from '../core/cluster.ts';
import { Failed } from '../core/failure.ts';
import type { PlannedStep } from '../core/plan.ts';
import type { RequestRecord } from '../core/request.ts';
import type { NewAudit, StoredStep } from '../core/store.ts';
import type { RunnerParts } from './parts.ts';
import type { SameGuest } from './same-guest.ts';
import { performStep, type StepWork } from './step.ts';

/** Undo rows are kept behind the plan's own steps, ten for each. */
export const UNDO_FROM = 1000;
export const undoRow = (n: number, k: number): number => UNDO_FROM + n * 10 + k;

/** What the parts of one run share. */
export interface RunScene {
  readonly parts: RunnerParts;
  readonly request: RequestRecord;
  readonly writer: Cluster;
  readonly sameGuest: SameGuest;
  readonly signal: AbortSignal;
  /** Why what has not begun yet no longer may; what is under way is still followed to its end. */
  readonly cutOff: string | undefined;
}

/** The rows of one run, and the only way to a call: each is written down before and after. */
export class Journal {
  readonly #parts: RunnerParts;
  readonly #request: RequestRecord;
  readonly #scene: RunScene;
  #rows: readonly StoredStep[] = [];

  constructor(scene: RunScene) {
    this.#parts = scene.parts;
    this.#request = scene.request;
    this.#scene = scene;
  }

  async load(): Promise<void> {
    this.#rows = await this.#parts.store.steps(this.#request.id);
  }

  get rows(): readonly StoredStep[] {
    return this.#rows;
  }

  row(n: number): StoredStep | undefined {
    return this.#rows.find((row) => row.n === n);
  }

  begun(n: number): boolean {
    return this.#rows.some((row) => row.n === n && row.state !== 'pending');
  }

  worked(name: string): boolean {
    return this.#rows.some((row) => row.n < UNDO_FROM && row.name === name && row.state === 'done');
  }

  async perform(n: number, name: string, says: string, work: StepWork): Promise<StoredStep> {
    const known = this.row(n);
    const fresh = this.#freshRow(n, name, says);
    const log: string[] = [];
    const row = await performStep(this.#scene.cutOff ? { ...work, repeat: 'never' } : work, known ?? fresh, {
      writer: this.#scene.writer,
      clock: this.#parts.clock,
      run: this.#request.id,
      signal: this.#scene.signal,
      write: (step, kind) => this.write(step, kind),
      hasTask: (upid) => this.#parts.store.hasTask(upid),
      interruptions: (startedAt) => this.#scene.sameGuest.interruptions(n, startedAt),
      onLog: (line) => {
        log.push(line);
        this.#parts.side.changed(this.#request.id, line).catch(this.#parts.onBroken);
      },
    });
    if (row !== known) await this.#parts.side.stepEnded(this.#request, row, log);
    return row;
  }

  /** The step fails without its call. */
  async refuse(n: number, { name, says }: PlannedStep, note: string): Promise<void> {
    const endedAt = this.#parts.clock.now();
    await this.write({ ...this.#freshRow(n, name, says), state: 'failed', note, endedAt }, 'result');
  }

  #freshRow(n: number, name: string, says: string): StoredStep {
    return { request: this.#request.id, n, name, says, state: 'pending', note: '', sent: 0, ours: false };
  }

  async write(step: StoredStep, kind: string): Promise<void> {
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

  async probe(probe: PlannedStep['probe'], row?: StoredStep) {
    try {
      const trace = {
        run: this.#request.id,
        intentAt: row?.startedAt ?? this.#request.startedAt ?? 0,
        ...(row?.upid ? { upid: row.upid } : {}),
      };
      return await this.#scene.writer.probe(probe, trace);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { state: 'unknown' as const, evidence: error.failure.why };
    }
  }

  entry(kind: string, body: NewAudit['body']): NewAudit {
    return { at: this.#parts.clock.now(), id: this.#request.id, kind, who: 'bot', body };
  }
}
