import type { ChangedGuest, ChangeKind, PlannedSizes } from '../core/changes/change.ts';
import { largestSizes } from '../core/changes/planned-sizes.ts';
import { highestRisk, isRiskAbove, riskOfPlan } from '../core/changes/risk.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import type { PolicyAspect, PolicyResource, Relabelling } from '../core/people/policy.ts';
import { dangerKey, type Plan, type PlanDanger } from '../core/plans/plan.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { lostClusterOf } from '../core/recovery/lost-cluster.ts';
import { accessMinutesOf } from './access-length.ts';
import { effectsOfPlan } from './plan-effects.ts';
import { changedGuestResource, labelsAfterPlan, requestResource, targetResource } from './policy-questions.ts';

/** These functions list all that the policies are asked about one plan. It may run once each of these aspects is allowed. */

export interface PlanAspect extends PolicyAspect {
  /** The guest that it is about, unless it is about the plan as a whole. */
  readonly guest?: ChangedGuest;
}

/** The parts of a plan that the policies are asked about. */
export type JudgedPlan = Pick<Plan, 'cluster' | 'target' | 'risks' | 'unshownRisks' | 'also' | 'guests'> &
  Partial<Pick<Plan, 'steps'>>;

/** The action of the command, with the risk that it has by itself. */
export interface OwnAction {
  readonly action: string;
  readonly risk: string;
}

/** The first aspect is the plan as a whole, under the command's own action and risk. */
export function planAspects(
  plan: JudgedPlan,
  own: OwnAction,
  isSchedule: boolean,
): readonly [PlanAspect, ...PlanAspect[]] {
  const planRisk = riskOfPlan(own.risk, plan);
  const risks = [...plan.risks, ...(plan.unshownRisks ?? []).map((code) => ({ code, says: '' }))];
  const riskCodes = [...new Set(risks.flatMap((danger) => [danger.code, dangerKey(danger)]))];
  const codesOf = codesByGuest(risks);
  // A case of `policy test` has no steps, and names its effects in the circumstances that all aspects share.
  const effects = plan.steps && effectsOfPlan({ ...plan, steps: plan.steps }, codesOf);
  const found = { riskCodes, ...(effects && { effects: effects.ofPlan }) };
  const foundFor = (guest: ChangedGuest) => ({
    riskCodes: codesOf(guest.vmid),
    ...(effects && { effects: effects.byGuest.get(guest) }),
  });
  const accessMinutes = accessMinutesOf(plan);
  const sizes = withAccess(largestSizes((plan.guests ?? []).map((guest) => guest.sizes)), accessMinutes);
  // An effect that raises the risk is approved as its own command would be, without a confirmation on top.
  let ownContext: PolicyAspect['context'] = { risk: own.risk };
  if (planRisk !== own.risk) ownContext = { ...ownContext, ...CONFIRMED };

  const whole = { action: own.action, resource: targetResource(plan), context: { ...ownContext, ...found, sizes } };
  const otherActions = (plan.also ?? []).map(({ action, risk, cluster = plan.cluster }) => ({
    action,
    resource: { type: 'Cluster', cluster } as const,
    context: { risk, ...found },
  }));
  const ofGuests = (plan.guests ?? []).flatMap((guest) =>
    aspectsOfGuest(guest, foundFor(guest), { plan, own, ownContext, isSchedule, accessMinutes }),
  );
  return [whole, ...otherActions, ...aspectsOfStages(plan, whole), ...ofGuests, ...atRaisedRisk(whole, planRisk)];
}

/** A plan in stages is asked about for each node, also under the commands that empty, reboot and return one. */
function aspectsOfStages({ cluster, steps = [] }: JudgedPlan, whole: PlanAspect): readonly PlanAspect[] {
  const aspects: PlanAspect[] = [];
  for (const [node, ofStage] of Map.groupBy(steps, ({ stage }) => stage)) {
    if (node === undefined) continue;
    const resource = { type: 'Node', cluster, node } as const;
    const actions = changesOfPlan({ steps: ofStage }).flatMap(({ kind }) => NODE_ACTIONS[kind] ?? []);
    for (const action of new Set([whole.action, ...actions])) aspects.push({ ...whole, action, resource });
  }
  return aspects;
}

const NODE_ACTIONS: Partial<Record<ChangeKind, string>> = {
  'node-emptied': 'node.drain',
  'node-off': 'node.reboot',
  'node-returned': 'node.return',
};

