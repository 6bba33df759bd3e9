import { z } from 'zod';
import type { Card, Offer } from '../core/card.ts';
import { SENT_COPY } from '../core/copies.ts';
import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { clock, duration, size, zoneName } from '../core/text/format.ts';
import { guestName, guestNames } from '../monitoring/detectors/guest-names.ts';
import { missingFact, wayToDisks, whereDisksAre } from '../monitoring/detectors/ha/copies.ts';
import { lossText } from '../monitoring/detectors/ha/data-loss.ts';
import { AFTER_ERROR, ORDERED } from '../monitoring/detectors/ha/failover.ts';
import { ENDING_WORDS } from './ending.ts';
import {
  failbackOffers,
  homeward,
  jobsToDisable,
  keepLines,
  leftToDo,
  mustStayOff,
  type Since,
  upSince,
  wasRemoved,
} from './lost-changes.ts';
import { recoveredOf } from './recovered-guests.ts';

/** The card of a node whose guests HA started elsewhere: who is down, who runs where, and what was lost. */

/** So many guests stand as lines, which a phone shows whole; more are a table. */
const LINES = 4;

export type Failover = News & { readonly guest: NonNullable<News['guest']> };

export const failoversOf = ({ news }: Pick<Incident, 'news'>): readonly Failover[] =>
  news
    .filter((one): one is Failover => /^ha-failover(-failed)?$/.test(one.kind) && one.guest !== undefined)
    .filter((one, n, all) => all.findLastIndex(({ guest }) => guest.vmid === one.guest.vmid) === n)
    .sort((a, b) => a.guest.vmid - b.guest.vmid);

type Body = Pick<Card, 'title' | 'lines' | 'table' | 'details'>;

/** With the guests that a person started elsewhere, since those lose changes in the same way. */
export function movesOf(incident: Pick<Incident, 'news'>): readonly Failover[] {
  const told = incident.news.findLast(({ facts }) => Array.isArray(facts?.['recovered']));
  if (!told) return failoversOf(incident);
  const byHand = recoveredOf(incident).map(
    ({ to, dataLoss, upAt, ...guest }): Failover => ({
      ...told,
      guest,
      from: told.node,
      to,
      dataLoss,
      endedAt: upAt,
      facts: { byHand: true, ...(told.facts?.['fencedAt'] ? { fencedAt: told.facts['fencedAt'] } : {}) },
    }),
  );
  return [...failoversOf(incident), ...byHand].sort((a, b) => a.guest.vmid - b.guest.vmid);
}

export const isByHand = ({ facts }: News): boolean => facts?.['byHand'] === true;

export function failoverCard(incident: Incident, zone: string, since: Since): Body {
  const moves = movesOf(incident);
  const from = moves[0]?.from ?? incident.key;
  const isOver = incident.state === 'resolved';
  const wait = isShutDown(moves) ? `Down until ${from} is back` : undefined;
  const down = isOver ? [] : downNames(incident);
  const isKeptOff = mustStayOff(incident, since) && upSince(incident) === undefined;
  return {
    title: isOver ? backTitle(incident, from, since) : openTitle(incident, moves, from),
    lines: [
      ...lossLines(moves),
      ...moves.filter(isFailed).flatMap((move) => failedLines(move, isOver)),
      ...otherLines(incident),
      ...(wait ? down.map((names) => `${wait}: ${names}`) : []),
      ...upLines(incident, from),
      ...keepLines(incident, from, zone, since),
      ...(isOver ? [] : moves.flatMap((move) => diskLines(move, isKeptOff))),
    ],
    details: [
      ...(moves.length > LINES ? [] : moves.filter(({ endedAt }) => endedAt !== undefined).map(downTime)),
      ...(isOver ? wasDownLines(incident) : []),
      ...(wait ? [] : down.map((names) => `Not managed by HA, not started elsewhere: ${names}`)),
      ...(down.length > 0 ? sentCopyLines(incident) : []),
      ...timesLine(moves, from, zone),
      ...replicaLine(moves, zone),
      ...memoryLine(moves),
      ...failbackLine(incident, moves, from, since),
    ],
    ...(moves.length > LINES ? { table: table(moves) } : {}),
  };
}

