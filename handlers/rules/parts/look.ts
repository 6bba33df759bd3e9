import type { Guest } from '../../../src/core/cluster.ts';
import { copiedDisks, isSearched, standingOf } from '../../../src/core/copies.ts';
import type { Defaults } from '../../../src/core/defaults.ts';
import { inSlices } from '../../../src/core/slices.ts';
import { count, dateTime } from '../../../src/core/text/format.ts';
import { type Checked, checkGuest } from './breaches.ts';
import { type Known, readKnown } from './known.ts';
import { type Around, withObstacles } from './obstacles.ts';

/** All guests that may be seen, held against the house rules. */
export interface Look {
  readonly known: Known;
  /** The one with most breaches first. */
  readonly checked: readonly Checked[];
  /** What could not be checked, and why: no clean bill. */
  readonly gaps: readonly string[];
}

/** With the reasons why a breach cannot be fixed, which take more questions. */
export async function lookForFixes(around: Around, only?: readonly Guest[]): Promise<Look> {
  const look = await lookAtGuests(around, only);
  return { ...look, checked: await withObstacles(look.checked, look.known.backups, around) };
}

export async function lookAtGuests(around: Around, only?: readonly Guest[]): Promise<Look> {
  const { reader, defaults, clock, zone, copies } = around;
  const sent = (guest: Guest) => standingOf(copiedDisks(guest, copies), clock.now() / 1000, isSearched(guest, copies));
  const known = { ...(await readKnown(reader, replicates(defaults), only)), sent };
  const today = dateTime(clock.now(), zone).slice(0, 10);
  const all = await inSlices(known.guests, (some) => some.map((guest) => checkGuest(guest, defaults, known, today)));
  const checked = all.toSorted((a, b) => b.breaches.length - a.breaches.length || a.guest.vmid - b.guest.vmid);
  return { known, checked, gaps: gapsOf(known, defaults) };
}

const replicates = ({ ct, rules }: Defaults): boolean => rules.replication && ct.replicateTo.length > 0;

function gapsOf({ backups, guests, storages, unread }: Known, defaults: Defaults): readonly string[] {
  const blind = [...new Set(guests.map(({ node }) => node))].filter((node) => !storages.has(node));
  return [
    ...(unread > 0 ? [`${count(unread, 'guest')} could not be checked: no answer from the node.`] : []),
    ...(defaults.rules.backup && !backups ? ['Backup jobs could not be checked: the token may not see them.'] : []),
    ...(replicates(defaults) && blind.length > 0
      ? [`Replication could not be checked on ${blind.join(', ')}: its storages could not be read.`]
      : []),
  ];
}
