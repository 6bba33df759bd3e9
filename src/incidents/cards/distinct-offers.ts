import type { CommandOffer } from '../../core/chat/card.ts';
import { canonicalJson } from '../../core/plans/plan.ts';

/** Drops repeated buttons. Those that read the same but act on different things say how they differ: `Retry 103 (nas)`. */
export function distinctOffers(offers: readonly CommandOffer[]): readonly CommandOffer[] {
  const byAction = new Map(offers.map((offer) => [canonicalJson([offer.command, offer.options]), offer]));
  return [...Map.groupBy(byAction.values(), ({ label }) => label).values()].flatMap((alike) =>
    alike.map((offer) => {
      const own = Object.entries(offer.options)
        .filter(([name, value]) => alike.some(({ options }) => options[name] !== value))
        .map(([, value]) => value);
      return own.length === 0 ? offer : { ...offer, label: `${offer.label} (${own.join(', ')})` };
    }),
  );
}
