import { adviceOf } from '../../core/alerts/advice.ts';
import { type Escalation, type Incident, withoutAges } from '../../core/alerts/incident.ts';
import { openMembers } from '../../core/alerts/members.ts';
import type { Card, CardText } from '../../core/chat/card.ts';
import { cardText } from '../../core/text/card-text.ts';
import { capitalize } from '../../core/text/format.ts';
import { isKeepOffOrder } from '../../core/text/parts.ts';
import { sharedTitle, withAllAlerts } from '../across-clusters/shared-card.ts';
import { mayHaveSharedCause } from '../across-clusters/shared-causes.ts';
import { worstKindAndSeverity } from '../grouping/grouping.ts';
import { linkToAlert } from '../news-text.ts';
import type { AlertCardContext } from '../subjects/subject.ts';
import { incidentCard } from './card.ts';

/** An escalation is a new message about a change of an open alert. Its title is what a phone shows. */

const TITLE_PREFIXES = { new: 'NEW', worse: 'WORSE', asks: 'CHANGED', stays: 'STILL OPEN' } as const;

/** Whether one of the problems that the escalation reported is still open. */
export function isEscalationCurrent(incident: Incident, { members }: Escalation): boolean {
  return incident.state === 'open' && openMembers(incident).some((news) => members.includes(news.incident));
}

/** The card says what is true now, and not what was true when it was posted: an old order must not stay in the channel. */
export function escalationCard(
  incident: Incident,
  escalation: Escalation,
  scene: AlertCardContext,
  alerts: readonly Incident[] = [incident],
): Card {
  const narrowed = narrowToEscalation(incident, escalation);
  const shown = escalation.why === 'stays' ? withoutAges(narrowed) : narrowed;
  const { title, tone, lines = [], table, code, footer } = incidentCard(shown, scene);
  const detailsLine = cardText`Details: ${linkToAlert(incident.id)}`;
  if (!isEscalationCurrent(incident, escalation)) {
    const whole = alerts.every(({ state }) => state === 'resolved') ? sharedTitle(title, incident, alerts) : title;
    return { title: whole, tone, lines: [detailsLine] };
  }

  const urgentLine = escalation.why === 'asks' ? lines.find((line) => adviceOf(line)?.urgent) : undefined;
  const { id, urgent, isOnlyUrgent } = (urgentLine && adviceOf(urgentLine)) || {};
  const isInTitle = (line: CardText) =>
    line === urgentLine ? isOnlyUrgent : id === 'keep-off' && line === lines[0] && isKeepOffOrder(line);
  const body = lines.filter((line) => !isInTitle(line));
  const prefix = urgent ? `${capitalize(urgent)}.` : `${TITLE_PREFIXES[escalation.why]}:`;
  const job = narrowed === incident ? [] : jobLines(narrowed);
  const card = { title: `${prefix} ${title}`, tone, lines: [...job, ...body, detailsLine], table, code, footer };
  if (!openMembers(narrowed).some(mayHaveSharedCause)) return card;
  return withAllAlerts(card, narrowed, alerts, `${prefix} `);
}

/** Once a later escalation says it all, an earlier one only links to the alert. */
export function outdatedEscalationCard(incident: Incident, { why, title }: Escalation): Card {
  const lines = [cardText`The alert has changed since: ${linkToAlert(incident.id)}`];
  return { title: `${TITLE_PREFIXES[why]}: ${title}`, tone: 'plain', lines };
}

export function narrowToEscalation(incident: Incident, { members }: Escalation): Incident {
  const news = incident.news.filter((item) => members.includes(item.incident));
  const [first] = news;
  // The first member of a storm is one of many. In any other alert it is the problem itself, and the rest follows from it.
  const isOneOfMany = openMembers(incident).some(
    (member) => !members.includes(member.incident) && member.kind === incident.kind,
  );
  if (!first || (members.includes(incident.key) && !isOneOfMany)) return incident;
  const state = openMembers({ news }).length > 0 ? incident.state : 'resolved';
  return { ...incident, ...worstKindAndSeverity(news, first), state, news };
}

/** The jobs of a storm may all have the same title, so a single one is named. A card of several names them in its table. */
function jobLines(incident: Incident): string[] {
  const [member, ...others] = openMembers(incident);
  if (!member?.jobId || others.length > 0) return [];
  return [`Job: ${member.jobId}`];
}

export const supersedes = (later: Escalation, earlier: Escalation): boolean =>
  later.number > earlier.number && earlier.members.every((member) => later.members.includes(member));
