import type { AlertReader, Incident } from '../../../src/core/alerts/incident.ts';
import type { KeepOffOrder } from '../../../src/core/alerts/keep-off.ts';
import type { Severity } from '../../../src/core/alerts/news.ts';

/** Reads the open alerts that the asker may see, the worst first, and the orders to keep a node of `clusters` off. */
export async function readOpenAlerts(
  alerts: AlertReader,
  clusters: readonly string[],
  filter: { readonly cluster?: string } = {},
): Promise<{ readonly open: readonly Incident[]; readonly keepOff: readonly KeepOffOrder[] }> {
  const unsorted = await alerts.list({ ...filter, states: ['open'] });
  const orders = await Promise.all(clusters.map((name) => alerts.orders(name)));
  const keepOff = orders.flatMap((ofCluster) => ofCluster.keepOff);
  return { open: worstFirst(unsorted, new Set(keepOff.map(({ alert }) => alert))), keepOff };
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
