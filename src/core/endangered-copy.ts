import { type HaMoveReason, type HaView, haMoveTo, haPlacementOf } from './ha-moves.ts';

/**
 * After a failover, a guest's old disks on the failed node hold the changes that its replica never got. Monitoring and
 * runs both gather facts about that copy, `judgeCopy` decides its state, and cards only print it. Times are epoch seconds.
 */

type CopyPlace = {
  readonly vmid: number;
  readonly type?: 'lxc' | 'qemu';
  readonly name?: string;
  readonly node: string;
  /** A node is `away` whether it is off or cut off. Nothing can overwrite its disks until it rejoins the cluster. */
  readonly nodeIs: 'away' | 'joined' | 'removed';
};

export type JudgedCopy = CopyPlace & {
  /** With `in-use`, the guest was put back on these disks without a replication, so it has the changes again. */
  readonly state: 'kept' | 'to-be-overwritten' | 'overwritten' | 'in-use' | 'unknown';
  /** These will or may overwrite the copy once its node has rejoined. */
  readonly threats: readonly CopyThreat[];
  readonly haReasons?: readonly HaMoveReason[];
  /** Nothing overwrites it before this time, at which the job is due. */
  readonly dueAt?: number;
  /** This clause says why the state is unknown. It names no guest. */
  readonly doubt?: string;
};

/** Monitoring follows a copy from its failover on, and stores this with alerts. */
export interface EndangeredCopy extends JudgedCopy {
  /** This replication job was reversed by the failover. */
  readonly job: string;
  /** These were switched off to keep the copy, and are still off. */
  readonly switchedOff: readonly CopySwitch[];
  /** Somebody kept the copy at first, and has since enabled its job again. */
  readonly isGivenUp?: true;
  /** Another copy still depends on what was switched off for this one. */
  readonly protectsAnother?: true;
  /** The guest runs elsewhere, HA will not bring it home, and a move there deletes nothing. */
  readonly mayMoveHome?: true;
}

/** `ha` stands for the moves that no setting of the guest prevents, and `removal` for the removal of the job. */
export type CopyThreat = CopySwitch | 'removal';

/** `ha` is switched off by taking the guest out of HA. */
export type CopySwitch = 'replication' | 'failback' | 'balancer' | 'ha';

export const isCopyAtRisk = ({ threats }: JudgedCopy): boolean => threats.length > 0;

export const forbidsRejoin = (copy: JudgedCopy): boolean => copy.nodeIs === 'away' && isCopyAtRisk(copy);

/** Whether the node may still have changes that the guest lacks. */
export const mayHoldChanges = ({ state }: JudgedCopy): boolean => state !== 'overwritten' && state !== 'in-use';

export const isCopyKept = ({ state }: JudgedCopy): boolean => state === 'kept';

const DOUBTS = {
  'being-written': 'a replication or a move to that node is under way',
  'failed-run': 'a replication failed while it was writing there',
  unreported: 'the guest’s node does not say whether replication has run',
};

export interface CopyFacts {
  /** This has happened to the disks since the guest left them. */
  readonly seen: 'untouched' | 'overwritten' | 'in-use' | 'job-removed' | keyof typeof DOUBTS;
  /** The jobs that copy to the node, or will once they have turned round. */
  readonly jobs: readonly { readonly disabled?: boolean; readonly removing?: boolean }[];
  /** The time of their next run, if that is known and still to come. */
  readonly dueAt?: number;
  /** The node of the guest or, before its failover, those that HA chooses from. */
  readonly hosts: readonly string[];
  readonly isHostAway?: boolean;
}

/** `ha` is undefined if it could not be read. */
export function judgeCopy(place: CopyPlace, facts: CopyFacts, ha: HaView | undefined): JudgedCopy {
  const { seen, jobs, dueAt } = facts;
  if (seen === 'overwritten' || seen === 'in-use') return { ...place, state: seen, threats: [] };
  const untraceable = { ...place, state: 'unknown', threats: [] } as const;
  if (place.nodeIs === 'removed') return { ...untraceable, doubt: 'the node has left the cluster' };
  if (seen === 'job-removed') return { ...untraceable, doubt: 'the replication job was removed' };

  // A job that is being removed runs even if it is disabled.
  const active = jobs.filter(({ disabled, removing }) => removing || !disabled);
  const byJobs = active.map(({ removing }): CopyThreat => (removing ? 'removal' : 'replication'));
  const { threats: byHa, haReasons, doubt } = threatsOfHa(place, facts, ha);
  const copy = { ...place, threats: [...new Set([...byJobs, ...byHa])], haReasons };
  if (seen !== 'untouched') return { ...copy, state: 'unknown', doubt: DOUBTS[seen] };
  if (copy.threats.length === 0) return { ...copy, state: 'kept' };
  if (byJobs.length === 0 && doubt) return { ...copy, state: 'unknown', doubt };
  const isTimeKnown = place.nodeIs === 'joined' && byHa.length === 0;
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
