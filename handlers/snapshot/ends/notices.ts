import { nextStep } from '../../../src/core/alerts/advice.ts';
import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { Notice } from '../../../src/core/commands/schedule.ts';
import { cardText } from '../../../src/core/text/card-text.ts';
import { formatDateAndTime, listAtMost } from '../../../src/core/text/format.ts';
import { guestsPart, quoted, vmidAndName } from '../../../src/core/text/parts.ts';
import type { Ending } from './timetable.ts';

/** These are the messages of the schedule `snapshot-ends`. Each is about snapshots that were made in one request. */

export type Group = readonly [Ending, ...Ending[]];

const MOST_NAMED = 20;

function nameGuests(endings: readonly Ending[]): CardText {
  const guests = endings.map(({ vmid, guest }) => ({ vmid, name: guest }));
  return [guestsPart(guests, listAtMost(guests.map(vmidAndName), MOST_NAMED))];
}

/** The name of a snapshot says something about its guests, so it stands in no title, and is hidden with them. */
function nameSnapshot(group: Group): CardText {
  return cardText`${guestsPart(group, `Snapshot ${group[0].name}`)} of ${nameGuests(group)}`;
}

const optionsFor = (group: Group) => ({ vmid: group.map(({ vmid }) => vmid).join(','), snapshot: group[0].name });

export const keepOffer = (options: { readonly vmid: string; readonly snapshot: string }): CommandOffer => ({
  label: 'Keep for 7 days',
  command: 'snapshot extend',
  options: { ...options, for: '7d' },
});

export function reminderNotice({ key, names }: NonNullable<Ending['reminder']>, group: Group, zone: string): Notice {
  const title = `Reminder: a snapshot will be deleted after ${formatDateAndTime(names, zone)}`;
  const down = group.filter(({ isGuestDown }) => isGuestDown);
  const waits = cardText`An alert says that ${nameGuests(down)} ${down.length === 1 ? 'is' : 'are'} down. The deletion waits until that has ended.`;
  const lines = [
    nameSnapshot(group),
    ...(down.length > 0 ? [waits] : []),
    'If you no longer need it, there is nothing to do.',
  ];
  return { key, card: { title, tone: 'plain', lines }, offers: [keepOffer(optionsFor(group))] };
}

export function overdueNotice(key: string, group: Group): Notice {
  const reasons = [...Map.groupBy(group, ({ waitsFor = '' }) => waitsFor)].map(
    ([why, same]) => cardText`${guestsPart(same, `Snapshot ${group[0].name}`)} of ${nameGuests(same)}: ${quoted(why)}`,
  );
  const says = 'remove the cause, and Bascule deletes it. Or decide here.';
  return {
    key,
    card: {
      title: 'A snapshot is NOT deleted, over a day after its end',
      tone: 'warning',
      lines: [...reasons, nextStep({ id: 'let-snapshot-end', says, needs: 'any' })],
    },
    offers: [keepOffer(optionsFor(group)), { label: 'Delete', command: 'snapshot delete', options: optionsFor(group) }],
  };
}

/** It takes the place of a reminder or a warning, so that no outdated button stays. */
export const settledNotice = (key: string, group: Group): Notice => ({
  key,
  card: { title: 'Settled: a snapshot was deleted, or is kept longer', tone: 'plain', lines: [nameSnapshot(group)] },
});
