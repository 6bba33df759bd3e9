import type { ChangedGuest } from '../../core/changes/change.ts';
import type { Plan } from '../../core/plans/plan.ts';
import { hasSameIdentity } from '../../core/pve/guest-identity.ts';

/** Describes how the guests differ between two plans. `label` must not name a guest that the requester may not see. */
export function describeGuestChanges(
  before: Plan,
  now: Plan,
  label: (guest: ChangedGuest) => string,
): readonly string[] {
  if (!before.guests || !now.guests) return [];
  const earlier = existingByKey(before.guests);
  const later = existingByKey(now.guests);
  const lines: string[] = [];
  for (const [key, guest] of later) {
    const old = earlier.get(key);
    if (old) lines.push(...differences(old, guest).map((difference) => `${label(guest)} ${difference}`));
    else lines.push(`the plan now also changes ${label(guest)}`);
  }
  for (const [key, guest] of earlier) if (!later.has(key)) lines.push(`the plan no longer changes ${label(guest)}`);
  return [...new Set(lines)];
}

/** Whether Proxmox's identities show that a number of the plan has passed to another guest. */
export function hasAnotherGuest(before: Plan, now: Plan): boolean {
  const earlier = existingByKey(before.guests ?? []);
  return [...existingByKey(now.guests ?? [])].some(
    ([key, guest]) => hasSameIdentity(earlier.get(key), guest) === false,
  );
}

/** A guest that the run makes is left out: it has no past, and the card says which number it gets. */
function existingByKey(guests: readonly ChangedGuest[]): ReadonlyMap<string, ChangedGuest> {
  const existing = guests.filter(({ isNew }) => !isNew);
  return new Map(existing.map((guest) => [`${guest.cluster}/${guest.vmid}`, guest]));
}

function differences(old: ChangedGuest, now: ChangedGuest): readonly string[] {
  if (hasSameIdentity(old, now) === false)
    return ['is not the guest that was approved: it was made anew under this number'];
  // Protection is unknown when the guest's configuration cannot be read. Its identity is then unknown too.
  if (old.protected !== 'unknown' && now.protected === 'unknown') return ['has settings that cannot be read now'];
  if (old.protected === 'unknown' && now.protected !== 'unknown') return ['has settings that can be read again'];
  if (old.identity !== now.identity || old.type !== now.type)
    return ['is not the guest that was approved: it was made anew under this number, or has another network card'];
  const found: string[] = [];
  if (old.name !== now.name) found.push('has another name now');
  if (old.node !== now.node) found.push('is on another node now');
  if (old.protected !== now.protected) found.push(now.protected ? 'is protected now' : 'is no longer protected');
  if (old.pool !== now.pool) found.push('is in another pool now');
  if (old.tags.join(', ') !== now.tags.join(', ')) found.push('has other tags now');
  return found;
}
