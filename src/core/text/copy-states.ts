import type { GuestName } from '../alerts/news.ts';
import type { CardText } from '../chat/card.ts';
import type { JudgedCopy } from '../ha/endangered-copy.ts';
import { cardText } from './card-text.ts';
import { type CopyPhrasing, namesOfGuests, stated } from './stated.ts';

/** Words the states of the endangered copies on one node, for alerts, refusals and results alike. */

type Copies = readonly JudgedCopy[];

type Speaker = Pick<CopyPhrasing, 'formatTime' | 'isLossUnproven'>;

export const SAVE_VM_CHANGES =
  'copy the old disks to a temporary VM with zfs send (“Save a VM’s lost changes” in the manual)';

export const guestsOfCopies = (copies: Copies): GuestName[] => [
  ...new Map(copies.map(({ vmid, name, type }) => [vmid, { vmid, name, type }])).values(),
];

/** Copies in the same state share a line. */
export function copyStateLines(copies: Copies, speaker: Speaker = {}): CardText[] {
  const soonestFirst = copies.toSorted((a, b) => (a.dueAt ?? 0) - (b.dueAt ?? 0));
  const groups = Map.groupBy(soonestFirst, ({ node, state, threats, doubt, dueAt }) =>
    // Where the state is unknown, the words name no threat.
    JSON.stringify([node, state, state === 'unknown' ? threats.length > 0 : threats, doubt, dueAt === undefined]),
  );
  // `groupBy` makes no empty group.
  return [...groups.values()].map((group) => describeCopies(group[0]!, guestsOfCopies(group), speaker));
}

function describeCopies(copy: JudgedCopy, guests: readonly GuestName[], speaker: Speaker): CardText {
  const { node, state, dueAt, nodeIs, threats, doubt } = copy;
  const names = namesOfGuests(guests);
  // These say nothing about changes that were lost and are still missing, so they make no claim.
  if (state === 'gone')
    return cardText`${node} came back without the disks of ${names}, so the lost changes are not there.`;
  if (state === 'in-use') {
    if (speaker.isLossUnproven) return cardText`The disks on ${node} are the current ones of ${names}.`;
    return cardText`The disks on ${node}, with the changes that were lost, are used again by ${names}.`;
  }
  if (state === 'overwritten' && speaker.isLossUnproven)
    return cardText`The disks of ${names} on ${node} were already overwritten by the last replication.`;
  return stated.copies({ kind: 'copy', node, state, at: dueAt }, guests, { ...speaker, nodeIs, threats, doubt });
}
