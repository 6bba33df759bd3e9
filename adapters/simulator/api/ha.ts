import { removeFromHaRules } from '../cluster/ha-rules.ts';
import type { HaResource } from '../cluster/state.ts';
import {
  type ApiRoute,
  hasParam,
  type RouteCall,
  recordEffect,
  requireQuorumToWrite,
  requireSysAudit,
  serverError,
} from './call.ts';
import { splitList } from './formats.ts';
import {
  haCommentRule,
  haConfigDigest,
  haNoQuorumMessage,
  requireSysConsole,
  sidRule,
  withoutUndefinedValues,
} from './ha-common.ts';
import { haRuleRoutes } from './ha-rules.ts';
import { haStatusRoutes } from './ha-status.ts';
import {
  enumParam,
  flagParam,
  formatParam,
  integerParam,
  nodeParam,
  optionalParam,
  type ParamRules,
  textParam,
} from './param-rules.ts';

/** The HA part of the API: resources here, status and rules in files of their own. */

const resourceRow = (call: RouteCall, resource: HaResource) => ({
  ...withoutUndefinedValues(resource),
  digest: haConfigDigest(call.state.ha.resources.values()),
});

/** A bare vmid is accepted too, and gets the prefix of its guest's kind. */
const fullSid = (call: RouteCall): string => {
  const sid = call.params.sid ?? '';
  if (sid.includes(':')) return sid;
  const isVm = call.state.guests.get(Number(sid))?.kind === 'qemu';
  return isVm ? `vm:${sid}` : `ct:${sid}`;
};

function checkGroup(call: RouteCall): void {
  if (call.world.pve === '9.2' && hasParam(call, 'group'))
    throw serverError(`invalid parameter 'group': ha groups have been migrated to rules`);
  const { group } = call.params;
  if (group !== undefined && !call.state.ha.groups.has(group)) throw serverError(`HA group '${group}' does not exist`);
}

function applySettings(resource: HaResource, params: Record<string, string>): void {
  if (params.state !== undefined) resource.state = params.state === 'enabled' ? 'started' : params.state;
  if (params.comment !== undefined) resource.comment = params.comment;
  if (params.group !== undefined) resource.group = params.group;
  for (const key of ['max_restart', 'max_relocate', 'failback', 'auto-rebalance'] as const)
    if (params[key] !== undefined) resource[key] = Number(params[key]);
}

function addResource(call: RouteCall): null {
  checkGroup(call);
  const sid = fullSid(call);
  const guest = call.state.guests.get(Number(sid.split(':')[1]));
  if (!guest) throw serverError(`resource '${sid}' does not exist in cluster`);
  const type = sid.startsWith('ct:') ? 'ct' : 'vm';
  if (call.world.pve === '9.2' && sid.startsWith('ct:') !== (guest.kind === 'lxc')) {
    const expected = type === 'ct' ? 'container' : 'VM';
    throw serverError(`resource '${sid}' - guest with ID ${guest.vmid} is not a ${expected}`);
  }
  if (call.state.ha.resources.has(sid))
    throw serverError(`create resource failed: resource ID '${sid}' already defined`);
  requireQuorumToWrite(call, haNoQuorumMessage('create resource'));
  const resource: HaResource = { sid, type };
  applySettings(resource, call.params);
  call.state.ha.resources.set(sid, resource);
  recordEffect(call, 'ha.add', sid);
  return null;
}

function requireResource(call: RouteCall, complaint: (sid: string) => string): HaResource {
  const sid = fullSid(call);
  const resource = call.state.ha.resources.get(sid);
  if (!resource) throw serverError(complaint(sid));
  return resource;
}

function listResources(call: RouteCall): unknown[] {
  const { type } = call.params;
  const resources = [...call.state.ha.resources.values()].filter(
    (resource) => type === undefined || resource.type === type,
  );
  return resources.map((resource) => resourceRow(call, resource));
}

