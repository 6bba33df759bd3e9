import { worded } from '../../../core/alerts/advice.ts';
import type { GuestName } from '../../../core/alerts/news.ts';
import type { CardText, CommandOffer } from '../../../core/chat/card.ts';
import { cardText, cardTextAsString } from '../../../core/text/card-text.ts';
import { inDetails } from '../../../core/text/folded.ts';
import { timePart } from '../../../core/text/parts.ts';
import { twinsAlertKey } from '../../../core/twins/accepted.ts';
import type { StaleTwin } from '../../../core/twins/stale.ts';
import { guestList } from '../../detection/guest-names.ts';
import type { Trouble } from '../../detection/tracking.ts';
import { setAsideOffers } from './offers.ts';

/** Words the alert about twins that both run, and gives it its buttons. */

export interface RunningPair {
  readonly guest: GuestName;
  readonly otherCluster: string;
  readonly otherNode: string;
  readonly stale: StaleTwin | undefined;
  readonly times: Readonly<Record<StaleTwin, TwinTimes>>;
  /** Both ran before the bot looked for twins, so they may be meant to. */
  readonly wasFoundRunning: boolean;
  /** The node or cluster of one of them has stopped answering. */
  readonly isUnseen: boolean;
}

/** What people need to choose between two twins, in epoch seconds. Each is undefined if monitoring has not seen it. */
interface TwinTimes {
  readonly restoredAt: number | undefined;
  readonly aloneAt: number | undefined;
}

export interface ToldPairs {
  readonly otherCluster: string;
  readonly vmids: readonly number[];
  readonly verdicts: string;
  /** All that the alert has named, also those of which a copy has stopped since. 0.16.0 did not store them. */
  readonly named?: readonly GuestName[];
}

type Pairs = readonly [RunningPair, ...RunningPair[]];

/** All pairs have the same other cluster, and were all found running or none. */
export function troubleOfPairs(pairs: Pairs, cluster: string, zone: string): Trouble<ToldPairs> {
  const [{ otherCluster, wasFoundRunning }] = pairs;
  const guests = pairs.map(({ guest }) => guest);
  const vmids = guests.map(({ vmid }) => vmid);
  const nodes = [...new Set(pairs.map(({ otherNode }) => otherNode))].join(', ');
  const offersHere = staleTwinOffers(pairs, 'here', cluster, cluster);
  return {
    key: `${twinsAlertKey(otherCluster)}${wasFoundRunning ? '/found' : ''}`,
    told: {
      otherCluster,
      vmids,
      verdicts: pairs.map(({ stale, isUnseen }) => `${stale ?? 'unknown'} ${isUnseen}`).join(),
    },
    ...(wasFoundRunning ? { severity: 'warning', isQuiet: true } : { severity: 'critical' }),
    guests,
    parts: vmids.map(String),
    ...wordPairs(pairs, cluster, 'another cluster', 'the other cluster', zone),
    offers: [...offersHere, ...staleTwinOffers(pairs, 'there', otherCluster, 'the other cluster')],
    namingOtherCluster: {
      cluster: otherCluster,
      ...wordPairs(pairs, cluster, `${otherCluster} (${nodes})`, otherCluster, zone),
      offers: [...offersHere, ...staleTwinOffers(pairs, 'there', otherCluster, otherCluster)],
    },
  };
}

