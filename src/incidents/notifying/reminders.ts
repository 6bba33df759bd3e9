import { type Incident, withoutAges } from '../../core/alerts/incident.ts';
import { MINUTE, toMs, toSeconds } from '../../core/basics/time-units.ts';
import type { Card, CardText } from '../../core/chat/card.ts';
import { cardText } from '../../core/text/card-text.ts';
import { countOf, formatDuration } from '../../core/text/format.ts';
import { isKeepOffOrder } from '../../core/text/parts.ts';
import { sharedTitle, silentClusters } from '../across-clusters/shared-card.ts';
import { incidentOffers } from '../cards/buttons.ts';
import { incidentCard } from '../cards/card.ts';
import { isAtLeastNow } from '../grouping/points.ts';
import { linkToAlert } from '../news-text.ts';
import type { IncidentMessagesParts } from '../parts.ts';
import { findRequestDoing, type RequestAtWork } from '../requests-at-work.ts';
import type { AlertCardContext } from '../subjects/subject.ts';

const FIRST_DELAY = 15 * MINUTE;
/** The first delay counts from the opening of the alert, and each other from the reminder before. No more follow. */
const REMINDER_DELAYS = [FIRST_DELAY, 45 * MINUTE, 180 * MINUTE];
/** Nobody is reminded of an alert until some place has shown it for this long. */
export const FIRST_REMINDER_MS = toMs(FIRST_DELAY);

/** An open, critical alert is repeated up to three times, unless it is held back, acknowledged or snoozed. */
export function isReminderDue(incident: Incident, now: number): boolean {
  const { state, severity, acknowledged, snoozed, heldFor, remindedAt, openedAt } = incident;
  if (state !== 'open' || severity !== 'critical' || acknowledged || heldFor !== undefined) return false;
  if ((snoozed && snoozed.until > now) || !isAtLeastNow(incident, 'critical')) return false;
  const delay = REMINDER_DELAYS[remindersSent(incident)];
  if (delay === undefined) return false;
  const escalatedAt = newestCriticalEscalation(incident)?.at;
  const waitingSince = Math.max(openedAt, remindedAt ?? 0, snoozed?.until ?? 0, escalatedAt ?? 0);
  return now - waitingSince >= toMs(delay);
}

/** The count begins anew with each critical escalation. */
const remindersSent = (incident: Incident): number =>
  incident.reminders - (newestCriticalEscalation(incident)?.reminders ?? 0);

/**
 * `alerts` are those on its card. A card of several silent clusters has called people twice before its first reminder, and
 * is most likely about the bot's own line, so it gets no second one. The result is negative for a reminder too many.
 */
export function remindersLeft(incident: Incident, alerts: readonly Incident[]): number {
  const allowed = silentClusters(incident, alerts).length > 1 ? 1 : REMINDER_DELAYS.length;
  return allowed - remindersSent(incident);
}

const newestCriticalEscalation = ({ escalations = [] }: Incident) =>
  escalations.findLast(({ severity }) => severity === 'critical');

/** Counts up to the last reminder, from when the alert became critical: a disk may have been a warning for days before. */
function secondsUnanswered({ openedAt, remindedAt = openedAt, escalations = [] }: Incident): number {
  const critical = escalations.findLast(({ severity, at }) => severity === 'critical' && at < remindedAt);
  return toSeconds(remindedAt - (critical?.at ?? openedAt));
}

export interface AskedOffer {
  readonly label: string;
  readonly request: RequestAtWork;
}

/** Finds a button of the alert that one of `requests` has taken up. Its label names nothing that the alert does not. */
export function findAskedOffer(
  { known, offerChecks }: Pick<IncidentMessagesParts, 'known' | 'offerChecks'>,
  incident: Incident,
  scene: AlertCardContext,
  requests: readonly RequestAtWork[],
): AskedOffer | undefined {
  if (requests.length === 0) return undefined;
  // A check may withdraw a button as soon as its request begins, or move the button on to other guests.
  const judge = incident.kind === 'ha-may-not-start' ? undefined : offerChecks?.judgeFor(incident.cluster, incident.id);
  const offers = [judge, undefined].flatMap((one) => incidentOffers(incident, { ...scene, requests: [] }, known, one));
  const asked = offers.flatMap(({ label, ...offer }) => {
    // The form of the button has filled in the empty options, and a request may have left out some of its guests.
    const ways = [offer, ...(offer.parts ?? [])].map((way) => ({
      ...way,
      options: Object.fromEntries(Object.entries(way.options).filter(([, value]) => value !== '')),
    }));
    const doing = ways.flatMap((way) => findRequestDoing(way, requests) ?? []);
    return doing[0] ? { label, request: doing[0], count: doing.length } : [];
  });
  // A recovery of all guests also does the work of one guest's own button, so the button that it covers most is meant.
  return asked.toSorted((a, b) => b.count - a.count)[0];
}

function describeAnswer(asked: AskedOffer | undefined, { nameOf }: AlertCardContext): CardText {
  if (!asked) return 'Nobody has acknowledged it yet.';
  const { id, requester } = asked.request;
  const link = { says: `request ${id}`, to: { request: id } };
  return cardText`${nameOf(requester)} has asked for “${asked.label}”, and waits for a decision on ${link}.`;
}

/** `alerts` are all those on the card of `incident`. */
export function reminderCard(
  incident: Incident,
  alerts: readonly Incident[],
  scene: AlertCardContext,
  asked?: AskedOffer,
): Card {
  const { title: ownTitle, tone, lines = [] } = incidentCard(withoutAges(incident), scene);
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
  // Whoever is woken by this card may go and switch the node on. A lost host's card begins with how it may be started.
  const isLostHost = incident.kind === 'cluster-blind' && Boolean(scene.spareRecoveries?.length);
  const order = (isLostHost ? lines : lines.filter(isKeepOffOrder)).slice(0, 1);
  const left = remindersLeft(incident, alerts);
  const outlook = left > 0 ? `${countOf(left, 'more reminder')} will follow.` : 'This is the last reminder.';
  // On a shared card, an alert that nobody was reminded of may be the last one open.
  const after = incident.remindedAt === undefined ? '' : ` after ${formatDuration(secondsUnanswered(incident))}`;
  return {
    title: `STILL OPEN${after}: ${title}`,
    tone,
    lines: [...order, describeAnswer(asked, scene), outlook, detailsLine],
  };
}
