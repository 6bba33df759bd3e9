import type { CardText } from '../../../core/chat/card.ts';
import type { OldDisk, OldDiskData } from '../../../core/old-disks/judge.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { guestsPart, timePart } from '../../../core/text/parts.ts';
import { guestList } from '../../detection/guest-names.ts';

/** Says what the old disks on a node hold, in one line for each kind of data. Details has each guest's own volumes. */

/** A guest shares the line of the worst loss if it has lost at least this part of it. */
const NEAR_WORST = 0.8;

const guestsOf = (disks: readonly OldDisk[]) => [...new Map(disks.map((disk) => [disk.vmid, disk])).values()];
const hasContainer = (disks: readonly OldDisk[]): boolean => disks.some(({ type }) => type === 'lxc');
const sinceOf = ({ holds }: OldDisk): number | undefined => ('since' in holds ? holds.since : undefined);

export function oldDataLines(all: readonly OldDisk[], zone: string): CardText[] {
  const holding = (...kinds: OldDiskData['kind'][]) => all.filter(({ holds }) => kinds.includes(holds.kind));
  const lineFor = (disks: readonly OldDisk[], words: (disks: readonly OldDisk[]) => CardText) =>
    disks.length > 0 ? [words(disks)] : [];
  return [
    ...lineFor(holding('only-copy'), (disks) => cardText`The only copy, since no backup holds it: ${volumesOf(disks)}`),
    ...lineFor(
      holding('unknown'),
      (disks) => cardText`Perhaps the only copy, since it is unknown whether a backup holds it: ${volumesOf(disks)}`,
    ),
    ...lineFor(
      holding('standby'),
      (disks) => cardText`The standby has newer data than the backup that was restored: ${volumesOf(disks)}`,
    ),
    ...lineFor(holding('older-standby'), describeOlderStandby),
    ...lineFor(holding('last-hours', 'newest', 'maybe-newest'), (disks) => describeLastChanges(disks, all, zone)),
    ...lineFor(holding('saved'), describeSaved),
    ...lineFor(
      holding('never-used'),
      (disks) => cardText`The old disks of ${guestList(guestsOf(disks))} were never used, and hold no changes.`,
    ),
  ];
}

/** Its guest is in the name of each volume. */
function volumesOf(disks: readonly OldDisk[]): CardText {
  const guests = guestsOf(disks);
  if (disks.length > 3) return cardText`disks of ${guestList(guests)}`;
  return cardText`${guestsPart(guests, disks.map(({ volid }) => volid).join(', '))} of ${guestList(guests)}`;
}

/** The worst loss comes first, with the guests that it concerns. A loss of unknown length counts as the worst. */
function describeLastChanges(disks: readonly OldDisk[], all: readonly OldDisk[], zone: string): CardText {
  const lengthOf = (disk: OldDisk) => (disk.until ?? 0) - (sinceOf(disk) ?? -Infinity);
  const longest = Math.max(...disks.map(lengthOf));
  const worst = disks.filter((disk) => lengthOf(disk) >= Math.min(longest, longest * NEAR_WORST));
  const guests = guestsOf(worst);
  const others = guestsOf(disks).filter(({ vmid }) => !guests.some((guest) => guest.vmid === vmid));
  const who = guests.length > 1 && guests.length === guestsOf(all).length ? 'the guests' : guestList(guests);
  const end = timePart(Math.max(...worst.map(({ until = 0 }) => until)), zone);
  const start = Math.min(...worst.map((disk) => sinceOf(disk) ?? -Infinity));
  const period = Number.isFinite(start)
    ? cardText`from ${timePart(start, zone)} to ${end}`
    : cardText`last, until ${end}`;
  const excluded = hasContainer(disks) ? ', and any files that backups exclude' : '';
  const rest = others.length > 0 ? cardText` They also have the last changes of ${guestList(others)}.` : '';
  return cardText`${disks.some(({ isCopied }) => isCopied) ? 'The' : 'Only the'} old disks have what ${who} wrote ${period}${excluded}.${rest}`;
}

function describeOlderStandby(disks: readonly OldDisk[]): CardText {
  const excluded = hasContainer(disks) ? ', except any files that backups exclude' : '';
  return cardText`The standby has nothing newer than the backup that was restored${excluded}: ${volumesOf(disks)}`;
}

function describeSaved(disks: readonly OldDisk[]): CardText {
  const excluded = hasContainer(disks) ? ', except any files that backups exclude' : '';
  return cardText`The old disks of ${guestList(guestsOf(disks))} were backed up after the shutdown${excluded}.`;
}
