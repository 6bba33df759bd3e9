import { policyQuestion } from '../access/policy-questions.ts';
import { checkOptions, parseStructuredCommand } from '../commands/parse.ts';
import { CLUSTER_OPTION } from '../commands/registry.ts';
import { toMs } from '../core/basics/time-units.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import { Failed, type Failure, fail, plainFailure } from '../core/failure.ts';
import { splitLeftovers } from '../core/plans/leftover-lines.ts';
import type { Plan } from '../core/plans/plan.ts';
import { titleInSentence } from '../core/plans/plan-title.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { NOT_ALLOWED } from '../core/text/common-words.ts';
import { describeApprovers } from '../requests/approvers.ts';
import { describeMissingVotes } from '../requests/missing-votes.ts';
import type { SelftestParts } from './parts.ts';
import { changeCommandNamed, type SelftestRequester } from './permissions.ts';
import type { CommandOrder, SelftestObstacle, SelftestProgress, Sponsor } from './progress.ts';

/**
 * Makes an ordinary request in the name of the person who pressed Start, and follows it to its end. Nothing here
 * approves or runs anything.
 */

export type OrderStatus = { readonly request?: RequestRecord } & (
  | { readonly waiting: string }
  | { readonly obstacle: SelftestObstacle }
  | { readonly done: RequestRecord }
);

/** A lock, or a list that lags behind, clears within this time, so planning is retried for so long. */
const RETRY_WINDOW_MS = toMs(30);

/**
 * Submits the current order unless that was done before, and returns the status of its request. With `isInterrupted`, a
 * request whose run has not begun is cancelled.
 */
export async function followOrder(
  progress: SelftestProgress,
  isInterrupted: boolean,
  parts: SelftestParts,
): Promise<OrderStatus> {
  const { current, sponsor } = progress;
  if (!current || !sponsor) throw new Error('the selftest follows a request that nobody made');
  const request = await findRequest(current.order, sponsor, progress, parts);
  if (request) return { request, ...(await requestStatus(request, isInterrupted, parts)) };
  if (isInterrupted) return { obstacle: { cause: 'interrupted' } };
  const { cluster } = progress.site;
  try {
    return await submitOrder(current.order, sponsor, cluster, parts);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { failure } = error;
    const at = parts.clock.now();
    const isTransient = failure.kind === 'conflict' || failure.kind === 'unavailable';
    if (isTransient && at - current.since < RETRY_WINDOW_MS) return { waiting: `Waiting to ask again: ${error.why}` };
    const body = { ...current.order, cluster, failure: plainFailure(failure) };
    await parts.store.audit([{ at, id: progress.id, kind: 'not-planned', who: sponsor.person, body }]);
    return { obstacle: obstacleFromFailure(failure) };
  }
}

/** Finds the request by its options, because a renewed plan has another id but the same options. */
async function findRequest(
  { command, options }: CommandOrder,
  { person }: Sponsor,
  { offeredAt, site }: SelftestProgress,
  { store }: SelftestParts,
): Promise<RequestRecord | undefined> {
  const requests = await store.requests({ requester: person, cluster: site.cluster, since: offeredAt, limit: 500 });
  return requests.find(
    (request) =>
      request.state !== 'superseded' &&
      request.command === command &&
      Object.entries(options).every(([name, value]) => request.options[name] === value),
  );
}

export function planOrder(
  { command, options }: CommandOrder,
  requester: SelftestRequester,
  cluster: string,
  parts: SelftestParts,
): Promise<Plan> {
  const values = checkOptions(parseStructuredCommand(command, options, parts.registry, ''), '');
  return parts.planning.plan(changeCommandNamed(command, parts), values, { ...requester, cluster });
}

/** Identifies the sponsor with the roles that they have now, as if they had just typed the command. */
export async function identifySponsor(
  { actor, place }: Sponsor,
  { people }: SelftestParts,
): Promise<SelftestRequester> {
  const { person, doubt } = await people.identify(actor);
  if (doubt) fail('unavailable', { what: 'Nothing was asked for', why: doubt, next: 'try again in a minute' });
  return { person, place };
}

