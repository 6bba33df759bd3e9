import type { Incident } from '../../core/alerts/incident.ts';
import type { DataLoss } from '../../core/alerts/news.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { FailoverRow, FailoverTimeline } from '../../core/chat/picture.ts';
import { countOf, formatClockTime, formatUpperBound } from '../../core/text/format.ts';
import { vmidAndName } from '../../core/text/parts.ts';
import { stated } from '../../core/text/stated.ts';
import { lossClaims } from '../../monitoring/detectors/ha/data-loss.ts';
import { downtimeClaim } from '../../monitoring/detectors/ha/downtime.ts';
import { nodeOfAlertKey } from '../kinds.ts';
import { failoversAndRecoveries, unmanagedGuests, wasShutDownOnPurpose } from './card.ts';
import { downtimeAndLossClaims, downtimeOfNews, type FailoverNews, fencedBy, fencedClaim } from './figures.ts';
import { wasNodeRemoved } from './lost-changes.ts';
import { isFailedFailover, isRecoveredByHand } from './outcomes.ts';

/** The picture shows what a failover cost each guest. Its alt text says the same in words. */

/** The picture shows this many guests and counts the rest. */
const MAX_ROWS = 8;

/** There is no picture while a guest is still starting: it would be another one every few seconds. */
export function failoverPicture(incident: Incident, zone: string): FailoverTimeline | undefined {
  const moves = failoversAndRecoveries(incident);
  const isFinished = moves.every(
    (move) => isFailedFailover(move) || isRecoveredByHand(move) || move.endedAt !== undefined,
  );
  const signsOfLife = moves.flatMap(({ dataLoss, startedAt }) => dataLoss?.lastAlive ?? startedAt ?? []);
  if (!isFinished || signsOfLife.length === 0 || wasShutDownOnPurpose(moves)) return undefined;

  // Without the time of the failure, the bars would show the bot's absence as downtime.
  if (moves.some(({ facts }) => facts?.isFoundLate)) return undefined;

  const node = moves[0]?.from ?? nodeOfAlertKey(incident.key) ?? incident.key;
  const aliveAt = Math.min(...signsOfLife);
  const fencedAt = fencedBy(moves);
  const worstFirst = moves.toSorted((a, b) => costInSeconds(b) - costInSeconds(a));
  const shown = worstFirst.slice(0, MAX_ROWS);
  const rows = shown.map((move) => timelineRow(move, aliveAt));
  const waiting = waitingRows(incident, node, aliveAt);
  const shownWaiting = waiting.slice(0, MAX_ROWS - rows.length);
  const left = moves.length + waiting.length - rows.length - shownWaiting.length;

  const fenced = fencedAt === undefined ? '' : `, ${stated.eventTime(fencedClaim(node, fencedAt), zone).says}`;
  const sentences = [
    `${node}: last sign of life ${formatClockTime(aliveAt, zone)}${fenced}.`,
    ...rows.map((row, index) => describeRow(row, shown[index]?.dataLoss, zone)),
    ...shownWaiting.map(({ name, says }) => `${name}: ${says}.`),
  ];
  if (left > 0) sentences.push(`And ${countOf(left, 'more guest')}.`);
  const note = cutOffNote(shown);
  if (note) sentences.push(note);
  return {
    kind: 'failover-timeline',
    alt: sentences.join(' '),
    zone,
    node,
    aliveAt,
    fencedAt,
    rows: [...rows, ...shownWaiting],
    left,
    note,
    claims: [...shown.flatMap(downtimeAndLossClaims), ...(fencedAt === undefined ? [] : [fencedClaim(node, fencedAt)])],
  };
}

function cutOffNote(moves: readonly FailoverNews[]): string | undefined {
  const more = Math.max(
    ...moves.map(({ dataLoss: loss }) => (loss?.seconds && loss.ifCutOff ? loss.ifCutOff - loss.seconds[1] : 0)),
  );
  return more > 0 ? `If the node was off at once, less was lost: by up to ${formatUpperBound(more)}.` : undefined;
}

/** The guests that nobody started elsewhere wait for their node. Whether and when each ran again after that is not known. */
function waitingRows(incident: Incident, node: string, aliveAt: number): readonly FailoverRow[] {
  if (wasNodeRemoved(incident)) return [];
  const back = incident.state === 'resolved' ? incident.news.findLast(({ kind }) => kind === 'node-back') : undefined;
  if (incident.state === 'resolved' && back?.endedAt === undefined) return [];
  const upAt = back?.facts?.backBy ?? back?.endedAt;
  const says =
    upAt === undefined ? 'no HA, still down' : `no HA, ${node} back within ${formatUpperBound(upAt - aliveAt)}`;
  return unmanagedGuests(incident).map((guest) => ({
    name: vmidAndName(guest),
    says,
    aliveAt,
    upAt,
    isStartUnknown: back && true,
  }));
}

/** The cost is the downtime plus the lost changes. A guest that is still down costs most. */
function costInSeconds({ dataLoss, endedAt, startedAt = 0 }: FailoverNews): number {
  if (endedAt === undefined) return Number.MAX_VALUE;
  return (dataLoss?.seconds?.[1] ?? 0) + endedAt - startedAt;
}

function timelineRow(move: FailoverNews, nodeAliveAt: number): FailoverRow {
  const { dataLoss, endedAt, guest, startedAt = nodeAliveAt } = move;
  const upAt = isFailedFailover(move) ? undefined : endedAt;
  const seconds = upAt === undefined ? undefined : downtimeOfNews({ ...move, startedAt });
  const downtime =
    seconds === undefined ? 'still down' : stated.downtime(downtimeClaim(guest.vmid, seconds), 'picture').says;
  const hasLostNothing = dataLoss?.seconds?.[1] === 0;
  return {
    name: vmidAndName(guest),
    says: `${shortLossText(move)}, ${downtime}`,
    copiedAt: hasLostNothing ? undefined : dataLoss?.lastSync,
    aliveAt: dataLoss?.lastAlive ?? startedAt,
    upAt,
  };
}

/** The text is shorter than on the card, since the bar beside it says the rest. */
function shortLossText({ guest, dataLoss }: FailoverNews): string {
  if (!dataLoss?.seconds) return 'data loss unknown';
  return stated.loss(lossClaims(guest.vmid, dataLoss), { isForecast: dataLoss.isForecast, isShort: true }).says;
}

function describeRow(
  { name, says, copiedAt, aliveAt, upAt }: FailoverRow,
  loss: DataLoss | undefined,
  zone: string,
): string {
  const parts = [says];
  if (copiedAt !== undefined)
    parts.unshift(`last copy ${formatClockTime(copiedAt, zone, toMs(aliveAt))}${loss?.orNewer ? ' or newer' : ''}`);
  if (upAt !== undefined) parts.push(`runs again by ${formatClockTime(upAt, zone)}`);
  return `${name}: ${parts.join(', ')}.`;
}
