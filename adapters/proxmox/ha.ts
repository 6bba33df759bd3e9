import type { z } from 'zod';
import {
  type HaDaemon,
  type HaManager,
  type HaPlacement,
  type HaRule,
  type HaSetup,
  parseRankedNodes,
} from '../../src/core/ha.ts';
import type {
  HaGroupsAnswer,
  HaResourcesAnswer,
  HaRulesAnswer,
  HaStatusAnswer,
} from '../../src/core/pve/answers/for-commands.ts';
import { stateInHaStatus } from '../../src/core/pve/answers/ha.ts';
import { naturalOrder } from '../../src/core/text/order.ts';

/** Rules say where HA lets its guests run in Proxmox VE 9, and groups in 8. Both are read into the same form. */

type Resource = z.output<typeof HaResourcesAnswer>[number];
type Rule = z.output<typeof HaRulesAnswer>[number];
type Group = z.output<typeof HaGroupsAnswer>[number];

const splitList = (text = ''): readonly string[] => text.split(/[,;\s]+/).filter(Boolean);

export function haHomesFrom(
  resources: readonly Resource[],
  rules: readonly Rule[],
  groups: readonly Group[],
): readonly HaPlacement[] {
  const enabledRules = rules.filter(({ disable }) => !disable);
  return resources.map((resource) => homeOf(resource, enabledRules, groups)).sort((a, b) => naturalOrder(a.sid, b.sid));
}

function homeOf(resource: Resource, rules: readonly Rule[], groups: readonly Group[]): HaPlacement {
  const { sid, failback } = resource;
  const ownRules = rules.filter((rule) => splitList(rule.resources).includes(sid));
  const guestsWithAffinity = (affinity: string) =>
    ownRules
      .filter((rule) => rule.type === 'resource-affinity' && rule.affinity === affinity)
      .flatMap((rule) => splitList(rule.resources).filter((other) => other !== sid));
  const neighbours = { together: guestsWithAffinity('positive'), apart: guestsWithAffinity('negative') };

  const rule = ownRules.find(({ type }) => type === 'node-affinity');
  if (rule)
    return { sid, rule: rule.rule, nodes: parseRankedNodes(rule.nodes), strict: rule.strict, failback, ...neighbours };

  const group = groups.find((row) => row.group === resource.group);
  if (!group) return { sid, nodes: [], strict: false, failback, ...neighbours };
  const nodes = parseRankedNodes(group.nodes);
  return { sid, rule: group.group, nodes, strict: group.restricted, failback: !group.nofailback, ...neighbours };
}

export function haSetupFrom(
  resources: readonly Resource[],
  rules: readonly Rule[],
  groups: readonly Group[],
  major: number,
): HaSetup {
  const ofRules = rules
    .filter(({ type }) => type === 'node-affinity')
    .map(
      ({ rule, nodes, strict, resources: guests, disable }): HaRule => ({
        name: rule,
        nodes: parseRankedNodes(nodes),
        strict,
        failback: true,
        guests: splitList(guests),
        disabled: disable,
      }),
    );
  const ofGroups = groups.map(
    ({ group, nodes, restricted, nofailback }): HaRule => ({
      name: group,
      nodes: parseRankedNodes(nodes),
      strict: restricted,
      failback: !nofailback,
      guests: resources
        .filter((resource) => resource.group === group)
        .map(({ sid }) => sid)
        .sort(),
      disabled: false,
    }),
  );
  if (major < 9) return { kind: 'groups', rules: ofGroups };
  return { kind: groups.length > 0 ? 'migrating' : 'rules', rules: ofRules };
}

export function haManagerFrom(rows: z.output<typeof HaStatusAnswer>): HaManager {
  const partsOfType = (wanted: string): readonly HaDaemon[] =>
    rows
      .filter(({ type, node }) => type === wanted && node !== undefined)
      .map(({ node = '', status }) => ({ node, state: stateInHaStatus(status) ?? 'unknown' }));
  const [master] = partsOfType('master');
  const fencing = rows.find(({ type }) => type === 'fencing')?.['armed-state'];
  return {
    master,
    nodes: partsOfType('lrm').toSorted((a, b) => naturalOrder(a.node, b.node)),
    disarmed: fencing === 'disarmed' || fencing === 'disarming',
  };
}
