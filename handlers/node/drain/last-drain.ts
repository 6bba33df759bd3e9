import type { CommandOffer } from '../../../src/core/card.ts';
import { changesOfStep } from '../../../src/core/changes/step-changes.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import type { RequestRecord, StepRecord } from '../../../src/core/request.ts';
import { DAY, toMs } from '../../../src/core/time-units.ts';

/** This is the stored reason of the silence while a node is away. `node return` finds that silence again by it. */
export const DRAIN_SILENCE_REASON = 'it was emptied before';

export const nodeCommandOffer = (verb: string, command: string, node: string): CommandOffer => ({
  label: `${verb} ${node}`,
  command,
  options: { node },
});

export const nodeReturnOffer = (node: string): CommandOffer => nodeCommandOffer('Return', 'node return', node);

/** What the last drain of a node did, as its runs recorded it. */
export interface LastDrain {
  /** The id of its newest run. */
  readonly run?: string;
  /** Guests that it moved itself. Those that HA moved, HA brings back. */
  readonly moved: readonly { readonly vmid: number; readonly to: string }[];
  /** Guests that it shut down. */
  readonly down: readonly number[];
  /** It has asked HA for the maintenance mode, which may begin later. */
  readonly maintenance: boolean;
}

/** A drain that failed or was stopped, and the next one within this time, emptied the node together. */
const SAME_WORK_MS = toMs(DAY);

export async function readLastDrain(node: string, { reader, records }: PlanContext): Promise<LastDrain> {
  const ended = await records.requests({ states: ['done', 'failed', 'in-doubt'], limit: 500 });
  const newestFirst = ended
    .filter(({ cluster, plan, startedAt }) => cluster === reader.name && plan.target.id === node && startedAt)
    .toSorted((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0))
    .filter(({ command, state }) => command === 'node drain' || (command === 'node return' && state === 'done'));
  const drains: RequestRecord[] = [];
  for (const request of newestFirst) {
    const later = drains.at(-1);
    if (request.command === 'node return' || (later && !isSameWork(request, later))) break;
    drains.push(request);
  }
  const effects = await Promise.all(
    drains.map(async (drain) => effectsOfDrain(drain, (await records.run(drain.id)).steps)),
  );
  // Of a guest that moved twice, the last time counts.
  const oldestMovesFirst = effects.toReversed().flatMap(({ moved }) => moved);
  const lastMoves = new Map(oldestMovesFirst.map((move) => [move.vmid, move]));
  return {
    run: drains[0]?.id,
    moved: [...lastMoves.values()],
    down: [...new Set(effects.flatMap(({ down }) => down))],
    maintenance: effects.some(({ maintenance }) => maintenance),
  };
}

const isSameWork = ({ state, startedAt = 0 }: RequestRecord, later: RequestRecord): boolean =>
  state !== 'done' && (later.startedAt ?? 0) - startedAt < SAME_WORK_MS;

/** A move that failed may have brought the guest there all the same: where it is now decides. */
function effectsOfDrain({ plan }: RequestRecord, stepRecords: readonly StepRecord[]): Omit<LastDrain, 'run'> {
  const begun = new Set(stepRecords.filter(({ state }) => state !== 'pending').map(({ name }) => name));
  const changes = plan.steps
    .filter(({ name }) => begun.has(name))
    .flatMap(({ call, probe }) => changesOfStep({ call, probe }));
  const moved: { vmid: number; to: string }[] = [];
  for (const change of changes) {
    if (change.kind === 'move' && change.target) moved.push({ vmid: change.vmid, to: change.target });
  }
  return {
    moved,
    down: changes.filter((change) => change.kind === 'stop').map(({ vmid }) => vmid),
    maintenance: changes.some(({ kind }) => kind === 'maintenance'),
  };
}
