import type { Context, EntityJson, EntityUid } from '@cedar-policy/cedar-wasm/nodejs';
import type { Circumstances, Question, Resource } from '../src/core/policy.ts';

/**
 * Our words as Cedar entities. Only what one question needs is passed, because evaluation cost grows with what is
 * passed (235 µs against 58 ms for 10,000 guests). The slice is closed over ancestors: with a missing ancestor
 * `resource in Cluster::"x"` is silently false and a forbid that relies on it is skipped.
 */
export function entitiesFor(question: Question, roles: ReadonlyMap<string, readonly string[]>): EntityJson[] {
  return [principalEntity(question.person, roles), ...resourceEntities(question.resource)];
}

type TypeAndId = { type: string; id: string };

/** `Guest::"ovh/103"`, `Node::"ovh/ovh1"`, `Cluster::"ovh"`: names of nodes and vmids repeat between clusters. */
export function resourceUid(resource: Resource): TypeAndId {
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
export const principalUid = ({ id, automation }: Question['person']): EntityUid =>
  automation === undefined ? { type: 'Person', id } : { type: 'Automation', id: automation };
export const actionUid = (id: string): EntityUid => ({ type: 'Action', id });

/** Roles that are not in the config are left out: no policy can name them. Included roles are added. */
function principalEntity(person: Question['person'], roles: ReadonlyMap<string, readonly string[]>): EntityJson {
  const uid = principalUid(person);
  if (person.automation !== undefined) return { uid, attrs: { id: person.id }, parents: [] };
  const held = new Set(person.roles.flatMap((role) => roles.get(role) ?? []));
  return {
    uid,
    attrs: { id: person.id },
    parents: [...held].map((id) => ({ type: 'Role', id })),
  };
}

function resourceEntities(resource: Resource): EntityJson[] {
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
      const attrs = { vmid, name, node, cluster, tags: [...tags], protected: resource.protected !== false };
      return [
        {
          uid,
          attrs: pool === undefined ? attrs : { ...attrs, pool },
          parents: [nodeUid(cluster, node)],
        },
        nodeEntity(cluster, node),
        clusterEntity(cluster),
      ];
    }
    case 'Request': {
      const { id, requester, cluster, command, action, risk, person } = resource;
      const attrs = { id, requester, cluster, command, action, risk, person, ...ofGuests(resource) };
      return [{ uid, attrs, parents: [clusterUid(cluster)] }, clusterEntity(cluster)];
    }
  }
}

/** Cedar has no loops, so it gets sets. A guest without a pool counts too: `pools == ["dev"]` must not hold with it. */
function ofGuests({ guests = [] }: Extract<Resource, { readonly type: 'Request' }>) {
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

/** The circumstances as Cedar's context: one count for each role there is, 0 where nobody voted. */
export function contextFor(circumstances: Circumstances, roles: Iterable<string>): Context {
  const { approvals, riskCodes, ...rest } = circumstances;
  const counted = [...roles].map((role) => [role, Object.hasOwn(approvals, role) ? approvals[role]! : 0] as const);
  return {
    platform: rest.platform,
    channel: rest.channel,
    risk: rest.risk,
    riskCodes: [...riskCodes],
    cores: rest.sizes?.cores ?? 0,
    memoryMiB: rest.sizes?.memoryMiB ?? 0,
    diskGiB: rest.sizes?.diskGiB ?? 0,
    weekday: rest.weekday,
    minuteOfDay: rest.minuteOfDay,
    approvals: Object.fromEntries(counted),
    approvers: rest.approvers,
    confirmed: rest.confirmed,
    typed: rest.typed,
    secondFactor: rest.secondFactor,
    proven: rest.proven,
    reason: rest.reason,
    readonly: rest.readonly,
    early: rest.early,
  };
}
