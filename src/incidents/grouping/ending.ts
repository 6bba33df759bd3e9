import type { Incident } from '../../core/alerts/incident.ts';
import { newestPerMember } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { titleOf } from '../news-text.ts';

/** An alert is resolved only when the thing is seen working again. At any other end, its card turns grey. */

/**
 * `unseen` is an end without proof, and `closed` one that no detector has reported. `lapsed` is the end of a one-off event,
 * such as a mail, whose card closes after a day.
 */
export type IncidentEnding = 'resolved' | 'unseen' | 'closed' | 'lapsed';

/** Returns undefined while the incident is open. */
export function incidentEnding({ state, news }: Pick<Incident, 'state' | 'news'>): IncidentEnding | undefined {
  if (state === 'open') return undefined;
  // Details that arrive after a problem has ended do not change how it ended.
  const isLate = ({ phase, incident }: News, index: number) =>
    phase === 'goes-on' &&
    news.findLast((one, n) => n < index && one.incident === incident && ['opens', 'ends'].includes(one.phase))
      ?.phase === 'ends';
  const members = newestPerMember(news.filter((one, index) => !isLate(one, index)));
  if (members.some(({ facts }) => facts?.closedFor)) return 'closed';
  if (members.some(({ unseen }) => unseen)) return 'unseen';
  return members.some(({ phase }) => phase !== 'ends') ? 'lapsed' : 'resolved';
}

export function hasEndedWithoutProof(incident: Pick<Incident, 'state' | 'news'>): boolean {
  const ending = incidentEnding(incident);
  return ending !== undefined && ending !== 'resolved';
}

export const ENDING_LABELS: Readonly<Record<IncidentEnding, string>> = {
  resolved: 'Resolved',
  unseen: 'No longer seen',
  closed: 'Closed',
  lapsed: 'Closed after a day',
};

export function newsHeadline(news: Pick<News, 'title' | 'unseen' | 'facts'>): string {
  const title = titleOf(news);
  return news.unseen ? `${ENDING_LABELS[news.facts?.closedFor ? 'closed' : 'unseen']}: ${title}` : title;
}
