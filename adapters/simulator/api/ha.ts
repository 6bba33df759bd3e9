import { leaveRules } from '../cluster/ha-rules.ts';
import type { HaResource } from '../cluster/state.ts';
import { audit, broken, type Call, has, needQuorum, type Route, recordEffect } from './call.ts';
import { splitList } from './formats.ts';
import { comment, console, defined, digest, domainLock, sid } from './ha-parts.ts';
import { haRuleRoutes } from './ha-rules.ts';
import { haStatusRoutes } from './ha-status.ts';
import { flag, format, integer, node, oneOf, optional, type Rules, text } from './verify.ts';

/** The HA part of the API: resources here, status and rules in files of their own. */

const resourceRow = (call: Call, resource: HaResource) => ({
  ...defined(resource),
  digest: digest(call.state.ha.resources.values()),
});

/** A bare vmid is accepted too, and gets the prefix of its guest's kind. */
const fullSid = (call: Call): string => {
  const sid = call.params.sid ?? '';
  if (sid.includes(':')) return sid;
  const isVm = call.state.guests.get(Number(sid))?.kind === 'qemu';
  return isVm ? `vm:${sid}` : `ct:${sid}`;
};

function checkGroup(call: Call): void {
  if (call.world.pve === '9.2' && has(call, 'group'))
    throw broken(`invalid parameter 'group': ha groups have been migrated to rules`);
  const { group } = call.params;
  if (group !== undefined && !call.state.ha.groups.has(group)) throw broken(`HA group '${group}' does not exist`);
}

function applySettings(resource: HaResource, params: Record<string, string>): void {
  if (params.state !== undefined) resource.state = params.state === 'enabled' ? 'started' : params.state;
  if (params.comment !== undefined) resource.comment = params.comment;
  if (params.group !== undefined) resource.group = params.group;
  for (const key of ['max_restart', 'max_relocate', 'failback'] as const)
    if (params[key] !== undefined) resource[key] = Number(params[key]);
}

function addResource(call: Call): null {
  checkGroup(call);
  const sid = fullSid(call);
  const guest = call.state.guests.get(Number(sid.split(':')[1]));
  if (!guest) throw broken(`resource '${sid}' does not exist in cluster`);
  const type = sid.startsWith('ct:') ? 'ct' : 'vm';
  if (call.world.pve === '9.2' && sid.startsWith('ct:') !== (guest.kind === 'lxc')) {
    const expected = type === 'ct' ? 'container' : 'VM';
    throw broken(`resource '${sid}' - guest with ID ${guest.vmid} is not a ${expected}`);
  }
  if (call.state.ha.resources.has(sid)) throw broken(`create resource failed: resource ID '${sid}' already defined`);
  needQuorum(call, domainLock('create resource'));
  const resource: HaResource = { sid, type };
  applySettings(resource, call.params);
  call.state.ha.resources.set(sid, resource);
  recordEffect(call, 'ha.add', sid);
  return null;
}

function requireResource(call: Call, complaint: (sid: string) => string): HaResource {
  const sid = fullSid(call);
  const resource = call.state.ha.resources.get(sid);
  if (!resource) throw broken(complaint(sid));
  return resource;
}

function listResources(call: Call): unknown[] {
  const { type } = call.params;
  const resources = [...call.state.ha.resources.values()].filter(
    (resource) => type === undefined || resource.type === type,
  );
  return resources.map((resource) => resourceRow(call, resource));
}

function getResource(call: Call): unknown {
  const resource = requireResource(call, (sid) => `no such resource '${sid}'`);
  return resourceRow(call, resource);
}

function updateResource(call: Call): null {
  checkGroup(call);
  const resource = requireResource(call, (sid) => `update resources config failed: no such resource '${sid}'`);
  needQuorum(call, domainLock('update resources config'));
  for (const key of splitList(call.params.delete ?? '')) delete (resource as unknown as Record<string, unknown>)[key];
  applySettings(resource, call.params);
  recordEffect(call, 'ha.update', resource.sid);
  return null;
}

function removeResource(call: Call): null {
  const resource = requireResource(call, (sid) => `cannot delete service '${sid}', not HA managed!`);
  needQuorum(call, domainLock('update resources config'));
  call.state.ha.resources.delete(resource.sid);
  if (call.world.pve === '9.2' && call.params.purge !== '0') leaveRules(call.state.ha, resource.sid);
  recordEffect(call, 'ha.remove', resource.sid);
  return null;
}

/**
 * It only records the request, which the manager takes up within a round. The caller gets no error for a target that
 * breaks a rule or does not exist.
 */
function requestMove(call: Call): unknown {
  const resource = requireResource(call, (sid) => `resource '${sid}' is not HA managed`);
  const { node: target = '' } = call.params;
  const service = call.state.ha.manager.services[resource.sid];
  if (service?.state === 'error')
    throw broken(`service '${resource.sid}' in error state, must be disabled and fixed first`);
  if (service && call.world.nodes.has(target)) service.wanted = target;
  if (call.world.pve === '8.4') return null;
  return { sid: resource.sid, 'requested-node': target };
}

const resourceSettings: Rules = {
  sid,
  comment,
  failback: { ...flag, only: '9.2' },
  group: optional(format('pve-configid')),
  max_relocate: optional(integer(0)),
  max_restart: optional(integer(0)),
  state: optional(oneOf('started', 'stopped', 'enabled', 'disabled', 'ignored')),
};
export const haRoutes: Route[] = [
  {
    method: 'GET',
    path: '/cluster/ha/resources',
    rules: { type: optional(oneOf('ct', 'vm')) },
    may: audit,
    run: listResources,
  },
  {
    method: 'POST',
    path: '/cluster/ha/resources',
    rules: { ...resourceSettings, type: optional(oneOf('ct', 'vm')) },
    may: console,
    run: addResource,
  },
  {
    method: 'GET',
    path: '/cluster/ha/resources/{sid}',
    rules: { sid },
    may: audit,
    run: getResource,
  },
  {
    method: 'PUT',
    path: '/cluster/ha/resources/{sid}',
    may: console,
    run: updateResource,
    rules: {
      ...resourceSettings,
      delete: optional(format('pve-configid-list', { maxLength: 4096 })),
      digest: optional(text({ maxLength: 64 })),
    },
  },
  {
    method: 'DELETE',
    path: '/cluster/ha/resources/{sid}',
    rules: { sid, purge: { ...flag, only: '9.2' } },
    may: console,
    run: removeResource,
  },
  ...(['migrate', 'relocate'] as const).map(
    (verb): Route => ({
      method: 'POST',
      path: `/cluster/ha/resources/{sid}/${verb}`,
      rules: { sid, node },
      may: console,
      run: requestMove,
    }),
  ),
  ...haStatusRoutes,
  ...haRuleRoutes,
];
