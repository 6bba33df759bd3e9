import { canonicalJson } from '../core/basics/json.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import { Failed } from '../core/failure.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { findSelftestLeftovers, unknownLeftover } from './leftovers.ts';
import type { SelftestParts } from './parts.ts';
import { chooseStopCommand, findPolicyObstacle, STEP_COMMANDS } from './permissions.ts';
import {
  type CommandOrder,
  hasStepPassed,
  type ObstacleCause,
  SELFTEST_STEP_LABELS,
  SELFTEST_STEP_NAMES,
  type SelftestLeftover,
  type SelftestObstacle,
  type SelftestProgress,
  type SelftestStepName,
  type SelftestStepResult,
  type Sponsor,
  selftestOutcomeOf,
  selftestStepsAt,
} from './progress.ts';
import { SelftestResources } from './resources.ts';
import { followOrder, identifySponsor, obstacleFromFailure } from './step-requests.ts';
import { prerequisitesOf, SELFTEST_STEPS, type SelftestStepContext } from './steps.ts';

/**
 * Takes a selftest one move further: from the stored progress to the one to store next. A move that is repeated makes
 * no second request.
 */

/** An admin must press Start within this time. */
export const START_OFFER_LIFETIME_MS = toMs(10 * MINUTE);
/** How long the cluster may take to show the result of a run. */
const RESULT_LAG_MS = toMs(MINUTE);
/** How long to wait for a cluster that does not answer, before the leftovers are reported as unknown. */
const ANSWER_TIMEOUT_MS = toMs(10 * MINUTE);

export async function advanceSelftest(progress: SelftestProgress, parts: SelftestParts): Promise<SelftestProgress> {
  const { interrupted, offeredAt, phase, sponsor } = progress;
  if (!sponsor) {
    if (interrupted) return endUnstarted(progress, 'interrupted');
    if (parts.clock.now() - offeredAt > START_OFFER_LIFETIME_MS) return endUnstarted(progress, 'not-started');
    return progress;
  }
  if (phase === 'testing') return advanceTesting(progress, sponsor, parts);
  return advanceRemoval(progress, sponsor, parts);
}

export const endUnstarted = (progress: SelftestProgress, cause: ObstacleCause): SelftestProgress => ({
  ...giveUpRemainingSteps(progress, cause),
  phase: 'ended',
  waiting: '',
});

/** Gives up the steps that are left, and goes on to remove what was made. */
export function giveUpRemainingSteps(progress: SelftestProgress, cause: ObstacleCause): SelftestProgress {
  const results = { ...progress.results };
  if (!progress.onlyRemoves) {
    for (const step of SELFTEST_STEP_NAMES)
      results[step] ??= { obstacle: progress.site.skips[step] ?? { cause }, ms: 0, waitedMs: 0 };
  }
  return { ...progress, results, phase: 'removing', current: undefined, lookingSince: undefined };
}

async function advanceTesting(
  progress: SelftestProgress,
  sponsor: Sponsor,
  parts: SelftestParts,
): Promise<SelftestProgress> {
  const step = selftestStepsAt(progress.site).find((name) => !progress.results[name]);
  if (!step || (progress.interrupted && !progress.current)) return giveUpRemainingSteps(progress, 'interrupted');
  if (!progress.current) return beginStep(step, progress, sponsor, parts);
  const status = await followOrder(progress, progress.interrupted === true, parts);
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
  const timeoutMs = Math.max(RESULT_LAG_MS, toMs(SELFTEST_STEPS[step].resultTimeout ?? 0));
  if (now - lookingSince > timeoutMs)
    return finishStep(step, updated, { cause: 'not-seen', detail: problem }, request, parts);
  return {
    ...updated,
    lookingSince,
    waiting: `Waiting to see the result of "${SELFTEST_STEP_LABELS[step]}": ${problem}`,
  };
}

const stepContext = (progress: SelftestProgress, sponsor: Sponsor, parts: SelftestParts): SelftestStepContext => ({
  progress,
  sponsor,
  parts,
  made: new SelftestResources(progress, parts),
});

async function beginStep(
  step: SelftestStepName,
  progress: SelftestProgress,
  sponsor: Sponsor,
  parts: SelftestParts,
): Promise<SelftestProgress> {
  const order = await prepareOrder(step, progress, sponsor, parts).catch((error: unknown) => {
    if (error instanceof Failed) return obstacleFromFailure(error.failure);
    throw error;
  });
  if ('cause' in order) return finishStep(step, progress, order, undefined, parts);
  return {
    ...progress,
    current: { order, since: parts.clock.now() },
    waiting: `Planning: ${SELFTEST_STEP_LABELS[step]}`,
  };
}

