import { countOf } from '../text/format.ts';

export interface Membership {
  /** Proxmox's own name of the cluster. A stand-alone host has none. */
  readonly clusterName?: string;
  /** The node that gave this answer. */
  readonly asked: string;
  /** When it answered, in epoch milliseconds. */
  readonly at: number;
  readonly quorate: boolean;
  readonly members: readonly ClusterMember[];
  readonly qdevice?: {
    readonly state: string;
    readonly votes: number;
    readonly connected: boolean;
    /** The node that was asked, if its own QDevice service does not run. The state then comes from the other nodes. */
    readonly stoppedOn?: string;
  };
  /** It could not be read whether there is a QDevice. */
  readonly qdeviceUnknown?: true;
  /** The node that was asked knows of no QDevice, and no other node could be asked. */
  readonly qdeviceUnconfirmed?: true;
  /** The votes that exist, those that are present, and those that quorum needs: floor(expected / 2) + 1. */
  readonly expected: number;
  readonly present: number;
  readonly needed: number;
  /** It is false if the list of votes could not be read, so that one vote for each node was assumed. */
  readonly votesKnown: boolean;
  /** The nodes that answered without quorum while another node has it, or that `asked` does not reach. */
  readonly cutOff: readonly string[];
}

/** One node that may change things: votes, other nodes and what moves between them mean nothing there. */
export const isSingleNode = ({ members, quorate }: Membership): boolean => members.length === 1 && quorate;

/** HA helps only where quorum outlasts the loss of a vote. */
export const hasVotesForHa = ({ expected, needed }: Membership): boolean => expected > needed;

/** The API does not show corosync's own rules. They are noticed only when it has quorum without a majority. */
export function describeVoteCount({
  expected,
  needed,
  present,
  quorate,
  votesKnown,
  qdeviceUnknown,
}: Membership): string {
  const count = `${present} of ${countOf(expected, 'vote')}`;
  if (!quorate || present >= needed) return `${count}, ${needed} needed`;
  if (!votesKnown || qdeviceUnknown) return `${count} as far as they are known`;
  const rule = expected === 2 ? 'two_node' : 'a tie breaker';
  return `${count}: no majority, but corosync accepts it, as with ${rule} or after pvecm expected`;
}

export interface ClusterMember {
  readonly name: string;
  readonly online: boolean;
  readonly votes: number;
  readonly address?: string;
}

export interface Node {
  readonly name: string;
  readonly online: boolean;
  /** It is a member, but its pvestatd reports nothing about it, its guests and its storages. */
  readonly isUnreported?: true;
  /** A word for its state that Bascule does not know. Such a node also counts as unreported. */
  readonly unknownStatus?: string | undefined;
  /** It has guests of these types, which are neither containers nor VMs and so are in no list of guests. */
  readonly unknownGuestTypes?: readonly string[] | undefined;
  /** The load, as a fraction from 0 to 1. */
  readonly cpu?: number;
  readonly cores?: number;
  /** Both are in bytes. */
  readonly memoryUsed?: number;
  readonly memoryTotal?: number;
  /** Seconds. */
  readonly uptime?: number;
  /** The node's state in HA, if the cluster has HA: `online`, `maintenance`, `unknown`, `fence`, `gone`. */
  readonly hastate?: string;
}

/** Returns a sentence without a full stop, or nothing if Bascule knows all guests of the node. */
export const describeUnknownGuests = ({ name, unknownGuestTypes: types }: Node): readonly string[] =>
  types ? [`${name} has guests of a type that Bascule does not know (${types.join(', ')})`] : [];

/** Returns a sentence without a full stop, or nothing if Bascule knows the state of the node. */
export const describeUnknownNodeStatus = ({ name, unknownStatus }: Node): readonly string[] =>
  unknownStatus ? [`${name} is in the state "${unknownStatus}", which Bascule does not know`] : [];

export interface NodeDetail extends Node {
  readonly cpuModel?: string;
  readonly pveVersion?: string;
  readonly kernel?: string;
  readonly load?: readonly number[];
  /** Both are bytes of the root file system. */
  readonly rootUsed?: number;
  readonly rootTotal?: number;
}
