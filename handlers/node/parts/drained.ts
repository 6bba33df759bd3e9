import type { Offer } from '../../../src/core/card.ts';
import { changesOfStep } from '../../../src/core/changes/of-step.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import type { RequestRecord, StepRecord } from '../../../src/core/request.ts';

/** Reason of the silence while a node is away; by it the return finds that silence again. */
export const EMPTIED = 'it was emptied before';

export const offer = (verb: string, command: string, node: string): Offer => ({
  label: `${verb} ${node}`,
  command,
  options: { node },
});

export const returnOffer = (node: string): Offer => offer('Return', 'node return', node);

/** What emptied a node last, as its runs say. */
export interface Drained {
  readonly run?: string;
  /** Guests that it moved itself. Those that HA moved, HA brings back. */
  readonly moved: readonly { readonly vmid: number; readonly to: string }[];
  /** Guests that it shut down. */
  readonly down: readonly number[];
  /** It has asked HA for the maintenance mode, which may begin later. */
  readonly maintenance: boolean;
}

/** One that failed or was stopped, and the next one within that time, emptied the node together. */
const SAME_WORK_MS = 24 * 3600_000;

export async function drained(node: string, { reader, records }: PlanContext): Promise<Drained> {
  const ended = await records.requests({ states: ['done', 'failed', 'in-doubt'], limit: 500 });
  const own = ended
    .filter(({ cluster, plan, startedAt }) => cluster === reader.name && plan.target.id === node && startedAt)
    .toSorted((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0))
    .filter(({ command, state }) => command === 'node drain' || (command === 'node return' && state === 'done'));
  const end = own.findIndex((one, at) => one.command === 'node return' || !belongs(one, own[at - 1]));
  const drains = own.slice(0, end < 0 ? own.length : end);
  const each = await Promise.all(drains.map(async (drain) => whatItDid(drain, (await records.run(drain.id)).steps)));
  // Of a guest that moved twice, the last time counts.
  const moved = new Map(each.toReversed().flatMap((one) => one.moved.map((move) => [move.vmid, move] as const)));
  return {
    ...(drains[0] ? { run: drains[0].id } : {}),
    moved: [...moved.values()],
    down: [...new Set(each.flatMap(({ down }) => down))],
    maintenance: each.some(({ maintenance }) => maintenance),
  };
}

const belongs = ({ state, startedAt = 0 }: RequestRecord, next: RequestRecord | undefined): boolean =>
  next === undefined || (state !== 'done' && (next.startedAt ?? 0) - startedAt < SAME_WORK_MS);

/** A move that failed may have brought the guest there all the same: where it is now decides. */
function whatItDid({ plan }: RequestRecord, rows: readonly StepRecord[]): Omit<Drained, 'run'> {
  const begun = new Set(rows.filter(({ state }) => state !== 'pending').map(({ name }) => name));
  const changes = plan.steps
    .filter(({ name }) => begun.has(name))
    .flatMap(({ call, probe }) => changesOfStep({ call, probe }));
  return {
    moved: changes.flatMap((one) => (one.kind === 'move' && one.target ? [{ vmid: one.vmid, to: one.target }] : [])),
    down: changes.flatMap((one) => (one.kind === 'stop' ? [one.vmid] : [])),
    maintenance: changes.some(({ kind }) => kind === 'maintenance'),
  };
}
