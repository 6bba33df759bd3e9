import { adviceOf } from '../../core/alerts/advice.ts';
import { ACKNOWLEDGE_LABEL, alertSince, type Incident, withoutAge } from '../../core/alerts/incident.ts';
import { applyOrdersToCard, applyOrdersToNews, type NodeOrders } from '../../core/alerts/keep-off.ts';
import type { News, Severity } from '../../core/alerts/news.ts';
import { hasTrait, isKind } from '../../core/alerts/news-kinds.ts';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import type { Card, CardText, CommandOffer, Table, Tone } from '../../core/chat/card.ts';
import type { BackupClaim } from '../../core/chat/claims.ts';
import { cardEndTime, cardText, cardTextAsString, cardTextParts, cardTimeNear } from '../../core/text/card-text.ts';
import { formatDayNear, isSameDay } from '../../core/text/format.ts';
import { isQuote, quoted, vmidAndName, vmidsIn } from '../../core/text/parts.ts';
import { stated } from '../../core/text/stated.ts';
import type { JudgeOffer } from '../../messages/offer-checks.ts';
import { listVmidsAndNames } from '../../monitoring/detectors/guest-names.ts';
import { failedJobLines, withoutBackedUpGuests } from '../backups/failed-backups.ts';
import { copiesOfAlert } from '../failover/alert-copies.ts';
import {
  failoverCard,
  failoversOf,
  recoveredGuestsOf,
  unmanagedDowntimeLines,
  unmanagedGuests,
} from '../failover/card.ts';
import {
  describeEndedOutage,
  describeLostChanges,
  observedCopyLines,
  workLeftOfAlert,
} from '../failover/lost-changes.ts';
import { nodeSiteLines } from '../failover/node-sites.ts';
import { failoverPicture } from '../failover/picture.ts';
import { recoveredGuestsCard } from '../failover/recovered-card.ts';
import { ENDING_LABELS, hasEndedWithoutProof, incidentEnding, newsHeadline } from '../grouping/ending.ts';
import { newestPerMember, openMembers } from '../grouping/grouping.ts';
import { isSystemNews } from '../grouping/system-groups.ts';
import { guestsWithProblem, isFailedBackup, nodeOfAlertKey } from '../kinds.ts';
import { isAboutLinks, isFlapping, returnedProblem } from '../muting/mutes.ts';
import { bodyOf, nodesOfNews, shellBlock, titleOf } from './card-text.ts';
import { lostChangesOffers, moveHomeOffers, offersFromDetectors, offersToFix } from './fix-offers.ts';
import { groupCard } from './group-card.ts';
import { systemOffers, systemsCard } from './systems-card.ts';
import { ordersFromOtherAlerts } from './thread-lines.ts';

/** An incident has one card, whatever state it is in. This file builds that card and its buttons. */

export interface AlertCardContext {
  readonly zone: string;
  readonly nameOf: (person: string) => string;
  readonly now: number;
  /** These nodes must stay off, whatever this card would advise. */
  readonly orders?: NodeOrders;
  /** Returns the time of a guest's last successful backup in epoch seconds, or undefined if that is unknown. */
  readonly lastBackupAt?: (vmid: number) => number | undefined;
  readonly nodeOfGuest?: (vmid: number) => string | undefined;
  /** Returns the buttons that the site's config gives these open problems. */
  readonly siteOffers?: (open: readonly News[]) => readonly CommandOffer[];
}

/** A table names this many guests and counts the rest. */
const MAX_GUEST_ROWS = 40;
const MAX_EARLIER_HEADLINES = 5;

export function incidentCard(stored: Incident, scene: AlertCardContext): Card {
  const incident = stored.state === 'open' ? withAgesAsTimes(stored, scene) : stored;
  const orders = ordersFromOtherAlerts(incident, scene.orders);
  if (incident.state === 'resolved' || orders.keepOff.length === 0) return cardWithoutOrders(incident, scene);
  const news = incident.news.map((item) => applyOrdersToNews(item, orders));
  const card = cardWithoutOrders({ ...incident, news }, scene);
  return applyOrdersToCard({ ...card, nodes: nodesOfNews(openMembers(incident)) }, orders);
}

