import type { Tone } from '../../../core/chat/card.ts';
import type { PagerFormat } from './format.ts';
import { fitMessage, isWebPage, LINK_LABEL } from './text.ts';

const COLORS: Readonly<Record<Tone, string>> = {
  plain: 'Default',
  busy: 'Default',
  good: 'Good',
  warning: 'Warning',
  bad: 'Attention',
};

/** A TextBlock would read its text as Markdown. A TextRun does not. */
const buildLine = (text: string, style: object = {}): object => ({
  type: 'RichTextBlock',
  spacing: 'None',
  inlines: [{ type: 'TextRun', text, ...style }],
});

/** An Adaptive Card for the webhook of a workflow. The workflow answers 202 before it tries to post the card. */
export const teamsFormat: PagerFormat = {
  buildRequests({ url }, whole) {
    const { title, tone, lines, code, footer, link } = fitMessage(whole);
    const content = {
      $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
      type: 'AdaptiveCard',
      version: '1.2',
      body: [
        buildLine(title, { weight: 'Bolder', size: 'Medium', color: COLORS[tone] }),
        ...lines.map((line) => buildLine(line)),
        ...code.filter((line) => line !== '').map((line) => buildLine(line, { fontType: 'Monospace' })),
        buildLine(footer, { size: 'Small', isSubtle: true }),
      ],
      actions: link && [{ type: 'Action.OpenUrl', title: LINK_LABEL, url: link }],
      msteams: { width: 'Full' },
    };
    const attachment = { contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content };
    return [{ url, json: { type: 'message', attachments: [attachment] } }];
  },
  // The retired connectors answered 200 to all, and named a failure in the text.
  isReceipt: (body) => !isWebPage(body) && !/failed|error/i.test(body),
};
