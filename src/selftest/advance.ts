import { Failed } from '../core/failure.ts';
import { canonical } from '../core/json.ts';
import type { RequestRecord } from '../core/request.ts';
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

/** One move of a selftest, from what is stored to what is to be stored. Made twice, a move asks for nothing twice. */

/** Milliseconds that its button is offered, and that a result may take to show. */
export const OFFERED = 10 * 60_000;
const SHOWS = 60_000;
/** So long a cluster that does not answer is waited for, before what is left is called unknown. */
const ANSWERS = 10 * 60_000;

export async function advance(progress: Progress, parts: SelftestParts): Promise<Progress> {
  const { interrupted, offeredAt, phase, sponsor } = progress;
  if (!sponsor) {
    if (interrupted) return unstarted(progress, 'interrupted');
    return parts.clock.now() - offeredAt > OFFERED ? unstarted(progress, 'not-started') : progress;
  }
  return phase === 'testing' ? test(progress, sponsor, parts) : remove(progress, sponsor, parts);
}

export const unstarted = (progress: Progress, cause: Cause): Progress => ({
  ...withoutRest(progress, cause),
  phase: 'ended',
  waiting: '',
});

/** Gives up the steps that are left, and goes on to remove what was made. */
export function withoutRest(progress: Progress, cause: Cause): Progress {
  const open = progress.onlyRemoves ? [] : STEP_NAMES.filter((step) => !progress.results[step]);
  const rest = open.map((step) => [step, { obstacle: progress.site.skips[step] ?? { cause }, ms: 0, waitedMs: 0 }]);
  const results = { ...progress.results, ...Object.fromEntries(rest) };
  return { ...progress, results, phase: 'removing', current: undefined, lookingSince: undefined };
}

async function test(progress: Progress, sponsor: Sponsor, parts: SelftestParts): Promise<Progress> {
  const step = STEP_NAMES.find((one) => !progress.results[one]);
  if (!step || (progress.interrupted && !progress.current)) return withoutRest(progress, 'interrupted');
  if (!progress.current) return begin(step, progress, sponsor, parts);
  const standing = await follow(progress, progress.interrupted === true, parts);
  const { request } = standing;
  const known = request ? { ...progress, runs: { ...progress.runs, [step]: request.id } } : progress;
  if ('waiting' in standing) return { ...known, waiting: standing.waiting };
  if ('obstacle' in standing) return finish(step, known, standing.obstacle, request, parts);
  const missed = await lookAt(step, known, sponsor, parts);
  if (missed === undefined) return finish(step, known, undefined, request, parts);
  if (progress.interrupted) return finish(step, known, { cause: 'interrupted' }, request, parts);
  const now = parts.clock.now();
  const { lookingSince = now } = progress;
  const patience = Math.max(SHOWS, (steps[step].seconds ?? 0) * 1000);
  if (now - lookingSince > patience) return finish(step, known, { cause: 'not-seen', detail: missed }, request, parts);
  return { ...known, lookingSince, waiting: `Waiting to see the result of "${STEPS[step]}": ${missed}` };
}

const sceneOf = (progress: Progress, sponsor: Sponsor, parts: SelftestParts): Scene => ({
  progress,
  sponsor,
  parts,
  made: new Made(progress, parts),
});

async function begin(step: StepName, progress: Progress, sponsor: Sponsor, parts: SelftestParts): Promise<Progress> {
  const order = await orderOf(step, progress, sponsor, parts).catch((error: unknown) => {
    if (error instanceof Failed) return obstacleOf(error.failure);
    throw error;
  });
  if ('cause' in order) return finish(step, progress, order, undefined, parts);
  return { ...progress, current: { order, since: parts.clock.now() }, waiting: `Planning: ${STEPS[step]}` };
}

