import { adviceLines, type Wording } from '../core/alerts/advice.ts';
import type { News } from '../core/alerts/news.ts';
import { toMs } from '../core/basics/time-units.ts';
import type { Advice, CardLink, CardText, NeededNodes } from '../core/chat/card.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { codeBlock } from '../core/text/folded.ts';
import { formatClockTime, formatZoneName } from '../core/text/format.ts';
import { nodesIn, vmidsIn } from '../core/text/parts.ts';

export const titleOf = ({ title }: Pick<Wording, 'title'>): string => cardTextAsString(title);

export const bodyOf = ({ lines, advice }: Wording): CardText[] => [
  ...lines,
  ...adviceLines(advice),
  ...blocksInDetails(advice),
];

/** Each guest has a block of its own, so that one paste never acts on several. */
function blocksInDetails(advice: Advice | undefined): CardText[] {
  const byGuest = Map.groupBy((advice?.isShellInDetails && advice.shell) || [], (line) => vmidsIn(line).join());
  return [...byGuest.values()].map((lines) => codeBlock(...lines).map((block) => ({ ...block, isNextStep: true })));
}

export const shellOnCard = ({ advice }: Wording): readonly CardText[] =>
  advice?.isShellInDetails ? [] : (advice?.shell ?? []);

/** The lines for a shell are shown as one block to copy. */
export function shellBlock(news: readonly Wording[]): string[] | undefined {
  const lines = new Set(news.flatMap(shellOnCard).map(cardTextAsString));
  return lines.size > 0 ? [[...lines].join('\n')] : undefined;
}

/** Starting a node is the obvious way to regain quorum, whether the news name that node or not. */
export function nodesOfNews(news: readonly News[]): NeededNodes {
  if (news.some(({ kind }) => kind === 'quorum-lost')) return 'any';
  return news.flatMap(({ title, node = [], nodes = [], to = [] }) => [node, nodes, to, nodesIn(title)].flat());
}

/** Writes epoch seconds as `13:41:21 CET`, and with the date if that is not the day of `near`. */
export const clockWithZone = (at: number, zone: string, near = at): string =>
  `${formatClockTime(at, zone, toMs(near))} ${formatZoneName(toMs(at), zone)}`;

export const linkToAlert = (id: string): CardLink => ({ says: `alert ${id}`, to: { alert: id } });
