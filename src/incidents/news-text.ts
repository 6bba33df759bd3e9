import { adviceLines, type Wording } from '../core/alerts/advice.ts';
import type { News } from '../core/alerts/news.ts';
import { toMs } from '../core/basics/time-units.ts';
import type { CardLink, CardText, NeededNodes } from '../core/chat/card.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { formatClockTime, formatZoneName } from '../core/text/format.ts';
import { nodesIn } from '../core/text/parts.ts';

export const titleOf = ({ title }: Pick<Wording, 'title'>): string => cardTextAsString(title);

export const bodyOf = ({ lines, advice }: Wording): CardText[] => [...lines, ...adviceLines(advice)];

/** The lines for a shell are shown as one block to copy. */
export function shellBlock(news: readonly Wording[]): string[] | undefined {
  const lines = new Set(news.flatMap(({ advice }) => advice?.shell ?? []).map(cardTextAsString));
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
