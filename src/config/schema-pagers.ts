import { z } from 'zod';
import { alertRule, nameListSchema } from './schema-cluster.ts';
import { secretSetting, UNAVAILABLE_SECRET_PREFIX } from './syntax/secret.ts';

/** The settings of one entry of `pagers:`: a service that is sent alerts, and takes no commands. */

const CHATS = ['telegram', 'matrix', 'mattermost', 'teams'] as const;
export const PAGER_SERVICES = ['ntfy', 'gotify', 'pagerduty', ...CHATS, 'webhook'] as const;
export type PagerService = (typeof PAGER_SERVICES)[number];

/** People read these as their channel for alerts, so they get warnings too. */
export const isOneWayChat = (service: PagerService | undefined): boolean => CHATS.some((chat) => chat === service);

export function chatOfAddress({ hostname, pathname }: URL): PagerService | undefined {
  if (/\/bot\d+:[\w-]+/.test(pathname)) return 'telegram';
  if (pathname.includes('/_matrix')) return 'matrix';
  if (/\/hooks\/[a-z0-9]{26}$/.test(pathname)) return 'mattermost';
  if (/\.(logic\.azure\.\w+|api\.powerplatform\.com)$/.test(hostname)) return 'teams';
  return undefined;
}

export function isHttpsOrLoopback(url: string): boolean {
  if (!URL.canParse(url)) return false;
  const { protocol, hostname } = new URL(url);
  return protocol === 'https:' || (protocol === 'http:' && /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/.test(hostname));
}

/** The values of these fields open no door. */
export const isPublicPagerField = (name: string): boolean =>
  ['priority', 'room', 'chat_id', 'message_thread_id', 'channel', 'username'].includes(name);

/** Whether what stands in the file for a setting of a pager, without its `${env:…}`, may be read by everybody. */
export function isPublicPagerText([block, , setting, name]: readonly PropertyKey[], literal: string): boolean {
  if (block !== 'pagers') return false;
  if (setting === 'fields') return isPublicPagerField(String(name));
  if (setting === 'headers') return /^(Basic|Bearer|Token) $/i.test(literal);
  return /^https?:\/\/[^/?#@]+(\/|\/bot|\/v2\/enqueue|\/message(\?token=)?)?$/.test(literal);
}

/** A secret that this terminal cannot read is not judged. */
const isUnavailable = (secret: string): boolean => secret.includes(UNAVAILABLE_SECRET_PREFIX);

const settings = z.strictObject({
  service: z
    .enum(PAGER_SERVICES)
    .optional()
    .describe('Which service it is. Default: ntfy, Gotify or PagerDuty if url and fields show that, else webhook.'),
  url: secretSetting('Address of the service, https://…. It may hold a login, as user:password@ or ?token=….').refine(
    (url) => isUnavailable(url) || isHttpsOrLoopback(url),
    'must be an address that begins with https://',
  ),
  headers: z
    .record(
      z.string().regex(/^[\w-]{1,64}$/, 'must be the name of a header, such as Authorization'),
      secretSetting('What the service wants there.').regex(/^[ -~]*$/, 'must be one line of ASCII characters'),
    )
    .default({})
    .describe('Headers of each call, for a login: Authorization, X-Gotify-Key.'),
  ca: z.string().optional().describe('Path of the certificate of a private CA.'),
  fields: z
    .record(z.string().regex(/^[\w-]{1,40}$/), z.union([secretSetting('What the service wants there.'), z.int()]))
    .default({})
    .describe('More fields of the JSON, if the service needs them: docs/reference/alerts.md shows which.'),
  severity: z
    .enum(['notice', 'warning', 'error', 'critical'])
    .optional()
    .describe(
      'Only alerts of this severity or worse are sent. Default: critical; for Telegram, Matrix, Mattermost and Teams, warning.',
    ),
  clusters: nameListSchema.meta({ 'x-empty': 'all' }).default([]).describe('Only alerts of these clusters.'),
  kinds: alertRule.kinds,
  tags: alertRule.tags,
  pools: alertRule.pools,
  quiet: alertRule.quiet,
  mentions: z
    .array(z.string().regex(/^@[\w.=/+:-]+$/, 'must be a name with @ before it, in quotes'))
    .default([])
    .describe('Who is mentioned in Telegram, Matrix or Mattermost: @alice, @alice:example.org, @room, @channel.'),
});

export const leastSeverityOf = ({ severity, service }: Pick<z.output<typeof settings>, 'severity' | 'service'>) =>
  severity ?? (isOneWayChat(service) ? 'warning' : 'critical');

const REQUIRED_FIELDS: Partial<Record<PagerService, string>> = {
  pagerduty: 'routing_key',
  telegram: 'chat_id',
  matrix: 'room',
};

function findProblems({ service, url, fields, mentions }: z.output<typeof settings>, context: z.RefinementCtx): void {
  const report = (setting: string, message: string) => context.addIssue({ code: 'custom', path: [setting], message });
  const required = service && REQUIRED_FIELDS[service];
  if (required && !(required in fields)) report('service', `${service} needs ${required} under fields:`);
  if (mentions.length > 0 && (!isOneWayChat(service) || service === 'teams'))
    report('mentions', 'works only with service: telegram, matrix or mattermost');
  if (service === 'matrix' && mentions.some((name) => name !== '@room' && !name.includes(':')))
    report('mentions', 'Matrix notifies only @room and whole ids, such as @alice:example.org');
  const room = String(fields['room'] ?? '!');
  if (service === 'matrix' && !room.startsWith('!') && !isUnavailable(room))
    report('fields', 'room must be the id of the room, which begins with !, in quotes');
  if (isUnavailable(url) || !URL.canParse(url)) return;
  const { pathname } = new URL(url);
  if (service === 'telegram' && !/\/bot\d+:[\w-]+/.test(pathname))
    report('url', 'must be https://api.telegram.org/bot with the token right behind it');
  if (service === 'ntfy' && pathname === '/' && !('topic' in fields))
    report('service', 'ntfy needs topic under fields:');
}

export const pagerSchema = settings
  .superRefine(findProblems)
  .describe('A pager, a phone service, or a chat that only gets alerts.');
