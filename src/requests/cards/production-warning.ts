import { effectsOnGuest } from '../../access/plan-effects.ts';
import { type ChangedGuest, isGuestChange, type PlanChange } from '../../core/changes/change.ts';
import { confirmedEffects } from '../../core/changes/change-effects.ts';
import { changesOfPlan } from '../../core/changes/step-changes.ts';
import { isProductionTag, PRODUCTION_DANGER } from '../../core/cluster/guests.ts';
import { Failed } from '../../core/failure.ts';
import type { Plan, PlanDanger } from '../../core/plans/plan.ts';
import { countOf } from '../../core/text/format.ts';

/**
 * A warning on every card is read on none. So a card says that a guest is tagged as production only where the plan harms
 * or opens it, or where a policy goes by the tag. The plan itself keeps the danger, for policies and approvals.
 */
export function withFittingProductionWarning(plan: Plan, isReadByPolicy: boolean): Plan {
  const warnings = plan.risks.filter(({ code }) => code === PRODUCTION_DANGER);
  if (warnings.length === 0) return plan;
  const others = plan.risks.filter(({ code }) => code !== PRODUCTION_DANGER);
  const tagged = (plan.guests ?? []).filter(({ tags }) => tags.some(isProductionTag));
  const spared = isReadByPolicy ? [] : findSparedGuests(plan, tagged);
  const concerned = tagged.filter((guest) => !spared.includes(guest));
  const isNeeded = ({ vmid }: PlanDanger) =>
    vmid === undefined ? spared.length === 0 || concerned.length > 0 : spared.every((guest) => guest.vmid !== vmid);
  const needed = warnings.filter(isNeeded);
  if (plan.target.vmid !== undefined || needed.length === 0)
    return { ...plan, risks: plan.risks.filter((danger) => others.includes(danger) || needed.includes(danger)) };

  const counted = concerned.filter(({ vmid }) => needed.some((danger) => (danger.vmid ?? vmid) === vmid));
  const says = describeCount(counted, spared.length > 0);
  return { ...plan, risks: [...others, { code: PRODUCTION_DANGER, says }] };
}

/** The plan of a node may reach dozens of guests. Those that the asker may not see are not counted. */
function describeCount(guests: readonly ChangedGuest[], sparesOthers: boolean): string {
  const isCountable = guests.length > 0 && !guests.some(({ isHidden }) => isHidden);
  const some = isCountable ? countOf(guests.length, 'guest') : 'guests';
  const others = sparesOthers ? ' The others with that tag are not interrupted.' : '';
  return `This affects ${some} tagged as production.${others}`;
}

function findSparedGuests(plan: Plan, guests: readonly ChangedGuest[]): readonly ChangedGuest[] {
  let changes: readonly PlanChange[];
  try {
    changes = changesOfPlan(plan);
  } catch (error) {
    // A stored plan may hold a call that this version does not know.
    if (error instanceof Failed) return [];
    throw error;
  }
  const changesByGuest = Map.groupBy(changes.filter(isGuestChange), ({ vmid }) => vmid);
  const dangersByGuest = Map.groupBy(plan.risks, ({ vmid }) => vmid);
  return guests.filter((guest) => {
    const own = changesByGuest.get(guest.vmid);
    const codes = [guest.vmid, undefined].flatMap((vmid) => dangersByGuest.get(vmid) ?? []).map(({ code }) => code);
    const losesTag = guest.becomes?.tags.some(isProductionTag) === false;
    // A guest that no step names is reached in another way, such as through a shared folder.
    return own !== undefined && !losesTag && !own.some((change) => harmsOrOpens(change, guest, codes));
  });
}

function harmsOrOpens(change: PlanChange, guest: ChangedGuest, dangerCodes: readonly string[]): boolean {
  // These put older data in the place of newer.
  if (change.kind === 'recover' || change.kind === 'restore-file') return true;
  // The guest has all its data without a snapshot or a replica, unless a check has found newer data there.
  const isOfCopy = change.kind === 'snapshot' || change.kind === 'replication';
  const effects = isOfCopy ? confirmedEffects(change, dangerCodes) : effectsOnGuest(change, guest, dangerCodes);
  return effects.some((effect) => effect === 'interrupts' || effect === 'deletes' || effect === 'gives-access');
}
