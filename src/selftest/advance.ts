import { Failed } from '../core/failure.ts';
import { canonical } from '../core/json.ts';
import type { RequestRecord } from '../core/request.ts';
import { MINUTE, toMs } from '../core/time-units.ts';
import { COMMANDS, policyAgainst, stopCommand } from './allowed.ts';
import { askerOf, follow, obstacleOf } from './asking.ts';
import { leftovers, unknown } from './leftovers.ts';
import { Made } from './made.ts';
import type { SelftestParts } from './parts.ts';
import {
  type Cause,
  hasHeld,
  type Leftover,
  type Obstacle,
  type Order,
  outcomeOf,
  type Progress,
  type Result,
  type Sponsor,
  STEP_NAMES,
  STEPS,
  type StepName,
} from './progress.ts';
import { NEEDS, type Scene, steps } from './steps.ts';

/**
 * Takes a selftest one move further: from the stored progress to the one to store next. A move that is repeated makes
 * no second request.
 */

/** How long the Start button is offered. */
export const OFFERED = toMs(10 * MINUTE);
/** How long the cluster may take to show the result of a run. */
const RESULT_LAG_MS = toMs(MINUTE);
/** How long to wait for a cluster that does not answer, before the leftovers are reported as unknown. */
const ANSWER_TIMEOUT_MS = toMs(10 * MINUTE);

export async function advance(progress: Progress, parts: SelftestParts): Promise<Progress> {
  const { interrupted, offeredAt, phase, sponsor } = progress;
  if (!sponsor) {
    if (interrupted) return unstarted(progress, 'interrupted');
    if (parts.clock.now() - offeredAt > OFFERED) return unstarted(progress, 'not-started');
    return progress;
  }
  if (phase === 'testing') return advanceTesting(progress, sponsor, parts);
  return advanceRemoval(progress, sponsor, parts);
}

export const unstarted = (progress: Progress, cause: Cause): Progress => ({
  ...withoutRest(progress, cause),
  phase: 'ended',
  waiting: '',
});

/** Gives up the steps that are left, and goes on to remove what was made. */
export function withoutRest(progress: Progress, cause: Cause): Progress {
  const results = { ...progress.results };
  if (!progress.onlyRemoves) {
    for (const step of STEP_NAMES)
      results[step] ??= { obstacle: progress.site.skips[step] ?? { cause }, ms: 0, waitedMs: 0 };
  }
  return { ...progress, results, phase: 'removing', current: undefined, lookingSince: undefined };
}

async function advanceTesting(progress: Progress, sponsor: Sponsor, parts: SelftestParts): Promise<Progress> {
  const step = STEP_NAMES.find((name) => !progress.results[name]);
  if (!step || (progress.interrupted && !progress.current)) return withoutRest(progress, 'interrupted');
  if (!progress.current) return beginStep(step, progress, sponsor, parts);
  const status = await follow(progress, progress.interrupted === true, parts);
  const { request } = status;
  let updated = progress;
  if (request) updated = { ...progress, runs: { ...progress.runs, [step]: request.id } };
  if ('waiting' in status) return { ...updated, waiting: status.waiting };
  if ('obstacle' in status) return finishStep(step, updated, status.obstacle, request, parts);
  const problem = await checkStepResult(step, updated, sponsor, parts);
  if (problem === undefined) return finishStep(step, updated, undefined, request, parts);
  if (progress.interrupted) return finishStep(step, updated, { cause: 'interrupted' }, request, parts);
  const now = parts.clock.now();
  const { lookingSince = now } = progress;
  const timeoutMs = Math.max(RESULT_LAG_MS, toMs(steps[step].resultTimeout ?? 0));
  if (now - lookingSince > timeoutMs)
    return finishStep(step, updated, { cause: 'not-seen', detail: problem }, request, parts);
  return { ...updated, lookingSince, waiting: `Waiting to see the result of "${STEPS[step]}": ${problem}` };
}

const stepContext = (progress: Progress, sponsor: Sponsor, parts: SelftestParts): Scene => ({
  progress,
  sponsor,
  parts,
  made: new Made(progress, parts),
});

async function beginStep(
  step: StepName,
  progress: Progress,
  sponsor: Sponsor,
  parts: SelftestParts,
): Promise<Progress> {
  const order = await prepareOrder(step, progress, sponsor, parts).catch((error: unknown) => {
    if (error instanceof Failed) return obstacleOf(error.failure);
    throw error;
  });
  if ('cause' in order) return finishStep(step, progress, order, undefined, parts);
  return { ...progress, current: { order, since: parts.clock.now() }, waiting: `Planning: ${STEPS[step]}` };
}

