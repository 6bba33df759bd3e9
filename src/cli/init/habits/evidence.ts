import type { GuestDetail } from '../../../core/cluster/cluster.ts';
import { countOf } from '../../../core/text/format.ts';
import { naturalOrder } from '../../../core/text/order.ts';

export interface CountedValue {
  readonly value: string;
  readonly count: number;
}

/** The commonest comes first. Ties go to `favourite`, then by name, so that a site always gets the same proposal. */
export function rankByCount(values: readonly (string | undefined)[], favourite?: string): readonly CountedValue[] {
  const known = values.filter((value) => value !== undefined);
  const bonus = ({ value }: CountedValue) => Number(value === favourite);
  return [...Map.groupBy(known, (value) => value)]
    .map(([value, { length }]) => ({ value, count: length }))
    .sort((a, b) => b.count - a.count || bonus(b) - bonus(a) || naturalOrder(a.value, b.value));
}

/** The text reads `4 of 5 containers`. */
export function shareOfGuests(count: number, among: readonly GuestDetail[]): string {
  const hasOnly = (wanted: GuestDetail['type']) => among.every(({ type }) => type === wanted);
  const noun = (hasOnly('lxc') && 'container') || (hasOnly('qemu') && 'VM') || 'guest';
  return `${count} of ${countOf(among.length, noun)}`;
}

/** Splits `ovh3, ovh1` and `ovh3 ovh1`. The word `none` is the empty list. */
export function splitTypedList(text: string | undefined): readonly string[] {
  const items = (text ?? '').split(/[\s,;[\]]+/).filter(Boolean);
  return items.length === 1 && /^(none|no|off)$/i.test(items.join()) ? [] : items;
}
