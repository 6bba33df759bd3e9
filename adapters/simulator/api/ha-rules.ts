import { hasRanksAndNeighbours, RANKS_AND_NEIGHBOURS } from '../cluster/ha-rules.ts';
import type { HaGroup, HaRule } from '../cluster/state.ts';
import { audit, badParameters, broken, type Call, has, needQuorum, type Route } from './call.ts';
import { splitList } from './formats.ts';
import { comment, console, defined, digest, domainLock } from './ha-parts.ts';
import { flag, format, oneOf, optional, type Rules, text, unknownProperty } from './verify.ts';

/** On which nodes resources may run: groups in PVE 8, rules in PVE 9. */

/** Proxmox stores lists sorted, whatever order they came in. */
const sortList = (list: string): string => splitList(list).sort().join(',');

function optionalNumber(call: Call, name: string): number | undefined {
  if (!has(call, name)) return undefined;
  return Number(call.params[name]);
}

function checkGroupsSupported(call: Call, action: string): void {
  if (call.world.pve === '9.2') throw broken(`cannot ${action}: ha groups have been migrated to rules`);
}

const nextRotation = new WeakMap<HaGroup, number>();

/** In the list, the nodes of a group come in another order each time. */
function rotateNodes(group: HaGroup): string {
  const nodes = splitList(group.nodes);
  const first = (nextRotation.get(group) ?? 0) % Math.max(1, nodes.length);
  nextRotation.set(group, first + 1);
  return [...nodes.slice(first), ...nodes.slice(0, first)].join(',');
}

const groupRow = (call: Call, group: HaGroup) => ({
  ...defined(group),
  type: 'group',
  digest: digest(call.state.ha.groups.values()),
});

function listGroups(call: Call): unknown {
  checkGroupsSupported(call, 'index groups');
  return [...call.state.ha.groups.values()].map((group) => ({ ...groupRow(call, group), nodes: rotateNodes(group) }));
}

function getGroup(call: Call): unknown {
  checkGroupsSupported(call, 'read group');
  const group = call.state.ha.groups.get(call.params.group as string);
  if (!group) throw broken(`no such ha group '${call.params.group}'`);
  return groupRow(call, group);
}

function addGroup(call: Call): null {
  checkGroupsSupported(call, 'create group');
  const { group = '', nodes = '', comment } = call.params;
  if (call.state.ha.groups.has(group)) throw broken(`create ha group failed: ha group ID '${group}' already defined`);
  needQuorum(call, domainLock('create ha group'));

  call.state.ha.groups.set(group, {
    group,
    nodes,
    comment,
    restricted: optionalNumber(call, 'restricted'),
    nofailback: optionalNumber(call, 'nofailback'),
  });
  return null;
}

function updateGroup(call: Call): null {
  checkGroupsSupported(call, 'update group');
  needQuorum(call, domainLock('update ha group'));
  const group = call.state.ha.groups.get(call.params.group as string);
  if (!group) throw broken(`update ha group failed: no such ha group '${call.params.group}'`);
  const { nodes, comment } = call.params;
  if (nodes !== undefined) group.nodes = nodes;
  if (comment !== undefined) group.comment = comment;
  for (const key of ['restricted', 'nofailback'] as const) if (has(call, key)) group[key] = Number(call.params[key]);
  for (const key of splitList(call.params.delete ?? '')) delete (group as unknown as Record<string, unknown>)[key];
  return null;
}

function removeGroup(call: Call): null {
  checkGroupsSupported(call, 'delete group');
  const member = [...call.state.ha.resources.values()].find(({ group }) => group === call.params.group);
  if (member) throw broken(`delete ha group failed: ha group is used by service '${member.sid}'`);
  needQuorum(call, domainLock('delete group'));
  call.state.ha.groups.delete(call.params.group as string);
  return null;
}

const ruleRow = (call: Call, rule: HaRule) => ({ ...defined(rule), digest: digest(call.state.ha.rules.values()) });

const listRules = (call: Call) =>
  [...call.state.ha.rules.values()]
    .filter((rule) => call.params.type === undefined || rule.type === call.params.type)
    .filter((rule) => call.params.resource === undefined || rule.resources.split(',').includes(call.params.resource))
    .map((rule) => ruleRow(call, rule));

function getRule(call: Call): unknown {
  const rule = call.state.ha.rules.get(call.params.rule as string);
  if (!rule) throw broken(`no such ha rule '${call.params.rule}'`);
  return ruleRow(call, rule);
}

/** A rule may name only resources that HA manages and nodes that exist. */
function checkResourcesAndNodes(call: Call, errorPrefix: string): void {
  const { resources, nodes } = call.params;
  const unmanaged = splitList(resources ?? '').filter((each) => !call.state.ha.resources.has(each));
  if (unmanaged.length > 0) throw broken(`${errorPrefix}: cannot use unmanaged resource(s) ${unmanaged.join(', ')}.`);
  const unknown = splitList(nodes ?? '').filter((each) => !call.world.nodes.has(each.split(':')[0] ?? ''));
  if (unknown.length > 0) throw broken(`${errorPrefix}: cannot use non-existent node(s) ${unknown.join(', ')}.`);
}

