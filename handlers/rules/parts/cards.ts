import type { Offer, Table } from '../../../src/core/card.ts';
import { GUEST_RULES } from '../../../src/core/defaults.ts';
import { type Breach, type Checked, canFix } from './breaches.ts';

/** How breaches are shown, to one person or in a channel. */

export const isBroken = ({ breaches }: Checked): boolean => breaches.length > 0;

export const breachText = ({ breaches }: { readonly breaches: readonly { readonly says: string }[] }): string =>
  breaches.map(({ says }) => says).join(', ');

/** Without addresses, which not everybody in a channel may see. */
export const openText = ({ rule, says }: Breach): string =>
  rule === 'address' ? 'its address is not that of its number' : says;

export const guestName = ({ guest }: Checked): string => `${guest.vmid} ${guest.name}`;

/** A line for each breach, nodes first: who can log in there can do everything. */
export const tableOf = (
  broken: readonly Checked[],
  text: (breach: Breach) => string,
  nodes: readonly (readonly string[])[],
): Table => ({
  columns: [nodes.length > 0 ? 'Node or guest' : 'Guest', 'Differs'],
  rows: [...nodes, ...broken.flatMap((each) => each.breaches.map((breach) => [guestName(each), text(breach)]))],
});

/** One for each rule that a plan can mend. */
export function offersFor(broken: readonly Checked[]): readonly Offer[] {
  return GUEST_RULES.flatMap((rule) => {
    const guests = broken.filter(({ breaches }) => breaches.some((each) => each.rule === rule && canFix(each)));
    return guests.length > 0
      ? [{ label: `Fix ${rule} (${guests.length})`, command: 'rules fix', options: { rule } }]
      : [];
  });
}
