import { onlyEndsAccess } from '../core/changes/checked-plan.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import { Failed } from '../core/failure.ts';
import { type Plan, type PlanRisk, planFingerprint, riskKeys } from '../core/plans/plan.ts';
import { hasAnotherGuest } from './guest-changes.ts';

/** These functions compare a plan that was made again with the one that people approved. */

export function risksNotApproved(plan: Plan, approved: Plan): readonly PlanRisk[] {
  const known = new Set(approved.risks.flatMap(riskKeys));
  return plan.risks.filter((risk) => !risk.isForeseen && riskKeys(risk).some((key) => !known.has(key)));
}

/** The fingerprint is made with the approved dangers, so that a danger which has vanished needs no new approval. */
export const isAsApproved = (plan: Plan, approved: Plan): boolean =>
  risksNotApproved(plan, approved).length === 0 &&
  !hasAnotherGuest(approved, plan) &&
  planFingerprint(plan, approved.risks.flatMap(riskKeys)) === planFingerprint(approved);

/** A guest that stops or starts before the set time must not save access to the others. Its own steps fail or only queue. */
export function stillEndsAccess(plan: Plan, approved: Plan): boolean {
  const isStopped = ({ code }: PlanRisk) => code === 'stopped';
  const labels = ({ guests }: Plan) => JSON.stringify(guests?.map(({ vmid, tags, pool }) => [vmid, tags, pool]));
  if (!approved.at || ![...plan.risks, ...approved.risks].some(isStopped)) return false;
  const isAlike = labels(plan) === labels(approved) && risksNotApproved(plan, approved).every(isStopped);
  return isAlike && onlyEndsAccess(changesOfPlan(approved));
}

/** A slow answer must not void an approval. Before one, only a refusal for something missing is worth a longer wait. */
export function mayLackAnAnswer(outcome: Plan | Failed, approved: Plan | undefined): boolean {
  if (approved) return outcome instanceof Failed || !isAsApproved(outcome, approved);
  return outcome instanceof Failed && ['unavailable', 'not-found'].includes(outcome.failure.kind);
}
