import { linesAtMost } from '../text/format.ts';
import { isProblem } from './accepted.ts';
import type { AlertReader, Incident } from './incident.ts';
import { withoutAges } from './incident.ts';
import type { Severity } from './news.ts';
import { expectedLine, isNamedByOutcomes } from './outcome-text.ts';

const MAX_EXPECTED = 10;

/**
 * Reads the open alerts that the asker may see, the worst first, and the orders to keep a node of `clusters` off. An
 * alert whose state is accepted is no problem, and gets a line in `expected` instead. `all` also has the alerts that other
 * clusters have raised about twins of these.
 */
export async function readOpenAlerts(
  alerts: AlertReader,
  clusters: readonly string[],
  filter: { readonly cluster?: string | undefined } = {},
) {
  const unsorted = await alerts.list({ ...filter, states: ['open'] });
  const orders = await Promise.all(clusters.map((name) => alerts.orders(name)));
  const keepOff = orders.flatMap((ofCluster) => ofCluster.keepOff);
  const ordering = new Set(keepOff.map(({ alert }) => alert));
  const byCluster = await Promise.all(clusters.map((name) => alerts.exceptions(name)));
  const accepted = unsorted.filter(
    (alert) => !isProblem(alert, byCluster[clusters.indexOf(alert.cluster)] ?? [], keepOff),
  );
  const expected = await Promise.all(
    accepted
      .filter((alert) => !isNamedByOutcomes(alert))
      .map(async (alert) => {
        const { title } = await alerts.card(withoutAges(alert));
        return expectedLine(`${title}${clusters.length > 1 ? `, cluster ${alert.cluster}` : ''} · ${alert.id}`);
      }),
  );
  const open = unsorted.filter((alert) => !accepted.includes(alert));
  const exceptions = byCluster.flatMap((some, index) => some.map((one) => ({ ...one, shownCluster: clusters[index] })));
  const ofTwins = (await alerts.ofTwins(clusters)).filter(({ id }) => !unsorted.some((alert) => alert.id === id));
  const all = worstFirst([...open, ...ofTwins], ordering);
  return { open: worstFirst(open, ordering), all, keepOff, expected: linesAtMost(expected, MAX_EXPECTED), exceptions };
}

export const SEVERITIES_WORST_FIRST: readonly Severity[] = ['critical', 'error', 'warning', 'notice', 'info'];

/**
 * Among problems of one severity, those that keep a node off come first, then those that nobody has taken up, then the
 * newest.
 */
function worstFirst(open: readonly Incident[], keepOffAlerts: ReadonlySet<string>): readonly Incident[] {
  const rank = ({ severity, id, acknowledged, snoozed, heldFor }: Incident): number => {
    const isTakenUp = (acknowledged ?? snoozed ?? heldFor) !== undefined;
    const rankInSeverity = keepOffAlerts.has(id) ? 0 : 1 + Number(isTakenUp);
    return SEVERITIES_WORST_FIRST.indexOf(severity) * 3 + rankInSeverity;
  };
  return open.toSorted((a, b) => rank(a) - rank(b) || b.openedAt - a.openedAt);
}
