import { worded } from '../../core/alerts/advice.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import type { News } from '../../core/alerts/news.ts';
import { kindHasTrait } from '../../core/alerts/news-kinds.ts';
import type { CardText } from '../../core/chat/card.ts';
import { cardText } from '../../core/text/card-text.ts';
import { guestPart, guestsPart, joinText, vmidsIn } from '../../core/text/parts.ts';

/** An outage is reported again for each guest and job. Its thread has one reply for each subject, which is edited. */

type Reported = Omit<News, 'title' | 'lines' | 'advice'>;

const isWaitingJob = ({ kind, guest }: Reported): boolean =>
  kind === 'replication-followup-of-failover' && guest !== undefined;

/** News with the same subject share a reply. It is undefined for those that have one of their own. */
export function subjectInOutage(news: Reported): readonly unknown[] | undefined {
  const { kind, incident, facts, startedAt = null } = news;
  if (isWaitingJob(news)) return [kind, incident];
  if (!kindHasTrait(kind, 'nodeAway') || !facts) return undefined;
  if (facts.state === undefined) return facts.recovered && [incident, 'recovered', startedAt];
  return facts.state === 'fenced' || facts.recovered ? [incident, kind, facts.state, startedAt] : undefined;
}

/** Splits a report of an outage into the state of its node, and the guests that people have started elsewhere. */
export function splitOffRecovery(news: News): readonly News[] {
  const recovered = news.facts?.recovered ?? [];
  if (!kindHasTrait(news.kind, 'nodeAway') || recovered.length === 0) return [news];
  const isOfRecovery = (line: CardText) => recovered.some(({ vmid }) => vmidsIn(line).includes(vmid));
  const ofRecovery = news.lines.filter(isOfRecovery);
  if (ofRecovery.length === 0) return [news];
  const ofNode = news.lines.filter((line) => !ofRecovery.includes(line));
  const fate = recovered.every(({ isRestored }) => isRestored) ? 'restored' : 'moved';
  const recovery = worded(`Guests of ${news.node ?? 'the node'} were ${fate}`, ofRecovery);
  return [
    { ...news, ...worded(news.title, ofNode, news.advice) },
    { ...news, ...recovery, severity: 'notice', facts: { recovered } },
  ];
}

/** The reply about one waiting job names all that wait. `incident` holds only what its readers may see. */
export function withOtherWaitingJobs(incident: Incident, news: News): News {
  if (!isWaitingJob(news)) return news;
  const waiting = [...incident.news, news].filter((other) => isWaitingJob(other) && other.incident === news.incident);
  const byVmid = new Map(waiting.flatMap(({ guest }) => (guest ? [[guest.vmid, guest] as const] : [])));
  const guests = [...byVmid.values()].sort((a, b) => a.vmid - b.vmid);
  if (guests.length < 2) return news;
  const title = cardText`Replication of ${guestsPart(guests, `${guests.length} guests`)} waits for ${news.to ?? 'its target'}`;
  const names = guests.map((guest) => guestPart(guest));
  return { ...news, ...worded(title, [joinText(names, ', ')]) };
}

/**
 * Proxmox reverses the job of each guest that leaves a failed node. What matters about that is in the reply about the
 * lost changes, and a job that then fails is reported as failing.
 */
export const isReversalInOutage = ({ kind, phase, facts }: News): boolean =>
  kind === 'replication-direction-switched' &&
  facts?.cause === 'failover' &&
  (phase === 'goes-on' || facts.isDisabled === true);