function wordPairs(pairs: Pairs, cluster: string, introduced: string, other: string, zone: string) {
  const [{ wasFoundRunning }] = pairs;
  const listOf = (some: readonly RunningPair[], limit?: number) =>
    guestList(
      some.map(({ guest }) => guest),
      limit,
    );
  const lineAbout = (stale: RunningPair['stale'], say: (guests: CardText) => CardText) => {
    const some = pairs.filter((pair) => pair.stale === stale);
    return some.length > 0 ? [say(listOf(some))] : [];
  };
  const staleIn = (place: string) => (guests: CardText) =>
    cardText`Stale in ${place}: ${guests}. Each was down there while its twin took over.`;
  const lines: CardText[] = [
    wasFoundRunning
      ? 'The copies have the same number and MAC address, and both ran before the bot looked. That is harmless on separate networks.'
      : 'The copies have the same MAC address. They take each other’s traffic, and their data diverges. The bot stops neither.',
    ...lineAbout('here', staleIn(cluster)),
    ...lineAbout('there', staleIn(other)),
    ...lineAbout(undefined, (guests) => cardText`Which copy has the newer data? The bot cannot tell for ${guests}.`),
    ...describeUndecided(pairs, { here: cluster, there: other }, zone),
  ];
  if (pairs.some(({ isUnseen }) => isUnseen)) lines.push('One side does not answer now, and its copies may still run.');
  const choice = pairs.every(({ stale }) => stale) ? 'the stale copies' : 'the copies with the older data';
  const says = `set ${choice} aside, which keeps their disks. If both are meant to run, mark this alert as expected.`;
  const title = cardText`Runs TWICE: ${listOf(pairs, 3)}, in ${cluster} and in ${introduced}`;
  return worded(title, lines, { id: 'stop-one', says, needs: [] });
}

/** Guests that have the same times to the minute, as after a boot, share a line. Of several lines, the card has a summary. */
function describeUndecided(pairs: Pairs, places: Readonly<Record<StaleTwin, string>>, zone: string): CardText[] {
  const describe = (some: readonly RunningPair[], place: StaleTwin) => {
    const when = (event: keyof TwinTimes) =>
      describeTimes(
        some.flatMap(({ times }) => times[place][event] ?? []),
        zone,
      );
    const [restoredAt, aloneAt] = [when('restoredAt'), when('aloneAt')];
    const restored = restoredAt ? cardText`restored ${restoredAt}` : 'no restore seen';
    const alone = aloneAt ? cardText`last ran alone ${aloneAt}` : 'not seen running alone';
    return cardText`In ${places[place]}: ${restored}, ${alone}.`;
  };
  const ofBoth = (some: readonly RunningPair[]) => cardText`${describe(some, 'here')} ${describe(some, 'there')}`;
  const undecided = pairs.filter(({ stale }) => !stale);
  const linesBy = (keyOf: (pair: RunningPair) => string) =>
    [...Map.groupBy(undecided, keyOf).values()].map(
      (alike) => cardText`${guestList(alike.map(({ guest }) => guest))}. ${ofBoth(alike)}`,
    );
  const exact = linesBy((pair) => cardTextAsString(ofBoth([pair])));
  const summary = linesBy(orderOfEvents);
  return summary.length < exact.length ? [...summary, ...exact.map(inDetails)] : exact;
}

/** Guests may share a summary if the same was seen of them, and in the same order, since that is what people choose by. */
function orderOfEvents({ times: { here, there } }: RunningPair): string {
  const events = Object.entries([here.restoredAt, here.aloneAt, there.restoredAt, there.aloneAt]);
  const seen = events.flatMap(([event, at]) => (at === undefined ? [] : { event, at }));
  return seen
    .toSorted((a, b) => a.at - b.at)
    .map(({ event }) => event)
    .join();
}

function describeTimes(times: readonly number[], zone: string): CardText | undefined {
  if (times.length === 0) return undefined;
  const [first, last] = [Math.min(...times), Math.max(...times)].map((at) => cardText`${timePart(at, zone)}`);
  return cardTextAsString(first!) === cardTextAsString(last!) ? first : cardText`between ${first!} and ${last!}`;
}

/**
 * Where nobody knows which twin is stale, each cluster gets a button, and people choose. A button that names its cluster
 * works in the channel of the other.
 */
function staleTwinOffers(pairs: Pairs, place: StaleTwin, cluster: string, called: string): CommandOffer[] {
  const vmidsOf = (stale: RunningPair['stale']) =>
    pairs.flatMap((pair) => (pair.stale === stale ? pair.guest.vmid : []));
  const ofStale = setAsideOffers(vmidsOf(place), `Set aside the stale copies in ${called}`, cluster);
  return [
    ...ofStale.map((offer): CommandOffer => ({ ...offer, style: 'primary' })),
    ...setAsideOffers(vmidsOf(undefined), `Set aside the copies in ${called}`, cluster),
  ];
}
