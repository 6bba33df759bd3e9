import type { CardText } from '../../../src/core/chat/card.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { haPlacementOf } from '../../../src/core/ha/ha-moves.ts';
import type { Standby } from '../../../src/core/ha/survival.ts';
import { cardText } from '../../../src/core/text/card-text.ts';
import {
  adviceToRestrictNodes,
  type FailoverFacts,
  survivalOf,
  whyNodesAreFixed,
  withAllNodesUp,
} from '../../ha/survival/ha-forecast.ts';

/** HA chooses a node without looking for the guest's disks. It may choose one of `without`, and only `nodes` have them. */
export type HaGap = {
  readonly vmid: number;
  readonly without: readonly string[];
  readonly nodes: readonly string[];
  readonly isFixed: boolean;
};

/** Asks the judge about the cluster with all nodes up, once the guest is also replicated to `target`. */
export function haGapAfterJob(guest: GuestDetail, facts: FailoverFacts, target: string): HaGap | undefined {
  const { vmid, node } = guest;
  const home = haPlacementOf(facts.ha, vmid);
  if (!home) return undefined;
  const added = { id: 'new', guest: vmid, target, schedule: '', disabled: false, comment: '', removing: false };
  const survival = survivalOf(guest, withAllNodesUp({ ...facts, jobs: [...facts.jobs, added] }), home);
  // What else a node lacks, no replica mends.
  const lacksReplica = ({ lacks }: Standby) =>
    lacks?.kind === 'architecture' || (lacks?.kind === 'disk' && !lacks.pending && !lacks.next);
  const without = survival.wouldNotStart.filter(lacksReplica).map((standby) => standby.node);
  if (without.length === 0) return undefined;
  const nodes = [node, ...survival.standbys().flatMap((standby) => (lacksReplica(standby) ? [] : standby.node))];
  return { vmid, without: without.sort(), nodes, isFixed: whyNodesAreFixed(home) !== undefined };
}

export function haGapLines(gap: HaGap | undefined): CardText[] {
  if (!gap) return [];
  const step = adviceToRestrictNodes(gap.vmid, gap.nodes, gap.isFixed);
  return [
    `HA may start ${gap.vmid} on ${gap.without.join(' or ')}, where it has no current replica.`,
    cardText`Next: once the first copy has finished, ${step}`,
  ];
}
