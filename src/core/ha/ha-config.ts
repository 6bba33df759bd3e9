import {
  type HaGroupRow,
  type HaResourceRow,
  type HaRuleRow,
  type HaSchedulerOptions,
  splitHaList,
} from '../pve/answers/ha-config.ts';
import { naturalOrder } from '../text/order.ts';
import { type HaArming, type HaPlacement, type HaRule, type HaSetup, parseRankedNodes } from './ha.ts';

/**
 * Turns Proxmox's answers into where HA lets each guest run, for plans and alerts alike. That is said by rules in
 * Proxmox VE 9 and by groups in 8, and both are read into the same form.
 */

export interface HaConfig {
  readonly resources: readonly HaResourceRow[];
  readonly rules: readonly HaRuleRow[];
  readonly groups: readonly HaGroupRow[];
  /** All nodes of the cluster, since a rule may name only those to avoid. */
  readonly nodes: readonly string[];
}

const notUnderstood = (subject: string, field: string | undefined): string | undefined =>
  field === undefined ? undefined : `Bascule does not understand "${field}" in ${subject}`;

/** The text leaves out the rule's name, which may reveal a guest that the reader of a card must not see. */
function doubtAbout(rule: HaRuleRow): string | undefined {
  if (rule.errors) return 'Proxmox reports a conflict between HA rules';
  if (!rule.type) return 'Bascule does not understand the type of an HA rule';
  const isBetweenGuests = rule.type === 'resource-affinity';
  const required = ['resources', isBetweenGuests ? 'affinity' : 'nodes'] as const;
  const misplaced = isBetweenGuests ? (['nodes', 'strict'] as const).find((key) => rule[key]) : undefined;
  return notUnderstood('an HA rule', required.find((key) => !rule[key]) ?? rule.unknownField ?? misplaced);
}

function readNodeRule(row: HaRuleRow, allNodes: readonly string[]): HaRule {
  const rule: HaRule = {
    name: row.rule,
    nodes: parseRankedNodes(row.nodes),
    strict: row.strict ?? false,
    failback: true,
    guests: splitHaList(row.resources),
    disabled: row.disable ?? false,
    unknown: doubtAbout(row),
  };
  if (row.affinity !== 'negative') return rule;
  const avoids = rule.nodes.map(({ name }) => name);
  return { ...rule, avoids, nodes: parseRankedNodes(allNodes.filter((name) => !avoids.includes(name)).join()) };
}

const readNodeRules = ({ rules, nodes }: HaConfig): readonly HaRule[] =>
  rules.filter(({ type }) => type === 'node-affinity').map((row) => readNodeRule(row, nodes));

function readGroups({ groups, resources }: HaConfig): readonly HaRule[] {
  const members = Map.groupBy(resources, ({ group }) => group);
  return groups.map(({ group, nodes, restricted = false, nofailback, unknownField }) => ({
    name: group,
    nodes: parseRankedNodes(nodes),
    strict: restricted,
    failback: !nofailback,
    guests: (members.get(group) ?? []).map(({ sid }) => sid).sort(),
    disabled: false,
    unknown: notUnderstood('an HA group', nodes ? unknownField : 'nodes'),
  }));
}

export function haSetupFrom(config: HaConfig, major: number): HaSetup {
  if (major < 9) return { kind: 'groups', rules: readGroups(config) };
  const [unknown] = config.rules.filter(({ disable, resources }) => !disable && !resources).map(doubtAbout);
  const guestRules = config.rules
    .filter(({ type, disable }) => type === 'resource-affinity' && !disable)
    .map(({ rule, resources }) => ({ name: rule, guests: splitHaList(resources) }));
  return { unknown, kind: config.groups.length > 0 ? 'migrating' : 'rules', rules: readNodeRules(config), guestRules };
}

const byGuest = (rules: readonly HaRule[]): ReadonlyMap<string, HaRule> =>
  new Map(rules.filter(({ disabled }) => !disabled).flatMap((rule) => rule.guests.map((sid) => [sid, rule] as const)));

