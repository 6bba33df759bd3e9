import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { HaSetup } from '../../../src/core/cluster/cluster.ts';
import type { NodePreference } from '../../../src/core/ha/ha.ts';
import { NO_NODE_PREFERENCE } from '../../../src/core/ha/survival.ts';

export type HaChange = ChangeOf<'ha' | 'ha-rule'>;

/** Returns where HA may run each guest that has a rule or a group, once these changes are made. */
export function preferencesAfter(
  { rules }: HaSetup,
  changes: readonly HaChange[],
): ReadonlyMap<number, NodePreference> {
  const active = rules.filter(({ disabled }) => !disabled);
  const preferenceByRule = new Map<string, NodePreference>(active.map((rule) => [rule.name, rule]));
  const ruleNameByVmid = new Map(
    active.flatMap(({ name, guests }) => guests.map((sid) => [Number(sid.slice(3)), name] as const)),
  );
  for (const change of changes) {
    if (change.kind === 'ha') {
      if (change.group !== undefined) ruleNameByVmid.set(change.vmid, change.group);
      continue;
    }
    preferenceByRule.set(change.name, change.home ?? NO_NODE_PREFERENCE);
    if (change.vmids === undefined) continue;
    for (const [vmid, name] of ruleNameByVmid) if (name === change.name) ruleNameByVmid.delete(vmid);
    for (const vmid of change.vmids) ruleNameByVmid.set(vmid, change.name);
  }
  return new Map([...ruleNameByVmid].map(([vmid, name]) => [vmid, preferenceByRule.get(name) ?? NO_NODE_PREFERENCE]));
}
