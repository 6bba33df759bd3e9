import type { QdeviceConnections } from '../../../src/core/cluster/qdevice.ts';
import type { NodeState } from './state.ts';
import type { QdeviceSpec } from './types.ts';

export interface Votes {
  expected: number;
  /** Votes present on the asking node's side. */
  present: number;
  /** floor(expected / 2) + 1 */
  needed: number;
  quorate: boolean;
}

export interface SimulatedQdevice extends QdeviceSpec {
  /** Whether its server is up. */
  connected: boolean;
  /** The nodes whose own connection was set. */
  clients?: QdeviceConnections;
}

/** Nodes that the given one can see, itself included. */
export function nodesVisibleFrom(nodes: Iterable<NodeState>, name: string): NodeState[] {
  const all = [...nodes];
  const asking = all.find((node) => node.name === name);
  if (!asking?.powered) return [];
  return all.filter((node) => node.powered && node.side === asking.side);
}

const sumVotes = (nodes: NodeState[]) => nodes.reduce((total, node) => total + node.votes, 0);

/** The QDevice votes for one side only: the larger one, on a tie the one with the lowest node id (ffsplit). */
function qdeviceSide(nodes: NodeState[]): number | undefined {
  const powered = nodes.filter((node) => node.powered);
  const sides = Map.groupBy(powered, (node) => node.side);
  const lowestNodeId = (side: NodeState[]) => Math.min(...side.map((node) => node.nodeid));
  return [...sides].sort(([, a], [, b]) => b.length - a.length || lowestNodeId(a) - lowestNodeId(b))[0]?.[0];
}

/** `expectedOverride` is the expected votes that somebody set with `pvecm expected`. */
export function countQuorumVotes(
  nodes: Iterable<NodeState>,
  name: string,
  qdevice: SimulatedQdevice | undefined,
  isConnected: (node: string) => boolean,
  expectedOverride?: number,
): Votes {
  const all = [...nodes];
  const side = nodesVisibleFrom(all, name);
  const qdeviceVotes = qdevice ? (qdevice.votes ?? 1) : 0;
  const expected = expectedOverride ?? sumVotes(all) + qdeviceVotes;
  const votedFor = isConnected(name) ? qdeviceSide(all.filter((node) => isConnected(node.name))) : undefined;
  let present = sumVotes(side);
  if (side.length > 0 && side[0]?.side === votedFor) present += qdeviceVotes;
  const needed = Math.floor(expected / 2) + 1;
  return { expected, present, needed, quorate: present >= needed };
}
