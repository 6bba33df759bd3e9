import type { GuestName } from '../../core/alerts/news.ts';
import { vmidAndName } from '../../core/text/parts.ts';
import type { AlertCardContext } from '../subjects/subject.ts';

/** Says for the title of an open failover where its guests are now, which may no longer be where HA started them. */

export type PresentPlaces = Pick<AlertCardContext, 'orders' | 'nodeOfGuest' | 'requests' | 'isRecoveryRefused'>;

export interface PlacedGuest {
  readonly guest: GuestName;
  readonly to?: string;
}

export function nameOrCount(guests: readonly GuestName[]): string {
  if (guests.length > 2) return `${guests.length} guests`;
  return guests.map(vmidAndName).join(' and ');
}

/** Writes `103 nutrition runs on ovh3`. It is empty without guests. */
export function describeOnNodes(placed: readonly PlacedGuest[], singular: string, plural = singular): string[] {
  if (placed.length === 0) return [];
  const nodes = [...new Set(placed.flatMap(({ to }) => to ?? []))];
  const names = nameOrCount(placed.map(({ guest }) => guest));
  return [`${names} ${placed.length === 1 ? singular : plural} on ${nodes.join(nodes.length === 2 ? ' and ' : ', ')}`];
}

/** Sorts the guests that were started elsewhere by what has become of them since. */
export function followStartedGuests(started: readonly PlacedGuest[], failedNode: string, present: PresentPlaces) {
  const { keepOff = [], away = [] } = present.orders ?? {};
  const absent = new Set([...away, ...keepOff.map(({ node }) => node)]);
  const sorted: Record<'unreachable' | 'movedOn' | 'staying', PlacedGuest[]> = {
    unreachable: [],
    movedOn: [],
    staying: [],
  };
  for (const { guest, to } of started) {
    const listedOn = present.nodeOfGuest?.(guest.vmid);
    // The list of guests shows a failover some seconds after HA.
    const node = listedOn === undefined || listedOn === failedNode ? to : listedOn;
    if (node !== undefined && absent.has(node)) sorted.unreachable.push({ guest, to: node });
    else sorted[node === to ? 'staying' : 'movedOn'].push({ guest, to: node });
  }
  return sorted;
}
