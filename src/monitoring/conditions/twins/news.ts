import { worded } from '../../../core/alerts/advice.ts';
import type { GuestName } from '../../../core/alerts/news.ts';
import type { CardText, CommandOffer } from '../../../core/chat/card.ts';
import { cardText } from '../../../core/text/card-text.ts';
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
  /** Both ran before the bot looked for twins, so they may be meant to. */
  readonly wasFoundRunning: boolean;
  /** The node or cluster of one of them has stopped answering. */
  readonly isUnseen: boolean;
}

export interface ToldPairs {
  readonly otherCluster: string;
  readonly vmids: readonly number[];
  readonly verdicts: string;
}

type Pairs = readonly [RunningPair, ...RunningPair[]];

/** All pairs have the same other cluster, and were all found running or none. */
export function troubleOfPairs(pairs: Pairs, cluster: string): Trouble<ToldPairs> {
  const [{ otherCluster, wasFoundRunning }] = pairs;
  const guests = pairs.map(({ guest }) => guest);
  const vmids = guests.map(({ vmid }) => vmid);
  const nodes = [...new Set(pairs.map(({ otherNode }) => otherNode))].join(', ');
  const offersHere = staleTwinOffers(pairs, 'here', cluster);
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
    ...wordPairs(pairs, cluster, 'another cluster', 'the other cluster'),
    offers: offersHere,
    namingOtherCluster: {
      cluster: otherCluster,
      ...wordPairs(pairs, cluster, `${otherCluster} (${nodes})`, otherCluster),
      offers: [...offersHere, ...staleTwinOffers(pairs, 'there', otherCluster)],
    },
  };
}

function wordPairs(pairs: Pairs, cluster: string, introduced: string, other: string) {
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
    cardText`Stale in ${place}: ${guests}. Each was down there when its twin started.`;
  const lines: CardText[] = [
    wasFoundRunning
      ? 'The copies have the same number and MAC address, and both ran before the bot looked. That is harmless on separate networks.'
      : 'The copies have the same MAC address. They take each other’s traffic, and their data diverges. The bot stops neither.',
    ...lineAbout('here', staleIn(cluster)),
    ...lineAbout('there', staleIn(other)),
    ...lineAbout(undefined, (guests) => cardText`Which copy has the newer data? The bot cannot tell for ${guests}.`),
  ];
  if (pairs.some(({ isUnseen }) => isUnseen)) lines.push('One side does not answer now, and its copies may still run.');
  const choice = pairs.every(({ stale }) => stale) ? 'the stale copies' : 'the copies with the older data';
  const says = `set ${choice} aside, which keeps their disks. If both are meant to run, mark this alert as expected.`;
  const title = cardText`Runs TWICE: ${listOf(pairs, 3)}, in ${cluster} and in ${introduced}`;
  return worded(title, lines, { id: 'stop-one', says, needs: [] });
}

/**
 * Where nobody knows which twin is stale, each cluster gets a button, and people choose. A button that names its cluster
 * works in the channel of the other.
 */
function staleTwinOffers(pairs: Pairs, place: StaleTwin, cluster: string): CommandOffer[] {
  const vmidsOf = (stale: RunningPair['stale']) =>
    pairs.flatMap((pair) => (pair.stale === stale ? pair.guest.vmid : []));
  const ofStale = setAsideOffers(vmidsOf(place), `Set aside the stale copies in ${cluster}`, cluster);
  return [
    ...ofStale.map((offer): CommandOffer => ({ ...offer, style: 'primary' })),
    ...setAsideOffers(vmidsOf(undefined), `Set aside the copies in ${cluster}`, cluster),
  ];
}