function getResource(call: RouteCall): unknown {
  const resource = requireResource(call, (sid) => `no such resource '${sid}'`);
  return resourceRow(call, resource);
}

function updateResource(call: RouteCall): null {
  checkGroup(call);
  const resource = requireResource(call, (sid) => `update resources config failed: no such resource '${sid}'`);
  requireQuorumToWrite(call, haNoQuorumMessage('update resources config'));
  for (const key of splitList(call.params.delete ?? '')) delete (resource as unknown as Record<string, unknown>)[key];
  applySettings(resource, call.params);
  recordEffect(call, 'ha.update', resource.sid);
  return null;
}

function removeResource(call: RouteCall): null {
  const resource = requireResource(call, (sid) => `cannot delete service '${sid}', not HA managed!`);
  requireQuorumToWrite(call, haNoQuorumMessage('update resources config'));
  call.state.ha.resources.delete(resource.sid);
  if (call.world.pve === '9.2' && call.params.purge !== '0') removeFromHaRules(call.state.ha, resource.sid);
  recordEffect(call, 'ha.remove', resource.sid);
  return null;
}

/**
 * It only records the request, which the manager takes up within a round. The caller gets no error for a target that
 * breaks a rule or does not exist.
 */
function requestMove(call: RouteCall): unknown {
  const resource = requireResource(call, (sid) => `resource '${sid}' is not HA managed`);
  const { node: target = '' } = call.params;
  const service = call.state.ha.manager.services[resource.sid];
  if (service?.state === 'error')
    throw serverError(`service '${resource.sid}' in error state, must be disabled and fixed first`);
  if (service && call.world.nodes.has(target)) service.wanted = target;
  if (call.world.pve === '8.4') return null;
  return { sid: resource.sid, 'requested-node': target };
}

const resourceSettings: ParamRules = {
  sid: sidRule,
  comment: haCommentRule,
  'auto-rebalance': { ...flagParam, only: '9.2' },
  failback: { ...flagParam, only: '9.2' },
  group: optionalParam(formatParam('pve-configid')),
  max_relocate: optionalParam(integerParam(0)),
  max_restart: optionalParam(integerParam(0)),
  state: optionalParam(enumParam('started', 'stopped', 'enabled', 'disabled', 'ignored')),
};
export const haRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/cluster/ha/resources',
    rules: { type: optionalParam(enumParam('ct', 'vm')) },
    checkRights: requireSysAudit,
    run: listResources,
  },
  {
    method: 'POST',
    path: '/cluster/ha/resources',
    rules: { ...resourceSettings, type: optionalParam(enumParam('ct', 'vm')) },
    checkRights: requireSysConsole,
    run: addResource,
  },
  {
    method: 'GET',
    path: '/cluster/ha/resources/{sid}',
    rules: { sid: sidRule },
    checkRights: requireSysAudit,
    run: getResource,
  },
  {
    method: 'PUT',
    path: '/cluster/ha/resources/{sid}',
    checkRights: requireSysConsole,
    run: updateResource,
    rules: {
      ...resourceSettings,
      delete: optionalParam(formatParam('pve-configid-list', { maxLength: 4096 })),
      digest: optionalParam(textParam({ maxLength: 64 })),
    },
  },
  {
    method: 'DELETE',
    path: '/cluster/ha/resources/{sid}',
    rules: { sid: sidRule, purge: { ...flagParam, only: '9.2' } },
    checkRights: requireSysConsole,
    run: removeResource,
  },
  ...(['migrate', 'relocate'] as const).map(
    (verb): ApiRoute => ({
      method: 'POST',
      path: `/cluster/ha/resources/{sid}/${verb}`,
      rules: { sid: sidRule, node: nodeParam },
      checkRights: requireSysConsole,
      run: requestMove,
    }),
  ),
  ...haStatusRoutes,
  ...haRuleRoutes,
];
