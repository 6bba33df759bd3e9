import { moreItemsNote, truncate } from '../../../core/text/untrusted.ts';
import type { PagerMessage } from './format.ts';

export const LINK_LABEL = 'Open in chat';

const MAX_TITLE_LENGTH = 250;
const MAX_LINE_LENGTH = 600;
const MAX_LINES = 60;
/** ntfy takes 4,096 bytes and Telegram 4,096 characters. The rest is room for title, footer, mentions and escapes. */
const MAX_TEXT_BYTES = 2400;

/** Shortens a message to what every service takes. The next step is kept first, and the rows of a table last. */
export function fitMessage(page: PagerMessage): PagerMessage {
  // Half a shell line must never be pasted, so a line of code is sent whole or not at all.
  const texts = [...page.lines.map((text) => truncate(text, MAX_LINE_LENGTH)), ...page.code];
  const byImportance = [...new Set([...(page.stepIndices ?? []), ...texts.keys()])].slice(0, MAX_LINES);
  let room = MAX_TEXT_BYTES;
  const fitting = byImportance.filter((index) => {
    room -= Buffer.byteLength(texts[index] ?? '') + 1;
    return room >= 0;
  });
  const kept = texts.map((text, index) => (fitting.includes(index) ? text : undefined));
  const lines = kept.slice(0, page.lines.length).filter((text) => text !== undefined);
  const code = kept.slice(page.lines.length).filter((text) => text !== undefined);
  // A command that has lost its end would go on with whatever is typed next.
  while (code.at(-1)?.endsWith('&&') || code.at(-1) === '') code.pop();
  const dropped = texts.length - lines.length - code.length;
  const footer = dropped > 0 ? `${moreItemsNote(dropped, 'line')} · ${page.footer}` : page.footer;
  return { ...page, title: truncate(page.title, MAX_TITLE_LENGTH), lines, code, footer };
}

/** One tap copies a whole block, so commands that must not run together each get their own. */
export const codeBlocksOf = ({ code }: Pick<PagerMessage, 'code'>): readonly string[] =>
  code
    .join('\n')
    .split(/\n{2,}/)
    .filter((block) => block !== '');

/** Returns all but the title, for services that know no formatting. It is never empty. */
export const plainBody = ({ lines, code, footer }: PagerMessage): string => [...lines, ...code, footer].join('\n');

/** A space without width behind the @ makes it no mention. `root@pve1` is none anyway, and stays fit to be copied. */
export const withoutMentions = (text: string): string => text.replace(/(?<![a-z0-9])@(?=\w)/gi, '@\u200B');

/** That an alert is acknowledged or has ended is no reason to call for anybody. */
export const mentionsFor = ({ state }: PagerMessage, mentions: readonly string[]): readonly string[] =>
  state === 'alerting' ? mentions : [];

/** Returns the address with another path, and with its login and parameters as they were. */
export function withUrlPath(url: string, change: (path: string) => string): string {
  const changed = new URL(url);
  changed.pathname = change(changed.pathname.replace(/\/+$/, ''));
  return changed.href;
}

export const isWebPage = (body: string): boolean => /^\s*<(!doctype|html|head)/i.test(body);
