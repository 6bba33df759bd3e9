// Translates a question into Cedar's entities and context.
import type { Context, EntityJson, EntityUid } from '@cedar-policy/cedar-wasm/nodejs';
import type { PolicyCircumstances, PolicyQuestion, PolicyResource } from '../src/core/people/policy.ts';
import { isRequester } from '../src/core/people/roles.ts';
import type { LoadedPolicies } from './read.ts';

/**
 * Cedar gets only the entities that one question needs, because its cost grows with what it is given (235 µs against
 * 58 ms for 10,000 guests). Every ancestor must be among them: with one missing, `resource in Cluster::"x"` is silently
 * false, and a forbid that relies on it is skipped.
 */
export function entitiesFor(question: PolicyQuestion, roles: ReadonlyMap<string, readonly string[]>): EntityJson[] {
  return [principalEntity(question.person, roles), ...resourceEntities(question.resource)];
}

type TypeAndId = { type: string; id: string };

/** Node names and vmids repeat between clusters, so ids begin with the cluster: `Guest::"ovh/103"`, `Node::"ovh/ovh1"`. */
export function resourceUid(resource: PolicyResource): TypeAndId {
  switch (resource.type) {
    case 'Cluster':
      return clusterUid(resource.cluster);
    case 'Node':
      return nodeUid(resource.cluster, resource.node);
    case 'Guest':
      return { type: 'Guest', id: `${resource.cluster}/${resource.vmid}` };
    case 'Request':
      return { type: 'Request', id: resource.id };
    case 'Bot':
      return { type: 'Bot', id: 'bascule' };
  }
}

const clusterUid = (cluster: string): TypeAndId => ({ type: 'Cluster', id: cluster });
const nodeUid = (cluster: string, node: string): TypeAndId => ({ type: 'Node', id: `${cluster}/${node}` });
export const actionUid = (id: string): EntityUid => ({ type: 'Action', id });

export function principalUid({ id, schedule }: PolicyQuestion['person']): EntityUid {
  if (schedule !== undefined) return { type: 'Automation', id: schedule };
  return { type: 'Person', id };
}

/** Roles that are not in the config are left out: no policy can name them. Included roles are added. */
function principalEntity(person: PolicyQuestion['person'], roles: ReadonlyMap<string, readonly string[]>): EntityJson {
  const uid = principalUid(person);
  if (person.schedule !== undefined) return { uid, attrs: { id: person.id }, parents: [] };
  const heldRoles = new Set(person.roles.flatMap((role) => roles.get(role) ?? []));
  return {
    uid,
    attrs: { id: person.id },
    parents: [...heldRoles].map((id) => ({ type: 'Role', id })),
  };
}

function resourceEntities(resource: PolicyResource): EntityJson[] {
  const uid = resourceUid(resource);
  switch (resource.type) {
    case 'Bot':
      return [{ uid, attrs: {}, parents: [] }];
    case 'Cluster':
      return [clusterEntity(resource.cluster)];
    case 'Node':
      return [nodeEntity(resource.cluster, resource.node), clusterEntity(resource.cluster)];
    case 'Guest': {
      const { cluster, vmid, name, node, tags, pool } = resource;
      const attrs: EntityJson['attrs'] = {
        vmid,
        name,
        node,
        cluster,
        tags: [...tags],
        protected: resource.protected !== false,
      };
      if (pool !== undefined) attrs['pool'] = pool;
      return [{ uid, attrs, parents: [nodeUid(cluster, node)] }, nodeEntity(cluster, node), clusterEntity(cluster)];
    }
    case 'Request': {
      const { id, requester, cluster, command, action, risk, person } = resource;
      const attrs = { id, requester, cluster, command, action, risk, person, ...guestAttributes(resource) };
      return [{ uid, attrs, parents: [clusterUid(cluster)] }, clusterEntity(cluster)];
    }
  }
}

