import type { CommandOffer, Table } from '../../../src/core/chat/card.ts';
import { GUEST_RULES } from '../../../src/core/site/house-rules.ts';
import { type Breach, type CheckedGuest, canFixBreach } from '../breaches/of-guest.ts';

/** These functions show breaches, to one person or in a channel. */

export const hasBreaches = ({ breaches }: CheckedGuest): boolean => breaches.length > 0;

export const describeBreaches = ({ breaches }: { readonly breaches: readonly { readonly says: string }[] }): string =>
  breaches.map(({ says }) => says).join(', ');

/** The text has no addresses, which not everybody in a channel may see. */
export const publicBreachText = ({ rule, says }: Breach): string =>
  rule === 'address' ? 'its address is not that of its number' : says;

export const checkedGuestName = ({ guest }: CheckedGuest): string => `${guest.vmid} ${guest.name}`;

/** The table has a row for each guest. Nodes come first: a person who can log in there can do everything. */
export const breachTable = (
  broken: readonly CheckedGuest[],
  text: (breach: Breach) => string,
  nodes: readonly (readonly string[])[],
): Table => ({
  columns: [nodes.length > 0 ? 'Node or guest' : 'Guest', 'Problem'],
  rows: [...nodes, ...broken.map((checked) => [checkedGuestName(checked), checked.breaches.map(text).join('; ')])],
});

/** There is one button for each rule that `rules fix` can fix. */
export function ruleFixOffers(broken: readonly CheckedGuest[]): readonly CommandOffer[] {
  const offers: CommandOffer[] = [];
  for (const rule of GUEST_RULES) {
    const guests = broken.filter(({ breaches }) =>
      breaches.some((breach) => breach.rule === rule && canFixBreach(breach)),
    );
    if (guests.length > 0)
      offers.push({ label: `Fix ${rule} (${guests.length})`, command: 'rules fix', options: { rule } });
  }
  return offers;
}
