import { type Incident, withoutAges } from '../../core/alerts/incident.ts';
import type { Card } from '../../core/chat/card.ts';
import { cardText } from '../../core/text/card-text.ts';
import { countOf, formatDuration } from '../../core/text/format.ts';
import { sharedTitle } from '../across-clusters/shared-card.ts';
import { incidentCard } from '../cards/card.ts';
import { linkToAlert } from '../news-text.ts';
import type { AlertCardContext } from '../subjects/subject.ts';
import { remindersLeft, secondsUnanswered } from './reminders.ts';

/** `alerts` are all those on the card of `incident`. */
export function reminderCard(incident: Incident, alerts: readonly Incident[], scene: AlertCardContext): Card {
  const { title: ownTitle, tone } = incidentCard(withoutAges(incident), scene);
  const title = sharedTitle(ownTitle, incident, alerts);
  const detailsLine = cardText`Details: ${linkToAlert(incident.id)}`;
  if (incident.state === 'resolved') {
    if (tone === 'warning')
      return { title, tone, lines: ['The problem has ended, but something is left to do', detailsLine] };
    return { title, tone, lines: [detailsLine] };
  }
  if (incident.acknowledged) {
    return { title, tone, lines: [`Acknowledged by ${scene.nameOf(incident.acknowledged.by)}`, detailsLine] };
  }
  const left = remindersLeft(incident, alerts);
  const outlook = left > 0 ? `${countOf(left, 'more reminder')} will follow.` : 'This is the last reminder.';
  // On a shared card, an alert that nobody was reminded of may be the last one open.
  const after = incident.remindedAt === undefined ? '' : ` after ${formatDuration(secondsUnanswered(incident))}`;
  return {
    title: `STILL OPEN${after}: ${title}`,
    tone,
    lines: ['Nobody has acknowledged it yet.', outlook, detailsLine],
  };
}
