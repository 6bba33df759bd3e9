import { DateTime } from 'luxon';
import type { ChangedGuest } from '../core/changes/change.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { GuestDetail } from '../core/cluster/cluster.ts';
import type { GuestLabels, JudgedGuest } from '../core/cluster/guests.ts';
import type { Person } from '../core/people/person.ts';
import {
  NOTHING_APPROVED,
  type PolicyCircumstances,
  type PolicyQuestion,
  type PolicyResource,
} from '../core/people/policy.ts';
import type { Plan } from '../core/plans/plan.ts';
import type { RequestRecord, Vote } from '../core/plans/request.ts';
import { isSilencing } from '../core/site/init-steps.ts';

/** Who asks, where and when. Every question to the policies starts from this. */
export interface PolicyScene {
  readonly person: Person;
  readonly place: ChatPlace;
  readonly now: number;
  readonly zone: string;
  readonly readonly: boolean;
  /** Nobody has switched read-only mode on in chat. That of the config does not hold for silences. */
  readonly maySilence?: boolean;
}

/** Returns the scene in which a request for this action, and each decision on it, is judged. */
export const sceneForAction = (scene: PolicyScene, action: string): PolicyScene =>
  scene.maySilence && isSilencing(action) ? { ...scene, readonly: false } : scene;

/** For a decision, this is the action of its request. */
export const requestedAction = ({ action, resource }: Pick<PolicyQuestion, 'action' | 'resource'>): string =>
  resource.type === 'Request' ? resource.action : action;

/** A list asks one question for each guest with the same scene, so what they share is worked out once. */
const READ_CONTEXTS = new WeakMap<PolicyScene, Pick<PolicyQuestion, 'person' | 'context'>>();

/** Returns the circumstances of a scene before anybody has approved or confirmed anything. */
function initialCircumstances(scene: PolicyScene, risk: string): PolicyCircumstances {
  const local = DateTime.fromMillis(scene.now, { zone: scene.zone });
  return {
    platform: scene.place.platform,
    channel: scene.place.channel,
    risk,
    riskCodes: [],
    weekday: local.weekday,
    minuteOfDay: local.hour * 60 + local.minute,
    ...NOTHING_APPROVED,
    readonly: scene.readonly,
    early: false,
  };
}

export function policyQuestion(
  scene: PolicyScene,
  action: string,
  risk: string,
  resource: PolicyResource,
  more?: Partial<PolicyCircumstances>,
): PolicyQuestion {
  const { person, context } = readingContext(sceneForAction(scene, requestedAction({ action, resource })));
  if (risk === 'read' && !more) return { person, action, resource, context };
  return { person, action, resource, context: { ...context, risk, ...more } };
}

/** Returns all that policies know of a scene when somebody only reads. Where this is the same, so is what may be seen. */
export function readingContext(scene: PolicyScene): Pick<PolicyQuestion, 'person' | 'context'> {
  const cached = READ_CONTEXTS.get(scene);
  if (cached) return cached;
  const { id, roles, schedule, isRequester } = scene.person;
  const person = schedule ? { id, roles, schedule } : { id, roles, ...(isRequester && { isRequester }) };
  const shared = { person, context: initialCircumstances(scene, 'read') };
  READ_CONTEXTS.set(scene, shared);
  return shared;
}

/** Counts the votes for the policies: once for each person and role, never the requester's approval, and only for this plan. */
export function tallyVotes(
  votes: readonly Vote[],
  requester: string,
  fingerprint: string,
): Pick<PolicyCircumstances, 'approvals' | 'approvers' | 'confirmed' | 'typed' | 'secondFactor' | 'proven'> {
  const current = votes.filter((vote) => vote.fingerprint === fingerprint);
  const approvals: Record<string, number> = {};
  const approvers = new Map<string, Vote>();
  for (const vote of current) {
    if (vote.kind !== 'approve' || vote.person === requester || approvers.has(vote.person)) continue;
    approvers.set(vote.person, vote);
    for (const role of vote.roles) approvals[role] = (approvals[role] ?? 0) + 1;
  }
  const confirmations = current.filter(
    ({ kind, person }) => person === requester && (kind === 'confirm' || kind === 'break-glass'),
  );
  const decidingVotes = approvers.size > 0 ? [...approvers.values()] : confirmations;
  return {
    approvals,
    approvers: approvers.size,
    confirmed: confirmations.length > 0,
    typed: confirmations.some((vote) => vote.typed),
    secondFactor: decidingVotes.length > 0 && decidingVotes.every((vote) => vote.factor),
    proven: current.some((vote) => vote.kind === 'proof' && vote.person === requester),
  };
}

