import type { PlannedSizes } from '../changes/change.ts';
import type { Guest, GuestLabels, GuestType } from '../cluster/guests.ts';
import type { GuestWithCommand } from '../plans/some-guests.ts';
import { countOf } from '../text/format.ts';
import type { Person } from './person.ts';

/** What policies are asked: may this person take this action on this resource, in these circumstances? */
export interface PolicyQuestion {
  readonly person: Pick<Person, 'id' | 'roles' | 'schedule' | 'isRequester'>;
  /** The action of a command, such as `ct.create`, or a built-in one: `guest.see`, `approve`, `deny`, `withdraw` … */
  readonly action: string;
  readonly resource: PolicyResource;
  readonly context: PolicyCircumstances;
}

export type PolicyResource =
  | { readonly type: 'Cluster'; readonly cluster: string }
  | { readonly type: 'Node'; readonly cluster: string; readonly node: string }
  | {
      readonly type: 'Guest';
      readonly cluster: string;
      readonly vmid: number;
      readonly name: string;
      readonly node: string;
      readonly tags: readonly string[];
      readonly pool?: string;
      /** If it is `unknown`, policies are asked both ways and the stricter answer counts. */
      readonly protected: boolean | 'unknown';
    }
  | {
      readonly type: 'Request';
      readonly cluster: string;
      readonly id: string;
      /** The id of the person who made the request. */
      readonly requester: string;
      readonly command: string;
      readonly action: string;
      readonly risk: string;
      /** The id of the person whom the request is about. It is empty if the request is not about a person. */
      readonly person: string;
      readonly guests?: readonly { readonly vmid: number; readonly pool?: string; readonly tags: readonly string[] }[];
    }
  /** The bot itself is the resource of commands that need no cluster. */
  | { readonly type: 'Bot' };

/** What policies read as `context`. */
export interface PolicyCircumstances {
  readonly platform: string;
  readonly channel: string;
  readonly risk: string;
  readonly riskCodes: readonly string[];
  /** What the plan does to the resource. Before there is a plan, it is missing. */
  readonly effects?: readonly string[];
  /** The sizes that the guest is to get. */
  readonly sizes?: PlannedSizes;
  /** The day from 1 (Monday) to 7, and the minutes since midnight, in the cluster's time zone. */
  readonly weekday: number;
  readonly minuteOfDay: number;
  /** The approvals by role. A person's vote counts once for each role that they hold. The requester's never counts. */
  readonly approvals: Readonly<Record<string, number>>;
  /** The number of distinct people who approved, without the requester. */
  readonly approvers: number;
  /** The requester has confirmed exactly this plan. */
  readonly confirmed: boolean;
  /** They did so by typing the target's name or number. */
  readonly typed: boolean;
  /**
   * Every approval that counts was given with a second factor. If nobody else approved, this is about the requester's
   * confirmation.
   */
  readonly secondFactor: boolean;
  /** The requester has proved with a signature that a key of the account to be linked is theirs. */
  readonly proven: boolean;
  /** It is empty if none was given. */
  readonly reason: string;
  /** An admin asks only to end somebody's access, and the config has no third person who could approve. */
  readonly noOtherApprover?: boolean;
  /** The whole request only ends the SSH access of somebody who is surely neither operator nor admin. */
  readonly revokesNonOperator?: boolean;
  /** The whole request only keeps the changes on a failed node from being overwritten. */
  readonly keepsLostChanges?: boolean;
  /** The question is about one guest of a request for a list, tag or pool of them. */
  readonly severalGuests?: boolean;
  /** The guest is restored under its own number, and not as a copy. */
  readonly ownNumber?: boolean;
  /** The command's `person:` is not the one who asks, so the role `requester` does not cover it. */
  readonly namesOthers?: boolean;
  /** Read-only mode is on. */
  readonly readonly: boolean;
  /** It is true for the first question, before there is a plan. Only refusals that no approval can lift count then. */
  readonly early: boolean;
}

/** One of several things that are decided together, by the same person and with the same votes. */
export interface PolicyAspect {
  readonly action: string;
  readonly resource: PolicyResource;
  /**
   * What differs from the circumstances that all aspects share. If `risk` is above the action's own, the action counts
   * as one of that risk's group.
   */
  readonly context: Pick<PolicyCircumstances, 'risk'> &
    Partial<Pick<PolicyCircumstances, 'riskCodes' | 'effects' | 'sizes' | 'confirmed'>>;
  /** The permit of another aspect covers it, so only forbids count. */
  readonly permitted?: boolean;
  /** With it, the aspect is about those rules alone that read a changed label, whichever action they are for. */
  readonly becomes?: Relabelling;
}

/** A resource as it will be once its guests have other tags, another pool or another name. */
export interface Relabelling {
  readonly resource: PolicyResource;
  /** No rule about `vm.destroy` is loosened for a container. */
  readonly types: readonly GuestType[];
  /** A restored copy gets these labels, and the guest itself keeps its own. */
  readonly isCopy?: true;
}

