import { AFFINITY_CONFLICT_MESSAGE, hasAffinityConflict } from '../cluster/ha-rules.ts';
import type { HaGroup, SimulatedHaRule } from '../cluster/state.ts';
import {
  type ApiRoute,
  badParameters,
  hasParam,
  type RouteCall,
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
  withoutUndefinedValues,
} from './ha-common.ts';
import {
  enumParam,
  flagParam,
  formatParam,
  optionalParam,
  type ParamRules,
  textParam,
  UNKNOWN_PROPERTY,
} from './param-rules.ts';

/** On which nodes resources may run: groups in PVE 8, rules in PVE 9. */

/** Proxmox stores lists sorted, whatever order they came in. */
const sortList = (list: string): string => splitList(list).sort().join(',');

function optionalNumber(call: RouteCall, name: string): number | undefined {
  if (!hasParam(call, name)) return undefined;
  return Number(call.params[name]);
}

function checkGroupsSupported(call: RouteCall, action: string): void {
  if (call.world.pve === '9.2') throw serverError(`cannot ${action}: ha groups have been migrated to rules`);
}

const nextRotation = new WeakMap<HaGroup, number>();

/** In the list, the nodes of a group come in another order each time. */
function rotateNodes(group: HaGroup): string {
  const nodes = splitList(group.nodes);
  const first = (nextRotation.get(group) ?? 0) % Math.max(1, nodes.length);
  nextRotation.set(group, first + 1);
  return [...nodes.slice(first), ...nodes.slice(0, first)].join(',');
}

const groupRow = (call: RouteCall, group: HaGroup) => ({
  ...withoutUndefinedValues(group),
  type: 'group',
  digest: haConfigDigest(call.state.ha.groups.values()),
});

function listGroups(call: RouteCall): unknown {
  checkGroupsSupported(call, 'index groups');
  return [...call.state.ha.groups.values()].map((group) => ({ ...groupRow(call, group), nodes: rotateNodes(group) }));
}

function getGroup(call: RouteCall): unknown {
  checkGroupsSupported(call, 'read group');
  const group = call.state.ha.groups.get(call.params.group as string);
  if (!group) throw serverError(`no such ha group '${call.params.group}'`);
  return groupRow(call, group);
}

function addGroup(call: RouteCall): null {
  checkGroupsSupported(call, 'create group');
  const { group = '', nodes = '', comment } = call.params;
  if (call.state.ha.groups.has(group))
    throw serverError(`create ha group failed: ha group ID '${group}' already defined`);
  requireQuorumToWrite(call, haNoQuorumMessage('create ha group'));

  call.state.ha.groups.set(group, {
    group,
    nodes,
    comment,
    restricted: optionalNumber(call, 'restricted'),
    nofailback: optionalNumber(call, 'nofailback'),
  });
  return null;
}

function updateGroup(call: RouteCall): null {
  checkGroupsSupported(call, 'update group');
  requireQuorumToWrite(call, haNoQuorumMessage('update ha group'));
  const group = call.state.ha.groups.get(call.params.group as string);
  if (!group) throw serverError(`update ha group failed: no such ha group '${call.params.group}'`);
  const { nodes, comment } = call.params;
  if (nodes !== undefined) group.nodes = nodes;
  if (comment !== undefined) group.comment = comment;
  for (const key of ['restricted', 'nofailback'] as const)
    if (hasParam(call, key)) group[key] = Number(call.params[key]);
  for (const key of splitList(call.params.delete ?? '')) delete (group as unknown as Record<string, unknown>)[key];
  return null;
}

function removeGroup(call: RouteCall): null {
  checkGroupsSupported(call, 'delete group');
  const member = [...call.state.ha.resources.values()].find(({ group }) => group === call.params.group);
  if (member) throw serverError(`delete ha group failed: ha group is used by service '${member.sid}'`);
  requireQuorumToWrite(call, haNoQuorumMessage('delete group'));
  call.state.ha.groups.delete(call.params.group as string);
  return null;
}

const ruleRow = (call: RouteCall, rule: SimulatedHaRule) => ({
  ...withoutUndefinedValues(rule),
  digest: haConfigDigest(call.state.ha.rules.values()),
});