function failedLines(move: Failover, isOver: boolean): readonly string[] {
  const { guest, node, to } = move;
  const missing = missingOf(move);
  const failed = `${guestName(guest)} did not start on ${node ?? to ?? 'another node'}`;
  if (isOver)
    return [`${failed}, and was not seen running since.`, ...(missing ? [whereDisksAre(guest, missing)] : [])];
  return missing ? [] : [`${failed}: ${AFTER_ERROR}.`];
}

const sentCopyLines = ({ news }: Incident): readonly string[] =>
  news
    .findLast(({ text }) => text.includes(SENT_COPY))
    ?.text.split('\n')
    .filter((line) => line.startsWith(SENT_COPY)) ?? [];

export const isFailed = ({ kind }: News): boolean => kind === 'ha-failover-failed';

/** `Failover from ovh2: 104 mongodb DOWN, 103 nutrition runs on ovh3`. */
function openTitle(incident: Incident, moves: readonly Failover[], from: string): string {
  const isOrdered = isShutDown(moves);
  const failed = moves.filter(isDown);
  const up = moves.filter((move) => !isDown(move));
  const running = up.filter(({ endedAt }) => endedAt !== undefined);
  const starting = up.filter(({ endedAt }) => endedAt === undefined);
  const down = [...failed.map(({ guest }) => guest), ...(isOrdered ? [] : unmanagedDown(incident))];
  const parts = [
    ...(down.length > 0 ? [`${whom(down)} DOWN`] : []),
    ...(starting.length > 0 ? [state(starting, 'starts', 'start')] : []),
    ...(running.length > 0 ? [state(running, 'runs', 'run')] : []),
  ];
  return `${isOrdered ? `${from} was shut down` : `Failover from ${from}`}: ${parts.join(', ')}`;
}

/** Nothing will start it by itself: HA gave up, it has no disks, or a person has only moved it. */
const isDown = (move: Failover): boolean =>
  isFailed(move) || missingOf(move) !== undefined || (isByHand(move) && move.endedAt === undefined);

/** Somebody switched the node off on purpose: that the others on it are down is no alarm. */
export const isShutDown = (moves: readonly Failover[]): boolean =>
  !moves.every(isByHand) &&
  moves.every((move) => isByHand(move) || (!isFailed(move) && move.facts?.['cause'] === ORDERED));

const whom = (guests: readonly { readonly vmid: number; readonly name?: string }[]): string =>
  guests.length > 2 ? `${guests.length} guests` : guests.map(guestName).join(' and ');

function state(moves: readonly Failover[], one: string, many: string): string {
  const nodes = [...new Set(moves.flatMap(({ to }) => to ?? []))];
  return `${whom(moves.map(({ guest }) => guest))} ${moves.length === 1 ? one : many} on ${nodes.join(nodes.length === 2 ? ' and ' : ', ')}`;
}

function backTitle(incident: Incident, from: string, since: Since): string {
  if (wasRemoved(incident)) return `${ENDING_WORDS.unseen}: ${from} was removed from the cluster after its failover`;
  const left = leftToDo(incident, since);
  const failed = failoversOf(incident).filter(isFailed);
  const down = failed.length > 0 ? [`${whom(failed.map(({ guest }) => guest))} NOT started again`] : [];
  if (left || down.length > 0) return [`${from} is back`, ...down, ...(left ? [left] : [])].join(', ');
  return `Resolved: ${from} is back after its ${isShutDown(failoversOf(incident)) ? 'shutdown' : 'failover'}`;
}

