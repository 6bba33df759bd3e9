import { hasRanksAndNeighbours, RANKS_AND_NEIGHBOURS } from '../cluster/ha-rules.ts';
import type { HaGroup, HaRule } from '../cluster/state.ts';
import { audit, badParameters, broken, type Call, has, needQuorum, type Route } from './call.ts';
import { splitList } from './formats.ts';
import { comment, console, defined, digest, domainLock } from './ha-parts.ts';
import { flag, format, oneOf, optional, type Rules, text, unknownProperty } from './verify.ts';

/** On which nodes resources may run: groups in PVE 8, rules in PVE 9. */

/** Lists are kept in order, whatever order they came in. */
const sorted = (list: string): string => splitList(list).sort().join(',');

function groupsMigrated(call: Call, doing: string): void {
  if (call.world.pve === '9.2') throw broken(`cannot ${doing}: ha groups have been migrated to rules`);
}

const asked = new WeakMap<HaGroup, number>();

/** In the list, the nodes of a group come in another order each time. */
function shuffled(group: HaGroup): string {
  const all = splitList(group.nodes);
  const first = (asked.get(group) ?? 0) % Math.max(1, all.length);
  asked.set(group, first + 1);
  return [...all.slice(first), ...all.slice(0, first)].join(',');
}

const groupRow = (call: Call, group: HaGroup) => ({
  ...defined(group),
  type: 'group',
  digest: digest(call.state.ha.groups.values()),
});

function listGroups(call: Call): unknown {
  groupsMigrated(call, 'index groups');
  return [...call.state.ha.groups.values()].map((group) => ({ ...groupRow(call, group), nodes: shuffled(group) }));
}

function getGroup(call: Call): unknown {
  groupsMigrated(call, 'read group');
  const group = call.state.ha.groups.get(call.params.group as string);
  if (!group) throw broken(`no such ha group '${call.params.group}'`);
  return groupRow(call, group);
}

function addGroup(call: Call): null {
  groupsMigrated(call, 'create group');
  const { group = '', nodes = '', comment } = call.params;
  if (call.state.ha.groups.has(group)) throw broken(`create ha group failed: ha group ID '${group}' already defined`);
  needQuorum(call, domainLock('create ha group'));
  const bool = (name: string) => (has(call, name) ? Number(call.params[name]) : undefined);
  call.state.ha.groups.set(group, {
    group,
    nodes,
    comment,
    restricted: bool('restricted'),
    nofailback: bool('nofailback'),
  });
  return null;
}

function updateGroup(call: Call): null {
  groupsMigrated(call, 'update group');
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
  groupsMigrated(call, 'delete group');
  const user = [...call.state.ha.resources.values()].find(({ group }) => group === call.params.group);
  if (user) throw broken(`delete ha group failed: ha group is used by service '${user.sid}'`);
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

/** A rule speaks of managed resources and of nodes that exist. */
function checkRule(call: Call, doing: string): void {
  const { resources, nodes } = call.params;
  const unmanaged = splitList(resources ?? '').filter((each) => !call.state.ha.resources.has(each));
  if (unmanaged.length > 0) throw broken(`${doing}: cannot use unmanaged resource(s) ${unmanaged.join(', ')}.`);
  const unknown = splitList(nodes ?? '').filter((each) => !call.world.nodes.has(each.split(':')[0] ?? ''));
  if (unknown.length > 0) throw broken(`${doing}: cannot use non-existent node(s) ${unknown.join(', ')}.`);
}

/** A guest has one node rule; rules that are switched off do not count. Said as a 500 with a line break within. */
function checkSingle(call: Call, doing: string, rule: HaRule): void {
  if (hasRanksAndNeighbours(call.state.ha, rule))
    throw broken(`${doing}: 400 Rule '${rule.rule}' is invalid.\nresources: ${RANKS_AND_NEIGHBOURS}`);
  if (rule.type !== 'node-affinity' || rule.disable) return;
  const own = splitList(rule.resources);
  const twice = [...call.state.ha.rules.values()]
    .filter((other) => other.rule !== rule.rule && other.type === rule.type && !other.disable)
    .flatMap((other) => splitList(other.resources).filter((sid) => own.includes(sid)));
  if (twice.length > 0)
    throw broken(
      `${doing}: 400 Rule '${rule.rule}' is invalid.\nresources: resource '${twice[0]}' is already used in another node affinity rule`,
    );
}

/** The schema depends on `type`, so it must be said again, and without it the other keys are unknown. */
function updateRule(call: Call): null {
  const { rule: name = '', type, digest: _digest, delete: gone = '', ...settings } = call.params;
  if (type === undefined) {
    const own = Object.keys(settings).filter((key) => ['nodes', 'strict', 'affinity'].includes(key));
    throw badParameters({
      ...Object.fromEntries(own.map((key) => [key, unknownProperty])),
      type: 'property is missing and it is not optional',
    });
  }
  needQuorum(call, domainLock('update HA rules'));
  const rule = call.state.ha.rules.get(name);
  if (!rule) throw broken(`update HA rules failed: HA rule '${name}' does not exist`);
  checkRule(call, 'update HA rules failed');
  const changed = Object.fromEntries(
    Object.entries(settings).map(([key, value]) => [
      key,
      key === 'strict' || key === 'disable' ? Number(value) : /^(nodes|resources)$/.test(key) ? sorted(value) : value,
    ]),
  );
  checkSingle(call, 'update HA rules failed', { ...rule, ...changed });
  Object.assign(rule, changed);
  for (const key of splitList(gone)) delete (rule as unknown as Record<string, unknown>)[key];
  return null;
}

function addRule(call: Call): null {
  const { rule = '', type, resources = '', nodes, affinity, comment } = call.params;
  checkRule(call, 'create ha rule failed');
  if (call.state.ha.rules.has(rule)) throw broken(`create ha rule failed: HA rule '${rule}' already defined`);
  needQuorum(call, domainLock('create ha rule'));
  const order = Math.max(0, ...[...call.state.ha.rules.values()].map((each) => each.order)) + 1;
  const bool = (name: string) => (has(call, name) ? Number(call.params[name]) : undefined);
  const added: HaRule = {
    rule,
    type: type as HaRule['type'],
    resources: sorted(resources),
    nodes: nodes === undefined ? undefined : sorted(nodes),
    affinity,
    comment,
    strict: bool('strict'),
    disable: bool('disable'),
    order,
  };
  checkSingle(call, 'create ha rule failed', added);
  call.state.ha.rules.set(rule, added);
  return null;
}

const ruleType = oneOf('node-affinity', 'resource-affinity');
/** What a rule says, when it is made and when it is changed. */
const settings: Rules = {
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
      ...settings,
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
      ...settings,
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
