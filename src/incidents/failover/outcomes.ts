import type { Incident } from '../../core/alerts/incident.ts';
import type { GuestName } from '../../core/alerts/news.ts';
import { isKind } from '../../core/alerts/news-kinds.ts';
import type { CardText } from '../../core/chat/card.ts';
import { cardText } from '../../core/text/card-text.ts';
import type { GuestOutcome } from '../../core/text/outcome-rows.ts';
import { quoted } from '../../core/text/parts.ts';
import { describeDataLoss, lossClaims } from '../../monitoring/detectors/ha/data-loss.ts';
import { describeWhereDisksAre, missingDisksFact } from '../../monitoring/detectors/ha/missing-disks.ts';
import { nodeUpSince } from './alert-copies.ts';
import type { FailoverNews } from './figures.ts';
import { followStartedGuests, type PlacedGuest, type PresentPlaces } from './title.ts';

/** What has become of each guest that has left a failed node. The title and the rows of its card both come from this. */

export const isRecoveredByHand = ({ facts }: FailoverNews): boolean => facts?.byHand === true;

export const isFailedFailover = ({ kind }: FailoverNews): boolean => kind === 'ha-failover-failed';

export const missingDisksOf = ({ facts }: FailoverNews) => missingDisksFact.safeParse(facts?.missingDisks).data;

/** Nothing will start such a guest by itself: HA gave up, it has no disks, or a person has only moved it. */
export const staysDown = (move: FailoverNews): boolean =>
  isFailedFailover(move) ||
  missingDisksOf(move) !== undefined ||
  (isRecoveredByHand(move) && move.endedAt === undefined);

/** The news about a guest that was given back to its own node before it ran still names the first node that HA tried. */
export const onLastTarget = (move: FailoverNews): FailoverNews => ({
  ...move,
  to: move.facts?.tried?.at(-1) ?? move.to,
});

export const isNodeBack = ({ news }: Pick<Incident, 'news'>): boolean =>
  nodeUpSince({ news }) !== undefined ||
  news.findLast(({ kind }) => isKind(kind, 'node-lost', 'node-shutdown', 'node-back'))?.kind === 'node-back';

export function isHomeAgain(incident: Incident, move: FailoverNews, { nodeOfGuest }: PresentPlaces = {}): boolean {
  const isMovedBack = ({ kind, guest, endedAt = 0 }: Incident['news'][number]) =>
    kind === 'ha-failback' && guest?.vmid === move.guest.vmid && endedAt >= (move.endedAt ?? 0);
  // The list of guests shows a failover some seconds late, and is believed only once the node is back.
  const isListedAtHome = isNodeBack(incident) && nodeOfGuest?.(move.guest.vmid) === move.from;
  return onLastTarget(move).to === move.from || isListedAtHome || incident.news.some(isMovedBack);
}

/** Sorts the guests that have left `node` by where they are now. */
export function placesOf(incident: Incident, moves: readonly FailoverNews[], node: string, present: PresentPlaces) {
  const moved = moves.filter((move) => !staysDown(move));
  const started = moved.filter(({ endedAt }) => endedAt !== undefined);
  const home = started.filter((move) => isHomeAgain(incident, move, present));
  const elsewhere = started.filter((move) => !home.includes(move));
  return {
    ...followStartedGuests(elsewhere, node, present),
    starting: moved.filter(({ endedAt }) => endedAt === undefined).map(onLastTarget),
    home: home.map((move): PlacedGuest => ({ ...move, to: node })),
  };
}

export function outcomesOfMoves(
  incident: Incident,
  moves: readonly FailoverNews[],
  node: string,
  present: PresentPlaces,
): GuestOutcome[] {
  const { staying, movedOn, home } = placesOf(incident, moves, node, present);
  // Without quorum, or once the alert has ended, it is unknown whether they still run.
  const running = incident.state === 'open' && !present.orders?.hasNoQuorum ? [...staying, ...movedOn, ...home] : [];
  return moves.map((move): GuestOutcome => {
    const { guest, dataLoss, endedAt } = move;
    if (staysDown(move)) return outcomeOfFailure(move, present);
    const loss = describeDataLoss(guest.vmid, dataLoss);
    if (endedAt === undefined) {
      const cause = dataLoss?.seconds && !dataLoss.disks ? cardText`It ${loss}.` : undefined;
      return { guest, outcome: { is: 'starting', on: onLastTarget(move).to }, cause, why: cause ? undefined : loss };
    }
    const place = running.find((one) => one.guest.vmid === guest.vmid);
    return {
      guest,
      outcome: { is: 'runs-with-loss', on: place?.to, loss: lossClaims(guest.vmid, dataLoss), mayNotRun: !place },
      // One figure says too little where the disks have fared differently.
      ...(dataLoss?.disks && !dataLoss.seconds ? { cause: loss } : { why: isToldByRow(move) ? undefined : loss }),
    };
  });
}

const isToldByRow = ({ dataLoss }: FailoverNews): boolean => Boolean(dataLoss?.seconds?.[1]) && !dataLoss?.disks;

/** A request is at work on the guest, so it is too early to say that it has failed or stays down. */
export const isUnderWay = (guest: GuestName, { requests = [] }: PresentPlaces): boolean =>
  requests.some(({ plan }) => plan.guests?.some(({ vmid }) => vmid === guest.vmid));

function outcomeOfFailure(move: FailoverNews, present: PresentPlaces): GuestOutcome {
  const { guest, dataLoss, facts } = move;
  if (!isRecoveredByHand(move)) {
    const error: CardText | undefined = facts?.error ? [quoted(facts.error)] : undefined;
    const outcome = { is: 'did-not-start', on: (isFailedFailover(move) && move.node) || move.to } as const;
    const missing = missingDisksOf(move);
    if (!missing) return { guest, outcome, cause: error };
    const cause =
      missing.copies.length > 0 || missing.sentTo
        ? 'The disks are on other nodes.'
        : `Only ${missing.from ?? 'the old node'} has the disks.`;
    return {
      guest,
      outcome,
      cause,
      why: cardText`${describeWhereDisksAre(guest, missing)}${error ? cardText` ${error}` : ''}`,
    };
  }
  if (isUnderWay(guest, present)) return { guest, outcome: { is: 'down' } };
  return { guest, outcome: { is: 'did-not-start', on: move.to, wasRestored: dataLoss?.backupAt !== undefined } };
}

/** `until` names their node, if nothing but its return would start them. */
export const outcomesOfUnmanaged = (
  guests: readonly GuestName[],
  until: string | undefined,
  present: PresentPlaces,
): GuestOutcome[] =>
  guests.map((guest) => ({
    guest,
    outcome: until && !isUnderWay(guest, present) ? { is: 'stays-down', until } : { is: 'down' },
    why: 'not managed by HA',
  }));