/** Something that is still missing before policies allow a request. Cards show exactly these. */
export type PolicyNeed =
  | {
      readonly kind: 'approvals';
      readonly role: string;
      readonly have: number;
      readonly need: number;
      /** The requester's own proof would do as well. */
      readonly orProof?: boolean;
    }
  | { readonly kind: 'proof' }
  | { readonly kind: 'confirmation' }
  | { readonly kind: 'typed-confirmation' }
  /** `of` says who must use it: each approver, or the requester when they confirm. */
  | { readonly kind: 'second-factor'; readonly of: 'approvers' | 'requester' }
  | { readonly kind: 'reason' };

/** Describes a need: `1 of 2 approvals from sre`. `word` is what has to be typed to confirm. */
export function describePolicyNeed(
  need: PolicyNeed,
  requester = 'the requester',
  word = "the target's name or number",
): string {
  const proof = `the proof of ${requester}, by a signature, that the account is theirs`;
  switch (need.kind) {
    case 'approvals': {
      const approvals = `${need.have} of ${countOf(need.need, 'approval')} from ${need.role}`;
      if (need.orProof) return `${approvals}, or ${proof}`;
      return approvals;
    }
    case 'proof':
      return proof;
    case 'confirmation':
      return `confirmation by ${requester}`;
    case 'typed-confirmation':
      return `confirmation by ${requester}, typing ${word}`;
    case 'second-factor':
      if (need.of === 'approvers') return 'each with a second factor';
      return `a second factor from ${requester}`;
    case 'reason':
      return 'a reason';
  }
}

export interface PolicyVerdict {
  /**
   * `needs` means that it is allowed once all `needs` are met. With `denied`, nothing on a card can change the answer.
   */
  readonly answer: 'allowed' | 'needs' | 'denied';
  readonly needs: readonly PolicyNeed[];
  /** The `@id` of each policy that decided. */
  readonly policies: readonly string[];
  /** For a denial, one line that tells people the reason. Beside needs, it names an exception to them. */
  readonly why: string;
  /** The part of a plan that was refused. `why` then begins with its lines. */
  readonly part?: RefusedPart;
  /** Nothing forbids it, but no policy permits it for the roles of this person. */
  readonly unpermitted?: true;
  /** For a plan, these lines name the policies that read a tag, pool or name that it changes. */
  readonly labelChanges?: readonly string[];
  /** For a plan: a policy for one of its actions goes by the tag that marks one of its guests as production. */
  readonly readsProduction?: true;
}

export interface RefusedPart {
  readonly lines: readonly string[];
  /** What the policy itself said. */
  readonly why: string;
  /** The guests that were not refused, if the same request can be made for them alone. */
  readonly others?: readonly GuestWithCommand[];
}

/** If a policy about this particular guest forbids a schedule to take the action by itself, it returns the reason. */
export type WhyHeldBack = (action: string, guest: Guest) => string | undefined;

export interface PolicyJudge {
  /** The pools that any policy names. */
  readonly pools: readonly string[];
  /** Whether any policy reads the tags, the pool or the name of a guest. */
  readonly readsLabels: boolean;
  /** The minutes of a day at which an answer may change. There are none if no policy reads the time. */
  readonly turningMinutes: readonly number[];
  /** The ids of the policies that read a label in which the two differ. */
  policiesReading(before: GuestLabels, after: GuestLabels): readonly string[];
  /** Whether a policy for this action, or for approving it, may answer otherwise for a guest with this tag. */
  readsTag(tag: string, action: string, risk: string): boolean;
  /** The ids of the policies that hold a copy back less than its original. */
  policiesEscaped(original: PolicyResource, copy: Relabelling): readonly string[];
  /** It never throws for a well-formed question. An error in the evaluation becomes a denial that names it. */
  decide(question: PolicyQuestion): PolicyVerdict;
  /**
   * Gives the strictest answer, with the fewest needs that satisfy all aspects. A denial names the first one refused.
   */
  decideAll<A extends PolicyAspect>(
    asked: Pick<PolicyQuestion, 'person' | 'context'>,
    aspects: readonly [A, ...A[]],
  ): { readonly verdict: PolicyVerdict; readonly refused?: A };
  riskOf(action: string): string | undefined;
  /** A cheap yes or no, for filtering lists. */
  allows(question: PolicyQuestion): boolean;
  /** Whether no policy for this action reads the resource, so that one answer holds for a whole list. */
  ignoresResource(action: string): boolean;
  /** Whether a policy for this action asks if a guest is protected, which the list of guests does not say. */
  asksProtection(action: string): boolean;
}

/** The circumstances before anybody has approved, confirmed or proven anything. */
export const NOTHING_APPROVED = {
  approvals: {},
  approvers: 0,
  confirmed: false,
  typed: false,
  secondFactor: false,
  proven: false,
  reason: '',
} as const satisfies Partial<PolicyCircumstances>;