interface WholePlan {
  readonly plan: JudgedPlan;
  readonly own: OwnAction;
  /** The context in which the command's own action is asked about. */
  readonly ownContext: PolicyAspect['context'];
  readonly isSchedule: boolean;
  readonly accessMinutes: number;
}

const withAccess = (sizes: PlannedSizes | undefined, accessMinutes: number): PlannedSizes | undefined =>
  accessMinutes > 0 ? { ...sizes, accessMinutes } : sizes;

/** A guest is asked about under the command's own action, and under the action of each single command with the same effect. */
function aspectsOfGuest(
  guest: ChangedGuest,
  found: Pick<PolicyAspect['context'], 'riskCodes' | 'effects'>,
  { plan, own, ownContext, isSchedule, accessMinutes }: WholePlan,
): readonly PlanAspect[] {
  const resource = changedGuestResource(guest);
  const guestContext = { ...found, sizes: withAccess(guest.sizes, accessMinutes) };
  // A permit for a command on one guest or node need not name the other guests that it touches.
  const hasSingleTarget =
    plan.target.kind === 'node' || (plan.target.kind !== 'person' && plan.target.vmid !== undefined);
  const underOwnAction: PlanAspect = {
    guest,
    resource,
    action: own.action,
    context: { ...guestContext, ...ownContext },
    permitted:
      isSchedule || guest.isUnchanged || (hasSingleTarget && !guest.actions.some(({ needsPermit }) => needsPermit)),
  };

  const aspects = [underOwnAction];
  const isCoveredByOwnPermit = isSchedule || guest.isNew || isPlanTarget(plan, guest);
  for (const { action, needsPermit, risk } of guest.actions) {
    const raisesRisk = isRiskAbove(risk, own.risk);
    if (action === own.action && !raisesRisk) continue;
    let context: PolicyAspect['context'] = { ...guestContext, risk };
    if (risk === 'routine') context = { ...context, ...CONFIRMED };
    const permitted = isCoveredByOwnPermit && !raisesRisk && (isSchedule || !needsPermit);
    aspects.push({ guest, resource, action, context, permitted });
  }
  aspects.push(...atRaisedRisk(underOwnAction, highestRisk(own.risk, guest.actions)));

  // The rules of a pool also hold for a guest that joins it, or that may be in it without our token seeing that.
  const inPool = (aspect: PlanAspect, pool: string): PlanAspect => ({ ...aspect, resource: { ...resource, pool } });
  const inOtherPools: PlanAspect[] = [];
  if (guest.joins !== undefined) inOtherPools.push(inPool(underOwnAction, guest.joins));
  for (const pool of guest.mayBeIn ?? []) inOtherPools.push(...aspects.map((aspect) => inPool(aspect, pool)));
  const all = [...aspects, ...inOtherPools];
  // Who may change only some guests may not make one into another kind either.
  const withOwnPermit = all.map((aspect) =>
    aspect === underOwnAction ? { ...aspect, permitted: isSchedule } : aspect,
  );
  const asItWillBe = guest.becomes ? withOwnPermit.map((aspect) => relabelled(aspect, guest)) : [];
  return [
    ...all,
    ...asItWillBe,
    ...aspectsOfLoosenedRules(guest, underOwnAction),
    ...aspectsOfCopy(plan, guest, underOwnAction),
  ];
}

/** Turns an aspect into one about the guest as it will be. A pool that the guest only may be in stays. */
function relabelled(aspect: PlanAspect, guest: ChangedGuest): PlanAspect {
  const { resource } = aspect;
  const after = labelsAfterPlan(guest);
  if (!after || resource.type !== 'Guest') return aspect;
  const pool = after.pool === guest.pool ? resource.pool : after.pool;
  return {
    ...aspect,
    resource: changedGuestResource({ ...resource, name: after.name ?? resource.name, tags: after.tags, pool }),
  };
}

/** Otherwise somebody could remove `prod` by themselves, and then destroy the guest without those whom the rule asks for. */
function aspectsOfLoosenedRules(guest: ChangedGuest, { action, context }: PlanAspect): readonly PlanAspect[] {
  if (!labelsAfterPlan(guest)) return [];
  const { confirmed: _, ...unconfirmed } = context;
  return [guest.pool, ...(guest.mayBeIn ?? [])].map((pool) => {
    const aspect = { guest, action, resource: changedGuestResource({ ...guest, pool }), context: unconfirmed };
    return { ...aspect, becomes: { resource: relabelled(aspect, guest).resource, types: [guest.type] } };
  });
}

