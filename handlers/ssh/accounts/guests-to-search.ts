import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { mayBeGrantedGuest, withTemplates } from '../grants/granted-guest.ts';
import type { GrantPeriod } from '../grants/history.ts';
import { findCopies } from './copied-keys.ts';
import { withoutForbiddenVms } from './guest-accounts.ts';
import type { SignsOfAccess } from './unrecorded-access.ts';

type Cluster = PlanContext['clusters'][number];

/** Where a removal of access looks for a person's keys. Some of these guests may not be readable now. */
export interface GuestsToSearch {
  readonly guests: readonly Guest[];
  /** These may be copies of a guest that the person had access to. */
  readonly copies: ReadonlySet<Guest>;
  readonly hasHiddenCopy: boolean;
}

interface Leads {
  readonly person: string;
  /** Without it, the whole cluster is searched. */
  readonly vmid: number | undefined;
  readonly history: readonly GrantPeriod[];
  readonly signs: SignsOfAccess;
}

/** Resolves undefined if the cluster's guests cannot be listed. */
export async function chooseGuestsToSearch(
  { person, vmid, history, signs }: Leads,
  cluster: Cluster,
  { everything, records }: PlanContext,
): Promise<GuestsToSearch | undefined> {
  const whole = cluster.name === everything.name ? everything : cluster.reader;
  const listed = answerOf(await attempt(() => listGuests(cluster, whole, vmid)));
  if (!listed) return undefined;

  // Ended grants count too: a copy may have their account, with keys that were added by hand.
  const theirs = history.filter(({ grant }) => grant.person === person && (vmid ?? grant.vmid) === grant.vmid);
  const copies = await findCopies(listed.all, theirs, { reader: whole, records, byName: vmid === undefined });
  const wasGranted = (guest: Guest) =>
    theirs.some(
      ({ grant }) => grant.cluster === cluster.name && grant.vmid === guest.vmid && mayBeGrantedGuest(guest, grant),
    );
  const isSuspect = (guest: Guest) => {
    if (vmid !== undefined) return false;
    // While a node is off, nobody can say which of its VMs root has allowed.
    const mayBeAllowed = guest.status === 'unknown' && cluster.nodes.has(guest.node);
    return signs.hadTheirKey(guest) || (mayBeAllowed && signs.mayHaveForgottenGrant(guest));
  };
  const isWanted = (guest: Guest) =>
    copies.has(guest) || listed.searched.has(guest.vmid) || wasGranted(guest) || isSuspect(guest);
  const isVisible = (guest: Guest) => listed.visible.has(guest.vmid);
  return {
    guests: listed.all.filter((guest) => isVisible(guest) && isWanted(guest)),
    copies,
    hasHiddenCopy: listed.all.some((guest) => copies.has(guest) && !isVisible(guest)),
  };
}

/** `searched` leaves out the guests where the bot has no node account, and the VMs that root has not allowed. */
async function listGuests({ reader, nodes }: Cluster, whole: ClusterReader, vmid: number | undefined) {
  const vmidsOf = (guests: readonly Guest[]) => new Set(guests.map((guest) => guest.vmid));
  const meant = (await reader.guests()).filter((guest) => (vmid ? guest.vmid === vmid : nodes.has(guest.node)));
  const searched = vmidsOf(vmid ? meant : await withoutForbiddenVms(meant, nodes));
  return { all: await withTemplates(whole), visible: vmidsOf(await withTemplates(reader)), searched };
}
