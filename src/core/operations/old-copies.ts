import type { Json } from '../basics/json.ts';
import { unlessFailed } from '../failure.ts';
import { isCopyAtRisk, isCopyKept, type JudgedCopy } from '../ha/endangered-copy.ts';
import { readHaView } from '../ha/ha-moves.ts';
import { type OldCopy, readOldCopies } from '../ha/old-copies.ts';
import type { Plan, PlannedStep } from '../plans/plan.ts';
import type { RunRecord } from '../plans/request.ts';
import { probeAnswer } from './lookups.ts';
import type { Condition } from './operation.ts';

/** A run that is meant to keep lost changes ends by checking them, and its result says only what was found. */

declare module '../plans/probe.ts' {
  interface Probes {
    'old-copies': { readonly nodes: readonly string[]; readonly vmids: readonly number[] };
  }
}

export type OldCopiesReport = {
  readonly node: string;
  readonly isAway: boolean;
  readonly isRemoved?: true;
  readonly copies: readonly JudgedCopy[];
  /** Guests that the run is not about may have lost changes on the node that something would delete. */
  readonly areOthersAtRisk: boolean;
  /** It could not be read whether they have. */
  readonly areOthersUnknown?: true;
};

export const OLD_COPIES = {
  onlyWaits: true,
  async probe(cluster, { nodes, vmids }) {
    const reader = cluster.freshReader();
    const [ha, members] = await Promise.all([unlessFailed(() => readHaView(reader)), reader.nodes()]);
    const isNamed = ({ guest }: OldCopy) => vmids.includes(guest.vmid);
    let isRunWaiting = false;
    const reports = nodes.map(async (node): Promise<OldCopiesReport> => {
      const all = await readOldCopies(reader, ha, node, vmids);
      if (all.some((copy) => isNamed(copy) && copy.isRunWaiting)) isRunWaiting = true;
      const others = all.filter((copy) => !isNamed(copy) && copy.mayHaveLostChanges && !isCopyKept(copy.judged));
      return {
        node,
        isAway: !members.some(({ name, online }) => name === node && online),
        ...(!members.some(({ name }) => name === node) && { isRemoved: true }),
        copies: all.filter(isNamed).map(({ judged }) => judged),
        // While a guest's own node is away as well, an ordinary replica cannot be told from lost changes.
        areOthersAtRisk: others.some(({ judged, isHostAway }) => isCopyAtRisk(judged) && !isHostAway),
        ...(others.length > 0 && { areOthersUnknown: true }),
      };
    });
    const result = { oldCopies: await Promise.all(reports) };
    if (isRunWaiting) return { ...probeAnswer('running', 'a replication that began earlier has not ended'), result };
    return { ...probeAnswer('done', 'the old disks were checked'), result };
  },
} satisfies Condition<'old-copies'>;

export function thenCheckOldCopies(
  steps: readonly PlannedStep[],
  nodes: readonly string[],
  vmids: readonly number[],
): readonly PlannedStep[] {
  const last = steps.at(-1);
  if (!last || nodes.length === 0) return steps;
  return steps.with(-1, { ...last, observes: { kind: 'old-copies', nodes, vmids } });
}

export const checksOldCopies = ({ steps }: Pick<Plan, 'steps'>): boolean =>
  steps.at(-1)?.observes?.kind === 'old-copies';

export const nodesWithOldCopies = ({ steps }: Pick<Plan, 'steps'>): readonly string[] => [
  ...new Set(steps.flatMap(({ observes }) => (observes?.kind === 'old-copies' ? observes.nodes : []))),
];

/** Returns undefined if the check got no answer, or the plan is from a release that made none. */
export function oldCopiesAfter({ steps }: RunRecord): readonly OldCopiesReport[] | undefined {
  const result = steps.at(-1)?.result as { readonly oldCopies?: readonly OldCopiesReport[] } | undefined;
  return result?.oldCopies;
}

/** Makes one run of those of several guests. What the last one has found of the node's other guests is the newest. */
export function joinOldCopies(runs: readonly RunRecord[]): RunRecord | undefined {
  const reports = runs.map(oldCopiesAfter);
  const found = reports.flatMap((some) => some ?? []);
  const byNode = Map.groupBy(found, ({ node }) => node);
  const oldCopies = [...byNode.values()].map((all) => ({ ...all.at(-1), copies: all.flatMap(({ copies }) => copies) }));
  const result = (reports.includes(undefined) ? {} : { oldCopies }) as Json;
  const last = runs.at(-1);
  return last && { ...last, steps: last.steps.map((step) => ({ ...step, result })) };
}
