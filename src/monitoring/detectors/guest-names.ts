import type { CardText } from '../../core/card.ts';
import type { GuestName } from '../../core/news.ts';
import { guestsPart, vmidAndName } from '../../core/text/parts.ts';

/** Writes `103 nutrition, 110 metabase and 3 more`. */
export function listVmidsAndNames(guests: readonly Pick<GuestName, 'vmid' | 'name'>[], limit = 8): string {
  return listFirstNames(guests.map(vmidAndName), limit);
}

/** Joins the first `limit` names with commas, and counts the rest. */
export function listFirstNames(names: readonly string[], limit: number): string {
  const rest = names.length - limit;
  // "and 1 more" is hardly shorter than the name itself.
  if (rest <= 1) return names.join(', ');
  return `${names.slice(0, limit).join(', ')} and ${rest} more`;
}

/** This is {@link listVmidsAndNames} as a part of a text. */
export const guestList = (guests: readonly GuestName[], limit?: number): CardText => [
  guestsPart(guests, listVmidsAndNames(guests, limit)),
];

/** Lists replication jobs, whose ids begin with the vmid of their guest. */
export function jobList(ids: readonly string[], limit = ids.length): CardText {
  const guests = ids.map((id) => ({ vmid: Number.parseInt(id, 10) }));
  return [guestsPart(guests, listFirstNames(ids, limit))];
}
