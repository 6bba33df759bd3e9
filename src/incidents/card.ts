import { z } from 'zod';
import type { Card, Offer, Text, Tone } from '../core/card.ts';
import { ACKNOWLEDGE, type Incident } from '../core/incident.ts';
import { asText } from '../core/json.ts';
import { heededCard, heededNews, type NodeOrders } from '../core/keep-off.ts';
import type { News, Severity } from '../core/news.ts';
import { dayNear, isSameDay } from '../core/text/format.ts';
import { endMoment, momentNear, said, wordsOf } from '../core/text/said.ts';
import { guestName, someOf } from '../monitoring/detectors/guest-names.ts';
import { ENDING_WORDS, endingOf, headline, isUnseen } from './ending.ts';
import { backupOffers, withoutBackedUp } from './failed-backups.ts';
import { disableOffers, downNames, failoverCard, failoversOf, wasDownLines } from './failover-card.ts';
import { failoverPicture } from './failover-picture.ts';
import { isFlapping, latest, openMembers } from './group.ts';
import { groupCard } from './group-card.ts';
import { badGuests, isFailedBackup } from './kinds.ts';
import { leftToDo, returnOffers, type Since } from './lost-changes.ts';
import { nodeSiteLines } from './node-sites.ts';
import { recoveredCard, recoverOffers } from './recovered-card.ts';
import { recoveredOf } from './recovered-guests.ts';
import { isOfSystem } from './system-groups.ts';
import { systemOffers, systemsCard } from './systems-card.ts';
import { ordersOfOthers } from './thread-lines.ts';

/** The one card of an incident, in whatever state it is. */

export interface CardScene extends Since {
  readonly zone: string;
  readonly nameOf: (person: string) => string;
  readonly now: number;
  /** The nodes that must stay off, whatever this card would advise. */
  readonly orders?: NodeOrders;
  /** When a guest was last backed up well, epoch seconds; undefined: nobody knows. */
  readonly lastGood?: (vmid: number) => number | undefined;
}

/** Guests a card names one by one; the rest is counted. */
const ROWS = 40;

export function incidentCard(incident: Incident, scene: CardScene): Card {
  const orders = ordersOfOthers(incident, scene.orders);
  if (incident.state === 'resolved' || orders.keepOff.length === 0) return ownCard(incident, scene);
  const news = incident.news.map((one) => heededNews(one, orders));
  return heededCard(ownCard({ ...incident, news }, scene), orders);
}

function ownCard(incident: Incident, scene: CardScene): Card {
  const needsAHand =
    incident.state === 'resolved' && incident.key.startsWith('node/') && leftToDo(incident, scene) !== undefined;
  const { lines = [], details = [], ...body } = bodyOf(incident, scene);
  const isNext = (line: Text) => wordsOf(line).startsWith('Next: ');
  const first = lines.findIndex(isNext);
  const [meaning, next] = first < 0 ? [lines, []] : [lines.slice(0, first), lines.slice(first)];
  return {
    ...body,
    tone: needsAHand ? 'warning' : toneOf(incident),
    lines: unique([
      ...meaning,
      ...nodeSiteLines(incident),
      ...lastBackupLine(incident, scene),
      ...next,
      ...stateLines(incident, scene),
    ]),
    ...(details.length > 0 ? { details: unique(details) } : {}),
    footer: footerOf(incident, scene),
  };
}

