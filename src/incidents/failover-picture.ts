import type { Incident } from '../core/incident.ts';
import type { DataLoss } from '../core/news.ts';
import type { FailoverRow, FailoverTimeline } from '../core/picture.ts';
import { clock, count, duration } from '../core/text/format.ts';
import { guestName } from '../monitoring/detectors/guest-names.ts';
import { type Failover, isByHand, isFailed, isShutDown, movesOf } from './failover-card.ts';

/** What a failover cost, guest by guest, as a picture and in the same words. */

/** Guests that the picture shows before it says how many are left out. */
const ROWS = 8;

/** Once nothing starts any more: until then it would be another picture every few seconds. */
export function failoverPicture(incident: Incident, zone: string): FailoverTimeline | undefined {
  const moves = movesOf(incident);
  const isOver = moves.every((move) => isFailed(move) || isByHand(move) || move.endedAt !== undefined);
  const alive = moves.flatMap(({ dataLoss, startedAt }) => dataLoss?.lastAlive ?? startedAt ?? []);
  if (!isOver || alive.length === 0 || isShutDown(moves)) return undefined;
  const aliveAt = Math.min(...alive);
  const fencedAt = moves.map(({ facts }) => facts?.['fencedAt']).find((one) => typeof one === 'number');
  const all = moves.toSorted((a, b) => costOf(b) - costOf(a)).map((move) => rowOf(move, aliveAt));
  const rows = all.slice(0, ROWS);
  const node = moves[0]?.from ?? incident.key.replace(/^node\//, '');
  const fenced = fencedAt === undefined ? '' : `, fenced ${clock(fencedAt, zone)}`;
  return {
    kind: 'failover-timeline',
    alt: [
      `${node}: last sign of life ${clock(aliveAt, zone)}${fenced}.`,
      ...rows.map((row) => inWords(row, zone)),
      ...(all.length > ROWS ? [`And ${count(all.length - ROWS, 'more guest')}.`] : []),
    ].join(' '),
    zone,
    node,
    aliveAt,
    ...(fencedAt === undefined ? {} : { fencedAt }),
    rows,
    left: all.length - rows.length,
  };
}

/** Seconds without the guest and of its changes; one that is still down comes first. */
const costOf = ({ dataLoss, endedAt, startedAt = 0 }: Failover): number =>
  endedAt === undefined ? Number.MAX_VALUE : (dataLoss?.seconds?.[1] ?? 0) + endedAt - startedAt;

function rowOf(move: Failover, nodeAlive: number): FailoverRow {
  const { dataLoss, endedAt, guest, startedAt = nodeAlive } = move;
  const aliveAt = dataLoss?.lastAlive ?? startedAt;
  const isUp = !isFailed(move) && endedAt !== undefined;
  const hasLost = dataLoss?.lastSync !== undefined && dataLoss.seconds?.[1] !== 0;
  return {
    name: guestName(guest),
    says: `${lossOf(dataLoss)}, ${isUp ? `down ${duration(endedAt - startedAt)}` : 'still DOWN'}`,
    ...(hasLost ? { copiedAt: dataLoss.lastSync } : {}),
    aliveAt,
    ...(isUp ? { upAt: endedAt } : {}),
  };
}

/** Shorter than on the card: the bar beside it says the rest. */
function lossOf(loss: DataLoss | undefined): string {
  if (!loss?.seconds) return 'lost changes UNKNOWN';
  return loss.seconds[1] === 0 ? 'no changes lost' : `lost up to ${duration(loss.seconds[1])}`;
}

function inWords({ name, says, copiedAt, upAt }: FailoverRow, zone: string): string {
  const copied = copiedAt === undefined ? '' : `last copy ${clock(copiedAt, zone)}, `;
  const up = upAt === undefined ? '' : `, runs again ${clock(upAt, zone)}`;
  return `${name}: ${copied}${says}${up}.`;
}
