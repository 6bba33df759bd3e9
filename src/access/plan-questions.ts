import type { ChangedGuest, GuestAction } from '../core/changes/change.ts';
import { highestRisk, isAbove, riskOf } from '../core/changes/risk.ts';
import { largest } from '../core/changes/sizes.ts';
import { type Plan, type Risk, riskKey } from '../core/plan.ts';
import type { Aspect, Resource } from '../core/policy.ts';
import type { RequestRecord } from '../core/request.ts';
import { changedResource, requestResource, targetOf } from './questions.ts';

/** All that policies are asked about one plan. It may run once each of these is allowed. */

export interface PlanAspect extends Aspect {
  /** The guest that it is about, unless it is about the plan as a whole. */
  readonly guest?: ChangedGuest;
}

export type Judged = Pick<Plan, 'cluster' | 'target' | 'risks' | 'also' | 'guests'>;

/** The action of the command, with the risk that it has by itself. */
export interface OwnAction {
  readonly action: string;
  readonly risk: string;
}

/** The first one is about the whole, under the command's own action and risk. */
export function aspectsOf(plan: Judged, own: OwnAction, isSchedule: boolean): readonly [PlanAspect, ...PlanAspect[]] {
  const risk = riskOf(own.risk, plan);
  const riskCodes = [...new Set(plan.risks.flatMap((one) => [one.code, riskKey(one)]))];
  const sizes = largest((plan.guests ?? []).map((guest) => guest.sizes));
  // What raises the risk is approved as its own command is, without a confirmation on top.
  const asked = { risk: own.risk, ...(risk === own.risk ? {} : CONFIRMED) };
  const whole = { action: own.action, resource: targetOf(plan), context: { ...asked, riskCodes, sizes } };
  const cluster = { type: 'Cluster', cluster: plan.cluster } as const;
  const codesOf = codesByGuest(plan.risks);
  const ofGuest = (guest: ChangedGuest): readonly PlanAspect[] => {
    const context = { riskCodes: codesOf(guest.vmid), sizes: guest.sizes };
    const about = { guest, resource: changedResource(guest) };
    // A permit for a command on a guest or a node never had to name the other guests that it touches.
    const isOnOne = plan.target.vmid !== undefined || plan.target.kind === 'node';
    const permitted = isSchedule || (isOnOne && !guest.actions.some(({ needsPermit }) => needsPermit));
    const itself = { ...about, action: own.action, context: { ...context, ...asked }, permitted };
    const isCovered = isSchedule || guest.isNew || isTarget(plan, guest);
    const effect = ({ action, risk }: GuestAction): PlanAspect => ({
      ...about,
      action,
      context: { ...context, risk, ...(risk === 'routine' ? CONFIRMED : {}) },
      permitted: isCovered && !isAbove(risk, own.risk),
    });
    const effects = guest.actions.filter(({ action, risk }) => action !== own.action || isAbove(risk, own.risk));
    const joined = guest.joins === undefined ? [] : [{ ...itself, resource: { ...about.resource, pool: guest.joins } }];
    const all = [itself, ...effects.map(effect), ...raised(itself, highestRisk(own.risk, guest.actions))];
    const inPool = (pool: string) => all.map((one) => ({ ...one, resource: { ...about.resource, pool } }));
    return [...all, ...joined, ...(guest.mayBeIn ?? []).flatMap(inPool)];
  };
  return [
    whole,
    ...(plan.also ?? []).map(({ action, risk }) => ({ action, resource: cluster, context: { risk, riskCodes } })),
    ...(plan.guests ?? []).flatMap(ofGuest),
    ...raised(whole, risk),
  ];
}

/** What approving it, or overriding the approvals, is asked about: who may not approve a thing may not as a part either. */
export function decisionAspects(
  action: string,
  request: RequestRecord,
  own: OwnAction,
): readonly [Aspect, ...Aspect[]] {
  const { plan } = request;
  const whole = requestResource(request);
  const about = (resource: Resource): Aspect => ({ action, resource, context: { risk: 'control' } });
  const effects = aspectsOf(plan, own, false).filter((one) => one.guest && !one.permitted && one.action !== own.action);
  return [
    about(whole),
    ...(plan.also ?? []).map((one) => about({ ...whole, ...one })),
    ...[...new Set(effects.map((one) => one.action))].map((effect) => about({ ...whole, action: effect })),
    // A rule about the risk that the command has by itself goes on holding.
    ...(own.risk === whole.risk ? [] : [{ ...about({ ...whole, risk: own.risk }), permitted: true }]),
  ];
}

/** A routine part wants somebody's yes to the plan. Another question sees to that, and an approval will do. */
const CONFIRMED = { confirmed: true } as const;

/** The command's own action once more, at the risk of its effects. The question about the effect wants the permit. */
function raised(aspect: PlanAspect, risk: string): readonly PlanAspect[] {
  const { confirmed: _, ...context } = aspect.context;
  return risk === context.risk ? [] : [{ ...aspect, context: { ...context, risk }, permitted: true }];
}

export const isTarget = ({ cluster, target }: Judged, guest: ChangedGuest): boolean =>
  guest.vmid === target.vmid && guest.cluster === cluster;

/** The dangers of the whole plan and a guest's own, as its single command would name them: `104:devices` is `devices`. */
function codesByGuest(risks: readonly Risk[]): (vmid: number) => readonly string[] {
  const parsed = risks.map(riskKey).map((key) => {
    const [, vmid, code = key] = /^(\d+):(.+)$/.exec(key) ?? [];
    return { vmid: vmid === undefined ? undefined : Number(vmid), code };
  });
  const byGuest = Map.groupBy(parsed, ({ vmid }) => vmid);
  const codes = (vmid?: number) => (byGuest.get(vmid) ?? []).map(({ code }) => code);
  return (vmid) => [...new Set([...codes(), ...codes(vmid)])];
}
