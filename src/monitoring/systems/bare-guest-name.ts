import type { GuestName } from '../../core/news.ts';

/** Keeps of a guest only what names it, since a listed guest also has its node, status and tags. */
export function bareGuestName({ vmid, name, type }: GuestName): GuestName {
  let guest: GuestName = { vmid };
  if (name) guest = { ...guest, name };
  if (type) guest = { ...guest, type };
  return guest;
}