async function orderOf(
  step: StepName,
  progress: Progress,
  sponsor: Sponsor,
  parts: SelftestParts,
): Promise<Order | Obstacle> {
  const { id, site } = progress;
  if (site.skips[step]) return site.skips[step];
  if (!NEEDS[step].every((earlier) => hasHeld(progress, earlier))) return { cause: 'needs-earlier' };
  const scene = sceneOf(progress, sponsor, parts);
  const obstacle =
    policyAgainst(step, await askerOf(sponsor, parts), site, parts) ?? (await steps[step].lacks?.(scene));
  if (obstacle) return obstacle;
  // By its name: a plan that is made anew then meets no other guest that has got its number.
  const guest: Order['options'] = step === 'create' ? {} : { vmid: (await scene.made.container()).name };
  const reason = `selftest ${id}, step ${STEP_NAMES.indexOf(step) + 1} of ${STEP_NAMES.length}`;
  return { command: COMMANDS[step][0], options: { ...guest, ...(await steps[step].options(scene)), reason } };
}

async function lookAt(step: StepName, progress: Progress, sponsor: Sponsor, parts: SelftestParts) {
  try {
    return await steps[step].misses(sceneOf(progress, sponsor, parts));
  } catch (error) {
    if (error instanceof Failed) return error.failure.why;
    throw error;
  }
}

/** After a request that did not hold, nothing more is tried. A step that asked for nothing has changed nothing. */
function finish(
  step: StepName,
  progress: Progress,
  obstacle: Obstacle | undefined,
  request: RequestRecord | undefined,
  parts: SelftestParts,
): Progress {
  const results = { ...progress.results, [step]: resultOf(progress, obstacle, request, parts) };
  const next = { ...progress, results, current: undefined, lookingSince: undefined };
  if (!obstacle || !request) return next;
  return withoutRest(next, progress.interrupted ? 'interrupted' : 'ended-early');
}

function resultOf(
  { current }: Progress,
  obstacle: Obstacle | undefined,
  request: RequestRecord | undefined,
  { clock }: SelftestParts,
): Result {
  const now = clock.now();
  const since = current?.since ?? now;
  return { obstacle, ms: now - since, waitedMs: request ? (request.approvedAt ?? now) - since : 0 };
}

/** Each removal is asked for once: who denies one is not asked again, and reads what to type instead. */
async function remove(progress: Progress, sponsor: Sponsor, parts: SelftestParts): Promise<Progress> {
  const { current, id, removals } = progress;
  if (current) {
    const standing = await follow(progress, false, parts);
    if ('waiting' in standing) return { ...progress, waiting: standing.waiting };
    const result = resultOf(progress, 'obstacle' in standing ? standing.obstacle : undefined, standing.request, parts);
    const { order, removes } = current;
    return { ...progress, current: undefined, removals: [...removals, { ...result, order, removes }] };
  }
  const now = parts.clock.now();
  const { lookingSince = now } = progress;
  const left = await lookForLeftovers(progress, sponsor, parts);
  const blind = left.find(({ kind }) => kind === 'unknown');
  const waits = (waiting: string): Progress => ({ ...progress, lookingSince, waiting });
  // The order of removals counts, so what does not answer gets a moment before the others go ahead.
  if (blind && now - lookingSince < SHOWS) return waits(`Waiting for an answer. ${blind.says}`);
  const asked = new Set(removals.map(({ order }) => canonical({ ...order })));
  const reason = `selftest ${id}, removing what it made`;
  const next = left
    .flatMap(({ kind, order }) =>
      order ? { order: { ...order, options: { ...order.options, reason } }, removes: kind } : [],
    )
    .find(({ order }) => !asked.has(canonical(order)));
  if (next)
    return {
      ...progress,
      current: { ...next, since: now },
      lookingSince: undefined,
      waiting: `Planning: ${next.order.command}`,
    };
  if (blind && now - lookingSince < ANSWERS) return waits(`Waiting for an answer. ${blind.says}`);
  const [first] = left;
  const mayLag =
    removals.length > 0 && removals.every((one) => outcomeOf(one) === 'held') && now - lookingSince < SHOWS;
  if (first && mayLag) return waits(`Waiting to see it gone: ${first.says}`);
  return ended(progress, left);
}

async function lookForLeftovers(progress: Progress, sponsor: Sponsor, parts: SelftestParts) {
  try {
    return await leftovers(progress, stopCommand(await askerOf(sponsor, parts), progress.site, parts), parts);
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
