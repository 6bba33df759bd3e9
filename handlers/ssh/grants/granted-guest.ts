import type { CardText } from '../../../src/core/chat/card.ts';
import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { NodeCall } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { commandText } from '../../../src/core/text/card-text.ts';
import { VM_SECONDS } from '../../../src/core/verbs/verb.ts';

/** A grant is for a container or a VM. These functions take a guest as well as a grant, whose guest may be gone. */

type OfGuest = Pick<Guest, 'vmid'> & Partial<Pick<Guest, 'type'>>;

/** A guest keeps its keys when it is made a template. */
export const withTemplates = async (from: ClusterReader) => [
  ...(await from.guests()),
  ...(await from.guestTemplates()),
];

/** Only the record of a VM has a type, so that those of containers stay as earlier versions read them. */
export const grantTypeField = ({ type }: Guest): Pick<Grant, 'type'> => (type === 'qemu' ? { type } : {});

/** Whether the guest has the number and the kind of the granted one. `isGuestOfGrant` says more. */
export const mayBeGrantedGuest = (guest: Guest, { vmid, type = 'lxc' }: OfGuest): boolean =>
  guest.vmid === vmid && guest.type === type;

export const grantIdentityField = ({ pveIdentity }: Pick<Guest, 'pveIdentity'>): Pick<Grant, 'pveIdentity'> =>
  pveIdentity ? { pveIdentity: { uid: pveIdentity.uid } } : {};

/** Writes `CT 103` or `VM 200`. */
export const kindAndVmid = ({ type = 'lxc', vmid }: OfGuest): string => guestLabel({ type, vmid, name: '' });

export const containerOrVm = ({ type }: OfGuest): string => (type === 'qemu' ? 'VM' : 'container');

export const commonGuestNoun = (all: readonly OfGuest[]): string =>
  all.some(({ type }) => type === 'qemu') ? 'guest' : 'container';

export const startGuestCommand = ({ type, vmid }: OfGuest): CardText =>
  commandText(type === 'qemu' ? 'vm start' : 'ct start', { vmid }, 'bare');

/** Reading the accounts of a VM may take as long as changing them. */
export const callTimeLimit = ({ type }: OfGuest): Pick<NodeCall, 'seconds'> =>
  type === 'qemu' ? { seconds: VM_SECONDS } : {};

/** Says what a change in a guest waits for. A VM may run while its agent is silent. */
export function onceItIsBack(guest: Guest | undefined): string {
  if (guest?.template) return 'once it is deleted';
  return guest?.type === 'qemu' && guest.status === 'running' ? 'once it can be reached' : 'once it runs';
}
