import type { DataLoss, GuestName, News } from '../../core/alerts/news.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { CardText, CardTextPart } from '../../core/chat/card.ts';
import type { Claim, EventClaim } from '../../core/chat/claims.ts';
import { cardText } from '../../core/text/card-text.ts';
import { formatClockTime, formatZoneName } from '../../core/text/format.ts';
import { joinText, vmidAndName } from '../../core/text/parts.ts';
import { stated } from '../../core/text/stated.ts';
import { describeDataLoss, lossClaims } from '../../monitoring/detectors/ha/data-loss.ts';
import { downtimeClaim, downtimeOf } from '../../monitoring/detectors/ha/downtime.ts';
import { clockWithZone } from '../news-text.ts';

/** Words the figures of a failover: when things happened, how long each guest was down, and what it lost. */

/** These news are about one guest that left a failed node. */
export type FailoverNews = News & { readonly guest: NonNullable<News['guest']> };

const MAX_NAMED_REPLICAS = 4;

/** Only the news of HA's failovers state their downtime. */
export const downtimeOfNews = (move: FailoverNews): number | undefined => move.facts?.downtime ?? downtimeOf(move);

export function downtimeAndLossClaims(move: FailoverNews): Claim[] {
  const { vmid } = move.guest;
  const downtime = downtimeOfNews(move);
  return [...lossClaims(vmid, move.dataLoss), ...(downtime === undefined ? [] : [downtimeClaim(vmid, downtime)])];
}

/** Each failover proves that the node was fenced before it, so the earliest is the best bound. */
export function fencedBy(moves: readonly FailoverNews[]): number | undefined {
  const times = moves.flatMap(({ facts }) => facts?.fencedAt ?? []);
  return times.length > 0 ? Math.min(...times) : undefined;
}

export const fencedClaim = (node: string, at: number): EventClaim<'fenced'> => ({
  kind: 'event',
  node,
  event: 'fenced',
  at,
  isLatest: true,
});

const lossPart = ({ guest, dataLoss }: Pick<FailoverNews, 'guest' | 'dataLoss'>) =>
  describeDataLoss(guest.vmid, dataLoss);

export function describeFailoverDowntime(move: FailoverNews): CardText {
  const { guest, to } = move;
  if (move.facts?.byHand && move.endedAt === undefined)
    return `${vmidAndName(guest)} was moved to ${to ?? 'another node'}, but not seen running`;
  const downtime = downtimeOfNews(move);
  if (downtime === undefined) return `${vmidAndName(guest)} starts on ${to ?? 'another node'}`;
  return cardText`${vmidAndName(guest)} ${stated.downtime(downtimeClaim(guest.vmid, downtime))}`;
}

export function nodeTimeLines(
  moves: readonly FailoverNews[],
  node: string,
  zone: string,
  wasShutDown: boolean,
): readonly CardText[] {
  const lostAt = Math.min(...moves.flatMap(({ startedAt }) => startedAt ?? []));
  const fencedAt = fencedBy(moves);
  const times: CardTextPart[] = [];
  if (Number.isFinite(lostAt)) {
    const clock = formatClockTime(lostAt, zone);
    if (moves.some(({ facts }) => facts?.isFoundLate)) times.push(`went down unseen, some time after ${clock}`);
    else if (wasShutDown) times.push(`off since ${clock}`);
    else times.push(stated.eventTime({ kind: 'event', node, event: 'lost', at: lostAt }, zone));
  }
  if (fencedAt !== undefined) times.push(stated.eventTime(fencedClaim(node, fencedAt), zone));
  if (times.length === 0) return [];
  return [cardText`${node}: ${joinText(times, ', ')} ${formatZoneName(toMs(fencedAt ?? lostAt), zone)}`];
}

export function replicaLines(moves: readonly FailoverNews[], zone: string): readonly CardText[] {
  const replicas = moves.flatMap(({ dataLoss, guest }) => {
    if (dataLoss?.lastSync === undefined || dataLoss.isForecast) return [];
    return `${guest.vmid} as of ${clockWithZone(dataLoss.lastSync, zone, dataLoss.lastAlive)}${dataLoss.orNewer ? ' or newer' : ''}`;
  });
  if (replicas.length === 0) return [];
  const more = replicas.length > MAX_NAMED_REPLICAS ? ' …' : '';
  return [`Started from replica: ${replicas.slice(0, MAX_NAMED_REPLICAS).join(', ')}${more}`];
}

/** An example is `104 mongodb was started on ovh1 from its copy of 13:37:45 CET: lost up to 3 min 46 s of changes.` */
export function describeRecovery(
  guest: GuestName & { to: string; dataLoss?: DataLoss; upAt?: number },
  zone: string,
): CardText {
  const { dataLoss, to } = guest;
  let text = `${vmidAndName(guest)} was started on ${to}`;
  if (guest.upAt === undefined)
    text = `${vmidAndName(guest)} was moved to ${to}, but not seen running${dataLoss ? '. If it starts there' : ''}`;
  if (dataLoss?.lastSync !== undefined)
    text += ` from its copy of ${clockWithZone(dataLoss.lastSync, zone, dataLoss.lastAlive)}`;
  if (dataLoss?.backupAt !== undefined)
    text += ` from its backup of ${clockWithZone(dataLoss.backupAt, zone, dataLoss.lastAlive)}`;
  if (dataLoss?.orNewer) text += ' or newer';
  if (!dataLoss) return `${text}.`;
  const ifOff = stated.lossIfOff(lossClaims(guest.vmid, dataLoss));
  const smaller = ifOff ? cardText` If its node was off at once, it ${ifOff}.` : '';
  return cardText`${text}: ${lossPart({ guest, dataLoss })}.${smaller}`;
}

export function describeDowntimeAndLoss(move: FailoverNews): CardText {
  return cardText`${describeFailoverDowntime(move)}, ${lossPart(move)}`;
}
