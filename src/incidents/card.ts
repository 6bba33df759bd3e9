import { z } from 'zod';
import type { Card, Offer, Table, Text, Tone } from '../core/card.ts';
import { ACKNOWLEDGE, type Incident } from '../core/incident.ts';
import { heededCard, heededNews, type NodeOrders } from '../core/keep-off.ts';
import type { News, Severity } from '../core/news.ts';
import { dayNear, isSameDay } from '../core/text/format.ts';
import { endMoment, momentNear, said, wordsOf } from '../core/text/said.ts';
import { toMs } from '../core/time-units.ts';
import { guestName, someOf } from '../monitoring/detectors/guest-names.ts';
import { isNextStepLine } from './card-text.ts';
import { ENDING_WORDS, endingOf, headline, isUnseen } from './ending.ts';
import { withoutBackedUp } from './failed-backups.ts';
import { downNames, failoverCard, failoversOf, wasDownLines } from './failover-card.ts';
import { failoverPicture } from './failover-picture.ts';
import { offersFromDetectors, offersToFix } from './fix-offers.ts';
import { isFlapping, latest, openMembers } from './group.ts';
import { groupCard } from './group-card.ts';
import { badGuests, isFailedBackup } from './kinds.ts';
import { leftToDo, returnOffers, type Since } from './lost-changes.ts';
import { nodeSiteLines } from './node-sites.ts';
import { recoveredCard } from './recovered-card.ts';
import { recoveredOf } from './recovered-guests.ts';
import { isOfSystem } from './system-groups.ts';
import { systemOffers, systemsCard } from './systems-card.ts';
import { ordersOfOthers } from './thread-lines.ts';

/** An incident has one card, whatever state it is in. This file builds that card and its buttons. */

/** This is what a card has to know besides its incident. */
export interface CardScene extends Since {
  readonly zone: string;
  readonly nameOf: (person: string) => string;
  readonly now: number;
  /** These nodes must stay off, whatever this card would advise. */
  readonly orders?: NodeOrders;
  /** Returns the time of a guest's last successful backup in epoch seconds, or undefined if that is unknown. */
  readonly lastGood?: (vmid: number) => number | undefined;
}

/** A table names this many guests and counts the rest. */
const MAX_GUEST_ROWS = 40;
const MAX_LAST_BACKUPS = 8;
const MAX_EARLIER_HEADLINES = 5;

export function incidentCard(incident: Incident, scene: CardScene): Card {
  const orders = ordersOfOthers(incident, scene.orders);
  if (incident.state === 'resolved' || orders.keepOff.length === 0) return cardWithoutOrders(incident, scene);
  const news = incident.news.map((item) => heededNews(item, orders));
  return heededCard(cardWithoutOrders({ ...incident, news }, scene), orders);
}

function cardWithoutOrders(incident: Incident, scene: CardScene): Card {
  const hasWorkLeft =
    incident.state === 'resolved' && incident.key.startsWith('node/') && leftToDo(incident, scene) !== undefined;
  const { lines = [], details = [], ...body } = cardBody(incident, scene);
  const nextStepIndex = lines.findIndex((line) => isNextStepLine(wordsOf(line)));
  const meaningEnd = nextStepIndex < 0 ? lines.length : nextStepIndex;
  return {
    ...body,
    tone: hasWorkLeft ? 'warning' : toneOf(incident),
    lines: uniqueLines([
      ...lines.slice(0, meaningEnd),
      ...nodeSiteLines(incident),
      ...lastBackupLines(incident, scene),
      ...lines.slice(meaningEnd),
      ...stateLines(incident, scene),
    ]),
    details: details.length > 0 ? uniqueLines(details) : undefined,
    footer: footerText(incident, scene),
  };
}

const uniqueLines = (lines: readonly Text[]): readonly Text[] => [
  ...new Map(lines.map((line) => [wordsOf(line), line])).values(),
];

const TONES: Readonly<Record<Severity, Tone>> = {
  info: 'plain',
  notice: 'plain',
  warning: 'warning',
  error: 'bad',
  critical: 'bad',
};

export function toneOf(incident: Pick<Incident, 'state' | 'severity' | 'news'>): Tone {
  if (incident.state === 'open') return TONES[incident.severity];
  return isUnseen(incident) ? 'plain' : 'good';
}

type Body = Pick<Card, 'title' | 'lines' | 'table' | 'code' | 'details' | 'picture'>;

