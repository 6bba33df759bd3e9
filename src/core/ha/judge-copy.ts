import type { CopyPlace, CopyThreat, JudgedCopy } from './endangered-copy.ts';
import type { HaMoveReason } from './ha.ts';
import { type HaView, haMoveTo, haPlacementOf } from './ha-moves.ts';

/** Decides the state of an endangered copy, and what threatens it. No other code does. */

const DOUBTS = {
  'being-written': 'a replication or a move to that node is under way',
  'failed-run': 'a replication failed while it was writing there',
  'unseen-return': 'the move back there was not seen: a recovery keeps them, and a migration deletes them',
  unlisted: 'the storage there cannot be listed',
  unreported: 'the guest’s node does not say whether replication has run',
};

export const isCopyUnlisted = ({ doubt }: JudgedCopy): boolean => doubt === DOUBTS.unlisted;

export interface CopyFacts {
  /** This has happened to the disks since the guest left them. */
  readonly seen: 'untouched' | 'overwritten' | 'in-use' | 'gone' | 'job-removed' | keyof typeof DOUBTS;
  /** The jobs that copy to the node, or will once they have turned round. */
  readonly jobs: readonly { readonly disabled?: boolean; readonly removing?: boolean }[];
  /** A run still tries to reach the absent node. Disabling its job does not end it, and it copies if the node returns. */
  readonly isRunWaiting?: boolean;
  /** The time of their next run, if that is known and still to come. */
  readonly dueAt?: number;
  /** The node of the guest or, before its failover, those that HA chooses from. */
  readonly hosts: readonly string[];
  readonly isHostAway?: boolean;
}

/** `ha` is undefined if it could not be read. */
export function judgeCopy(place: CopyPlace, facts: CopyFacts, ha: HaView | undefined): JudgedCopy {
  const { seen, jobs, dueAt } = facts;
  if (seen === 'overwritten' || seen === 'in-use' || seen === 'gone') return { ...place, state: seen, threats: [] };
  const untraceable = { ...place, state: 'unknown', threats: [] } as const;
  if (place.nodeIs === 'removed') return { ...untraceable, doubt: 'the node has left the cluster' };
  if (seen === 'job-removed') return { ...untraceable, doubt: 'the replication job was removed' };

  // A job that is being removed runs even if it is disabled.
  const active = jobs.filter(({ disabled, removing }) => removing || !disabled || facts.isRunWaiting);
  const byJobs = active.map(({ removing }): CopyThreat => (removing ? 'removal' : 'replication'));
  const { threats: byHa, haReasons, doubt } = threatsOfHa(place, facts, ha);
  const copy = { ...place, threats: [...new Set([...byJobs, ...byHa])], haReasons };
  if (seen !== 'untouched') return { ...copy, state: 'unknown', doubt: DOUBTS[seen] };
  if (copy.threats.length === 0) return { ...copy, state: 'kept' };
  if (byJobs.length === 0 && doubt) return { ...copy, state: 'unknown', doubt };
  const isTimeKnown = place.nodeIs === 'joined' && byHa.length === 0 && !facts.isHostAway;
  return { ...copy, state: 'to-be-overwritten', dueAt: isTimeKnown ? dueAt : undefined };
}

const WHY_HA_MOVES: Readonly<Record<HaMoveReason, string>> = {
  failback: 'failback is on',
  maintenance: 'the guest left that node for maintenance',
  balancer: 'the load balancer is on',
  'on-start': 'it chooses a node anew at each start',
  together: 'a rule keeps the guest with another one',
  displaced: 'the guest cannot stay where it is',
};

/** A move replicates first, even by a disabled job. `doubt` is set unless HA will certainly make one. */
function threatsOfHa(
  { vmid, node }: CopyPlace,
  { hosts, isHostAway }: CopyFacts,
  ha: HaView | undefined,
): Pick<JudgedCopy, 'threats' | 'haReasons' | 'doubt'> {
  if (!ha) return { threats: ['ha'], doubt: 'the settings of HA could not be read' };
  const move = hosts.map((host) => haMoveTo(ha, vmid, node, host)).find((one) => one.moves !== 'no');
  if (!move) return { threats: [] };
  if (move.moves === 'unknown') return { threats: ['ha'], doubt: move.why };
  // From a node that is away HA brings no disks along.
  const haReasons = move.reasons.filter((reason) => reason !== 'displaced' || !isHostAway);
  const threats = haReasons.map((reason): CopyThreat => {
    if (reason === 'failback' || reason === 'maintenance') return 'failback';
    return reason === 'balancer' && haPlacementOf(ha, vmid)?.autoRebalance !== undefined ? 'balancer' : 'ha';
  });
  if (move.moves === 'will' && hosts.length === 1) return { threats, haReasons };
  const why = haReasons.map((reason) => WHY_HA_MOVES[reason]).join(' and ');
  return { threats, haReasons, doubt: `HA may move a guest there (${why})` };
}