async function submitOrder(
  order: CommandOrder,
  sponsor: Sponsor,
  cluster: string,
  parts: SelftestParts,
): Promise<OrderStatus> {
  const { clusters, judge, planning, requests } = parts;
  const requester = await identifySponsor(sponsor, parts);
  if (requester.person.id !== sponsor.person)
    fail('changed', {
      what: 'Nothing was asked for',
      why: 'the account that pressed Start is somebody else’s now',
      next: '',
    });
  const command = changeCommandNamed(order.command, parts);
  const scene = planning.scene(requester.person, requester.place, cluster);
  const early = judge.decide(
    policyQuestion(scene, command.action, command.risk, { type: 'Cluster', cluster }, { early: true }),
  );
  if (early.answer === 'denied')
    fail('forbidden', { what: `${command.name} ${NOT_ALLOWED}`, why: early.why, next: '' });
  const plan = await planOrder(order, requester, cluster, parts);
  const obstacle = findPlanObstacle(plan);
  if (obstacle) return { obstacle };
  const options = { ...order.options };
  if (clusters.size > 1) options[CLUSTER_OPTION] = cluster;
  const { request, refused } = await requests.submit(command, options, plan, { ...requester, actor: sponsor.actor });
  if (!request) return { obstacle: { cause: 'policy', detail: refused?.why } };
  return { request, ...(await requestStatus(request, false, parts)) };
}

/** Refuses what a command may do but a selftest may not: touch or leave behind something that is not its own. */
export function findPlanObstacle(plan: Plan): SelftestObstacle | undefined {
  if (changesOfPlan(plan).some(({ kind }) => kind === 'download-template'))
    return { cause: 'no-template', detail: 'download it first, or name another one with --template' };
  if (plan.risks.some(({ code }) => code === 'used-number' || code === 'shared-number'))
    return { cause: 'used-number' };
  return undefined;
}

export function obstacleFromFailure(failure: Failure): SelftestObstacle {
  const { kind, sent, why } = plainFailure(failure);
  if (kind === 'no-privilege') return { cause: 'no-right', detail: why };
  if (kind === 'forbidden' && sent === 'refused') return { cause: 'node-forbids', detail: why };
  if (kind === 'forbidden') return { cause: 'policy', detail: why };
  return { cause: 'not-planned', code: kind, detail: why };
}

async function requestStatus(
  request: RequestRecord,
  isInterrupted: boolean,
  parts: SelftestParts,
): Promise<OrderStatus> {
  const { id, note, state } = request;
  const about = `${titleInSentence(request.plan)} (request ${id})`;
  if (isInterrupted && (state === 'waiting' || state === 'approved')) {
    await parts.requests.cancel(id, 'selftest');
    return { waiting: `Cancelling: ${about}` };
  }
  switch (state) {
    case 'waiting':
      return { waiting: `Waiting in chat for ${await describeWhatIsAwaited(request, parts)}: ${about}` };
    case 'approved':
    case 'superseded':
    case 'running':
      if (note) return { waiting: `Waiting for the run (${note}): ${about}` };
      return { waiting: `Waiting for the run: ${about}` };
    case 'undoing':
      return { waiting: `Waiting for the run to be undone: ${about}` };
    // Such a run holds its guest until a person has checked it, so nothing can be removed before then.
    case 'in-doubt':
      return {
        waiting: `Result UNKNOWN: ${about}. Waiting for somebody to check it and type {root}run cancel id:${id}`,
      };
    case 'done':
      return { done: request };
    case 'failed':
      return { obstacle: await failedRunObstacle(request, parts) };
    case 'denied':
      return { obstacle: { cause: 'denied', detail: note } };
    case 'expired':
      return { obstacle: { cause: 'expired' } };
    case 'withdrawn':
      if (isInterrupted) return { obstacle: { cause: 'interrupted' } };
      return { obstacle: { cause: 'cancelled', detail: note } };
  }
}

async function describeWhatIsAwaited(request: RequestRecord, parts: SelftestParts): Promise<string> {
  const verdict = await parts.planning.currentNeeds(request);
  if (verdict.why) return `a hold to end (${verdict.why})`;
  const approvers = (role: string) => describeApprovers(request, role, parts);
  const wanted = describeMissingVotes(request, { verdict, approvers, nameOf: (id) => parts.people.nameOf(id) });
  return wanted.join(', and for ') || 'the votes to be counted';
}

async function failedRunObstacle(request: RequestRecord, { config, store }: SelftestParts): Promise<SelftestObstacle> {
  const { id, cluster, note, plan } = request;
  const { commands, stillThere } = splitLeftovers(request, config.clusters[cluster]?.admin?.login);
  const step = (await store.steps(id)).find(({ state }) => state === 'failed' || state === 'in-doubt');
  return {
    cause: 'run-failed',
    code: step && plan.steps[step.n]?.probe.kind,
    detail: [note, ...stillThere, ...commands].join('\n'),
  };
}