const listRules = (call: RouteCall) =>
  [...call.state.ha.rules.values()]
    .filter((rule) => call.params.type === undefined || rule.type === call.params.type)
    .filter((rule) => call.params.resource === undefined || rule.resources.split(',').includes(call.params.resource))
    .map((rule) => ruleRow(call, rule));

function getRule(call: RouteCall): unknown {
  const rule = call.state.ha.rules.get(call.params.rule as string);
  if (!rule) throw serverError(`no such ha rule '${call.params.rule}'`);
  return ruleRow(call, rule);
}

/** A rule may name only resources that HA manages and nodes that exist. */
function checkResourcesAndNodes(call: RouteCall, errorPrefix: string): void {
  const { resources, nodes } = call.params;
  const unmanaged = splitList(resources ?? '').filter((each) => !call.state.ha.resources.has(each));
  if (unmanaged.length > 0)
    throw serverError(`${errorPrefix}: cannot use unmanaged resource(s) ${unmanaged.join(', ')}.`);
  const unknown = splitList(nodes ?? '').filter((each) => !call.world.nodes.has(each.split(':')[0] ?? ''));
  if (unknown.length > 0) throw serverError(`${errorPrefix}: cannot use non-existent node(s) ${unknown.join(', ')}.`);
}

/**
 * A guest may be in only one node affinity rule; disabled rules do not count. Proxmox reports a conflict as a 500
 * with a line break in its message.
 */
function checkNoConflict(call: RouteCall, errorPrefix: string, rule: SimulatedHaRule): void {
  if (hasAffinityConflict(call.state.ha, rule))
    throw serverError(`${errorPrefix}: 400 Rule '${rule.rule}' is invalid.\nresources: ${AFFINITY_CONFLICT_MESSAGE}`);
  if (rule.type !== 'node-affinity' || rule.disable) return;
  const sids = splitList(rule.resources);
  const inOtherRules = [...call.state.ha.rules.values()]
    .filter((other) => other.rule !== rule.rule && other.type === rule.type && !other.disable)
    .flatMap((other) => splitList(other.resources).filter((sid) => sids.includes(sid)));
  if (inOtherRules.length > 0)
    throw serverError(
      `${errorPrefix}: 400 Rule '${rule.rule}' is invalid.\nresources: resource '${inOtherRules[0]}' is already used in another node affinity rule`,
    );
}

/** The schema depends on `type`, so an update must repeat it. Without it, the keys of that type are unknown. */
function updateRule(call: RouteCall): null {
  const { rule: name = '', type, digest: _digest, delete: removals = '', ...settings } = call.params;
  if (type === undefined) {
    const typeSpecificKeys = Object.keys(settings).filter((key) => ['nodes', 'strict', 'affinity'].includes(key));
    throw badParameters({
      ...Object.fromEntries(typeSpecificKeys.map((key) => [key, UNKNOWN_PROPERTY])),
      type: 'property is missing and it is not optional',
    });
  }
  requireQuorumToWrite(call, haNoQuorumMessage('update HA rules'));
  const rule = call.state.ha.rules.get(name);
  if (!rule) throw serverError(`update HA rules failed: HA rule '${name}' does not exist`);
  checkResourcesAndNodes(call, 'update HA rules failed');
  const changed = Object.fromEntries(Object.entries(settings).map(([key, value]) => [key, storedValue(key, value)]));
  checkNoConflict(call, 'update HA rules failed', { ...rule, ...changed });
  Object.assign(rule, changed);
  for (const key of splitList(removals)) delete (rule as unknown as Record<string, unknown>)[key];
  return null;
}

function storedValue(key: string, value: string): string | number {
  if (key === 'strict' || key === 'disable') return Number(value);
  if (key === 'nodes' || key === 'resources') return sortList(value);
  return value;
}

