import type { CardText } from '../core/card.ts';
import { cardText } from '../core/text/card-text.ts';
import { formatClockTime, formatDuration, formatZoneName } from '../core/text/format.ts';
import { vmidAndName } from '../core/text/parts.ts';
import { toMs } from '../core/time-units.ts';
import { describeDataLoss, summarizeDataLosses } from '../monitoring/detectors/ha/data-loss.ts';
import { clockWithZone } from './card-text.ts';
import type { FailoverNews, recoveredGuestsOf } from './failover-card.ts';

/** Words the figures of a failover: when things happened, how long each guest was down, and what it lost. */

const MAX_NAMED_REPLICAS = 4;

export function describeDowntime({ guest, to, startedAt, endedAt }: FailoverNews): CardText {
  if (startedAt === undefined || endedAt === undefined)
    return `${vmidAndName(guest)} starts on ${to ?? 'another node'}`;
  return `${vmidAndName(guest)} was down ${formatDuration(endedAt - startedAt)}`;
}

export function describeLoss(move: FailoverNews): CardText {
  const { guest, dataLoss, to } = move;
  const loss = describeDataLoss(dataLoss);
  if (move.facts?.byHand) return `${vmidAndName(guest)}, recovered by hand on ${to ?? 'another node'}: ${loss}.`;
  if (dataLoss?.seconds && !dataLoss.disks) return `${vmidAndName(guest)} ${loss}.`;
  return `${vmidAndName(guest)}: ${loss}.`;
}

export function nodeTimeLines(
  moves: readonly FailoverNews[],
  node: string,
  zone: string,
  wasShutDown: boolean,
): readonly CardText[] {
  const lostAt = Math.min(...moves.map(({ startedAt, at }) => startedAt ?? at ?? Number.POSITIVE_INFINITY));
  const fencedAt = moves.map(({ facts }) => facts?.fencedAt).find((time) => typeof time === 'number');
  if (!Number.isFinite(lostAt)) {
    return fencedAt === undefined ? [] : [`${node}: fenced ${clockWithZone(fencedAt, zone)}`];
  }
  const state = wasShutDown ? 'off' : 'unreachable';
  const times = [`${state} since ${formatClockTime(lostAt, zone)}`];
  if (fencedAt !== undefined) times.push(`fenced ${formatClockTime(fencedAt, zone)}`);
  return [`${node}: ${times.join(', ')} ${formatZoneName(toMs(lostAt), zone)}`];
}

/** Says from which replica each guest runs now. */
export function replicaLines(moves: readonly FailoverNews[], zone: string): readonly CardText[] {
  const replicas = moves.flatMap(({ dataLoss, guest }) => {
    if (dataLoss?.lastSync === undefined || dataLoss.isForecast) return [];
    return `${guest.vmid} as of ${clockWithZone(dataLoss.lastSync, zone)}${dataLoss.orNewer ? ' or newer' : ''}`;
  });
  if (replicas.length === 0) return [];
  const more = replicas.length > MAX_NAMED_REPLICAS ? ' …' : '';
  return [`Started from replica: ${replicas.slice(0, MAX_NAMED_REPLICAS).join(', ')}${more}`];
}

/** An example is `104 mongodb was started on ovh1 from its copy of 13:37:45 CET: lost up to 3 min 46 s of changes.` */
export function describeRecovery(guest: ReturnType<typeof recoveredGuestsOf>[number], zone: string): CardText {
  const { dataLoss, to } = guest;
  let text = `${vmidAndName(guest)} was started on ${to}`;
  if (dataLoss?.lastSync !== undefined) text += ` from its copy of ${clockWithZone(dataLoss.lastSync, zone)}`;
  if (dataLoss) text += `: ${describeDataLoss(dataLoss)}`;
  return `${text}.`;
}

export function describeDowntimeAndLoss(move: FailoverNews): CardText {
  return cardText`${describeDowntime(move)}, ${describeDataLoss(move.dataLoss)}`;
}

export function summarizeLosses(moves: readonly FailoverNews[]): CardText {
  return summarizeDataLosses(moves.map(({ dataLoss }) => dataLoss));
}

export function downtimeAndLossCells({ startedAt, endedAt, dataLoss }: FailoverNews): readonly string[] {
  const downtime = endedAt === undefined || startedAt === undefined ? '…' : formatDuration(endedAt - startedAt);
  return [downtime, describeDataLoss(dataLoss)];
}
