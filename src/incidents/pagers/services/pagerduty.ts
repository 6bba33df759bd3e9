import { truncate } from '../../../core/text/untrusted.ts';
import type { PagerFormat, PagerMessage, PagerTarget } from './format.ts';
import { fitMessage, isWebPage, LINK_LABEL, plainBody } from './text.ts';

const ACTIONS = { alerting: 'trigger', acknowledged: 'acknowledge', ok: 'resolve' } as const;
const MAX_SUMMARY_LENGTH = 1024;

/**
 * PagerDuty's Events API v2, which other on-call services take as well. A second trigger with the same key wakes
 * nobody there, so each round has its own key, and resolves the one before.
 */
export const pagerDutyFormat: PagerFormat = {
  buildRequests({ url, fields }, page) {
    const requests = [{ url, json: buildEvent(fields, page) }];
    if (page.replaces === undefined) return requests;
    return [...requests, { url, json: buildEvent(fields, { ...page, state: 'ok', round: page.replaces }) }];
  },
  isReceipt: (body) => !isWebPage(body),
};

function buildEvent(fields: PagerTarget['fields'], page: PagerMessage): object {
  const { id, state, round, title, severity, cluster, at, link } = page;
  const roundSuffix = round === 0 ? '' : `/${round}`;
  return {
    ...fields,
    event_action: ACTIONS[state],
    dedup_key: `bascule/${cluster}/${id}${roundSuffix}`,
    payload: {
      summary: truncate(title, MAX_SUMMARY_LENGTH),
      source: cluster,
      severity: severity === 'notice' ? 'info' : severity,
      timestamp: new Date(at).toISOString(),
      custom_details: { message: plainBody(fitMessage(page)) },
    },
    links: link && [{ href: link, text: LINK_LABEL }],
  };
}
