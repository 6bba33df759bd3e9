import type { GuestType, Volume } from '../cluster/guests.ts';

/** Enough to address a guest in the API, and to name it on a card. */
export interface GuestRef {
  readonly node: string;
  readonly type: GuestType;
  readonly vmid: number;
  readonly name: string;
}

/** Names a guest as cards do: `CT 103 robotoff` or `VM 200 win`. */
export function guestLabel(guest: Pick<GuestRef, 'type' | 'vmid' | 'name'>): string {
  const kind = guest.type === 'lxc' ? 'CT' : 'VM';
  return `${kind} ${guest.vmid} ${guest.name}`.trim();
}

/** Returns `mp0`, or `mp0 in snapshot v1`. */
export const volumeLabel = ({ key, snapshot }: Pick<Volume, 'key' | 'snapshot'>): string =>
  snapshot === undefined ? key : `${key} in snapshot ${snapshot}`;
