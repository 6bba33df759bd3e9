import { type ChangedGuest, isGuestChange, type PlanChange } from '../core/changes/change.ts';
import { confirmedEffects, EFFECT_NAMES, type EffectName, effectsOfChange } from '../core/changes/change-effects.ts';
import { isLiveMove } from '../core/changes/common-changes.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import { Failed } from '../core/failure.ts';
import type { Plan } from '../core/plans/plan.ts';

/** What policies read as `context.effects`. It follows from steps and dangers, so stored plans have it too. */
export interface PlanEffects {
  readonly ofPlan: readonly EffectName[];
  readonly byGuest: ReadonlyMap<ChangedGuest, readonly EffectName[]>;
}

const HARMFUL = EFFECT_NAMES.filter((name) => name !== 'keeps-data');

/** `dangerCodesOf` gives the dangers that hold for one guest. */
export function effectsOfPlan(
  { cluster, guests = [], risks, steps }: Pick<Plan, 'cluster' | 'guests' | 'risks' | 'steps'>,
  dangerCodesOf: (vmid: number) => readonly string[],
): PlanEffects {
  let changes: readonly PlanChange[];
  try {
    changes = changesOfPlan({ steps });
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    // A stored plan may hold a call that this version does not know. People must still be able to decide on it.
    return { ofPlan: HARMFUL, byGuest: new Map(guests.map((guest) => [guest, HARMFUL])) };
  }
  const keyOf = (about: { readonly cluster?: string; readonly vmid: number }) =>
    `${about.cluster ?? cluster}/${about.vmid}`;
  const changesByGuest = Map.groupBy(changes.filter(isGuestChange), keyOf);
  // A change of a backup job or an HA rule names no guest, and reaches all those of the plan.
  const ofCluster = changes.filter((change) => !isGuestChange(change) && !('node' in change));
  const byGuest = new Map<ChangedGuest, readonly EffectName[]>();
  for (const guest of guests) {
    const riskCodes = dangerCodesOf(guest.vmid);
    const reaching = [...(changesByGuest.get(keyOf(guest)) ?? []), ...ofCluster];
    byGuest.set(guest, eachOnce(reaching.flatMap((change) => effectsOnGuest(change, guest, riskCodes))));
  }

  const listed = new Set(guests.map(keyOf));
  const allCodes = risks.map(({ code }) => code);
  const ofRest = changes
    .filter((change) => !isGuestChange(change) || !listed.has(keyOf(change)))
    .flatMap((change) => effectsOfChange(change, allCodes));
  return { ofPlan: eachOnce([...byGuest.values(), ofRest].flat()), byGuest };
}

export function effectsOnGuest(
  change: PlanChange,
  guest: ChangedGuest,
  riskCodes: readonly string[],
): readonly EffectName[] {
  let { does } = change;
  // Nobody depends yet on a guest that the run creates, such as the copy of a backup test.
  if (guest.isNew) does = does.filter((effect) => effect === 'adds-size' || effect === 'gives-access');
  if (isLiveMove(change, guest.type)) does = does.filter((effect) => effect !== 'interrupts');
  return [...does, ...confirmedEffects(change, riskCodes)];
}

const eachOnce = (effects: readonly EffectName[]) => EFFECT_NAMES.filter((name) => effects.includes(name));
