import type { Incident } from '../core/alerts/incident.ts';
import type { News } from '../core/alerts/news.ts';
import { isKind, kindHasTrait } from '../core/alerts/news-kinds.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { NodeOutage } from '../core/commands/command.ts';
import type { LostNode } from '../core/commands/schedule.ts';
import { nodeOfAlertKey } from './kinds.ts';

/**
 * Reads from the news about one node when it was last known to be up, and whether it was fenced since. The node may be
 * back by now. Returns undefined if monitoring has never missed it.
 */
export function lastOutageOfNode(news: readonly News[]): NodeOutage | undefined {
  const signs = news.flatMap(signsOfLife);
  if (signs.length === 0) return undefined;
  const aliveAt = Math.max(...signs);
  const lastLoss = news.findLast(({ kind, facts }) => kind === 'node-lost' && facts !== undefined);
  const fencedAt = lastLoss?.facts?.fencedAt;
  // Once the node has been up again, an earlier fencing says nothing about what runs there now.
  if (typeof fencedAt === 'number' && fencedAt > aliveAt) return { aliveAt, fencedAt };
  return { aliveAt };
}

/** HA takes up to three minutes, and each of its steps changes the alert. */
const FAILOVER_WITHIN_MS = toMs(5 * MINUTE);

export function findLostNodes(open: readonly Incident[], now: number): LostNode[] {
  return open.flatMap((alert) => {
    const node = nodeOfAlertKey(alert.key);
    if (!node || now - alert.changedAt > FAILOVER_WITHIN_MS) return [];
    const isLost = alert.news.findLast(({ kind }) => kindHasTrait(kind, 'nodeAway'))?.kind === 'node-lost';
    const aliveAt = lastOutageOfNode(alert.news)?.aliveAt;
    return isLost && aliveAt !== undefined ? { node, aliveAt, alert } : [];
  });
}

/** Returns the times at which the node was certainly up, in epoch seconds. */
function signsOfLife({ kind, startedAt, endedAt, facts }: News): readonly number[] {
  if (!kindHasTrait(kind, 'nodeAway') && !isKind(kind, 'node-back', 'node-unreachable-brief')) return [];
  return [startedAt, endedAt, facts?.up, facts?.ranUntil].filter((time) => typeof time === 'number');
}
