import { DateTime } from 'luxon';
import type { ChangedGuest } from '../core/changes/change.ts';
import type { Place } from '../core/chat.ts';
import type { Guest, GuestDetail } from '../core/cluster.ts';
import type { Person } from '../core/person.ts';
import type { Plan } from '../core/plan.ts';
import { type Circumstances, NOTHING_GIVEN, type Question, type Resource } from '../core/policy.ts';
import type { RequestRecord, Vote } from '../core/request.ts';

/** What every question has in common. */
export interface Scene {
  readonly person: Person;
  readonly place: Place;
  readonly now: number;
  readonly zone: string;
  readonly readonly: boolean;
}

/** Of a scene, which a list asks about once for each guest. */
const READING = new WeakMap<Scene, Pick<Question, 'person' | 'context'>>();

/** Context with nothing approved yet. */
export function circumstances(scene: Scene, risk: string): Circumstances {
  const local = DateTime.fromMillis(scene.now, { zone: scene.zone });
  return {
    platform: scene.place.platform,
    channel: scene.place.channel,
    risk,
    riskCodes: [],
    weekday: local.weekday,
    minuteOfDay: local.hour * 60 + local.minute,
    ...NOTHING_GIVEN,
    readonly: scene.readonly,
    early: false,
  };
}

export function question(
  scene: Scene,
  action: string,
  risk: string,
  resource: Resource,
  more?: Partial<Circumstances>,
): Question {
  const { person, context } = reading(scene);
  return { person, action, resource, context: risk === 'read' && !more ? context : { ...context, risk, ...more } };
}

/** All that policies know of a scene when somebody only looks: where this is the same, so is what may be seen. */
export function reading(scene: Scene): Pick<Question, 'person' | 'context'> {
  const known = READING.get(scene);
  if (known) return known;
  const { id, roles, automation } = scene.person;
  const made = { person: { id, roles, ...(automation ? { automation } : {}) }, context: circumstances(scene, 'read') };
  READING.set(scene, made);
  return made;
}

/** The votes as policy counts them: per person and role, never the requester's, only for this very plan. */
export function tally(
  votes: readonly Vote[],
  requester: string,
  fingerprint: string,
): Pick<Circumstances, 'approvals' | 'approvers' | 'confirmed' | 'typed' | 'secondFactor' | 'proven'> {
  const current = votes.filter((vote) => vote.fingerprint === fingerprint);
  const approvals: Record<string, number> = {};
  const approvers = new Map<string, Vote>();
  for (const vote of current) {
    if (vote.kind !== 'approve' || vote.person === requester || approvers.has(vote.person)) continue;
    approvers.set(vote.person, vote);
    for (const role of vote.roles) approvals[role] = (approvals[role] ?? 0) + 1;
  }
  const yes = current.filter((vote) => vote.kind === 'confirm' || vote.kind === 'break-glass');
  const confirmation = yes.filter((vote) => vote.person === requester);
  const everyYes = approvers.size > 0 ? [...approvers.values()] : confirmation;
  return {
    approvals,
    approvers: approvers.size,
    confirmed: confirmation.length > 0,
    typed: confirmation.some((vote) => vote.typed),
    secondFactor: everyYes.length > 0 && everyYes.every((vote) => vote.factor),
    proven: current.some((vote) => vote.kind === 'proof' && vote.person === requester),
  };
}

/** The vote that stands for the approvals a request lacks; votes count only for their plan. */
export function overrideVote(request: Pick<RequestRecord, 'votes' | 'fingerprint'>): Vote | undefined {
  return request.votes.find((vote) => vote.kind === 'break-glass' && vote.fingerprint === request.fingerprint);
}

export type GuestResource = Extract<Resource, { readonly type: 'Guest' }>;

type Targeted = Pick<Plan, 'cluster' | 'target' | 'guests'>;

/** What the plan acts on, as policy sees it. */
export function targetOf({ cluster, guests, target }: Targeted): Resource {
  const changed = guests?.find((guest) => guest.vmid === target.vmid && guest.cluster === cluster);
  if (changed) return changedResource(changed);
  if (target.vmid !== undefined) {
    const { vmid, name, node = '', tags = [], pool } = target;
    // Either the guest is gone, or an earlier version has stored the plan, which is then made anew before it runs.
    return changedResource({ cluster, vmid, name, node, tags, pool, protected: target.protected === true });
  }
  return target.kind === 'node' ? { type: 'Node', cluster, node: target.id } : { type: 'Cluster', cluster };
}

/** The guests that a plan changes. One that an earlier version has stored tells only of its target. */
export function guestsOfPlan(plan: Targeted): readonly GuestResource[] {
  if (plan.guests?.length) return plan.guests.map(changedResource);
  const target = targetOf(plan);
  return target.type === 'Guest' ? [target] : [];
}

/** Those that somebody must see to decide on the plan. A copy that the run makes is seen with its original. */
export function guestsToSee(plan: Targeted): readonly GuestResource[] {
  const copies = (plan.guests ?? []).filter(({ isNew, vmid }) => isNew && vmid !== plan.target.vmid);
  return guestsOfPlan(plan).filter(({ vmid }) => !copies.some((copy) => copy.vmid === vmid));
}

export function changedResource(guest: Omit<GuestResource, 'type'> | ChangedGuest): GuestResource {
  const { cluster, vmid, name, node, tags, pool } = guest;
  return { type: 'Guest', cluster, vmid, name, node, tags, ...(pool ? { pool } : {}), protected: guest.protected };
}

/** The list of guests does not tell which are protected; only a guest's configuration does. */
export function guestResource(cluster: string, guest: Guest | GuestDetail): GuestResource {
  const { vmid, name, node, tags, pool } = guest;
  const known = 'protection' in guest ? guest.protection : 'unknown';
  return { type: 'Guest', cluster, vmid, name, node, tags, ...(pool ? { pool } : {}), protected: known };
}

export function requestResource(
  request: Pick<RequestRecord, 'cluster' | 'id' | 'requester' | 'command' | 'action' | 'risk'> &
    Partial<Pick<RequestRecord, 'plan'>>,
): Extract<Resource, { readonly type: 'Request' }> {
  const { cluster, id, requester, command, action, risk, plan } = request;
  const person = plan?.target.kind === 'person' ? plan.target.id : '';
  const joined = (plan?.guests ?? []).flatMap((guest) => (guest.joins ? [{ ...guest, pool: guest.joins }] : []));
  const guests = [...(plan ? guestsOfPlan(plan) : []), ...joined].map(({ vmid, pool, tags }) => ({ vmid, pool, tags }));
  return { type: 'Request', cluster, id, requester, command, action, risk, person, guests };
}
