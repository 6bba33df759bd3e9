import type { PagerFormat } from './format.ts';
import { codeBlocksOf, fitMessage, LINK_LABEL, mentionsFor, withoutMentions } from './text.ts';

/** An incoming webhook takes Markdown, and has no way to turn that off. `fields` may name a channel or a username. */
export const mattermostFormat: PagerFormat = {
  buildRequests({ url, fields, mentions }, whole) {
    const page = fitMessage(whole);
    const lines = [`**${escapeMarkdown(page.title)}**`, ...page.lines.map(escapeMarkdown)];
    lines.push(...codeBlocksOf(page).map(fenceCode));
    const foot = [escapeMarkdown(page.footer), ...mentionsFor(page, mentions)];
    if (page.link) foot.push(`[${LINK_LABEL}](${page.link})`);
    return [{ url, json: { ...fields, text: [...lines, foot.join(' · ')].join('\n') } }];
  },
  isReceipt: (body) => body.trim() === 'ok',
};

/** The server replaces Slack's `<!channel>` and `<url|words>` before it reads Markdown, so a backslash would not do. */
function escapeMarkdown(line: string): string {
  return withoutMentions(line.trim())
    .replace(/[\\`*_~[\]#|>$&]|^[-+=]|(?<=^\d+)[.)]|:(?=[\w+-]+:(?!\d))/g, '\\$&')
    .replaceAll('<', '&lt;');
}

/** Nobody is mentioned in a block of code, but Slack's forms are replaced there too. */
function fenceCode(code: string): string {
  const longestRun = Math.max(2, ...(code.match(/`+/g) ?? []).map((run) => run.length));
  const fence = '`'.repeat(longestRun + 1);
  return `${fence}\n${code.replace(/<(?=[!@]|[^\n<|>]+\|[^|\n>]+>)/g, '‹')}\n${fence}`;
}
