import type { PagerFormat, PagerMessage } from './format.ts';
import { codeBlocksOf, fitMessage, LINK_LABEL, mentionsFor, plainBody, withoutMentions, withUrlPath } from './text.ts';

/** Returns the address of an endpoint of the Client-Server API on that homeserver. */
export const matrixEndpointUrl = (url: string, ...segments: readonly string[]): string =>
  withUrlPath(url, (path) => {
    const base = path.replace(/\/_matrix(\/.*)?$/, '');
    return `${base}/_matrix/client/v3/${segments.map(encodeURIComponent).join('/')}`;
  });

export const matrixFormat: PagerFormat = {
  buildRequests({ url, fields, mentions }, whole) {
    const page = fitMessage(whole);
    const mentioned = mentionsFor(page, mentions);
    const text = withoutMentions(`${page.title}\n${plainBody(page)}`);
    const json = {
      // The default push rules notify nobody of a notice.
      msgtype: page.state === 'alerting' ? 'm.text' : 'm.notice',
      body: [text, mentioned.join(' '), page.link].filter(Boolean).join('\n'),
      format: 'org.matrix.custom.html',
      formatted_body: buildHtml(page, mentioned),
      // With this field, servers since Matrix 1.7 look for no mentions in the text.
      'm.mentions': {
        user_ids: mentioned.filter((name) => name.includes(':')),
        room: mentioned.includes('@room') || undefined,
      },
    };
    // The server posts a transaction once, however often it is sent.
    const endpoint = matrixEndpointUrl(url, 'rooms', String(fields['room']), 'send', 'm.room.message', page.callId);
    return [{ method: 'PUT', url: endpoint, json }];
  },
  isReceipt: (body) => body.includes('"event_id"'),
};

const escapeHtml = (text: string): string => text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);

function buildHtml({ title, lines, code, footer, link }: PagerMessage, mentioned: readonly string[]): string {
  const asWords = (text: string) => escapeHtml(withoutMentions(text));
  const head = [`<strong>${asWords(title)}</strong>`, ...lines.map(asWords)];
  const blocks = codeBlocksOf({ code }).map((block) => `<pre><code>${escapeHtml(block)}</code></pre>`);
  const foot = [asWords(footer), ...mentioned];
  if (link) foot.push(`<a href="${escapeHtml(link)}">${LINK_LABEL}</a>`);
  return `<p>${head.join('<br>')}</p>${blocks.join('')}<p>${foot.join(' · ')}</p>`;
}
