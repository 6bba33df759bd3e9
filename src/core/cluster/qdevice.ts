import type { Advice } from '../chat/card.ts';
import type { QdeviceStatus } from '../pve/answers/cluster.ts';
import { asCode, cardText } from '../text/card-text.ts';

/**
 * Each node has its own connection to the QDevice, and counts its vote only while that works. The other nodes go on
 * reporting all votes (run with corosync 3.1.7).
 */

/** Where corosync-qdevice has `stopped`, the API answers as if there were no QDevice. */
export type QdeviceConnection = 'connected' | 'disconnected' | 'stopped';
/** By node. One that is offline or could not be asked is missing. */
export type QdeviceConnections = Readonly<Record<string, QdeviceConnection>>;

export interface Qdevice {
  readonly votes: number;
  readonly connections: QdeviceConnections;
  /** The name or address of its server, with the port. */
  readonly host?: string | undefined;
  /** Its server is this node of the cluster, or a guest there, which the asker may not be allowed to see. */
  readonly runsOn?: { readonly node: string; readonly vmid?: number } | undefined;
}

export function connectionInStatus({ State }: QdeviceStatus): QdeviceConnection {
  if (!State) return 'stopped';
  return State.trim().toLowerCase() === 'connected' ? 'connected' : 'disconnected';
}

/** Reads a member's flags in corosync, such as `A,V,NMW`. It prints none while no member runs the service. */
export function connectionInFlags(flags: string | null | undefined): QdeviceConnection {
  if (flags?.split(',').includes('V')) return 'connected';
  return flags?.startsWith('A,') ? 'disconnected' : 'stopped';
}

interface CorosyncCount {
  readonly expected: number;
  readonly members: readonly Readonly<{ nodeid: number; votes: number; votesWhenUp?: number | undefined }>[];
}

export const usualQdeviceVotes = (nodeCount: number): number => (nodeCount % 2 === 0 ? 1 : nodeCount - 1);

/** The votes that corosync's configuration gives a QDevice: 0 if it has none, and undefined if that does not show. */
export function configuredQdeviceVotes({ expected, members }: CorosyncCount, nodeCount: number): number | undefined {
  const device = members.find(({ nodeid }) => nodeid === 0);
  if (device) return device.votes || device.votesWhenUp;
  if (members.length !== nodeCount) return undefined;
  // While no member runs the service, only the expected votes show what `pvecm qdevice setup` has added.
  const surplus = members.reduce((rest, { votes }) => rest - votes, expected);
  return [0, usualQdeviceVotes(nodeCount)].includes(surplus) ? surplus : undefined;
}

export const nodesLackingVote = (connections: QdeviceConnections = {}): string[] =>
  Object.keys(connections)
    .filter((node) => connections[node] !== 'connected')
    .sort();

/** Returns a sentence for each cause, without a full stop. */
export const describeLackingVotes = (connections: QdeviceConnections): string[] =>
  [...Map.groupBy(nodesLackingVote(connections), (node) => connections[node])].map(([connection, nodes]) => {
    const why = connection === 'stopped' ? 'its service is not running' : 'its server cannot be reached';
    return `The QDevice’s vote is missing on ${nodes.join(', ')}, where ${why}`;
  });

export function adviceForLackingVotes(connections: QdeviceConnections = {}): Advice | undefined {
  const lacking = nodesLackingVote(connections);
  if (lacking.length === 0) return undefined;
  const stopped = lacking.filter((node) => connections[node] === 'stopped');
  if (stopped.length === 0)
    return { id: 'check-qdevice-host', says: 'check the QDevice host and the network to it', needs: [] };
  const says = cardText`run on ${stopped.join(', ')}: ${asCode('systemctl enable --now corosync-qdevice')}`;
  return { id: 'check-qdevice-service', says, needs: [] };
}
