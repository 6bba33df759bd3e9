import type { News } from '../../../src/core/alerts/news.ts';
import { exceeds, type Severity } from '../../../src/core/alerts/severity.ts';

/** By the key of a trouble, the highest severity that it had. Channels and pagers choose their alerts by that. */
export type Severities = Readonly<Record<string, Severity>>;

type Alert = { readonly news: readonly Pick<News, 'incident' | 'severity'>[] };

/** Which troubles share an alert depends on the order of the answers, so each counts under its own key. */
export function severitiesOf(alerts: readonly Alert[]): Severities {
  const news = alerts.flatMap((alert) => alert.news).sort((a, b) => a.incident.localeCompare(b.incident, 'en'));
  const highest: Record<string, Severity> = {};
  for (const { incident: key, severity } of news)
    if (!exceeds(highest[key] ?? 'info', severity)) highest[key] = severity;
  return highest;
}

export function compareSeverities(before: Severities, now: Severities) {
  return Object.entries(before).flatMap(([key, was]) => {
    const is = now[key];
    if (is === undefined) return { what: `does not raise ${key}`, detail: was };
    return exceeds(was, is) ? { what: `lowers ${key} to ${is}`, detail: `before ${was}` } : [];
  });
}
