import type { PagerFormat } from './format.ts';
import { codeBlocksOf, fitMessage, LINK_LABEL, mentionsFor, withoutMentions, withUrlPath } from './text.ts';

/** Returns the address of a method of the Bot API, whichever method the given address names. */
export const telegramMethodUrl = (url: string, method: string): string =>
  withUrlPath(url, (path) => path.replace(/(\/bot\d+:[\w-]+).*/, `$1/${method}`));

interface Paragraph {
  readonly text: string;
  readonly type?: 'bold' | 'pre' | 'text_link';
  readonly url?: string;
}

/** The formatting goes beside the text, as entities, so Telegram parses no markup. It still finds @names by itself. */
export const telegramFormat: PagerFormat = {
  buildRequests({ url, fields, mentions }, whole) {
    const page = fitMessage(whole);
    const paragraphs: Paragraph[] = [
      { text: withoutMentions(page.title), type: 'bold' },
      { text: withoutMentions(page.lines.join('\n')) },
      ...codeBlocksOf(page).map((text): Paragraph => ({ text, type: 'pre' })),
      { text: withoutMentions(page.footer) },
      { text: mentionsFor(page, mentions).join(' ') },
    ];
    if (page.link) paragraphs.push({ text: LINK_LABEL, type: 'text_link', url: page.link });
    const json = {
      ...fields,
      ...joinParagraphs(paragraphs.filter(({ text }) => text !== '')),
      disable_notification: page.state !== 'alerting',
      link_preview_options: { is_disabled: true },
    };
    return [{ url: telegramMethodUrl(url, 'sendMessage'), json }];
  },
  isReceipt: (body) => /"ok"\s*:\s*true/.test(body),
};

/** Telegram counts offsets in UTF-16 units, as JavaScript does. */
function joinParagraphs(paragraphs: readonly Paragraph[]): object {
  const entities: object[] = [];
  let offset = 0;
  for (const { text, type, url } of paragraphs) {
    if (type) entities.push({ type, offset, length: text.length, url });
    offset += text.length + 1;
  }
  return { text: paragraphs.map(({ text }) => text).join('\n'), entities };
}