/** Who moved, how long each was down and what it lost; and who had to wait. */
export function costLines(incident: Incident): readonly string[] {
  const moves = movesOf(incident);
  return [
    ...(moves.length > LINES
      ? lossLines(moves)
      : moves.map((move) =>
          isFailed(move)
            ? `${guestName(move.guest)}: failover FAILED`
            : `${downTime(move)}, ${lossText(move.dataLoss)}`,
        )),
    ...wasDownLines(incident),
  ];
}

function downTime({ guest, to, startedAt, endedAt }: Failover): string {
  if (startedAt === undefined || endedAt === undefined) return `${guestName(guest)} starts on ${to ?? 'another node'}`;
  return `${guestName(guest)} was down ${duration(endedAt - startedAt)}`;
}

function lossLine(move: Failover): string {
  const { guest, dataLoss, to } = move;
  const loss = lossText(dataLoss);
  if (isByHand(move)) return `${guestName(guest)}, recovered by hand on ${to ?? 'another node'}: ${loss}.`;
  return `${guestName(guest)}${/^lost (up|only)/.test(loss) ? '' : ':'} ${loss}.`;
}

const missingOf = ({ facts }: Failover) => missingFact.safeParse(facts?.['missingDisks']).data;

/** It cannot start where HA took it: where its data is, and how it gets there. */
function diskLines(move: Failover, isKeptOff: boolean): readonly string[] {
  const missing = missingOf(move);
  return missing ? [whereDisksAre(move.guest, missing), ...wayToDisks(move.guest, missing, isKeptOff)] : [];
}

function lossLines(moves: readonly Failover[]): readonly string[] {
  const moved = moves.filter((move) => !isFailed(move) && missingOf(move) === undefined);
  if (moves.length <= LINES) return moved.map(lossLine);
  const worst = Math.max(0, ...moved.map(({ dataLoss }) => dataLoss?.seconds?.[1] ?? 0));
  const unknown = moved.filter(({ dataLoss }) => !dataLoss?.seconds).length;
  return [`Each lost up to ${duration(worst)} of changes${unknown > 0 ? `; of ${unknown} it is UNKNOWN` : ''}.`];
}

function table(moves: readonly Failover[]): NonNullable<Card['table']> {
  return {
    columns: ['Guest', 'Runs on', 'Was down', 'Changes'],
    rows: moves.map((move) => [
      guestName(move.guest),
      isFailed(move) ? 'FAILED' : `${move.to ?? ''}${isByHand(move) ? ', by hand' : ''}`,
      move.endedAt === undefined || move.startedAt === undefined ? '…' : duration(move.endedAt - move.startedAt),
      lossText(move.dataLoss),
    ]),
  };
}

function timesLine(moves: readonly Failover[], from: string, zone: string): readonly string[] {
  const silent = Math.min(...moves.map(({ startedAt, at }) => startedAt ?? at ?? Number.POSITIVE_INFINITY));
  const fenced = moves.map(({ facts }) => facts?.['fencedAt']).find((one) => typeof one === 'number');
  const parts = [
    ...(Number.isFinite(silent) ? [`${isShutDown(moves) ? 'off' : 'unreachable'} since ${clock(silent, zone)}`] : []),
    ...(fenced === undefined ? [] : [`fenced ${clock(fenced as number, zone)}`]),
  ];
  const at = Number.isFinite(silent) ? silent : Number(fenced);
  return parts.length === 0 ? [] : [`${from}: ${parts.join(', ')} ${zoneName(at * 1000, zone)}`];
}

/** Which copy they run from now. */
function replicaLine(moves: readonly Failover[], zone: string): readonly string[] {
  const known = moves.filter(({ dataLoss }) => dataLoss?.lastSync !== undefined);
  if (known.length === 0) return [];
  const each = known
    .slice(0, LINES)
    .map((move) => `${jobOf(move) ?? move.guest.vmid} of ${replicaTime(move.dataLoss!, zone)}`);
  return [`Started from replica: ${each.join(', ')}${known.length > LINES ? ' …' : ''}`];
}