/** Finds the emergency override, which stands in for missing approvals. Like every vote, it counts only for its own plan. */
export function overrideVote(request: Pick<RequestRecord, 'votes' | 'fingerprint'>): Vote | undefined {
  return request.votes.find((vote) => vote.kind === 'break-glass' && vote.fingerprint === request.fingerprint);
}

export type PolicyGuest = Extract<PolicyResource, { readonly type: 'Guest' }>;

type Targeted = Pick<Plan, 'cluster' | 'target' | 'guests' | 'members'>;

/** Returns what the plan acts on, as the policies see it. */
export function targetResource({ cluster, guests, target }: Targeted): PolicyResource {
  if (target.kind === 'person') return { type: 'Cluster', cluster };
  const changed = guests?.find((guest) => guest.vmid === target.vmid && guest.cluster === cluster);
  if (changed) return changedGuestResource(changed);
  if (target.vmid !== undefined) {
    const { vmid, name, node = '', tags = [], pool } = target;
    // Either the guest is gone, or an earlier version has stored the plan, which is then made anew before it runs.
    return changedGuestResource({ cluster, vmid, name, node, tags, pool, protected: target.protected === true });
  }
  if (target.kind === 'node') return { type: 'Node', cluster, node: target.id };
  return { type: 'Cluster', cluster };
}

/** Lists the guests that a plan changes. A plan that an earlier version has stored names only its target. */
export function guestResourcesOfPlan(plan: Targeted): readonly PolicyGuest[] {
  if (plan.guests?.length) return plan.guests.map(changedGuestResource);
  const target = targetResource(plan);
  return target.type === 'Guest' ? [target] : [];
}

/** Lists the guests that somebody must see to decide on the plan. A copy that the run makes is covered by its original. */
export function guestsToSee(plan: Targeted): readonly PolicyGuest[] {
  if (plan.members) return plan.members.flatMap(guestsToSee);
  const copies = (plan.guests ?? []).filter(({ isNew, vmid }) => isNew && vmid !== plan.target.vmid);
  return guestResourcesOfPlan(plan).filter(({ vmid }) => !copies.some((copy) => copy.vmid === vmid));
}

export function changedGuestResource(guest: Omit<PolicyGuest, 'type'> | ChangedGuest): PolicyGuest {
  const { cluster, vmid, name, node, tags, pool } = guest;
  const resource = { type: 'Guest', cluster, vmid, name, node, tags, protected: guest.protected } as const;
  return pool ? { ...resource, pool } : resource;
}

/** The list of guests does not show which are protected; only a guest's configuration does. */
export function guestResource(cluster: string, guest: JudgedGuest | GuestDetail): PolicyGuest {
  const { vmid, name, node, tags, pool } = guest;
  const protection = 'protection' in guest ? guest.protection : 'unknown';
  return changedGuestResource({ cluster, vmid, name, node, tags, pool, protected: protection });
}

/** Returns undefined for a guest that keeps its labels. */
export function labelsAfterPlan({ becomes, joins, tags }: ChangedGuest): GuestLabels | undefined {
  if (joins !== undefined) return { tags, ...becomes, pool: joins };
  return becomes;
}

export function requestResource(
  request: Pick<RequestRecord, 'cluster' | 'id' | 'requester' | 'command' | 'action' | 'risk'> &
    Partial<Pick<RequestRecord, 'plan'>>,
): Extract<PolicyResource, { readonly type: 'Request' }> {
  const { cluster, id, requester, command, action, risk, plan } = request;
  const person = plan?.target.kind === 'person' ? plan.target.id : '';
  const changed = plan ? guestResourcesOfPlan(plan) : [];
  const guests = changed.map(({ vmid, pool, tags }) => ({ vmid, pool, tags }));
  // A guest that gets other tags or another pool counts with both the old and the new ones.
  for (const guest of plan?.guests ?? []) {
    const after = labelsAfterPlan(guest);
    if (after) guests.push({ vmid: guest.vmid, pool: after.pool, tags: after.tags });
  }
  return { type: 'Request', cluster, id, requester, command, action, risk, person, guests };
}