/** `scheduler` is undefined where the options of the datacenter could not be read. */
export function haPlacementsFrom(config: HaConfig, scheduler: HaSchedulerOptions | undefined): readonly HaPlacement[] {
  const enabled = config.rules.filter(({ disable }) => !disable);
  const nodeRules = byGuest(readNodeRules(config));
  const groups = byGuest(readGroups(config));
  const partnersOf = relatedGuests(enabled, 'positive');
  const rivalsOf = relatedGuests(enabled, 'negative');
  const doubtful = enabled.filter(doubtAbout);
  const balancing = balancingFrom(scheduler);
  const bundleOf = (sid: string): readonly string[] => {
    const bundle = new Set([sid]);
    for (const member of bundle) for (const partner of partnersOf(member)) bundle.add(partner);
    return [...bundle];
  };
  const placementOf = (resource: HaResourceRow): HaPlacement => {
    const { sid } = resource;
    // Guests that are kept together share the node rule and the rivals of each of them (pve-ha-manager 5.2).
    const bundle = bundleOf(sid);
    const group = groups.get(sid);
    const own = nodeRules.get(sid) ?? group;
    const rule = own ?? bundle.map((member) => nodeRules.get(member)).find(Boolean);
    // A rule whose guests cannot be read may concern any guest.
    const unclear = doubtful.find(
      ({ resources }) => !resources || splitHaList(resources).some((id) => bundle.includes(id)),
    );
    const lostGroup = resource.group && !own ? 'an HA group was not found' : undefined;
    return {
      sid,
      rule: own?.name,
      nodes: rule?.nodes ?? [],
      strict: rule?.strict ?? false,
      avoids: rule?.avoids,
      failback: group?.failback ?? resource.failback ?? true,
      autoRebalance: resource['auto-rebalance'],
      together: bundle.slice(1),
      apart: [...new Set(bundle.flatMap(rivalsOf).flatMap(bundleOf))],
      balancing,
      unknown:
        (unclear && doubtAbout(unclear)) ??
        rule?.unknown ??
        lostGroup ??
        notUnderstood('an HA resource', resource.unknownField),
    };
  };
  return config.resources.map(placementOf).sort((a, b) => naturalOrder(a.sid, b.sid));
}

function relatedGuests(rules: readonly HaRuleRow[], affinity: HaRuleRow['affinity']): (sid: string) => string[] {
  const memberships = rules
    .filter((rule) => rule.type === 'resource-affinity' && rule.affinity === affinity)
    .flatMap(({ resources }) => splitHaList(resources).map((sid, _, members) => ({ sid, members })));
  const bySid = Map.groupBy(memberships, ({ sid }) => sid);
  return (sid) => (bySid.get(sid) ?? []).flatMap(({ members }) => members.filter((other) => other !== sid));
}

function balancingFrom(options: HaSchedulerOptions | undefined): HaPlacement['balancing'] {
  if (!options) return { unknown: "the settings of HA's load balancer could not be read" };
  const unknown = notUnderstood("the datacenter's resource scheduling", options.unknownField);
  if (unknown) return { unknown };
  // The balancer does nothing under the basic scheduler, which is the default (pve-ha-manager 5.2).
  const whileRunning = options['ha-auto-rebalance'] === true && (options.ha ?? 'basic') !== 'basic';
  const onStart = options['ha-rebalance-on-start'] === true;
  return whileRunning || onStart ? { whileRunning, onStart } : undefined;
}

/** Reads the row `fencing` of HA's status. Versions before 9.2 have no such row, and cannot be disarmed. */
export function haArmingFrom(state: string | undefined, mode: string | undefined): HaArming {
  if (state === undefined || state === 'armed' || state === 'standby') return 'armed';
  if (state !== 'disarming' && state !== 'disarmed') return 'unknown';
  // Only `ignore` is known to let orders bypass HA.
  return mode === 'ignore' ? 'ignore' : 'freeze';
}
