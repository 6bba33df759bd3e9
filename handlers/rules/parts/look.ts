import type { Guest } from '../../../src/core/cluster.ts';
import { copiedDisks, isSearched, standingOf } from '../../../src/core/copies.ts';
import type { Defaults } from '../../../src/core/defaults.ts';
import { inSlices } from '../../../src/core/slices.ts';
import { count, dateTime } from '../../../src/core/text/format.ts';
import { toSeconds } from '../../../src/core/time-units.ts';
import { type Checked, checkGuest } from './breaches.ts';
import { type Known, readKnown } from './known.ts';
import { type Around, withObstacles } from './obstacles.ts';

/** This is the result of checking all visible guests against the house rules. */
export interface Look {
  readonly known: Known;
  /** The guest with most breaches comes first. */
  readonly checked: readonly Checked[];
  /** These lines say what could not be checked, and why. With any of them, the result is not “all is fine”. */
  readonly gaps: readonly string[];
}

/** It also finds out why a breach cannot be fixed, which takes more requests. */
export async function lookForFixes(context: Around, only?: readonly Guest[]): Promise<Look> {
  const report = await lookAtGuests(context, only);
  return { ...report, checked: await withObstacles(report.checked, report.known.backups, context) };
}

export async function lookAtGuests(context: Around, only?: readonly Guest[]): Promise<Look> {
  const { reader, defaults, clock, zone, copies } = context;
  const sent = (guest: Guest) =>
    standingOf(copiedDisks(guest, copies), toSeconds(clock.now()), isSearched(guest, copies));
  const facts = { ...(await readKnown(reader, requiresReplication(defaults), only)), sent };
  const today = dateTime(clock.now(), zone).slice(0, 10);
  const all = await inSlices(facts.guests, (slice) => slice.map((guest) => checkGuest(guest, defaults, facts, today)));
  const checked = all.toSorted((a, b) => b.breaches.length - a.breaches.length || a.guest.vmid - b.guest.vmid);
  return { known: facts, checked, gaps: gapsOf(facts, defaults) };
}

const requiresReplication = ({ ct, rules }: Defaults): boolean => rules.replication && ct.replicateTo.length > 0;

function gapsOf({ backups, guests, storages, unread }: Known, defaults: Defaults): readonly string[] {
  const unreadNodes = [...new Set(guests.map(({ node }) => node))].filter((node) => !storages.has(node));
  const gaps: string[] = [];
  if (unread > 0) gaps.push(`${count(unread, 'guest')} could not be checked: no answer from the node.`);
  if (defaults.rules.backup && !backups) gaps.push('Backup jobs could not be checked: the token may not see them.');
  if (requiresReplication(defaults) && unreadNodes.length > 0)
    gaps.push(`Replication could not be checked on ${unreadNodes.join(', ')}: its storages could not be read.`);
  return gaps;
}
