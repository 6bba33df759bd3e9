import type { Card } from '../core/card.ts';
import type { Escalation, Incident } from '../core/incident.ts';
import { sentence } from '../core/text/format.ts';
import { said, wordsOf } from '../core/text/said.ts';
import { type CardScene, incidentCard } from './card.ts';
import { gravest, openMembers } from './group.ts';

/** The message that tells of a change of an open alert. Its title is what a phone shows. */

/** A step that saves data says so in capitals, and stands before the title: `keep ovh2 OFF`, `disable 103-0 NOW`. */
const ORDER = /\b(OFF|NOW)\b/;

const WORDS: Readonly<Record<Escalation['why'], string>> = { new: 'NEW', worse: 'WORSE', asks: 'CHANGED' };

/** Whether what it tells of is still so. */
export function stillHolds(incident: Incident, { members }: Escalation): boolean {
  return incident.state === 'open' && openMembers(incident).some((news) => members.includes(news.incident));
}

/** It says what is true now, and not what was true when it was posted: an old order must not stand in the channel. */
export function escalationCard(incident: Incident, escalation: Escalation, scene: CardScene): Card {
  const part = partOf(incident, escalation);
  const { title, tone, lines = [], table, code, footer } = incidentCard(part, scene);
  const details = said`Details: ${{ says: `alert ${incident.id}`, to: { alert: incident.id } }}`;
  if (!stillHolds(incident, escalation)) return { title, tone, lines: [details] };
  const step = lines.map(wordsOf).find((line) => line.startsWith('Next: '));
  const order = step?.slice('Next: '.length).replace(/\.( .*)?$/, '');
  const isOrder = escalation.why === 'asks' && order !== undefined && ORDER.test(order);
  return {
    title: isOrder ? `${sentence(order)}. ${title}` : `${WORDS[escalation.why]}: ${title}`,
    tone,
    lines: [...(part === incident ? [] : jobLine(part)), ...lines, details],
    ...(table ? { table } : {}),
    ...(code ? { code } : {}),
    ...(footer ? { footer } : {}),
  };
}

/** Once a later message says it all, this one only leads to the card. */
export function outdatedCard(incident: Incident, { why, title }: Escalation): Card {
  const alert = { says: `alert ${incident.id}`, to: { alert: incident.id } };
  return { title: `${WORDS[why]}: ${title}`, tone: 'plain', lines: [said`It has changed since: ${alert}`] };
}

/** The alert as if it had only those members. */
function partOf(incident: Incident, { members }: Escalation): Incident {
  const news = incident.news.filter((one) => members.includes(one.incident));
  const [first] = news;
  // The first member of a storm is one of many. Of any other alert it is the trouble itself, and the rest follows from it.
  const isOneOfMany = openMembers(incident).some(
    (one) => !members.includes(one.incident) && one.kind === incident.kind,
  );
  if (!first || (members.includes(incident.key) && !isOneOfMany)) return incident;
  const state = openMembers({ news }).length > 0 ? incident.state : 'resolved';
  return { ...incident, ...gravest(news, first), state, news };
}

/** The jobs of a storm may all have the same title. The card of several has a table that names them. */
function jobLine(part: Incident): string[] {
  const [only, ...others] = openMembers(part);
  return only?.jobId && others.length === 0 && !only.text.includes(only.jobId) ? [`Job: ${only.jobId}`] : [];
}
