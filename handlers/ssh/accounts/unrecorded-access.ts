import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { readDiskFindings } from '../grants/known-findings.ts';

/** What points to access that has no grant in the store. It matters for the guests that cannot be read now. */
export interface SignsOfAccess {
  /** The store is an older copy, and the keys of a grant that it has forgotten could still be valid. */
  readonly mayLackGrants: boolean;
  /** The access check found a key of the person when it last read the guest. */
  hadTheirKey(guest: Pick<Guest, 'vmid'>): boolean;
  mayHaveForgottenGrant(guest: Pick<Guest, 'vmid' | 'template'>): boolean;
}

/** `fingerprints` are those of the person's keys. */
export async function readSignsOfAccess(
  fingerprints: ReadonlySet<string>,
  cluster: string,
  { clock, inCluster, storeDoubt }: Pick<PlanContext, 'clock' | 'inCluster' | 'storeDoubt'>,
): Promise<SignsOfAccess> {
  const { defaults, recall } = inCluster(cluster);
  const { findings, last } = await readDiskFindings({ recall });
  const ofTheirKeys = findings.filter(({ fingerprint }) => fingerprint !== undefined && fingerprints.has(fingerprint));
  const placesWithTheirKey = new Set(ofTheirKeys.map(({ place }) => place));

  const gapEnd = storeDoubt?.provenUntil;
  const mayLackGrants = gapEnd !== undefined && clock.now() < gapEnd + toMs(defaults.ssh.longest);
  const readSinceGap = new Set(mayLackGrants && last && last.at >= gapEnd ? last.vmids : []);

  return {
    mayLackGrants,
    hadTheirKey: ({ vmid }) => placesWithTheirKey.has(String(vmid)),
    mayHaveForgottenGrant: ({ vmid, template }) => mayLackGrants && !template && !readSinceGap.has(vmid),
  };
}

/** Says why a guest that cannot be read may let the person in, or returns undefined if nothing points to that. */
export function describeSignOfAccess(
  signs: SignsOfAccess,
  guest: Pick<Guest, 'vmid' | 'template'>,
): string | undefined {
  if (signs.hadTheirKey(guest)) return 'the last check found their key there';
  if (signs.mayHaveForgottenGrant(guest)) return 'the bot may have forgotten a grant';
  return undefined;
}
