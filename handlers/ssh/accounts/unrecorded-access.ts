import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { isShut } from '../../../src/core/node-program/guest-logins.ts';
import type { NodeReader } from '../../../src/core/node-program/nodes.ts';
import { readDiskFindings } from '../grants/known-findings.ts';

/** What points to access that has no grant in the store. It matters for the guests that cannot be read now. */
export interface SignsOfAccess {
  /** The store is an older copy, and the keys of a grant that it has forgotten could still be valid. */
  readonly mayLackGrants: boolean;
  /** The guest had a key of the person when it was last read. */
  hadTheirKey(guest: Pick<Guest, 'vmid'>): boolean;
  mayHaveForgottenGrant(guest: Pick<Guest, 'vmid' | 'template'>): boolean;
}

/** `fingerprints` are those of the person's keys. */
export async function readSignsOfAccess(
  fingerprints: ReadonlySet<string>,
  { name, nodes }: { readonly name: string; readonly nodes: Pick<NodeReader, 'sightings'> },
  { clock, inCluster, storeDoubt }: Pick<PlanContext, 'clock' | 'inCluster' | 'storeDoubt'>,
): Promise<SignsOfAccess> {
  const { defaults, recall } = inCluster(name);
  const sightings = await nodes.sightings?.all();
  // A guest that has been off since before there were sightings has only what the nightly check has reported.
  const { findings } = await readDiskFindings({ recall });
  const isTheirs = ({ fingerprint = '' }: { readonly fingerprint?: string | undefined }) =>
    fingerprints.has(fingerprint);
  const reported = new Set(findings.filter(isTheirs).map(({ place }) => place));

  const gapEnd = storeDoubt?.provenUntil;
  const mayLackGrants = gapEnd !== undefined && clock.now() < gapEnd + toMs(defaults.ssh.longest);
  const wasReadSinceGap = (vmid: number) => (sightings?.get(vmid)?.at ?? 0) >= (gapEnd ?? 0);

  return {
    mayLackGrants,
    hadTheirKey: ({ vmid }) =>
      sightings?.get(vmid)?.users.some((user) => !isShut(user) && user.keys.some(isTheirs)) ??
      reported.has(String(vmid)),
    mayHaveForgottenGrant: ({ vmid, template }) => mayLackGrants && !template && !wasReadSinceGap(vmid),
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