/** A copy holds the data of its original, which another number or other labels may open to other people. */
function aspectsOfCopy(plan: JudgedPlan, guest: ChangedGuest, aspect: PlanAspect): readonly PlanAspect[] {
  if (!guest.restoredAs) return [];
  return [{ ...aspect, resource: targetResource(plan), becomes: asCopy(guest, guest.restoredAs) }];
}

/** Neither a clone nor a restored copy is protected. */
export function asCopy(guest: ChangedGuest, labels: ChangedGuest['restoredAs']): Relabelling {
  const resource = changedGuestResource({ ...guest, ...labels, protected: false });
  return { resource, types: [guest.type], isCopy: true };
}

export const letsRequestRun = (action: string): boolean => action === 'approve' || action === 'break-glass';

/** Lists what a decision about a request is judged by. Somebody who may not approve a thing may not approve it as a part either. */
export function decisionAspects(
  action: string,
  request: RequestRecord,
  own: OwnAction,
): readonly [PolicyAspect, ...PolicyAspect[]] {
  const { plan } = request;
  const whole = requestResource(request);
  const about = (resource: PolicyResource): PolicyAspect => ({ action, resource, context: { risk: 'control' } });
  const aspects: [PolicyAspect, ...PolicyAspect[]] = [about(whole)];
  // Denying, cancelling and stopping only prevent something, so the effects of the plan do not matter to them.
  if (!letsRequestRun(action)) return aspects;
  for (const otherAction of plan.also ?? []) aspects.push(about({ ...whole, ...otherAction }));
  // A recovery on a spare takes the data of another cluster, so the approver must count there too.
  const lost = lostClusterOf(plan);
  if (lost) {
    const restore = whole.action.replace(/recover$/, 'restore');
    for (const taken of [whole.action, restore])
      aspects.push(about({ ...whole, cluster: lost.cluster, action: taken }));
  }
  const effects = planAspects(plan, own, false)
    .filter(
      (aspect) =>
        (aspect.guest || aspect.resource.type === 'Node') && !aspect.permitted && aspect.action !== own.action,
    )
    .map((aspect) => aspect.action);
  for (const effect of new Set(effects)) aspects.push(about({ ...whole, action: effect }));
  // A rule about the risk that the command has by itself still holds when its effects raise that risk.
  if (own.risk !== whole.risk) aspects.push({ ...about({ ...whole, risk: own.risk }), permitted: true });

  const { guests = [] } = plan;
  const types = guests.filter(labelsAfterPlan).map(({ type }) => type);
  if (types.length === 0) return aspects;
  // The whole has the old and the new tags together, where a rule about `sharedTags` finds neither.
  const before = { ...whole, guests: guests.map(({ vmid, tags, pool }) => ({ vmid, tags, pool })) };
  const labelled = guests.map((guest) => ({ vmid: guest.vmid, ...(labelsAfterPlan(guest) ?? guest) }));
  const after = { ...whole, guests: labelled.map(({ vmid, tags, pool }) => ({ vmid, tags, pool })) };
  aspects.push(about(before), about(after), { ...about(before), becomes: { resource: after, types } });
  return aspects;
}

/** A routine part needs somebody to agree to the plan. Another aspect sees to that, where an approval is enough. */
const CONFIRMED = { confirmed: true } as const;

/** Asks about the command's own action once more, at the risk of its effects. The aspect of the effect needs the permit. */
function atRaisedRisk(aspect: PlanAspect, risk: string): readonly PlanAspect[] {
  const { confirmed: _, ...context } = aspect.context;
  if (risk === context.risk) return [];
  return [{ ...aspect, context: { ...context, risk }, permitted: true }];
}

export const isPlanTarget = ({ cluster, target }: JudgedPlan, guest: ChangedGuest): boolean =>
  target.kind !== 'person' && guest.vmid === target.vmid && guest.cluster === cluster;

/** Gives for each guest the dangers of the whole plan and its own, as its single command names them: `104:devices` is `devices`. */
function codesByGuest(risks: readonly PlanDanger[]): (vmid: number) => readonly string[] {
  const parsed = risks.map(dangerKey).map((key) => {
    const [, vmid, code = key] = /^(\d+):(.+)$/.exec(key) ?? [];
    return { vmid: vmid === undefined ? undefined : Number(vmid), code };
  });
  const byGuest = Map.groupBy(parsed, ({ vmid }) => vmid);
  const codes = (vmid?: number) => (byGuest.get(vmid) ?? []).map(({ code }) => code);
  return (vmid) => [...new Set([...codes(), ...codes(vmid)])];
}