function cardBody(incident: Incident, scene: CardScene): Body {
  const { zone } = scene;
  if (failoversOf(incident).length > 0) {
    return { ...failoverCard(incident, zone, scene), picture: failoverPicture(incident, zone) };
  }
  if (recoveredOf(incident).length > 0) {
    return { ...recoveredCard(incident, zone, scene), picture: failoverPicture(incident, zone) };
  }

  const members = withoutBackedUp(mainMembers(incident), incident.news);
  if (members.length > 1) return members.some(isOfSystem) ? systemsCard(members) : groupCard(incident, members);

  const news = members[0] ?? incident.news[0];
  if (!news) throw new Error(`alert ${incident.id} has no news`);
  if (incident.state === 'resolved') return resolvedBody(incident, news, scene);
  // A flapping alert is known by its problem, also while it is OK for a moment.
  if (news.phase === 'ends' && isFlapping(incident)) {
    const problem = previousProblem(incident, news);
    if (problem) return { title: `Comes and goes: ${headline(problem)}`, lines: [`Just now: ${headline(news)}`] };
  }
  return openBody(incident, news, scene);
}

/** A replication that waits for a lost node is a side effect, and so is a failed backup that grows old. */
const isSideEffect = ({ kind }: News): boolean =>
  /^(replication-(followup|direction)-|backup-(too-old|recent)$)/.test(kind);

