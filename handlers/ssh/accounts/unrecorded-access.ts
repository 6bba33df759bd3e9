import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { readDiskFindings } from '../grants/known-findings.ts';

/**
 * Returns a function that says whether a person may have access to a guest, although the store has no such grant. It is
 * for guests that cannot be read now. `fingerprints` are those of the person's keys.
 */
export async function suspectUnrecordedAccess(
  fingerprints: ReadonlySet<string>,
  cluster: string,
  { clock, inCluster, storeDoubt }: Pick<PlanContext, 'clock' | 'inCluster' | 'storeDoubt'>,
): Promise<(guest: Pick<Guest, 'vmid' | 'template'>) => boolean> {
  const { defaults, recall } = inCluster(cluster);
  const { findings, last } = await readDiskFindings({ recall });
  const ofTheirKeys = findings.filter(({ fingerprint }) => fingerprint !== undefined && fingerprints.has(fingerprint));
  const placesWithTheirKey = new Set(ofTheirKeys.map(({ place }) => place));

  // An older copy of the store lacks the grants that were made since. Their keys expire by themselves.
  const gapEnd = storeDoubt?.provenUntil;
  const mayLackGrants = gapEnd !== undefined && clock.now() < gapEnd + toMs(defaults.ssh.longest);
  const readSinceGap = new Set(mayLackGrants && last && last.at >= gapEnd ? last.vmids : []);

  return ({ vmid, template }) => {
    if (placesWithTheirKey.has(String(vmid))) return true;
    return mayLackGrants && !template && !readSinceGap.has(vmid);
  };
}
