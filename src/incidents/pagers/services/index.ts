import type { PagerService } from '../../../config/schema-pagers.ts';
import type { PagerFormat, PagerTarget } from './format.ts';

const FORMATS: Readonly<Record<PagerService, () => Promise<PagerFormat>>> = {
  ntfy: async () => (await import('./ntfy.ts')).ntfyFormat,
  gotify: async () => (await import('./gotify.ts')).gotifyFormat,
  pagerduty: async () => (await import('./pagerduty.ts')).pagerDutyFormat,
  telegram: async () => (await import('./telegram.ts')).telegramFormat,
  matrix: async () => (await import('./matrix.ts')).matrixFormat,
  mattermost: async () => (await import('./mattermost.ts')).mattermostFormat,
  teams: async () => (await import('./teams.ts')).teamsFormat,
  webhook: async () => (await import('./webhook.ts')).webhookFormat,
};

export const loadPagerFormat = (target: PagerTarget): Promise<PagerFormat> => FORMATS[pagerServiceOf(target)]();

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
