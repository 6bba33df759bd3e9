import type { PagerFormat } from './format.ts';
import { fitMessage, isWebPage, plainBody, withUrlPath } from './text.ts';
import { numericPriority, webhookJson } from './webhook.ts';

/** A message without a priority has that of its application, which may ring. This one only shows an icon. */
const QUIET_PRIORITY = 1;

export const gotifyFormat: PagerFormat = {
  buildRequests({ url, fields }, whole) {
    const page = fitMessage(whole);
    const json = {
      ...webhookJson(fields, page),
      // Before 3.0, Gotify reads `id` as a number, and refuses the call if it is text.
      id: undefined,
      message: plainBody(page),
      priority: page.state === 'alerting' ? numericPriority(fields['priority']) : QUIET_PRIORITY,
      extras: page.link && { 'client::notification': { click: { url: page.link } } },
    };
    return [{ url: withUrlPath(url, (path) => `${path.replace(/\/message$/, '')}/message`), json }];
  },
  isReceipt: (body) => !isWebPage(body),
};
