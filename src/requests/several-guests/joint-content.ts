import type { CardText } from '../../core/chat/card.ts';
import { lengthOfLines } from '../../core/chat/card-limits.ts';
import type { PreviewOfSeveral } from '../../core/commands/command.ts';
import type { Plan } from '../../core/plans/plan.ts';
import { BOOT_WAIT_BEFORE_NEXT_MINUTES, rebootAwaitedBy } from '../../core/plans/power-results.ts';
import { lostClusterOf } from '../../core/recovery/lost-cluster.ts';
import { cardTextAsString } from '../../core/text/card-text.ts';
import { blocksIn, inPieces } from '../../core/text/folded.ts';
import { fillSlots, nameGuests, numberGuests, sayOnce } from '../../core/text/say-once.ts';
import { triesEveryGuest } from '../../runs/locks.ts';
import { isJointRecovery } from '../../runs/queue.ts';
import type { PlanContent } from '../cards/plan-layout.ts';

/** So many guests get a line each. */
const MOST_ROWS = 8;
/** If dangers and names together are longer, a chat may cut the list. It then has only numbers, and Details the names. */
const ROOM_FOR_NAMES = 2800;

/** Joins what the cards of the single guests would show. `ofSet` is what only the set causes. */
export function joinContents(
  joint: Plan,
  ofSet: PlanContent,
  members: readonly (PlanContent & { plan: Plan })[],
  { rows, saysForAll = [] }: PreviewOfSeveral = {},
): PlanContent {
  const once = (textsOf: (member: (typeof members)[number]) => readonly CardText[]) => {
    const texts = members.flatMap((member) =>
      textsOf(member).map((says, n) => ({ guest: member.plan.target, says, n })),
    );
    // The first lines of all guests come first, so that lines about the same thing stand together.
    texts.sort((a, b) => a.n - b.n);
    // A block to paste must stay as it is.
    const { words = [], blocks = [] } = Object.groupBy(texts, ({ says }) =>
      blocksIn(says).length > 0 ? 'blocks' : 'words',
    );
    return [
      ...sayOnce(words, members.length),
      ...new Map(blocks.map(({ says }) => [cardTextAsString(says), says])).values(),
    ];
  };
  const codes = new Set(members.flatMap(({ dangers }) => dangers.map(({ code }) => code)));
  const dangers = [...codes.difference(new Set(saysForAll))].flatMap((code) => {
    const texts = once((member) => member.dangers.filter((danger) => danger.code === code).map(({ says }) => says));
    const isExpected = members.some(({ dangers }) => dangers.some((one) => one.code === code && one.isExpected));
    return texts.map((says) => ({ code, says, isExpected }));
  });

  const guests = members.map(({ plan }) => plan.target);
  const names = nameGuests(guests);
  const areNamesLong = lengthOfLines([names, ...dangers.map(({ says }) => cardTextAsString(says))]) > ROOM_FOR_NAMES;
  const ownTitles = members.map(({ plan }) => ({ guest: plan.target, says: plan.title }));
  const titleSaysAll = ownTitles.every(
    (title) => fillSlots(title, { guest: `${members.length} guests` }) === joint.title,
  );
  const titles = titleSaysAll ? [] : sayOnce(ownTitles, members.length, { guest: 'each' });
  let order: readonly CardText[] = members.map(({ plan }, n) => `${n + 1}. ${plan.title}`);
  const isLong = members.length > MOST_ROWS;
  // Where the guests only stand on different nodes, their titles would be a second list that decides nothing.
  const differOnlyInNode = ownTitles.every(
    ({ guest, says }) =>
      fillSlots({ guest, says }, { guest: `${members.length} guests` }) === `${joint.title} on ${guest.node ?? ''}`,
  );
  if (isLong) order = [areNamesLong ? numberGuests(guests) : names, ...(differOnlyInNode ? [] : titles)];
  const isOnSpare = lostClusterOf(joint) !== undefined;
  const goesOn = isOnSpare || triesEveryGuest(joint) || isJointRecovery({ plan: joint });
  const onFailure = goesOn ? 'If one fails, the rest still follow.' : 'A failure stops the rest.';
  const goTogether = !isOnSpare && members.some(({ plan }) => plan.recovery && plan.recovery.source !== 'shared');
  const how = goTogether ? 'Several at a time, by their start order.' : 'One after the other, in this order.';
  const heading = members.length > 1 ? [`${how} ${onFailure}`] : [];
  if (joint.steps.slice(0, -1).some(rebootAwaitedBy))
    heading.push(
      `After a VM with a guest agent, the next waits up to ${BOOT_WAIT_BEFORE_NEXT_MINUTES} minutes for its answer.`,
    );
  // The title names a guest that is the only one left.
  const list = rows?.lines ?? (members.length > 1 ? [...heading, ...order] : []);
  const ownLines = once(({ summary, row, lines }) => (rows ? lines : [...summary, ...(row ? [row] : []), ...lines]));
  const lines = [...list, ...ofSet.lines, ...ownLines];
  const ofGuests = [...ofSet.details, ...once((member) => member.details)];
  const details = rows
    ? [...members.flatMap(({ row }) => row ?? []), ...rows.details, ...ofGuests, ...heading]
    : [...(areNamesLong ? [names] : []), ...ofGuests, ...(isLong && differOnlyInNode ? titles : [])];
  return {
    summary: ofSet.summary,
    hasReason: members.some(({ hasReason }) => hasReason),
    dangers: [...ofSet.dangers, ...dangers],
    lines: lines.flatMap(inPieces),
    details: details.flatMap(inPieces),
  };
}
