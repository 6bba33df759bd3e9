import type { Card } from '../chat/card.ts';
import { asCode, cardText } from '../text/card-text.ts';
import { countOf } from '../text/format.ts';
import { isProblem } from './accepted.ts';
import type { AlertReader, Incident } from './incident.ts';

export const isError = ({ severity }: Pick<Incident, 'severity'>): boolean =>
  severity === 'error' || severity === 'critical';

/**
 * People take a green tick for "all is well", so a summary has none beside an open error, whatever that is about. Without a
 * cluster, every alert counts that the reader may see.
 */
export async function withoutTickBesideErrors<C extends Card>(
  card: C,
  { alerts, root }: { readonly alerts: AlertReader; readonly root: string },
  cluster: string | undefined,
  concerns: (alert: Incident) => boolean = () => true,
): Promise<C> {
  if (card.tone !== 'good') return card;
  const errors = (await alerts.list({ cluster, states: ['open'] })).filter(isError).filter(concerns);
  let count = 0;
  for (const [name, own] of Map.groupBy(errors, (alert) => alert.cluster)) {
    const [exceptions, { keepOff }] = await Promise.all([alerts.exceptions(name), alerts.orders(name)]);
    count += own.filter((alert) => isProblem(alert, exceptions, keepOff)).length;
  }
  if (count === 0) return card;
  const line = cardText`See ${asCode(`${root}alert list`)} for ${countOf(count, 'open error')}.`;
  return { ...card, tone: 'plain', lines: [...(card.lines ?? []), line] };
}
