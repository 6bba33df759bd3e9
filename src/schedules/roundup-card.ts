import type { Card, CardFile, Tone } from '../core/chat/card.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { ShortNotice } from '../core/commands/schedule.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { countOf, linesAtMost } from '../core/text/format.ts';
import { joinText } from '../core/text/parts.ts';

/** These cards stand for the notices of several clusters. */

/** The notice of one cluster, as it would stand in the channel by itself. */
export interface RoundupPart {
  readonly cluster: string;
  readonly schedule: string;
  readonly place: ChatPlace;
  readonly card: Card;
  readonly inShort?: ShortNotice | undefined;
}

const WORST_FIRST: readonly Tone[] = ['bad', 'warning', 'busy', 'plain', 'good'];
const MAX_TITLES = 20;

const worstFirst = (parts: readonly RoundupPart[]): readonly RoundupPart[] =>
  parts.toSorted((a, b) => WORST_FIRST.indexOf(a.card.tone) - WORST_FIRST.indexOf(b.card.tone));

const countClusters = (parts: readonly RoundupPart[]): string =>
  countOf(new Set(parts.map(({ cluster }) => cluster)).size, 'cluster');

/** Lists the titles of the notices that stand in its thread, with their buttons. */
export function threadRoundupCard(parts: readonly RoundupPart[]): Card {
  const sorted = worstFirst(parts);
  const { title = '', tone = 'plain' } = sorted[0]?.card ?? {};
  const lines = sorted.map(({ cluster, card }) => `${cluster}: ${card.title}`);
  return {
    title: `${title}, and ${parts.length - 1} more`,
    tone,
    lines: [...linesAtMost(lines, MAX_TITLES), 'Each has its whole card in the thread.'],
    footer: countClusters(parts),
  };
}

export function weeklyRoundupCard(parts: readonly RoundupPart[]): Card {
  const sorted = worstFirst(parts);
  const entries = parts.flatMap(({ cluster, card, inShort }) => {
    const shortLines = inShort?.lines ?? [{ says: card.title }];
    return shortLines.map((line) => ({ ...line, cluster }));
  });
  const lines = [...Map.groupBy(entries, ({ says }) => says)].map(([says, equal]) => {
    const clusters = equal.map(({ cluster, count }) => (count === undefined ? cluster : `${cluster} (${count})`));
    const { advice, cluster = '', command } = equal[0] ?? {};
    const next = command ? cardText`See ${asCode(`{root}${command} cluster:${cluster}`)}` : advice;
    return joinText([`${says}: ${clusters.join(', ')}`, ...(next ? [next] : [])], '. ');
  });
  const headings = new Set(parts.map(({ inShort }) => inShort?.heading ?? 'Weekly lists'));
  const card: Card = {
    title: `${[...headings].join(' · ')}: ${countClusters(parts)}`,
    tone: sorted[0]?.card.tone ?? 'plain',
    lines,
  };
  return parts.some((part) => part.card.files) ? { ...card, files: joinFiles(parts) } : card;
}

/** Discord takes ten files, and people would not save twenty. So all of one type become one, named after their schedule. */
function joinFiles(parts: readonly RoundupPart[]): readonly CardFile[] {
  const files = parts.flatMap(({ card, schedule }) =>
    (card.files ?? []).map((file) => ({ ...file, name: file.name.replace(/^[^.]*/, schedule) })),
  );
  return [...Map.groupBy(files, ({ name }) => name)].map(([name, equal]) => {
    const type = equal[0]?.type ?? '';
    const texts = equal.map(({ text }) => text);
    return { name, type, text: type === 'text/html' ? joinPages(name, texts) : texts.join('\n') };
  });
}

/** The pages have the same head, apart from their titles. Each begins a new sheet of paper. */
function joinPages(title: string, pages: readonly string[]): string {
  const [head = ''] = (pages[0] ?? '').split('<body>');
  const bodies = pages.map((page) => page.slice(page.indexOf('<body>') + '<body>'.length, page.lastIndexOf('</body>')));
  const body = bodies.join('<hr style="break-after: page">');
  return `${head.replace(/<title>.*<\/title>/, `<title>${title}</title>`)}<body>${body}</body>\n</html>\n`;
}