/** All that a policy can learn of a guest, by itself or in a request: its attributes, and its id with its ancestors'. */
export function factsOfGuest(guest: Extract<PolicyResource, { readonly type: 'Guest' }>) {
  const entities = resourceEntities(guest);
  return { ...entities[0]?.attrs, ...guestAttributes({ guests: [guest] }), lineage: entities.map(({ uid }) => uid) };
}

/** Cedar has no loops, so it gets sets. A guest without a pool counts as `""`, so that `pools == ["dev"]` is false with it. */
function guestAttributes({ guests = [] }: Pick<Extract<PolicyResource, { readonly type: 'Request' }>, 'guests'>) {
  const tags = [...new Set(guests.flatMap((guest) => guest.tags))];
  return {
    vmids: guests.map(({ vmid }) => vmid),
    pools: [...new Set(guests.map(({ pool = '' }) => pool))],
    tags,
    sharedTags: tags.filter((tag) => guests.every((guest) => guest.tags.includes(tag))),
  };
}

const clusterEntity = (name: string): EntityJson => ({ uid: clusterUid(name), attrs: { name }, parents: [] });

const nodeEntity = (cluster: string, name: string): EntityJson => ({
  uid: nodeUid(cluster, name),
  attrs: { name, cluster },
  parents: [clusterUid(cluster)],
});

/** `Object.hasOwn` keeps a role with a name such as `constructor` from finding what every object has. */
export function approvalsFrom({ approvals }: PolicyCircumstances, role: string): number {
  return Object.hasOwn(approvals, role) ? approvals[role]! : 0;
}

/**
 * Whether the built-in role `requester` covers the question. Policies read this as `context.asRequester`.
 * Where the site has its own role of that name, only the advice after a refusal asks about a holder of the built-in one.
 */
export function asksAsRequester({ person, context }: PolicyQuestion, loaded: LoadedPolicies): boolean {
  const held = person.roles.flatMap((role) => loaded.roles.get(role) ?? []);
  return !context.namesOthers && isRequester(held, person.isRequester ? {} : (loaded.siteRoles ?? {}));
}

/** An operator may ask for a rollback on a requester's terms. An admin has a permit of their own. */
export function isOperatorsRollback({ action, person }: PolicyQuestion, loaded: LoadedPolicies): boolean {
  const held = person.roles.flatMap((role) => loaded.roles.get(role) ?? []);
  return action === 'snapshot.rollback' && held.includes('operator') && !held.includes('admin');
}

/** Cedar's context has a count of approvals for every role, which is 0 where nobody voted. */
export function contextFor(circumstances: PolicyCircumstances, roles: Iterable<string>, asRequester = false): Context {
  const approvals = [...roles].map((role) => [role, approvalsFrom(circumstances, role)] as const);
  return {
    platform: circumstances.platform,
    channel: circumstances.channel,
    risk: circumstances.risk,
    riskCodes: [...circumstances.riskCodes],
    effects: [...(circumstances.effects ?? [])],
    cores: circumstances.sizes?.cores ?? 0,
    memoryMiB: circumstances.sizes?.memoryMiB ?? 0,
    diskGiB: circumstances.sizes?.diskGiB ?? 0,
    accessMinutes: circumstances.sizes?.accessMinutes ?? 0,
    weekday: circumstances.weekday,
    minuteOfDay: circumstances.minuteOfDay,
    approvals: Object.fromEntries(approvals),
    approvers: circumstances.approvers,
    confirmed: circumstances.confirmed,
    typed: circumstances.typed,
    secondFactor: circumstances.secondFactor,
    proven: circumstances.proven,
    reason: circumstances.reason,
    noOtherApprover: circumstances.noOtherApprover ?? false,
    revokesNonOperator: circumstances.revokesNonOperator ?? false,
    keepsLostChanges: circumstances.keepsLostChanges ?? false,
    severalGuests: circumstances.severalGuests ?? false,
    ownNumber: circumstances.ownNumber ?? false,
    asRequester,
    readonly: circumstances.readonly,
    early: circumstances.early,
  };
}