/** An age in a title is for the notification. A minute later it would be too small, so the card gives the time instead. */
function withAgesAsTimes(incident: Incident, { now, zone }: AlertCardContext): Incident {
  const current = new Set(openMembers(incident));
  const news = incident.news.map((item) => {
    const writtenAt = item.at === undefined ? incident.changedAt : toMs(item.at);
    if (!current.has(item) || now - writtenAt < toMs(MINUTE)) return item;
    if (item.startedAt === undefined) return withoutAge(item);
    const says = `, since ${formatDayNear(toMs(item.startedAt), now, zone)}`;
    const title = cardTextParts(item.title).map((part) =>
      typeof part !== 'string' && 'isAge' in part ? { ...part, says } : part,
    );
    return { ...item, title };
  });
  return { ...incident, news };
}

function cardWithoutOrders(incident: Incident, scene: AlertCardContext): Card {
  const hasWorkLeft =
    incident.state === 'resolved' &&
    nodeOfAlertKey(incident.key) !== undefined &&
    workLeftOfAlert(incident) !== undefined;
  const back = returnedProblem(incident);
  if (back && !hasWorkLeft) {
    const lines = [
      'This problem comes and goes, and is posted again if it lasts or gets worse. {root}alert list shows it.',
    ];
    return { title: `AGAIN: ${titleOf(withoutAge(back))}`, tone: TONES[incident.severity], lines };
  }
  const { lines = [], details = [], ...body } = cardBody(incident, scene);
  const nextStepIndex = lines.findIndex(adviceOf);
  const meaningEnd = nextStepIndex < 0 ? lines.length : nextStepIndex;
  return {
    ...body,
    tone: hasWorkLeft ? 'warning' : incidentTone(incident),
    lines: uniqueLines([
      ...lines.slice(0, meaningEnd),
      ...nodeSiteLines(incident),
      ...(incident.state === 'open' ? failedJobLines(openMembers(incident)) : []),
      ...lastBackupLines(incident, scene),
      ...lines.slice(meaningEnd),
      ...stateLines(incident, scene),
    ]),
    details: details.length > 0 ? uniqueLines(details) : undefined,
    footer: footerText(incident, scene),
  };
}

const uniqueLines = (lines: readonly CardText[]): readonly CardText[] => [
  ...new Map(lines.map((line) => [cardTextAsString(line), line])).values(),
];

const TONES: Readonly<Record<Severity, Tone>> = {
  info: 'plain',
  notice: 'plain',
  warning: 'warning',
  error: 'bad',
  critical: 'bad',
};

export function incidentTone(incident: Pick<Incident, 'state' | 'severity' | 'news'>): Tone {
  if (incident.state === 'open') return TONES[incident.severity];
  return hasEndedWithoutProof(incident) ? 'plain' : 'good';
}

type Body = Pick<Card, 'title' | 'lines' | 'table' | 'code' | 'details' | 'picture'>;

function cardBody(incident: Incident, scene: AlertCardContext): Body {
  const { zone } = scene;
  if (failoversOf(incident).length > 0) {
    return { ...failoverCard(incident, zone, scene), picture: failoverPicture(incident, zone) };
  }
  if (recoveredGuestsOf(incident).length > 0) {
    return { ...recoveredGuestsCard(incident, zone, scene.orders), picture: failoverPicture(incident, zone) };
  }

  const members = withoutBackedUpGuests(mainMembers(incident), incident.news);
  if (members.length > 1)
    return members.some(isSystemNews)
      ? systemsCard(members)
      : groupCard(
          incident,
          members.map((news) => withSubject(news, incident)),
        );

  const news = members[0] ?? incident.news[0];
  if (!news) throw new Error(`alert ${incident.id} has no news`);
  const node = nodeOfAlertKey(incident.key);
  if (node && copiesOfAlert(incident).length > 0) return bodyWithLostChanges(incident, node, news, scene);
  if (incident.state === 'resolved') return resolvedBody(incident, news, scene);
  return openBody(incident, withAdviceOfOutage(incident, news), scene);
}