const unique = (lines: readonly Text[]): readonly Text[] => [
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

function bodyOf(incident: Incident, scene: CardScene): Body {
  const { zone } = scene;
  const hasFailover = failoversOf(incident).length > 0;
  if (hasFailover || recoveredOf(incident).length > 0) {
    const picture = failoverPicture(incident, zone);
    const card = hasFailover ? failoverCard : recoveredCard;
    return { ...card(incident, zone, scene), ...(picture ? { picture } : {}) };
  }
  const members = withoutBackedUp(headlines(incident), incident.news);
  if (members.length > 1) return members.some(isOfSystem) ? systemsCard(members) : groupCard(incident, members);
  const news = members[0] ?? incident.news[0]!;
  if (incident.state === 'resolved') return resolvedBody(incident, news, scene);
  // What comes and goes is known by its trouble, also while it is well for a moment.
  const trouble = news.phase === 'ends' && isFlapping(incident) ? badBefore(incident, news) : undefined;
  if (trouble) return { title: `Comes and goes: ${headline(trouble)}`, lines: [`Just now: ${headline(news)}`] };
  return openBody(incident, news, scene);
}

/** What only follows from something else: a replication that waits for a lost node, a backup that failed and grows old. */
const isAside = ({ kind }: News): boolean => /^(replication-(followup|direction)-|backup-(too-old|recent)$)/.test(kind);

/** The members that a card is about; what follows from them stands below, unless nothing else is left. */
function headlines({ news }: Incident): readonly News[] {
  const isOpen = ({ phase }: News) => phase !== 'ends';
  const [all, own] = [latest(news), latest(news.filter((one) => !isAside(one)))];
  return own.length > 0 && (own.some(isOpen) || !all.some(isOpen)) ? own : all;
}

/** The newest bad news besides `news`: what it was, when that says that it is over. */
function badBefore({ news: all }: Incident, news: News): News | undefined {
  const bad = all.filter((one) => one !== news && (one.phase === 'opens' || one.phase === 'goes-on'));
  return bad.findLast((one) => !isAside(one)) ?? bad.at(-1);
}

function openBody(incident: Incident, news: News, scene: CardScene): Body {
  const [title = news.kind, ...text] = news.text.split('\n');
  const commands = commandsFact.safeParse(news.facts?.['commands']).data ?? [];
  const lines = text.filter((line) => !commands.includes(line));
  // A guest that is fine again, while the incident goes on, leaves the others as they were.
  const about = news.phase === 'ends' ? (badBefore(incident, news) ?? news) : news;
  const unsaid = badGuests(about).filter(
    ({ vmid, error }) => error !== undefined && !(news.text.includes(error) && hasNumber(news.text, vmid)),
  );
  // Of a reboot or a shutdown the news itself says what waits for the node.
  const isPlanned = /^node-(reboot|shutdown)$/.test(news.kind);
  const down = isPlanned ? [] : downNames(incident).filter((names) => !news.text.includes(names));
  return {
    title,
    lines: [
      ...down.map((names) => `Not managed by HA, not started elsewhere: ${names}`),
      ...downFromTo(news, scene),
      ...lines,
    ],
    ...(commands.length > 0 ? { code: [commands.join('\n')] } : {}),
    details: [...(news.jobId ? [`Job: ${news.jobId}`] : []), ...earlier(incident, news)],
    ...(unsaid.length > 0 ? { table: guestTable(unsaid) } : {}),
    ...(news.picture ? { picture: { ...news.picture, zone: scene.zone } } : {}),
  };
}

/** Lines of the text that are typed on a node: one block to copy. */
const commandsFact = z.array(z.string());

const FROM_TO: Partial<Record<News['kind'], string>> = { 'guest-restarted': 'Down', 'cluster-seen': 'Not monitored' };

function downFromTo({ kind, startedAt, endedAt }: News, { now, zone }: CardScene): readonly Text[] {
  const what = FROM_TO[kind];
  if (what === undefined || startedAt === undefined || endedAt === undefined) return [];
  const [from, to] = [startedAt, endedAt].map((at) => momentNear(at * 1000, now, zone));
  return [said`${what} from about ${from!} to ${to!}.`];
}

const hasNumber = (text: string, vmid: number): boolean => new RegExp(`\\b${vmid}\\b`).test(text);

function resolvedBody(incident: Incident, news: News, scene: CardScene): Body {
  const [title = news.kind, ...lines] = news.text.split('\n');
  const before = badBefore(incident, news);
  const ending = endingOf(incident) ?? 'resolved';
  const unproven = ending === 'unseen' && before ? [`Nothing shows that it is well. It was: ${headline(before)}`] : [];
  return {
    title: `${ENDING_WORDS[ending]}: ${title}`,
    lines: [...downFromTo(news, scene), ...lines, ...unproven, ...wasDownLines(incident)],
    details: [
      ...earlier(incident, news),
      ...badGuests(before ?? news).flatMap((guest) => (guest.error ? [`${guestName(guest)}: ${guest.error}`] : [])),
    ],
  };
}

/** What was said before, one line each; of lines that differ only in their age, the last. */
function earlier({ news: all }: Incident, news: News): readonly string[] {
  const titles = all.filter((one) => one !== news && one.phase !== 'note').map(headline);
  const byAge = new Map(titles.map((title) => [withoutAge(title), title]));
  byAge.delete(withoutAge(headline(news)));
  return [...byAge.values()].slice(-5);
}

/** Without the `, for 1 min 3 s` that was true when it was first said. */
export const withoutAge = (title: string): string => title.replace(/,? for \d+ (d|h|min|s)\b( \d+ (h|min|s)\b)?/, '');

function guestTable(guests: ReturnType<typeof badGuests>): NonNullable<Card['table']> {
  return {
    columns: ['Guest', 'Result', 'Error'],
    rows: guests
      .slice(0, ROWS)
      .map((guest) => [guestName(guest), guest.result ?? '', guest.error ?? ''])
      .concat(guests.length > ROWS ? [[`… ${guests.length - ROWS} more`, '', '']] : []),
  };
}

/** What is left of a guest whose backup fails. */
function lastBackupLine(incident: Incident, { now, zone, lastGood }: CardScene): readonly string[] {
  if (incident.state === 'resolved') return [];
  const failed = withoutBackedUp(openMembers(incident), incident.news).filter(({ kind }) => isFailedBackup(kind));
  const vmids = [...new Set(failed.flatMap(badGuests).map(({ vmid }) => vmid))];
  const known = vmids.flatMap((vmid) => {
    const at = lastGood?.(vmid);
    return at === undefined ? [] : [{ vmid, when: dayNear(at * 1000, now, zone) }];
  });
  if (known.length === 0) return [];
  const isSame = known.length === vmids.length && new Set(known.map(({ when }) => when)).size === 1;
  const each = isSame ? [known[0]!.when] : known.map(({ vmid, when }) => `${vmid} ${when}`);
  return [`Last successful backup: ${someOf(each, LAST_BACKUPS)}`];
}
const LAST_BACKUPS = 8;

function stateLines(incident: Incident, { zone, nameOf, now }: CardScene): readonly Text[] {
  const { acknowledged, snoozed, flaps, state, openedAt, resolvedAt } = incident;
  return [
    ...(isFlapping(incident) && state === 'open'
      ? [`Comes and goes: opened ${flaps + 1} times. Muted until it is OK for 30 min.`]
      : []),
    ...(acknowledged
      ? [said`Acknowledged by ${nameOf(acknowledged.by)} ${momentNear(acknowledged.at, now, zone)}`]
      : []),
    ...(snoozed && snoozed.until > now && state === 'open'
      ? [
          said`Snoozed by ${nameOf(snoozed.by)} until ${endMoment(snoozed.until, now, zone)}${snoozed.reason ? `: ${snoozed.reason}` : ''}`,
        ]
      : []),
    ...(state === 'resolved' && resolvedAt !== undefined
      ? [
          said`Open from ${momentNear(openedAt, now, zone)} to ${momentNear(resolvedAt, isSameDay(openedAt, resolvedAt, zone) ? now : openedAt, zone)}`,
        ]
      : []),
  ];
}

function footerOf(incident: Incident, { now, zone }: CardScene): string {
  const { id, cluster, severity, openedAt } = incident;
  const ending = endingOf(incident);
  const state = ending ? ENDING_WORDS[ending].toLowerCase() : `since ${dayNear(openedAt, now, zone)}`;
  return `Alert ${id} · cluster ${cluster} · ${severity} · ${state}`;
}

/** The commands that help, and acknowledge and snooze; only those there are. */
export function offersFor(
  incident: Incident,
  scene: Since & Pick<CardScene, 'now'>,
  known: (command: string) => boolean,
): readonly Offer[] {
  const { now } = scene;
  if (incident.state === 'resolved') return returnOffers(incident, scene).filter(({ command }) => known(command));
  const { id, acknowledged, snoozed } = incident;
  return [
    ...ownOffers(openMembers(incident)),
    ...systemOffers(openMembers(incident)),
    ...helpful(incident, scene),
    ...(acknowledged ? [] : [{ label: ACKNOWLEDGE, command: 'alert ack', options: { id } }]),
    ...(snoozed && snoozed.until > now
      ? []
      : [
          { label: 'Snooze 1 h…', command: 'alert snooze', options: { id, for: '1h', reason: '' } },
          { label: 'Snooze until morning…', command: 'alert snooze', options: { id, for: 'morning', reason: '' } },
        ]),
  ].filter(({ command }) => known(command));
}

/** The buttons that the news bring along. They are three at most, so that acknowledging stays in sight. */
function ownOffers(open: readonly News[]): readonly Offer[] {
  const byLabel = new Map(open.flatMap(({ offers = [] }) => offers).map((offer) => [offer.label, offer]));
  return [...byLabel.values()].slice(0, 3);
}

/** A storage that is switched off on purpose is silenced by itself, with all else of its node and backups still posted. */
function silenceOffer({ incident, node }: News): Offer {
  const storage = incident.replace(/^.*\//, '');
  const options = { storage, ...(node ? { node } : {}), reason: '' };
  return { label: `Silence ${storage}${node ? ` on ${node}` : ''}…`, command: 'alert silence', options };
}

function helpful(incident: Incident, since: Since): readonly Offer[] {
  const open = withoutBackedUp(openMembers(incident), incident.news);
  const disable = disableOffers(incident, since);
  const first = [...disable, ...recoverOffers(incident)];
  if (first.length > 0) return first;
  if (incident.kind === 'backup-not-covered') {
    const vmids = [...new Set(open.flatMap(badGuests).map(({ vmid }) => vmid))];
    const label = vmids.length === 1 ? `Add ${vmids[0]!} to a backup job` : `Add all ${vmids.length} to a backup job`;
    return vmids.length === 0
      ? []
      : [{ label, style: 'primary', command: 'backup cover', options: { vmid: vmids.join(',') } }];
  }
  if (/^replication-(failed|overdue|never-run)$/.test(incident.kind)) {
    const jobs = new Map(open.flatMap(({ facts, jobId }) => (jobId ? [[jobId, asText(facts?.['rootCause'])]] : [])));
    return [...jobs].slice(0, 3).map(([job, cause]) => {
      // Another run would only fail again.
      const verb = cause.startsWith('no common snapshot') ? 'Renew' : 'Run';
      const command = `replication ${verb.toLowerCase()}`;
      return { label: `${verb} replication ${job}`, style: 'primary', command, options: { job } };
    });
  }
  const away = open.filter(({ kind, incident: about }) => kind === 'storage-offline' && !about.includes('/pbs:'));
  if (away.length > 0) return away.slice(0, 3).map(silenceOffer);
  const backups = backupOffers(open);
  if (backups.length > 0) return backups;
  if (/^(quorum|qdevice|votes|link)-/.test(incident.kind))
    return [{ label: 'Show quorum', command: 'quorum', options: {} }];
  return [];
}