async function prepareOrder(
  step: StepName,
  progress: Progress,
  sponsor: Sponsor,
  parts: SelftestParts,
): Promise<Order | Obstacle> {
  const { id, site } = progress;
  if (site.skips[step]) return site.skips[step];
  if (!NEEDS[step].every((earlier) => hasHeld(progress, earlier))) return { cause: 'needs-earlier' };
  const context = stepContext(progress, sponsor, parts);
  const obstacle =
    policyAgainst(step, await askerOf(sponsor, parts), site, parts) ?? (await steps[step].findObstacle?.(context));
  if (obstacle) return obstacle;
  // The container is addressed by name, so that a renewed plan cannot hit another guest that has taken its vmid.
  const guest: Record<string, string> = {};
  if (step !== 'create') guest['vmid'] = (await context.made.container()).name;
  const reason = `selftest ${id}, step ${STEP_NAMES.indexOf(step) + 1} of ${STEP_NAMES.length}`;
  return { command: COMMANDS[step][0], options: { ...guest, ...(await steps[step].options(context)), reason } };
}

/** Returns what is wrong with the result of the step, or undefined if all is as it should be. */
async function checkStepResult(step: StepName, progress: Progress, sponsor: Sponsor, parts: SelftestParts) {
  try {
    return await steps[step].checkResult(stepContext(progress, sponsor, parts));
  } catch (error) {
    if (error instanceof Failed) return error.failure.why;
    throw error;
  }
}

/**
 * Records the result of a step. If its request did not pass, no further step is tried. A step that made no request has
 * changed nothing, so the selftest goes on.
 */
function finishStep(
  step: StepName,
  progress: Progress,
  obstacle: Obstacle | undefined,
  request: RequestRecord | undefined,
  parts: SelftestParts,
): Progress {
  const results = { ...progress.results, [step]: resultOf(progress, obstacle, request, parts) };
  const next = { ...progress, results, current: undefined, lookingSince: undefined };
  if (!obstacle || !request) return next;
  const cause = progress.interrupted ? 'interrupted' : 'ended-early';
  return withoutRest(next, cause);
}

function resultOf(
  { current }: Progress,
  obstacle: Obstacle | undefined,
  request: RequestRecord | undefined,
  { clock }: SelftestParts,
): Result {
  const now = clock.now();
  const since = current?.since ?? now;
  const ms = now - since;
  if (!request) return { obstacle, ms, waitedMs: 0 };
  return { obstacle, ms, waitedMs: (request.approvedAt ?? now) - since };
}

/**
 * Each removal is requested only once. A person who denies it is not asked again, and is shown what to type instead.
 */
async function advanceRemoval(progress: Progress, sponsor: Sponsor, parts: SelftestParts): Promise<Progress> {
  const { current, removals } = progress;
  if (current) {
    const status = await follow(progress, false, parts);
    if ('waiting' in status) return { ...progress, waiting: status.waiting };
    const obstacle = 'obstacle' in status ? status.obstacle : undefined;
    const result = resultOf(progress, obstacle, status.request, parts);
    const { order, removes } = current;
    return { ...progress, current: undefined, removals: [...removals, { ...result, order, removes }] };
  }
  const now = parts.clock.now();
  const { lookingSince = now } = progress;
  const left = await leftoversOrUnknown(progress, sponsor, parts);
  const unanswered = left.find(({ kind }) => kind === 'unknown');
  const waitWith = (waiting: string): Progress => ({ ...progress, lookingSince, waiting });
  // The order of removals matters, so a node or storage that does not answer gets a moment before the rest goes ahead.
  if (unanswered && now - lookingSince < RESULT_LAG_MS) return waitWith(`Waiting for an answer. ${unanswered.says}`);
  const next = nextRemoval(left, progress);
  if (next)
    return {
      ...progress,
      current: { ...next, since: now },
      lookingSince: undefined,
      waiting: `Planning: ${next.order.command}`,
    };
  if (unanswered && now - lookingSince < ANSWER_TIMEOUT_MS)
    return waitWith(`Waiting for an answer. ${unanswered.says}`);
  const [first] = left;
  const mayLag =
    removals.length > 0 &&
    removals.every((removal) => outcomeOf(removal) === 'held') &&
    now - lookingSince < RESULT_LAG_MS;
  if (first && mayLag) return waitWith(`Waiting to see it gone: ${first.says}`);
  return ended(progress, left);
}

/** Finds the first leftover that a request can remove, and for which none has been made yet. */
function nextRemoval(left: readonly Leftover[], { id, removals }: Progress) {
  const requested = new Set(removals.map(({ order }) => canonical({ ...order })));
  const reason = `selftest ${id}, removing what it made`;
  for (const leftover of left) {
    if (!leftover.order) continue;
    const order = { ...leftover.order, options: { ...leftover.order.options, reason } };
    if (!requested.has(canonical(order))) return { order, removes: leftover.kind };
  }
  return undefined;
}

async function leftoversOrUnknown(progress: Progress, sponsor: Sponsor, parts: SelftestParts) {
  try {
    const requester = await askerOf(sponsor, parts);
    return await leftovers(progress, stopCommand(requester, progress.site, parts), parts);
  } catch (error) {
    if (error instanceof Failed) return [unknown(progress.site.hostname, error.failure.why)];
    throw error;
  }
}

export const ended = (progress: Progress, left: readonly Leftover[]): Progress => ({
  ...progress,
  phase: 'ended',
  current: undefined,
  left,
  waiting: '',
});
