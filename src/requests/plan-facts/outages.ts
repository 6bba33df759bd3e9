import { ALERT_KEYS } from '../../core/alerts/alert-keys.ts';
import { kindHasTrait } from '../../core/alerts/news-kinds.ts';
import type { NodeOutage } from '../../core/commands/command.ts';
import type { Store } from '../../core/store/store.ts';
import { nodeOfAlertKey } from '../../incidents/kinds.ts';
import { lastOutageOfNode } from '../../incidents/outage.ts';

/**
 * Resolves what monitoring saw of an unreachable node: its last sign of life, and whether HA has fenced it since. It is
 * undefined if monitoring has never missed the node.
 */
export async function readNodeOutage(
  store: Pick<Store, 'incidents'>,
  cluster: string,
  node: string,
): Promise<NodeOutage | undefined> {
  const outageInIncidents = async (state: 'open' | 'resolved') => {
    const incidents = await store.incidents({ cluster, states: [state], limit: state === 'open' ? undefined : 500 });
    return lastOutageOfNode(
      incidents.filter(({ key }) => key === ALERT_KEYS.node.of({ node })).flatMap(({ news }) => news),
    );
  };
  const [current, earlier] = await Promise.all([outageInIncidents('open'), outageInIncidents('resolved')]);
  const aliveAt = Math.max(current?.aliveAt ?? 0, earlier?.aliveAt ?? 0);
  if (aliveAt === 0) return undefined;
  // Only a fencing during the current outage counts.
  const fencedAt = current?.fencedAt;
  if (fencedAt !== undefined && fencedAt > aliveAt) return { aliveAt, fencedAt };
  return { aliveAt };
}

/** Finds the node whose open alert has had this guest among those that are down with it. */
export async function findOutageOfGuest(store: Pick<Store, 'incidents'>, cluster: string, vmid: number) {
  for (const { key, news } of await store.incidents({ cluster, states: ['open'] })) {
    const node = nodeOfAlertKey(key);
    const aliveAt = lastOutageOfNode(news)?.aliveAt;
    const wasThere = news.some(
      ({ kind, guests }) => kindHasTrait(kind, 'nodeAway') && guests?.some((guest) => guest.vmid === vmid),
    );
    if (node !== undefined && aliveAt && wasThere) return { node, aliveAt };
  }
  return undefined;
}
