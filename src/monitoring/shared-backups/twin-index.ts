import type { GuestHistory, HistoryOf } from '../../core/twins/history.ts';

type Identity = Pick<GuestHistory, 'type' | 'network'>;

const numberKey = (vmid: number | string, { type }: Identity): string => `${type}/${vmid}`;
const macKeys = (vmid: number | string, guest: Identity): string[] =>
  guest.network?.macs.map((mac) => `${numberKey(vmid, guest)}/${mac}`) ?? [];

/**
 * Knows which clusters have a number, and which have it with a MAC address. A guest costs one look-up, however many
 * clusters use its number.
 */
export class TwinIndex {
  readonly #clustersByKey = new Map<string, Set<string>>();
  readonly #indexed = new Map<string, { readonly edition: string; readonly keys: readonly string[] }>();

  /** Only the clusters that have changed are read. */
  refresh(clusters: readonly string[], historyOf: HistoryOf): void {
    for (const cluster of clusters) {
      const history = historyOf(cluster);
      const edition = [history?.since, history?.edition].join(' ');
      const before = this.#indexed.get(cluster);
      if (before?.edition === edition) continue;
      const keys = Object.entries(history?.guests ?? {})
        .filter(([, { goneAt }]) => goneAt === undefined)
        .flatMap(([vmid, guest]) => [numberKey(vmid, guest), ...macKeys(vmid, guest)]);
      for (const key of before?.keys ?? []) this.#clustersByKey.get(key)?.delete(cluster);
      for (const key of keys) this.#clustersByKey.set(key, (this.#clustersByKey.get(key) ?? new Set()).add(cluster));
      this.#indexed.set(cluster, { edition, keys });
    }
  }

  /** Whether another cluster has a guest with this number and type. */
  hasNamesake(cluster: string, vmid: number, guest: Identity): boolean {
    const clusters = this.#clustersByKey.get(numberKey(vmid, guest));
    return clusters !== undefined && clusters.size > Number(clusters.has(cluster));
  }

  clustersWithTwin(cluster: string, vmid: number, guest: Identity): string[] {
    const found = macKeys(vmid, guest).flatMap((key) => [...(this.#clustersByKey.get(key) ?? [])]);
    return [...new Set(found)].filter((other) => other !== cluster);
  }
}