const replicaTime = ({ lastSync, orNewer }: NonNullable<News['dataLoss']>, zone: string): string =>
  `${clock(lastSync!, zone)} ${zoneName(lastSync! * 1000, zone)}${orNewer ? ' or newer' : ''}`;

const jobOf = ({ dataLoss }: News): string | undefined => /\b(\d+-\d+)\b/.exec(dataLoss?.basis ?? '')?.[1];

/** Guests that HA does not start elsewhere. */
function unmanagedDown({ news }: Pick<Incident, 'news'>): readonly { readonly vmid: number; readonly name?: string }[] {
  const said = news.findLast(({ facts }) => Array.isArray(facts?.['stillDown']))?.facts?.['stillDown'];
  return z.array(downFact).safeParse(said).data ?? [];
}
const downFact = z
  .object({ vmid: z.number(), name: z.string().optional() })
  .transform(({ vmid, name }) => ({ vmid, ...(name ? { name } : {}) }));

/** Their names as one text; empty when there are none. */
export function downNames(incident: Pick<Incident, 'news'>): readonly string[] {
  const guests = unmanagedDown(incident);
  return guests.length === 0 ? [] : [guestNames(guests)];
}

/** The node is there again, and HA does not start these. */
function upLines(incident: Incident, node: string): readonly string[] {
  if (incident.state === 'resolved' || upSince(incident) === undefined) return [];
  return downNames(incident).map((names) => `${node} is back, but does not run yet: ${names}.`);
}

/** Only a node that was fenced or shut down has certainly stopped its guests: an unreachable one may have run on. */
export function wasDownLines(incident: Pick<Incident, 'news'>): readonly string[] {
  const isSure = incident.news.some(
    ({ kind, facts }) => /^(node-(fenced|shutdown|reboot)|ha-failover)/.test(kind) || facts?.['fencedAt'] !== undefined,
  );
  const how = isSure ? 'Was down' : 'Was unreachable, but may have run on';
  return downNames(incident).map((names) => `${how}, not managed by HA: ${names}`);
}

const memoryFact = z.object({ node: z.string(), used: z.number(), total: z.number() });

/** Whether who took the guests in can bear them. */
function memoryLine(moves: readonly Failover[]): readonly string[] {
  const said = moves.flatMap(({ facts }) => memoryFact.safeParse(facts?.['memory']).data ?? []);
  const nodes = [...new Map(said.map((one) => [one.node, one])).values()];
  return nodes.length === 0
    ? []
    : [`Memory used: ${nodes.map(({ node, used, total }) => `${node} ${size(used)} of ${size(total)}`).join(', ')}`];
}

function failbackLine({ state }: Incident, moves: readonly Failover[], from: string, since: Since): readonly string[] {
  const home = homeward(moves, since);
  if (state === 'resolved' || home.length === 0) return [];
  const who = home.length > LINES ? `${home.length} guests` : home.join(', ');
  return [`HA moves back to ${from} when it is up: ${who}`];
}

const SAID = /^(ha-failover(-failed)?|node-(lost|shutdown|fenced|fencing-started)|replication-)/;

/** What went wrong on the way. */
function otherLines({ news, state }: Incident): readonly string[] {
  return news
    .filter(({ kind, phase }) => phase !== 'note' && !SAID.test(kind) && !(phase === 'ends' && state === 'resolved'))
    .slice(-4)
    .flatMap(({ text }) => text.split('\n').slice(0, 1))
    .filter((line, n, all) => !all.slice(n + 1).some((later) => later.startsWith(line)));
}

/** Six at most, so that acknowledging stays in sight; the card names them all. */
export function disableOffers(incident: Incident, since: Since): readonly Offer[] {
  if (incident.state === 'resolved') return [];
  const jobs = jobsToDisable(incident, since)
    .slice(0, 6)
    .map((job) => ({
      label: `Disable replication ${job}`,
      style: 'danger' as const,
      command: 'replication disable',
      options: { job },
    }));
  return [...jobs, ...failbackOffers(incident, since)];
}