async function prepareOrder(
  step: SelftestStepName,
  progress: SelftestProgress,
  sponsor: Sponsor,
  parts: SelftestParts,
): Promise<CommandOrder | SelftestObstacle> {
  const { id, site } = progress;
  if (site.skips[step]) return site.skips[step];
  if (!prerequisitesOf(step, site).every((earlier) => hasStepPassed(progress, earlier)))
    return { cause: 'needs-earlier' };
  const context = stepContext(progress, sponsor, parts);
  const obstacle =
    findPolicyObstacle(step, await identifySponsor(sponsor, parts), site, parts) ??
    (await SELFTEST_STEPS[step].findObstacle?.(context));
  if (obstacle) return obstacle;
  // The container is addressed by name, so that a renewed plan cannot hit another guest that has taken its vmid.
  const guest: Record<string, string> = {};
  if (step !== 'create') guest['vmid'] = (await context.made.container()).name;
  const reason = `selftest ${id}, step ${selftestStepsAt(site).indexOf(step) + 1} of ${SELFTEST_STEP_NAMES.length}`;
  return {
    command: STEP_COMMANDS[step][0],
    options: { ...guest, ...(await SELFTEST_STEPS[step].options(context)), reason },
  };
}

/** Returns what is wrong with the result of the step, or undefined if all is as it should be. */
async function checkStepResult(
  step: SelftestStepName,
  progress: SelftestProgress,
  sponsor: Sponsor,
  parts: SelftestParts,
) {
  try {
    return await SELFTEST_STEPS[step].checkResult(stepContext(progress, sponsor, parts));
  } catch (error) {
    if (error instanceof Failed) return error.why;
    throw error;
  }
}

/**
 * Records the result of a step. If its request did not pass, no further step is tried. A step that made no request has
 * changed nothing, so the selftest goes on.
 */
function finishStep(
  step: SelftestStepName,
  progress: SelftestProgress,
  obstacle: SelftestObstacle | undefined,
  request: RequestRecord | undefined,
  parts: SelftestParts,
): SelftestProgress {
  const results = { ...progress.results, [step]: resultOf(progress, obstacle, request, parts) };
  const next = { ...progress, results, current: undefined, lookingSince: undefined };
  if (!obstacle || !request) return next;
  const cause = progress.interrupted ? 'interrupted' : 'ended-early';
  return giveUpRemainingSteps(next, cause);
}

function resultOf(
  { current }: SelftestProgress,
  obstacle: SelftestObstacle | undefined,
  request: RequestRecord | undefined,
  { clock }: SelftestParts,
): SelftestStepResult {
  const now = clock.now();
  const since = current?.since ?? now;
  const ms = now - since;
  if (!request) return { obstacle, ms, waitedMs: 0 };
  return { obstacle, ms, waitedMs: (request.approvedAt ?? now) - since };
}

/**
 * Each removal is requested only once. A person who denies it is not asked again, and is shown what to type instead.
 */
async function advanceRemoval(
  progress: SelftestProgress,
  sponsor: Sponsor,
  parts: SelftestParts,
): Promise<SelftestProgress> {
  const { current, removals } = progress;
  if (current) {
    const status = await followOrder(progress, false, parts);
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
  const waitWith = (waiting: string): SelftestProgress => ({ ...progress, lookingSince, waiting });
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
    removals.every((removal) => selftestOutcomeOf(removal) === 'held') &&
    now - lookingSince < RESULT_LAG_MS;
  if (first && mayLag) return waitWith(`Waiting to see it gone: ${first.says}`);
  return endWithLeftovers(progress, left);
}

/** Finds the first leftover that a request can remove, and for which none has been made yet. */
function nextRemoval(left: readonly SelftestLeftover[], { id, removals }: SelftestProgress) {
  const requested = new Set(removals.map(({ order }) => canonicalJson({ ...order })));
  const reason = `selftest ${id}, removing what it made`;
  for (const leftover of left) {
    if (!leftover.order) continue;
    const order = { ...leftover.order, options: { ...leftover.order.options, reason } };
    if (!requested.has(canonicalJson(order))) return { order, removes: leftover.kind };
  }
  return undefined;
}

async function leftoversOrUnknown(progress: SelftestProgress, sponsor: Sponsor, parts: SelftestParts) {
  try {
    const requester = await identifySponsor(sponsor, parts);
    return await findSelftestLeftovers(progress, chooseStopCommand(requester, progress.site, parts), parts);
  } catch (error) {
    if (error instanceof Failed) return [unknownLeftover(progress.site.hostname, error.why)];
    throw error;
  }
}

export const endWithLeftovers = (progress: SelftestProgress, left: readonly SelftestLeftover[]): SelftestProgress => ({
  ...progress,
  phase: 'ended',
  current: undefined,
  left,
  waiting: '',
});
