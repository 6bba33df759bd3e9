import type { DetectorWorld } from '../../core/alerts/news.ts';
import { isSameNode } from '../../core/systems/zfs-copies.ts';
import type { ClusterHistory, GuestHistory } from '../../core/twins/history.ts';

/** Finds the standbys that have no data of their own: their original still exists, and they have not run since its last copy. */

/** `originals` are the guests of the clusters that send copies. */
export function findIdleStandbys(
  cluster: string,
  guests: ClusterHistory['guests'],
  originals: readonly Readonly<GuestHistory>[],
  mayBeUnread: boolean,
): DetectorWorld['idleStandbys'] {
  const idle: Record<number, 'known' | 'maybe'> = {};
  for (const [vmid, { runs }] of mayBeUnread ? Object.entries(guests) : [])
    if (runs.length === 0) idle[Number(vmid)] = 'maybe';
  const standbys = originals.filter(({ goneAt }) => goneAt === undefined).flatMap(({ standbys = [] }) => standbys);
  for (const standby of standbys) {
    const guest = guests[standby.vmid];
    if (!guest || !isSameNode(standby, { cluster, node: guest.node })) continue;
    if (guest.runs.every(({ until = Infinity }) => until < standby.sentAt)) idle[standby.vmid] = 'known';
  }
  return idle;
}