/** An end need not repeat what it is about, and its row would then show the key of the alert. */
function withSubject(news: News, incident: Incident): News {
  if (news.phase !== 'ends') return news;
  const problem = incident.news.findLast((item) => item.incident === news.incident && item.phase !== 'ends');
  const { storage, pool, datastore, work, jobName } = problem?.facts ?? {};
  return { ...news, facts: { storage, pool, datastore, work, jobName, ...news.facts } };
}

/** Proxmox's notice of a fencing has no advice, and must not take the order to keep the node off from its card. */
function withAdviceOfOutage(incident: Incident, news: News): News {
  if (news.advice || !isKind(news.kind, 'node-fencing-started', 'node-fenced')) return news;
  return { ...news, advice: incident.news.findLast(({ kind }) => hasTrait(kind, 'nodeAway'))?.advice };
}

/** A node may hold lost changes although no failover was seen. Their state then decides the next step. */
function bodyWithLostChanges(incident: Incident, node: string, news: News, scene: AlertCardContext): Body {
  const isOpen = incident.state === 'open';
  const body = (isOpen ? openBody : resolvedBody)(incident, { ...news, advice: undefined }, scene);
  const workLeft = isOpen ? undefined : workLeftOfAlert(incident);
  const { lines, details } = describeLostChanges(incident, scene.zone, scene.orders);
  return {
    ...body,
    title: workLeft ? `${describeEndedOutage(incident, node)}, ${workLeft}` : body.title,
    lines: [...(body.lines ?? []), ...lines],
    details: [...details, ...(body.details ?? [])],
  };
}

/** A replication that waits for a lost node is a side effect, and so is a failed backup that grows old. */
const isSideEffect = ({ kind }: News): boolean => hasTrait(kind, 'sideEffect');

/** Returns the members that a card is about. Side effects are among them only when nothing else is left. */
function mainMembers({ news }: Incident): readonly News[] {
  const isOpen = ({ phase }: News) => phase !== 'ends';
  const all = newestPerMember(news);
  // An old backup is no side effect of another guest's missing job.
  if (news.some(({ kind }) => kind === 'backup-not-covered')) return all;
  // The end of a hanging backup has the kind that also ends an old one.
  const mainKeys = new Set(news.filter((item) => !isSideEffect(item)).map(({ incident }) => incident));
  const isMain = (item: News) => !isSideEffect(item) || (!isOpen(item) && mainKeys.has(item.incident));
  const main = newestPerMember(news.filter(isMain));
  const areOnlySideEffectsOpen = !main.some(isOpen) && all.some(isOpen);
  return main.length === 0 || areOnlySideEffectsOpen ? all : main;
}

/** Returns the newest problem other than `news`. When `news` is an end, this says what has ended. */
function previousProblem(incident: Incident, news: News): News | undefined {
  const problems = incident.news.filter(
    (item) => item !== news && (item.phase === 'opens' || item.phase === 'goes-on'),
  );
  return problems.findLast((problem) => !isSideEffect(problem)) ?? problems.at(-1);
}

function openBody(incident: Incident, news: News, scene: AlertCardContext): Body {
  const guestErrors = guestsWithUnmentionedError(incident, news);
  // Monitoring knows no time zone, so its own words do not say when a copy will be overwritten.
  const lines = news.facts?.oldCopies ? observedCopyLines(incident, scene.zone) : news.lines;
  const jobLines = news.jobId ? [`Job: ${news.jobId}`] : [];
  return {
    title: titleOf(news),
    lines: [...unmanagedGuestLines(incident, news), ...gapLines(news, scene), ...bodyOf({ ...news, lines })],
    code: shellBlock([news]),
    details: [...jobLines, ...earlierHeadlines(incident, news)],
    table: guestErrors.length > 0 ? guestTable(guestErrors) : undefined,
    picture: news.picture && { ...news.picture, zone: scene.zone },
  };
}

type AffectedGuests = ReturnType<typeof guestsWithProblem>;

