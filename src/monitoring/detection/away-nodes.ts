import type { DetectorWorld } from '../../core/alerts/news.ts';

type NodeStates = Pick<DetectorWorld, 'nodes' | 'trouble'>;

/** HA maintenance is kept among the troubles of a node too, but such a node may still run guests. */
export const hasOutage = ({ nodes, trouble }: NodeStates, node: string): boolean =>
  node in trouble && (nodes[node]?.state !== 'node-maintenance' || nodes[node].online === false);

/** What such a node seems to lack proves nothing, and its own alert covers it. */
export const isNodeAway = (world: NodeStates, node: string): boolean =>
  world.nodes[node]?.online === false || hasOutage(world, node);