function addRule(call: RouteCall): null {
  const { rule = '', type, resources = '', nodes, affinity, comment } = call.params;
  checkResourcesAndNodes(call, 'create ha rule failed');
  if (call.state.ha.rules.has(rule)) throw serverError(`create ha rule failed: HA rule '${rule}' already defined`);
  requireQuorumToWrite(call, haNoQuorumMessage('create ha rule'));
  const order = Math.max(0, ...[...call.state.ha.rules.values()].map((each) => each.order)) + 1;

  const added: SimulatedHaRule = {
    rule,
    type: type as SimulatedHaRule['type'],
    resources: sortList(resources),
    nodes: nodes === undefined ? undefined : sortList(nodes),
    affinity,
    comment,
    strict: optionalNumber(call, 'strict'),
    disable: optionalNumber(call, 'disable'),
    order,
  };
  checkNoConflict(call, 'create ha rule failed', added);
  call.state.ha.rules.set(rule, added);
  return null;
}

const ruleType = enumParam('node-affinity', 'resource-affinity');
/** Creating and updating a rule both take these parameters. */
const ruleSettings: ParamRules = {
  resources: optionalParam(formatParam('pve-ha-resource-id-list')),
  nodes: optionalParam(formatParam('pve-ha-node-list')),
  strict: flagParam,
  affinity: optionalParam(enumParam('positive', 'negative')),
  disable: flagParam,
  comment: haCommentRule,
};
const group = formatParam('pve-configid');
const groupSettings: ParamRules = { group, comment: haCommentRule, nofailback: flagParam, restricted: flagParam };

export const haRuleRoutes: ApiRoute[] = [
  { method: 'GET', path: '/cluster/ha/groups', rules: {}, checkRights: requireSysAudit, run: listGroups },
  {
    method: 'POST',
    path: '/cluster/ha/groups',
    checkRights: requireSysConsole,
    run: addGroup,
    rules: { ...groupSettings, nodes: formatParam('pve-ha-node-list'), type: optionalParam(enumParam('group')) },
  },
  { method: 'GET', path: '/cluster/ha/groups/{group}', rules: { group }, checkRights: requireSysAudit, run: getGroup },
  {
    method: 'PUT',
    path: '/cluster/ha/groups/{group}',
    checkRights: requireSysConsole,
    run: updateGroup,
    rules: {
      ...groupSettings,
      nodes: optionalParam(formatParam('pve-ha-node-list')),
      delete: optionalParam(formatParam('pve-configid-list', { maxLength: 4096 })),
      digest: optionalParam(textParam({ maxLength: 64 })),
    },
  },
  {
    method: 'DELETE',
    path: '/cluster/ha/groups/{group}',
    rules: { group },
    checkRights: requireSysConsole,
    run: removeGroup,
  },
  {
    method: 'GET',
    path: '/cluster/ha/rules',
    only: '9.2',
    rules: { type: optionalParam(ruleType), resource: optionalParam(textParam()) },
    checkRights: requireSysAudit,
    run: listRules,
  },
  {
    method: 'POST',
    path: '/cluster/ha/rules',
    only: '9.2',
    checkRights: requireSysConsole,
    run: addRule,
    rules: {
      rule: formatParam('pve-configid'),
      type: ruleType,
      ...ruleSettings,
    },
  },
  {
    method: 'PUT',
    path: '/cluster/ha/rules/{rule}',
    only: '9.2',
    checkRights: requireSysConsole,
    run: updateRule,
    rules: {
      rule: formatParam('pve-configid'),
      type: optionalParam(ruleType),
      ...ruleSettings,
      delete: optionalParam(formatParam('pve-configid-list', { maxLength: 4096 })),
      digest: optionalParam(textParam({ maxLength: 64 })),
    },
  },
  {
    method: 'GET',
    path: '/cluster/ha/rules/{rule}',
    only: '9.2',
    rules: { rule: formatParam('pve-configid') },
    checkRights: requireSysAudit,
    run: getRule,
  },
  {
    method: 'DELETE',
    path: '/cluster/ha/rules/{rule}',
    only: '9.2',
    rules: { rule: formatParam('pve-configid') },
    checkRights: requireSysConsole,
    run: (call) => {
      requireQuorumToWrite(call, haNoQuorumMessage('delete ha rule'));
      call.state.ha.rules.delete(call.params.rule as string);
      return null;
    },
  },
];