function guestsWithUnmentionedError(incident: Incident, news: News): AffectedGuests {
  // When one guest is OK again while the incident goes on, the others still have their errors.
  const problem = news.phase === 'ends' ? (previousProblem(incident, news) ?? news) : news;
  const guests = guestsWithProblem(problem);
  const quoting = news.lines.filter((line) => cardTextParts(line).some(isQuote));
  // The line with the error of a single guest does not name it.
  if (problem === news && guests.length === 1 && quoting.length > 0) return [];
  const explained = new Set(quoting.flatMap(vmidsIn));
  return guests.filter(({ vmid, error }) => error !== undefined && !explained.has(vmid));
}

function unmanagedGuestLines(incident: Incident, news: News): readonly string[] {
  // The news of a reboot or a shutdown says by itself which guests wait for the node.
  if (isKind(news.kind, 'node-reboot', 'node-shutdown')) return [];
  const guests = unmanagedGuests(incident);
  const named = new Set([news.title, ...news.lines].flatMap(vmidsIn));
  if (guests.every(({ vmid }) => named.has(vmid))) return [];
  return [`HA does not manage these guests, so they are not started elsewhere: ${listVmidsAndNames(guests)}`];
}

const GAP_LABELS: Partial<Record<News['kind'], string>> = {
  'guest-restarted': 'Down',
  'cluster-seen': 'Not monitored',
  'monitored-again': 'Not monitored',
};

/** Says from when to when a guest was down, or a cluster was not monitored. */
function gapLines({ kind, startedAt, endedAt }: News, { now, zone }: AlertCardContext): readonly CardText[] {
  const label = GAP_LABELS[kind];
  if (label === undefined || startedAt === undefined || endedAt === undefined) return [];
  const from = cardTimeNear(toMs(startedAt), now, zone);
  const to = cardTimeNear(toMs(endedAt), now, zone);
  return [cardText`${label} from about ${from} to ${to}.`];
}

function resolvedBody(incident: Incident, news: News, scene: AlertCardContext): Body {
  const problem = previousProblem(incident, news);
  const ending = incidentEnding(incident) ?? 'resolved';

  const lines = [...gapLines(news, scene), ...bodyOf(news)];
  if (ending === 'unseen' && problem)
    lines.push(`There is no proof that the problem is fixed. The last report was: ${newsHeadline(problem)}`);
  lines.push(...unmanagedDowntimeLines(incident));

  const details = [...earlierHeadlines(incident, news)];
  for (const guest of guestsWithProblem(problem ?? news)) {
    if (guest.error) details.push(`${vmidAndName(guest)}: ${guest.error}`);
  }
  return { title: `${ENDING_LABELS[ending]}: ${titleOf(news)}`, lines, details };
}

/** Of headlines that differ only in their age, the last one is kept. */
function earlierHeadlines(incident: Incident, news: News): readonly string[] {
  const earlier = incident.news.filter((item) => item !== news && item.phase !== 'note');
  const distinct = new Map(earlier.map((item) => [newsHeadline(withoutAge(item)), newsHeadline(item)]));
  distinct.delete(newsHeadline(withoutAge(news)));
  return [...distinct.values()].slice(-MAX_EARLIER_HEADLINES);
}

function guestTable(guests: AffectedGuests): Table {
  const rows = guests
    .slice(0, MAX_GUEST_ROWS)
    .map((guest) => [vmidAndName(guest), guest.result ?? '', guest.error ?? '']);
  if (guests.length > MAX_GUEST_ROWS) rows.push([`… ${guests.length - MAX_GUEST_ROWS} more`, '', '']);
  return { columns: ['Guest', 'Result', 'Error'], rows };
}

/** Says which backup is left of each guest whose backup fails. */
function lastBackupLines(incident: Incident, { now, zone, lastBackupAt }: AlertCardContext): readonly CardText[] {
  if (incident.state === 'resolved') return [];
  const failures = withoutBackedUpGuests(openMembers(incident), incident.news).filter(({ kind }) =>
    isFailedBackup(kind),
  );
  const vmids = new Set(failures.flatMap(guestsWithProblem).map(({ vmid }) => vmid));
  const claims = [...vmids].flatMap((vmid): BackupClaim[] => {
    const at = lastBackupAt?.(vmid);
    return at === undefined ? [] : [{ kind: 'usable-backup', vmid, at }];
  });
  if (claims.length === 0) return [];
  const times = stated.backupTimes(claims, { nowMs: now, zone, isForAll: claims.length === vmids.size });
  return [cardText`Last successful backup: ${times}`];
}

