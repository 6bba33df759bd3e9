import { alertSince, type Incident } from '../core/incident.ts';
import { isKind } from '../core/news-kinds.ts';
import { severityRank } from '../core/severity.ts';
import { DAY, HOUR, MINUTE, toMs } from '../core/time-units.ts';
import { hasSeverityAtLeast } from './kinds.ts';

/**
 * A link that drops for some minutes every few hours is too slow to count as flapping, and as tiring. Two of its drops
 * a day are posted. Each other one is held back for as long as it looks like those before, and is not critical: nobody can
 * tell yet whether it will last. Times are epoch milliseconds.
 */

export const DROPS_COUNTED_FOR_MS = toMs(DAY);
const POSTED_DROPS = 2;
/** After a longer calm, a drop is news again. */
const LONGEST_CALM_MS = toMs(8 * HOUR);
const LONGEST_DROP_MS = toMs(15 * MINUTE);
const SHORTEST_WAIT_MS = toMs(5 * MINUTE);

/** A node, a guest or a disk that fails again and again is not among these: each time is worth a message. */
export const isAboutLinks = ({ news }: Incident): boolean =>
  news.every(
    ({ kind, phase }) =>
      phase === 'ends' || isKind(kind, 'cluster-blind', 'link-down', 'network-trouble', 'vpn-trouble', 'qdevice-lost'),
  );

function wasShortDrop(incident: Incident): boolean {
  const { resolvedAt = Number.POSITIVE_INFINITY } = incident;
  return resolvedAt - alertSince(incident) <= LONGEST_DROP_MS;
}

/** Notes in a new alert how often its links have dropped before. `resolved` are the cluster's alerts of the last day. */
export function withEarlierDrops(incident: Incident, resolved: readonly Incident[]): Incident {
  const { news, openedAt, flaps } = incident;
  const hasSameLinks = (other: Incident) =>
    news.every((link) => other.news.some((item) => item.incident === link.incident));
  const earlier = resolved.filter((other) => hasSameLinks(other) && wasShortDrop(other));
  const lastAt = Math.max(...earlier.map(({ changedAt }) => changedAt));
  // What comes back within minutes is flapping, which has its own rule.
  if (flaps > 0 || openedAt - lastAt > LONGEST_CALM_MS) return incident;

  const count = earlier.length + 1;
  if (earlier.filter(({ held }) => held === undefined).length < POSTED_DROPS) return { ...incident, drops: { count } };
  const longestMs = Math.max(...earlier.map((other) => (other.resolvedAt ?? other.changedAt) - other.openedAt));
  const severity = earlier
    .map((other) => other.severity)
    .reduce((one, other) => (severityRank(other) > severityRank(one) ? other : one));
  const until = openedAt + Math.max(SHORTEST_WAIT_MS, 2 * longestMs);
  return { ...incident, drops: { count, usual: { until, severity } } };
}

/** Returns the reason not to post a drop, or undefined once it is critical, or longer or worse than those before. */
export function usualDropReason({ drops, severity, resolvedAt }: Incident, now: number): string | undefined {
  if (!drops?.usual || severity === 'critical') return undefined;
  const isUsual = (resolvedAt ?? now) < drops.usual.until && hasSeverityAtLeast(drops.usual.severity, severity);
  return isUsual ? `comes and goes: ${drops.count} drops within a day` : undefined;
}
