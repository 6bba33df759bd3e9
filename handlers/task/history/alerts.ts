import { alertSince, type Incident } from '../../../src/core/alerts/incident.ts';
import { guestsWithProblem } from '../../../src/core/alerts/members.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';

/**
 * Returns an alert as it was when it first named this guest, with that time in epoch milliseconds. Its present title
 * would date its end back to its beginning, or name only other guests.
 */
export function alertAsItBegan(alert: Incident, vmid: number) {
  const index = alert.news.findIndex((news) => guestsWithProblem(news).some((guest) => guest.vmid === vmid));
  const first = alert.news[index];
  if (!first) return undefined;
  const { resolvedAt: _, ...rest } = alert;
  const then: Incident = { ...rest, state: 'open', kind: first.kind, news: alert.news.slice(0, index + 1) };
  const joinedAt = index > 0 ? first.at : undefined;
  return { alert: then, at: joinedAt === undefined ? alertSince(then) : toMs(joinedAt) };
}
