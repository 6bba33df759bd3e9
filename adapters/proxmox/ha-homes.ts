import type { z } from 'zod';
import { type HaHome, type HaManager, type HaPart, type HaRule, type HaSetup, rankedNodes } from '../../src/core/ha.ts';
import { stateInHaStatus } from '../../src/core/pve/answers/ha.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import type { HaGroups, HaResources, HaRows, HaRules } from './schema.ts';

/** Where HA lets its guests run: rules in Proxmox VE 9, groups in 8, told alike. */

type Resource = z.output<typeof HaResources>[number];
type Rule = z.output<typeof HaRules>[number];
type Group = z.output<typeof HaGroups>[number];

const list = (text = ''): readonly string[] => text.split(/[,;\s]+/).filter(Boolean);

export function homesFrom(
  resources: readonly Resource[],
  rules: readonly Rule[],
  groups: readonly Group[],
): readonly HaHome[] {
  const active = rules.filter(({ disable }) => !disable);
  return resources
    .map(({ sid, group: name, failback }): HaHome => {
      const own = active.filter((rule) => list(rule.resources).includes(sid));
      const beside = (affinity: string) =>
        own
          .filter((rule) => rule.type === 'resource-affinity' && rule.affinity === affinity)
          .flatMap((rule) => list(rule.resources).filter((other) => other !== sid));
      const rule = own.find(({ type }) => type === 'node-affinity');
      const group = rule ? undefined : groups.find((each) => each.group === name);
      return {
        sid,
        ...(rule ? { rule: rule.rule } : group ? { rule: group.group } : {}),
        nodes: rankedNodes(rule?.nodes ?? group?.nodes),
        strict: rule?.strict ?? group?.restricted ?? false,
        failback: group ? !group.nofailback : failback,
        together: beside('positive'),
        apart: beside('negative'),
      };
    })
    .sort((a, b) => naturalOrder(a.sid, b.sid));
}

export function setupFrom(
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
        nodes: rankedNodes(nodes),
        strict,
        failback: true,
        guests: list(guests),
        disabled: disable,
      }),
    );
  const ofGroups = groups.map(
    ({ group, nodes, restricted, nofailback }): HaRule => ({
      name: group,
      nodes: rankedNodes(nodes),
      strict: restricted,
      failback: !nofailback,
      guests: resources.flatMap((each) => (each.group === group ? [each.sid] : [])).sort(),
      disabled: false,
    }),
  );
  if (major < 9) return { kind: 'groups', rules: ofGroups };
  return { kind: groups.length > 0 ? 'migrating' : 'rules', rules: ofRules };
}

/** Their state stands in a text alone: `ovh1 (active, watchdog active, Tue Dec 22 19:28:03 2026)`. */
export function managerFrom(rows: z.output<typeof HaRows>): HaManager {
  const parts = (wanted: string): readonly HaPart[] =>
    rows
      .filter(({ type, node }) => type === wanted && node !== undefined)
      .map(({ node = '', status }) => ({ node, state: stateInHaStatus(status) ?? 'unknown' }));
  const [master] = parts('master');
  const fencing = rows.find(({ type }) => type === 'fencing')?.['armed-state'];
  return {
    ...(master ? { master } : {}),
    nodes: parts('lrm').toSorted((a, b) => naturalOrder(a.node, b.node)),
    disarmed: fencing === 'disarmed' || fencing === 'disarming',
  };
}
