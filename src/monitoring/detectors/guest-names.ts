import type { GuestName } from '../../core/news.ts';

/** Writes `103 nutrition`, or only `103` where the name is not known. */
export function vmidAndName({ vmid, name }: Pick<GuestName, 'vmid' | 'name'>): string {
  // A backup calls a guest `VM 103` where its log does not say the name.
  if (!name || name === `VM ${vmid}`) return String(vmid);
  return `${vmid} ${name}`;
}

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