/** Returns the members that a card is about. Side effects are among them only when nothing else is left. */
function mainMembers({ news }: Incident): readonly News[] {
  const isOpen = ({ phase }: News) => phase !== 'ends';
  const all = latest(news);
  const main = latest(news.filter((item) => !isSideEffect(item)));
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

/** These lines of a text are typed on a node, so they are shown as one block to copy. */
const commandsFact = z.array(z.string());

function openBody(incident: Incident, news: News, scene: CardScene): Body {
  const [title = news.kind, ...textLines] = news.text.split('\n');
  const commands = commandsFact.safeParse(news.facts?.['commands']).data ?? [];
  const guestErrors = guestsWithUnmentionedError(incident, news);
  const jobLines = news.jobId ? [`Job: ${news.jobId}`] : [];
  return {
    title,
    lines: [
      ...unmanagedGuestLines(incident, news),
      ...gapLines(news, scene),
      ...textLines.filter((line) => !commands.includes(line)),
    ],
    code: commands.length > 0 ? [commands.join('\n')] : undefined,
    details: [...jobLines, ...earlierHeadlines(incident, news)],
    table: guestErrors.length > 0 ? guestTable(guestErrors) : undefined,
    picture: news.picture && { ...news.picture, zone: scene.zone },
  };
}

type AffectedGuests = ReturnType<typeof badGuests>;

function guestsWithUnmentionedError(incident: Incident, news: News): AffectedGuests {
  // When one guest is OK again while the incident goes on, the others still have their errors.
  const problem = news.phase === 'ends' ? (previousProblem(incident, news) ?? news) : news;
  return badGuests(problem).filter(
    ({ vmid, error }) => error !== undefined && !(news.text.includes(error) && mentionsVmid(news.text, vmid)),
  );
}

const mentionsVmid = (text: string, vmid: number): boolean => new RegExp(`\\b${vmid}\\b`).test(text);

function unmanagedGuestLines(incident: Incident, news: News): readonly string[] {
  // The news of a reboot or a shutdown says by itself which guests wait for the node.
  if (/^node-(reboot|shutdown)$/.test(news.kind)) return [];
  return downNames(incident)
    .filter((names) => !news.text.includes(names))
    .map((names) => `Not managed by HA, not started elsewhere: ${names}`);
}

const GAP_LABELS: Partial<Record<News['kind'], string>> = {
  'guest-restarted': 'Down',
  'cluster-seen': 'Not monitored',
};

/** Says from when to when a guest was down, or a cluster was not monitored. */
function gapLines({ kind, startedAt, endedAt }: News, { now, zone }: CardScene): readonly Text[] {
  const label = GAP_LABELS[kind];
  if (label === undefined || startedAt === undefined || endedAt === undefined) return [];
  const from = momentNear(toMs(startedAt), now, zone);
  const to = momentNear(toMs(endedAt), now, zone);
  return [said`${label} from about ${from} to ${to}.`];
}

function resolvedBody(incident: Incident, news: News, scene: CardScene): Body {
  const [title = news.kind, ...textLines] = news.text.split('\n');
  const problem = previousProblem(incident, news);
  const ending = endingOf(incident) ?? 'resolved';

  const lines = [...gapLines(news, scene), ...textLines];
  if (ending === 'unseen' && problem) lines.push(`Nothing shows that it is well. It was: ${headline(problem)}`);
  lines.push(...wasDownLines(incident));

  const details = [...earlierHeadlines(incident, news)];
  for (const guest of badGuests(problem ?? news)) {
    if (guest.error) details.push(`${guestName(guest)}: ${guest.error}`);
  }
  return { title: `${ENDING_WORDS[ending]}: ${title}`, lines, details };
}

/** Of headlines that differ only in their age, the last one is kept. */
function earlierHeadlines(incident: Incident, news: News): readonly string[] {
  const titles = incident.news.filter((item) => item !== news && item.phase !== 'note').map(headline);
  const distinct = new Map(titles.map((title) => [withoutAge(title), title]));
  distinct.delete(withoutAge(headline(news)));
  return [...distinct.values()].slice(-MAX_EARLIER_HEADLINES);
}

/** Removes an age such as `, for 1 min 3 s`, which was true only when the title was written. */
export const withoutAge = (title: string): string => title.replace(/,? for \d+ (d|h|min|s)\b( \d+ (h|min|s)\b)?/, '');

function guestTable(guests: AffectedGuests): Table {
  const rows = guests
    .slice(0, MAX_GUEST_ROWS)
    .map((guest) => [guestName(guest), guest.result ?? '', guest.error ?? '']);
  if (guests.length > MAX_GUEST_ROWS) rows.push([`… ${guests.length - MAX_GUEST_ROWS} more`, '', '']);
  return { columns: ['Guest', 'Result', 'Error'], rows };
}

/** Says which backup is left of each guest whose backup fails. */
function lastBackupLines(incident: Incident, { now, zone, lastGood }: CardScene): readonly string[] {
  if (incident.state === 'resolved') return [];
  const failures = withoutBackedUp(openMembers(incident), incident.news).filter(({ kind }) => isFailedBackup(kind));
  const vmids = new Set(failures.flatMap(badGuests).map(({ vmid }) => vmid));
  const timesByVmid = new Map<number, string>();
  for (const vmid of vmids) {
    const at = lastGood?.(vmid);
    if (at !== undefined) timesByVmid.set(vmid, dayNear(toMs(at), now, zone));
  }
  if (timesByVmid.size === 0) return [];

  const distinctTimes = [...new Set(timesByVmid.values())];
  const isSameForAll = timesByVmid.size === vmids.size && distinctTimes.length === 1;
  const entries = isSameForAll ? distinctTimes : [...timesByVmid].map(([vmid, time]) => `${vmid} ${time}`);
  return [`Last successful backup: ${someOf(entries, MAX_LAST_BACKUPS)}`];
}

function stateLines(incident: Incident, { zone, nameOf, now }: CardScene): readonly Text[] {
  const { acknowledged, snoozed, flaps, state, openedAt, resolvedAt } = incident;
  const lines: Text[] = [];
  if (isFlapping(incident) && state === 'open') {
    lines.push(`Comes and goes: opened ${flaps + 1} times. Muted until it is OK for 30 min.`);
  }
  if (acknowledged) {
    lines.push(said`Acknowledged by ${nameOf(acknowledged.by)} ${momentNear(acknowledged.at, now, zone)}`);
  }
  if (snoozed && snoozed.until > now && state === 'open') {
    const reason = snoozed.reason ? `: ${snoozed.reason}` : '';
    lines.push(said`Snoozed by ${nameOf(snoozed.by)} until ${endMoment(snoozed.until, now, zone)}${reason}`);
  }
  if (state === 'resolved' && resolvedAt !== undefined) {
    const reference = isSameDay(openedAt, resolvedAt, zone) ? now : openedAt;
    lines.push(said`Open from ${momentNear(openedAt, now, zone)} to ${momentNear(resolvedAt, reference, zone)}`);
  }
  return lines;
}

function footerText(incident: Incident, { now, zone }: CardScene): string {
  const { id, cluster, severity, openedAt } = incident;
  const ending = endingOf(incident);
  const state = ending ? ENDING_WORDS[ending].toLowerCase() : `since ${dayNear(openedAt, now, zone)}`;
  return `Alert ${id} · cluster ${cluster} · ${severity} · ${state}`;
}

/** Returns the commands that help, followed by acknowledge and snooze. Commands that this bot lacks are left out. */
export function offersFor(
  incident: Incident,
  scene: Since & Pick<CardScene, 'now'>,
  hasCommand: (command: string) => boolean,
): readonly Offer[] {
  const isAvailable = ({ command }: Offer) => hasCommand(command);
  if (incident.state === 'resolved') return returnOffers(incident, scene).filter(isAvailable);

  const { id, acknowledged, snoozed } = incident;
  const open = openMembers(incident);
  const offers = [...offersFromDetectors(open), ...systemOffers(open), ...offersToFix(incident, scene)];
  if (!acknowledged) offers.push({ label: ACKNOWLEDGE, command: 'alert ack', options: { id } });
  const isSnoozed = snoozed && snoozed.until > scene.now;
  if (!isSnoozed) {
    offers.push(
      { label: 'Snooze 1 h…', command: 'alert snooze', options: { id, for: '1h', reason: '' } },
      { label: 'Snooze until morning…', command: 'alert snooze', options: { id, for: 'morning', reason: '' } },
    );
  }
  return offers.filter(isAvailable);
}
