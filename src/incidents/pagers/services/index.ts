import type { PagerService } from '../../../config/schema-pagers.ts';
import type { PagerFormat, PagerTarget } from './format.ts';
import { gotifyFormat } from './gotify.ts';
import { matrixFormat } from './matrix.ts';
import { mattermostFormat } from './mattermost.ts';
import { ntfyFormat } from './ntfy.ts';
import { pagerDutyFormat } from './pagerduty.ts';
import { teamsFormat } from './teams.ts';
import { telegramFormat } from './telegram.ts';
import { webhookFormat } from './webhook.ts';

/** None is loaded late: at the first page, an upgrade may have replaced the files of the running bot. */
const FORMATS: Readonly<Record<PagerService, PagerFormat>> = {
  ntfy: ntfyFormat,
  gotify: gotifyFormat,
  pagerduty: pagerDutyFormat,
  telegram: telegramFormat,
  matrix: matrixFormat,
  mattermost: mattermostFormat,
  teams: teamsFormat,
  webhook: webhookFormat,
};

export const pagerFormatOf = (target: PagerTarget): PagerFormat => FORMATS[pagerServiceOf(target)];

/**
 * Configs without `service:` are older than the chats, so those are never guessed: an address that looks like one of
 * Teams may be a flow that reads the plain JSON.
 */
export function pagerServiceOf({ service, url, fields, headers }: PagerTarget): PagerService {
  if (service) return service;
  if ('routing_key' in fields) return 'pagerduty';
  const { pathname, searchParams } = new URL(url);
  if ('topic' in fields && pathname === '/') return 'ntfy';
  const hasGotifyToken = searchParams.has('token') || Object.keys(headers).some((name) => /^x-gotify-key$/i.test(name));
  return hasGotifyToken && /\/message\/?$/.test(pathname) ? 'gotify' : 'webhook';
}
