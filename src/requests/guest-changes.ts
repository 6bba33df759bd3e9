import type { ChangedGuest } from '../core/changes/change.ts';
import type { Plan } from '../core/plan.ts';

/** What has become of the guests of a plan since it was made, in words. `label` names none that the asker may not see. */
export function guestChanges(before: Plan, now: Plan, label: (guest: ChangedGuest) => string): readonly string[] {
  if (!before.guests || !now.guests) return [];
  const keyOf = ({ cluster, vmid }: ChangedGuest) => `${cluster}/${vmid}`;
  // A guest that the run makes has no past, and the card says which number it gets.
  const existing = (guests: readonly ChangedGuest[]) =>
    new Map(guests.filter(({ isNew }) => !isNew).map((guest) => [keyOf(guest), guest]));
  const [earlier, later] = [existing(before.guests), existing(now.guests)];
  const changed = [...later].flatMap(([key, guest]) => {
    const old = earlier.get(key);
    return old
      ? differences(old, guest).map((what) => `${label(guest)} ${what}`)
      : [`it now also changes ${label(guest)}`];
  });
  const gone = [...earlier].flatMap(([key, guest]) => (later.has(key) ? [] : [`it no longer changes ${label(guest)}`]));
  return [...new Set([...changed, ...gone])];
}

function differences(old: ChangedGuest, now: ChangedGuest): readonly string[] {
  // Both its protection and its identity stand in its configuration.
  if (old.protected !== 'unknown' && now.protected === 'unknown') return ['has settings that cannot be read now'];
  if (old.protected === 'unknown' && now.protected !== 'unknown') return ['has settings that can be read again'];
  if (old.identity !== now.identity || old.type !== now.type)
    return ['is not the guest that was approved: it was made anew under this number, or has another network card'];
  const tags = (guest: ChangedGuest) => guest.tags.join(', ');
  return [
    ...(old.name === now.name ? [] : ['has another name now']),
    ...(old.node === now.node ? [] : ['is on another node now']),
    ...(old.protected === now.protected ? [] : [now.protected ? 'is protected now' : 'is no longer protected']),
    ...(old.pool === now.pool ? [] : ['is in another pool now']),
    ...(tags(old) === tags(now) ? [] : ['has other tags now']),
  ];
}