function stateLines(incident: Incident, { zone, nameOf, now }: AlertCardContext): readonly CardText[] {
  const { acknowledged, snoozed, repeats, state, openedAt, resolvedAt } = incident;
  const lines: CardText[] = [];
  if (repeats) {
    let outlook = 'The next ones are posted if they are longer or worse.';
    if (incident.severity === 'critical' && !isFlapping(incident)) outlook = 'Each critical one is posted.';
    if (repeats.usualUntil && !incident.heldFor) outlook = 'This one is longer than those before.';
    const unit = isAboutLinks(incident) ? 'drops' : 'times';
    lines.push(`Comes and goes: ${repeats.count} ${unit} within a day. ${outlook}`);
  }
  if (acknowledged) {
    lines.push(cardText`Acknowledged by ${nameOf(acknowledged.by)} ${cardTimeNear(acknowledged.at, now, zone)}`);
  }
  if (snoozed && snoozed.until > now && state === 'open') {
    const reason = snoozed.reason ? quoted(`: ${snoozed.reason}`) : '';
    lines.push(cardText`Snoozed by ${nameOf(snoozed.by)} until ${cardEndTime(snoozed.until, now, zone)}${reason}`);
  }
  if (state === 'resolved' && resolvedAt !== undefined) {
    const reference = isSameDay(openedAt, resolvedAt, zone) ? now : openedAt;
    lines.push(
      cardText`Open from ${cardTimeNear(openedAt, now, zone)} to ${cardTimeNear(resolvedAt, reference, zone)}`,
    );
  }
  return lines;
}

function footerText(incident: Incident, { now, zone }: AlertCardContext): string {
  const { id, cluster, severity } = incident;
  const ending = incidentEnding(incident);
  const state = ending
    ? ENDING_LABELS[ending].toLowerCase()
    : `since ${formatDayNear(alertSince(incident), now, zone)}`;
  return `Alert ${id} · cluster ${cluster} · ${severity} · ${state}`;
}

/** Returns the commands that help, followed by acknowledge and snooze. Commands that this bot lacks are left out. */
export function incidentOffers(
  incident: Incident,
  scene: Pick<AlertCardContext, 'now' | 'nodeOfGuest' | 'siteOffers' | 'orders'>,
  hasCommand: (command: string) => boolean,
  judge?: JudgeOffer,
): readonly CommandOffer[] {
  const isAvailable = ({ command }: CommandOffer) => hasCommand(command);
  if (incident.state === 'resolved') {
    // A move home is never urgent, and a later outage may forbid it. So its button waits for its check.
    const movesHome = moveHomeOffers(incident, scene.now, scene.nodeOfGuest).filter(
      (offer) => !judge || judge(offer) === 'stands',
    );
    return [...lostChangesOffers(incident), ...movesHome].filter(isAvailable);
  }

  const { id, acknowledged, snoozed } = incident;
  const orders = ordersFromOtherAlerts(incident, scene.orders);
  const open = openMembers(incident).map((news) => applyOrdersToNews(news, orders));
  const offers = [
    ...offersFromDetectors(open),
    ...(scene.siteOffers?.(open) ?? []),
    ...systemOffers(open),
    ...offersToFix(incident, judge),
  ];
  if (!acknowledged) offers.push({ label: ACKNOWLEDGE_LABEL, command: 'alert ack', options: { id } });
  const isSnoozed = snoozed && snoozed.until > scene.now;
  if (!isSnoozed) {
    offers.push(
      { label: 'Snooze 1 h…', command: 'alert snooze', options: { id, for: '1h', reason: '' } },
      { label: 'Snooze until morning…', command: 'alert snooze', options: { id, for: 'morning', reason: '' } },
    );
  }
  return offers.filter(isAvailable);
}
