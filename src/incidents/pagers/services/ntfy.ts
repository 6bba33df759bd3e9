import type { PagerFormat } from './format.ts';
import { fitMessage, isWebPage, plainBody, withUrlPath } from './text.ts';
import { numericPriority, webhookJson } from './webhook.ts';

/** A message without a priority has 3, which makes a sound. This one does not. */
const QUIET_PRIORITY = 2;

/** ntfy ignores fields that it does not know, so a webhook that is taken for it still gets all of its own. */
export const ntfyFormat: PagerFormat = {
  buildRequests({ url, fields }, whole) {
    const page = fitMessage(whole);
    // JSON is read only at the root. At the address of a topic it would be shown as the message.
    const topic = fields['topic'] ?? new URL(url).pathname.split('/').findLast(Boolean);
    const root = withUrlPath(url, (path) => (path.endsWith(`/${String(topic)}`) ? path.replace(/[^/]+$/, '') : path));
    const json = {
      click: page.link,
      ...webhookJson(fields, page),
      topic: String(topic),
      message: plainBody(page),
      priority: page.state === 'alerting' ? numericPriority(fields['priority']) : QUIET_PRIORITY,
    };
    return [{ url: root, json }];
  },
  isReceipt: (body) => !isWebPage(body),
};
