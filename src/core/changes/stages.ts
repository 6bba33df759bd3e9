import { dangerKey, type Plan, type PlanDanger } from '../plans/plan.ts';
import type { PlanChange } from './change.ts';
import { changesOfPlan } from './step-changes.ts';

/**
 * A plan may take several nodes one after the other. Each stage leaves the guests where it found them, so at planning
 * each is checked against the cluster as it is now, as a plan for its node alone. The run checks again (checked-part.ts).
 */

export interface PlanStage {
  readonly plan: Plan;
  readonly changes: readonly PlanChange[];
}

/** A plan whose steps name no stage is its own only stage. */
export function stagesOfPlan(plan: Plan): readonly PlanStage[] {
  if (!hasStages(plan)) return [{ plan, changes: changesOfPlan(plan) }];
  return [...Map.groupBy(plan.steps, ({ stage = '' }) => stage)].map(([node, steps]) => ({
    plan: { ...plan, steps, target: { kind: 'node', id: node, name: node, node } },
    changes: withoutWayBack(changesOfPlan({ steps })),
  }));
}

export const hasStages = ({ steps }: Pick<Plan, 'steps'>): boolean => steps.some(({ stage }) => stage !== undefined);

/** The second move of a guest takes it back to where it runs now. That can be checked only once it is away. */
function withoutWayBack(changes: readonly PlanChange[]): readonly PlanChange[] {
  const moved = new Set<number>();
  return changes.filter((change) => {
    if (change.kind !== 'move') return true;
    const isFirst = !moved.has(change.vmid);
    moved.add(change.vmid);
    return isFirst;
  });
}

/** Such an item of a danger says in whose turn it arises. */
export const stageItem = (node: string): string => `on:${node}`;
export const isStageItem = (item: string): boolean => item.startsWith('on:');

/** A plan has each danger once, but two nodes may both be a gateway. The approval then covers each by its name. */
export function mergeDangersOfStages(dangersByNode: ReadonlyMap<string, readonly PlanDanger[]>): readonly PlanDanger[] {
  const merged = new Map<string, PlanDanger>();
  for (const [node, risks] of withOneQuorumWarning(dangersByNode)) {
    for (const danger of risks) {
      const earlier = merged.get(dangerKey(danger));
      const items = [...new Set([...(earlier?.items ?? []), ...(danger.items ?? []), stageItem(node)])];
      let says = earlier?.says ?? danger.says;
      if (!says.includes(danger.says)) says += ` ${danger.says}`;
      merged.set(dangerKey(danger), { ...danger, says, items });
    }
  }
  return [...merged.values()];
}

/** On two nodes, each takes the quorum with it. Warnings that differ only in the node become one, which names all. */
function withOneQuorumWarning(dangersByNode: ReadonlyMap<string, readonly PlanDanger[]>) {
  const around = (says: string, node: string) => says.split(` ${node} `);
  const warnings = [...dangersByNode].flatMap(([node, risks]) =>
    risks.filter(({ code }) => code === 'quorum').map((danger) => ({ node, danger })),
  );
  const reworded = new Map<PlanDanger, PlanDanger>();
  for (const alike of Map.groupBy(warnings, ({ node, danger }) => around(danger.says, node).join('\n')).values()) {
    const nodes = alike.map(({ node }) => node).join(' or ');
    for (const { node, danger } of alike)
      reworded.set(danger, { ...danger, says: around(danger.says, node).join(` ${nodes} `) });
  }
  return [...dangersByNode].map(([node, risks]) => [node, risks.map((one) => reworded.get(one) ?? one)] as const);
}
