import type { Fact } from '../chat/card.ts';
import type { Guest, GuestDetail } from '../cluster/guests.ts';
import type { ChangeCommand, PlanContext } from '../commands/command.ts';
import type { Failure } from '../failure.ts';
import type { Plan, PlanDanger, PlanGuard } from '../plans/plan.ts';
import type { ChangeKind, ChangeOf, GuestAction, PlanChange } from './change.ts';
import type { DefaultCheck, EffectName } from './change-effects.ts';

/**
 * A check looks for one danger in every plan that has a change with one of its `effects` or of its `kinds`. One that
 * names neither looks at every change. `handlers/checks/index.ts` lists all checks.
 */
export interface PlanCheck<K extends ChangeKind = ChangeKind> {
  /** The name of its file. */
  readonly name: string;
  readonly effects?: readonly EffectName[];
  /** For a check that reads the details of a change, such as the target of a move. */
  readonly kinds?: readonly K[];
  /** A change that opts out of this default check is left out. */
  readonly unlessSkipped?: DefaultCheck;
  /** This narrows the choice, where only some of these changes can meet the danger. */
  concerns?(change: ChangeOf<K>): boolean;
  /** It is called with at least one change, and throws Failed to refuse the plan. */
  inspect(changes: readonly ChangeOf<K>[], context: CheckContext): Promise<CheckFindings>;
  /** Where a command cannot make its plan at all, a check may know the real cause. It then throws that instead. */
  explain?(failure: Failure, command: ChangeCommand, context: PlanContext): Promise<void>;
}

export const defineCheck = <K extends ChangeKind>(check: PlanCheck<K>): PlanCheck => check as unknown as PlanCheck;

export interface CheckFindings {
  readonly guards?: readonly PlanGuard[];
  readonly risks?: readonly PlanDanger[];
  readonly unshownRisks?: Plan['unshownRisks'];
  readonly withoutZfsSnapshots?: Plan['withoutZfsSnapshots'];
  readonly observations?: readonly Fact[];
  readonly notes?: readonly string[];
  /** Policies are also asked about these. The guest counts as changed from then on, even if no step names it. */
  readonly actions?: readonly (GuestAction & { readonly guest: Guest })[];
}

export interface CheckContext extends PlanContext {
  /** The plan as its command wrote it, before any check added to it. */
  readonly plan: Plan;
  /** All of the plan's changes in this cluster, in the order of the steps. */
  readonly changes: readonly PlanChange[];
  /** The nodes whose turn is before this one. It is set only at planning, when the cluster does not show their updates. */
  readonly earlierStages?: readonly string[];
  /** The title of a check's refusal, for a check that adds to it: `CT 103 robotoff was not started`. */
  readonly what: string;
  /** Returns a changed guest as it is now, or undefined if the run creates it or it no longer exists. */
  guest(vmid: number): Guest | undefined;
  /** Returns that guest with its configuration. It is also undefined if that cannot be read, as on a node that is off. */
  configured(vmid: number): GuestDetail | undefined;
  /** Whether the asker may see this guest. One that is hidden is neither named nor counted. */
  sees(vmid: number): boolean;
  /** Returns `CT 103 robotoff`, or words that name no guest where the asker may not see it. */
  label(guest: Pick<Guest, 'type' | 'vmid' | 'name'>): string;
}
