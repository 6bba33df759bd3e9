import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { CtUser, NodeReader } from '../../../src/core/node-program/nodes.ts';
import { hasSameUid } from '../../../src/core/pve/guest-identity.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { readGuestAccounts } from '../accounts/guest-accounts.ts';
import { mayBeGrantedGuest } from './granted-guest.ts';
import { isForGuest } from './history.ts';

/** Plans and cards ask here what the judge of access asks: whether a guest of the grant's cluster is still its guest. */

/** Ending access needs no more than this: a guest may lose its uid and get another. A node changes no guest without a MAC. */
export function isGuestOfGrant(guest: GuestDetail, grant: Grant, users: readonly CtUser[]): boolean {
  const { vmid, mac } = guest;
  return (
    mac !== undefined &&
    mayBeGrantedGuest(guest, grant) &&
    isForGuest(grant, { cluster: grant.cluster, vmid, mac }, users)
  );
}

/** Whether the grant gives access to this guest. */
export const isGrantedGuest = (guest: GuestDetail, grant: Grant, users: readonly CtUser[]): boolean =>
  isGuestOfGrant(guest, grant, users) && hasSameUid(guest, grant) !== false;

/** Reads the accounts where only their marks can tell. It resolves undefined if they are needed and cannot be read. */
export async function readMarkedAccounts(
  guest: GuestDetail,
  grants: readonly Grant[],
  nodes: NodeReader,
): Promise<readonly CtUser[] | undefined> {
  if (!grants.some((grant) => mayBeGrantedGuest(guest, grant) && grant.identity !== guest.mac)) return [];
  if (guest.status !== 'running' || !nodes.has(guest.node)) return undefined;
  return unlessFailed(() => readGuestAccounts(guest, nodes));
}

/** What is only shown may go by the last read. Nothing may be written by it, since the number may have been given again. */
export async function readOrRecallAccounts(guest: GuestDetail, grants: readonly Grant[], nodes: NodeReader) {
  return (
    (await readMarkedAccounts(guest, grants, nodes)) ?? (await nodes.sightings?.all())?.get(guest.vmid)?.users ?? []
  );
}