/**
 * A guest may be in only one node affinity rule; disabled rules do not count. Proxmox reports a conflict as a 500
 * with a line break in its message.
 */
function checkNoConflict(call: Call, errorPrefix: string, rule: HaRule): void {
  if (hasRanksAndNeighbours(call.state.ha, rule))
    throw broken(`${errorPrefix}: 400 Rule '${rule.rule}' is invalid.\nresources: ${RANKS_AND_NEIGHBOURS}`);
  if (rule.type !== 'node-affinity' || rule.disable) return;
  const sids = splitList(rule.resources);
  const inOtherRules = [...call.state.ha.rules.values()]
    .filter((other) => other.rule !== rule.rule && other.type === rule.type && !other.disable)
    .flatMap((other) => splitList(other.resources).filter((sid) => sids.includes(sid)));
  if (inOtherRules.length > 0)
    throw broken(
      `${errorPrefix}: 400 Rule '${rule.rule}' is invalid.\nresources: resource '${inOtherRules[0]}' is already used in another node affinity rule`,
    );
}

/** The schema depends on `type`, so an update must repeat it. Without it, the keys of that type are unknown. */
function updateRule(call: Call): null {
  const { rule: name = '', type, digest: _digest, delete: removals = '', ...settings } = call.params;
  if (type === undefined) {
    const typeSpecificKeys = Object.keys(settings).filter((key) => ['nodes', 'strict', 'affinity'].includes(key));
    throw badParameters({
      ...Object.fromEntries(typeSpecificKeys.map((key) => [key, unknownProperty])),
      type: 'property is missing and it is not optional',
    });
  }
  needQuorum(call, domainLock('update HA rules'));
  const rule = call.state.ha.rules.get(name);
  if (!rule) throw broken(`update HA rules failed: HA rule '${name}' does not exist`);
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

function addRule(call: Call): null {
  const { rule = '', type, resources = '', nodes, affinity, comment } = call.params;
  checkResourcesAndNodes(call, 'create ha rule failed');
  if (call.state.ha.rules.has(rule)) throw broken(`create ha rule failed: HA rule '${rule}' already defined`);
  needQuorum(call, domainLock('create ha rule'));
  const order = Math.max(0, ...[...call.state.ha.rules.values()].map((each) => each.order)) + 1;

  const added: HaRule = {
    rule,
    type: type as HaRule['type'],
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

const ruleType = oneOf('node-affinity', 'resource-affinity');
/** Creating and updating a rule both take these parameters. */
const ruleSettings: Rules = {
  resources: optional(format('pve-ha-resource-id-list')),
  nodes: optional(format('pve-ha-node-list')),
  strict: flag,
  affinity: optional(oneOf('positive', 'negative')),
  disable: flag,
  comment,
};
const group = format('pve-configid');
const groupSettings: Rules = { group, comment, nofailback: flag, restricted: flag };

export const haRuleRoutes: Route[] = [
  { method: 'GET', path: '/cluster/ha/groups', rules: {}, may: audit, run: listGroups },
  {
    method: 'POST',
    path: '/cluster/ha/groups',
    may: console,
    run: addGroup,
    rules: { ...groupSettings, nodes: format('pve-ha-node-list'), type: optional(oneOf('group')) },
  },
  { method: 'GET', path: '/cluster/ha/groups/{group}', rules: { group }, may: audit, run: getGroup },
  {
    method: 'PUT',
    path: '/cluster/ha/groups/{group}',
    may: console,
    run: updateGroup,
    rules: {
      ...groupSettings,
      nodes: optional(format('pve-ha-node-list')),
      delete: optional(format('pve-configid-list', { maxLength: 4096 })),
      digest: optional(text({ maxLength: 64 })),
    },
  },
  { method: 'DELETE', path: '/cluster/ha/groups/{group}', rules: { group }, may: console, run: removeGroup },
  {
    method: 'GET',
    path: '/cluster/ha/rules',
    only: '9.2',
    rules: { type: optional(ruleType), resource: optional(text()) },
    may: audit,
    run: listRules,
  },
  {
    method: 'POST',
    path: '/cluster/ha/rules',
    only: '9.2',
    may: console,
    run: addRule,
    rules: {
      rule: format('pve-configid'),
      type: ruleType,
      ...ruleSettings,
    },
  },
  {
    method: 'PUT',
    path: '/cluster/ha/rules/{rule}',
    only: '9.2',
    may: console,
    run: updateRule,
    rules: {
      rule: format('pve-configid'),
      type: optional(ruleType),
      ...ruleSettings,
      delete: optional(format('pve-configid-list', { maxLength: 4096 })),
      digest: optional(text({ maxLength: 64 })),
    },
  },
  {
    method: 'GET',
    path: '/cluster/ha/rules/{rule}',
    only: '9.2',
    rules: { rule: format('pve-configid') },
    may: audit,
    run: getRule,
  },
  {
    method: 'DELETE',
    path: '/cluster/ha/rules/{rule}',
    only: '9.2',
    rules: { rule: format('pve-configid') },
    may: console,
    run: (call) => {
      needQuorum(call, domainLock('delete ha rule'));
      call.state.ha.rules.delete(call.params.rule as string);
      return null;
    },
  },
];
