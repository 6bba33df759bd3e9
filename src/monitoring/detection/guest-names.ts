import type { GuestName } from '../../core/alerts/news.ts';
import type { CardText } from '../../core/chat/card.ts';
import { listFirstNames } from '../../core/text/format.ts';
import { guestsPart, vmidAndName } from '../../core/text/parts.ts';

/** Writes `103 nutrition, 110 metabase and 3 more`. */
export function listVmidsAndNames(guests: readonly Pick<GuestName, 'vmid' | 'name'>[], limit = 8): string {
  return listFirstNames(guests.map(vmidAndName), limit);
}

export const guestList = (guests: readonly GuestName[], limit?: number): CardText => [
  guestsPart(guests, listVmidsAndNames(guests, limit)),
];

/** Lists replication jobs, whose ids begin with the vmid of their guest. */
export function jobList(ids: readonly string[], limit = ids.length): CardText {
  const guests = ids.map((id) => ({ vmid: Number.parseInt(id, 10) }));
  return [guestsPart(guests, listFirstNames(ids, limit))];
}
