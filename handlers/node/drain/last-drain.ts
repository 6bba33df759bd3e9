import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import type { ChangeKind } from '../../../src/core/changes/change.ts';
import { hasStages } from '../../../src/core/changes/stages.ts';
import { changesOfPlan, changesOfStep } from '../../../src/core/changes/step-changes.ts';
import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { mayBeOwnWork, wasLeftAlone } from '../../../src/core/plans/own-work.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import type { RequestRecord, StepRecord } from '../../../src/core/plans/request.ts';

/** The stored reason of the silence while a node is away. `node return` finds that silence again by it. */
export const DRAIN_SILENCE_REASON = 'it was emptied before';

export const nodeCommandOffer = (verb: string, command: string, node: string): CommandOffer => ({
  label: `${verb} ${node}`,
  command,
  options: { node },
});

export const nodeReturnOffer = (node: string): CommandOffer => nodeCommandOffer('Return', 'node return', node);

export interface LastDrain {
  /** The id of its newest run. */
  readonly run?: string;
  /** All its runs, newest first. */
  readonly runs: readonly RequestRecord[];
  /** Guests that it moved itself. Those that HA moved, HA brings back. */
  readonly moved: readonly { readonly vmid: number; readonly to: string }[];
  /** Guests that it shut down. */
  readonly down: readonly number[];
  /** It has asked HA for the maintenance mode, which may begin later. */
  readonly maintenance: boolean;
}

/** A drain that failed or was stopped, and the next one within this time, emptied the node together. */
const SAME_WORK_MS = toMs(DAY);

export async function readLastDrain(
  node: string,
  { reader, records }: Pick<PlanContext, 'reader' | 'records'>,
): Promise<LastDrain> {
  const filter = { cluster: reader.name, commands: [...EMPTYING_COMMANDS, 'node return'], endedSince: 0, limit: 500 };
  const ended = await records.requests({ ...filter, states: ['done', 'failed', 'in-doubt'] });
  const newestFirst = ended
    .filter(({ command, plan, startedAt }) => startedAt && (command !== 'node reboot' || hasStages(plan)))
    .map((request) => narrowToStage(request, node))
    .filter(({ plan }) => plan.target.id === node)
    .toSorted((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0))
    .filter(
      ({ command, state }) => EMPTYING_COMMANDS.includes(command) || (command === 'node return' && state === 'done'),
    );
  const drains: RequestRecord[] = [];
  let later: RequestRecord | undefined;
  let returnedAt = 0;
  for (const request of newestFirst) {
    const ending = hasStages(request.plan) ? await endOfStage(request, records) : 'away';
    if (ending === 'untouched') continue;
    // The guests that a return had to leave behind still belong to their drain.
    if (request.command === 'node return' && request.plan.isPartial) {
      returnedAt ||= request.startedAt ?? 0;
      continue;
    }
    if (request.command === 'node return' || (later && !isSameWork(request, later))) break;
    later = request;
    // An update ends the maintenance, but brings home only its own guests, and not those of a stopped run before it.
    if (ending === 'returned') returnedAt ||= request.startedAt ?? 0;
    else drains.push(request);
  }
  const effects = await Promise.all(
    drains.map(async (drain) => effectsOfDrain(drain, (await records.run(drain.id)).steps)),
  );
  // Of a guest that moved twice, the last time counts.
  const oldestMovesFirst = effects.toReversed().flatMap(({ moved }) => moved);
  const lastMoves = new Map(oldestMovesFirst.map((move) => [move.vmid, move]));
  return {
    run: drains[0]?.id,
    runs: drains,
    moved: [...lastMoves.values()],
    down: [...new Set(effects.flatMap(({ down }) => down))],
    maintenance: drains.some(({ startedAt = 0 }, index) => startedAt > returnedAt && effects[index]?.maintenance),
  };
}

const EMPTYING_COMMANDS = ['node drain', 'node update', 'node reboot'];

/** Of a plan in stages, only the stage of this node counts. */
function narrowToStage(request: RequestRecord, node: string): RequestRecord {
  const steps = request.plan.steps.filter(({ stage }) => stage === node);
  if (steps.length === 0) return request;
  return { ...request, plan: { ...request.plan, steps, target: { kind: 'node', id: node, name: node } } };
}

/** An update may have ended before it emptied the node, or after all its guests came home. */
async function endOfStage({ id, plan }: RequestRecord, records: PlanContext['records']) {
  const { steps: rows } = await records.run(id);
  const rowOf = ({ name }: PlannedStep) => rows.find((row) => row.name === name);
  const emptying = plan.steps.filter((step) =>
    changesOfStep({ ...step, causes: [] }).some(({ kind }) => LEAVING_KINDS.includes(kind)),
  );
  if (!emptying.some((step) => (rowOf(step)?.sent ?? 0) > 0)) return 'untouched';
  if (!emptying.every((step) => rowOf(step)?.state === 'done')) return 'away';
  return changesOfPlan(plan).some(({ kind }) => kind === 'node-returned') ? 'returned' : 'untouched';
}

const LEAVING_KINDS: readonly ChangeKind[] = ['move', 'stop', 'start', 'maintenance', 'node-emptied', 'node-returned'];

const isSameWork = ({ state, startedAt = 0 }: RequestRecord, later: RequestRecord): boolean =>
  state !== 'done' && (later.startedAt ?? 0) - startedAt < SAME_WORK_MS;

/** A move that failed may have brought the guest there all the same: where it is now decides. */
function effectsOfDrain({ plan }: RequestRecord, stepRecords: readonly StepRecord[]): Omit<LastDrain, 'run' | 'runs'> {
  const rows = new Map(stepRecords.map((row) => [row.name, row]));
  const changesWhere = (counts: (step: PlannedStep, row: StepRecord) => boolean) =>
    plan.steps.flatMap((step) => {
      const row = rows.get(step.name);
      return row && counts(step, row) ? changesOfStep({ call: step.call, probe: step.probe }) : [];
    });
  const changes = changesWhere(mayBeOwnWork);
  const leftAlone = changesWhere((_, row) => wasLeftAlone(row));
  const wasOff = (vmid: number) => leftAlone.some((change) => change.kind === 'start' && change.vmid === vmid);
  const moved: { vmid: number; to: string }[] = [];
  for (const change of changes) {
    if (change.kind === 'move' && change.target && change.target !== plan.target.id)
      moved.push({ vmid: change.vmid, to: change.target });
  }
  return {
    moved,
    down: changes
      .filter((change) => change.kind === 'stop')
      .map(({ vmid }) => vmid)
      .filter((vmid) => !wasOff(vmid)),
    maintenance: changesWhere((_, row) => row.state !== 'pending').some(({ kind }) => kind === 'maintenance'),
  };
}
