import { HOUR, toMs } from '../../core/basics/time-units.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { isNodeMaintenance } from '../../core/plans/locks.ts';
import type { PlannedStep } from '../../core/plans/plan.ts';
import { formatDuration } from '../../core/text/format.ts';
import { throwIfInterrupted } from '../abort-signal.ts';
import { LostNodes } from '../guards/lost-nodes.ts';
import { whyLeftAlone } from '../guards/own-guests.ts';
import type { PartVerdict } from '../guards/part-checks.ts';
import { RunLocks } from '../locks.ts';
import type { RunContext, RunJournal } from '../steps/journal.ts';

export type TurnVerdict = PartVerdict | { readonly kind: 'left-alone'; readonly note: string };

const PAUSE_MS = 5000;
/** The other run may be the backup of a large guest. */
const LONGEST_WAIT = 6 * HOUR;

/** Keeps each step back until no other run and no missing node is in its way. */
export class StepTurns {
  /** Only node maintenance has it. A lost node must not keep a run from ending access on the others. */
  readonly lostNodes: LostNodes | undefined;
  readonly #context: RunContext;
  readonly #journal: RunJournal;
  readonly #locks: RunLocks;
  readonly #waitingSince = new Map<number, number>();

  constructor(context: RunContext, journal: RunJournal, connection: ClusterConnection) {
    const { parts, request } = context;
    this.#context = context;
    this.#journal = journal;
    this.#locks = new RunLocks(parts.store, request);
    if (isNodeMaintenance(request.plan)) this.lostNodes = new LostNodes(request, journal, connection, parts.clock);
  }

  /** If step `n` begins a part, the runs that waited for the last one may go on. */
  async reach(n: number): Promise<void> {
    if (await this.#locks.releaseAfterLastBackup(n)) this.#context.parts.onLocksFreed();
    if (!(await this.#locks.releaseBefore(n))) return;
    this.#context.parts.onLocksFreed();
    await this.lostNodes?.poll();
  }

  async before(n: number, planned: PlannedStep): Promise<TurnVerdict> {
    const { parts, request, sameGuest } = this.#context;
    const byNodes = await this.#judgeNodes(n, planned);
    if (byNodes) return byNodes;

    const holder = await this.#locks.takeForStep(n);
    if (holder !== undefined) {
      const run = `run ${holder} on the same guest or node`;
      if ((await parts.store.request(holder))?.state !== 'in-doubt') return this.#pause(n, `${run} has not ended`);
      const next = `Next: check that run, then close it: {root}run cancel id:${holder}`;
      return { kind: 'refused', note: `the result of ${run} is unknown\n${next}` };
    }

    if (!isNodeMaintenance(request.plan)) return { kind: 'go' };
    const why = await whyLeftAlone(n, request.plan, this.#journal, sameGuest);
    return why === undefined ? { kind: 'go' } : { kind: 'left-alone', note: why };
  }

  /** Whether a lost node ends the run before step `n`. */
  endsBefore(n: number): boolean {
    return this.lostNodes?.why !== undefined && !this.lostNodes.spares(n);
  }

  async #judgeNodes(n: number, planned: PlannedStep): Promise<PartVerdict | undefined> {
    const { lostNodes } = this;
    if (!lostNodes || lostNodes.spares(n)) return undefined;
    if (lostNodes.why !== undefined) return { kind: 'stop', note: `${planned.says}: not done, ${lostNodes.why}` };
    const [missing] = lostNodes.missing;
    return missing === undefined ? undefined : this.#pause(n, `${missing} is unreachable`);
  }

  async #pause(n: number, why: string): Promise<PartVerdict> {
    const { parts, request, signal } = this.#context;
    const since = this.#waitingSince.get(n) ?? parts.clock.now();
    this.#waitingSince.set(n, since);
    if (parts.clock.now() - since >= toMs(LONGEST_WAIT))
      return { kind: 'refused', note: `waited ${formatDuration(LONGEST_WAIT)} in vain: ${why}` };
    await parts.side.changed(request.id, `waiting: ${why}`);
    await parts.clock.wait(PAUSE_MS, signal);
    throwIfInterrupted(signal);
    return { kind: 'again', note: why };
  }
}
