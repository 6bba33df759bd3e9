import type { ClusterReader, Storage } from '../cluster/cluster.ts';
import { Failed } from '../failure.ts';
import { asOptional } from '../waiting/bystanders.ts';

/** ZFS says this of a pool that has lost its disks. A pool that is only busy times out instead. */
export const FAILED_POOL_ERROR = /pool I\/O is currently suspended|cannot import '/;

/**
 * Returns the ids of those of a node's `storages` whose ZFS pool is suspended or cannot be imported. Each is asked
 * itself, because Proxmox reports a failed storage as active for five more minutes, and a repaired one as inactive.
 */
export async function findFailedPools(
  node: string,
  storages: readonly Storage[],
  reader: Pick<ClusterReader, 'contents'>,
): Promise<readonly string[]> {
  const pools = storages.filter(({ type, disabled }) => type === 'zfspool' && !disabled);
  const found = pools.map(async ({ id, active }) => {
    try {
      await asOptional(() => reader.contents(node, id));
      return [];
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return FAILED_POOL_ERROR.test(error.why) || (!active && error.failure.kind !== 'no-privilege') ? [id] : [];
    }
  });
  return (await Promise.all(found)).flat();
}
