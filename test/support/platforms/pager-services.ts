import { z } from 'zod';
import { type Answer, listen, type Received } from './loopback.ts';

/**
 * Stand-ins for the services under `pagers:`. Each refuses what the real one refuses, and says what a person would get.
 * That of ntfy follows its server 2.21, those of Gotify 2 and Mattermost their sources, and the others their manuals.
 */

export const PAGER_TOKEN = 'marked0token0of0the0servic';
export const PAGER_PASSWORD = 'marked p@ss:word';
const ROUTING_KEY = PAGER_TOKEN.padEnd(32, '0');
export const BOT_TOKEN = `1234567:${ROUTING_KEY}`;
const MATRIX_ROOM = '!ops:example.org';

export interface Delivered {
  /** All that a reader sees, the title first. */
  readonly text: string;
  /** It is undefined where the sender cannot choose. */
  readonly isLoud?: boolean;
  readonly mentioned?: readonly string[];
  readonly link?: string;
}

type Service = (request: Received, json: unknown, deliver: (message: Delivered, id?: string) => void) => Answer;

const reply = (status: number, json: object): Answer => ({ status, json });
const BASIC = `Basic ${Buffer.from(`bot:${PAGER_PASSWORD}`).toString('base64')}`;
const BEARER = `Bearer ${PAGER_TOKEN}`;
const namesIn = (text: string) => text.match(/(?<![a-z0-9])@\w+/gi) ?? [];

const ntfyJson = z.object({
  topic: z.string(),
  title: z.string().optional(),
  message: z.string().default('triggered'),
  priority: z.int().default(3),
  click: z.string().optional(),
});

const ntfy: Service = ({ path, headers, query, body }, json, deliver) => {
  const refuse = (http: number, error: string) => reply(http, { code: http * 100, http, error });
  const login = headers.authorization ?? Buffer.from(query.get('auth') ?? '', 'base64url').toString();
  if (login === '') return refuse(403, 'forbidden');
  if (login !== BASIC && login !== BEARER) return refuse(401, 'unauthorized');
  if (body.length > 8192) return refuse(413, 'JSON body too large');
  const { data } = ntfyJson.safeParse(path === '/' ? json : { topic: path.slice(1), message: String(body) });
  if (!data) return refuse(400, 'invalid request: request body must be valid JSON');
  if (!/^[\w-]{1,64}$/.test(data.topic)) return refuse(400, 'invalid request: topic invalid');
  if (data.priority > 5) return refuse(400, 'invalid priority parameter');
  if (Buffer.byteLength(data.message) >= 4096) return refuse(400, 'invalid request: attachments not allowed');
  deliver({ text: `${data.title ?? ''}\n${data.message}`, isLoud: data.priority >= 3, link: data.click });
  return reply(200, { id: 'W3KstzbOeeaG', event: 'message', ...data });
};

const gotifyJson = z.object({
  id: z.int().optional(),
  title: z.string().default(''),
  message: z.string().min(1),
  // This is the default priority of the application.
  priority: z.int().default(8),
  extras: z.object({ 'client::notification': z.object({ click: z.object({ url: z.string() }) }) }).optional(),
});

const gotify: Service = ({ path, headers, query }, json, deliver) => {
  const refuse = (errorCode: number, error: string, errorDescription: string) =>
    reply(errorCode, { error, errorCode, errorDescription });
  if (path !== '/message') return refuse(404, 'Not Found', 'page not found');
  const token = query.get('token') ?? headers['x-gotify-key'] ?? headers.authorization?.replace('Bearer ', '');
  if (token !== PAGER_TOKEN) return refuse(401, 'Unauthorized', 'you need to provide a valid access token');
  const { data, error } = gotifyJson.safeParse(json);
  if (!data) return refuse(400, 'Bad Request', z.prettifyError(error));
  const link = data.extras?.['client::notification'].click.url;
  deliver({ text: `${data.title}\n${data.message}`, isLoud: data.priority >= 4, link });
  return reply(200, { id: 25, appid: 5, message: data.message });
};

const pagerDutyJson = z.object({
  routing_key: z.string().length(32),
  event_action: z.enum(['trigger', 'acknowledge', 'resolve']),
  dedup_key: z.string().max(255),
  payload: z.object({
    summary: z.string().min(1).max(1024),
    source: z.string().min(1),
    severity: z.enum(['critical', 'error', 'warning', 'info']),
    timestamp: z.iso.datetime().optional(),
    custom_details: z.object({ message: z.string() }),
  }),
  links: z.array(z.object({ href: z.url() })).optional(),
});

const pagerduty: Service = (_request, json, deliver) => {
  const { data, error } = pagerDutyJson.safeParse(json);
  if (!data)
    return reply(400, { status: 'invalid event', message: 'Event object is invalid', errors: [error.message] });
  const { payload, event_action, links, dedup_key } = data;
  const text = `${payload.summary}\n${payload.custom_details.message}`;
  deliver({ text, isLoud: event_action === 'trigger', link: links?.[0]?.href });
  return reply(202, { status: 'success', message: 'Event processed', dedup_key });
};

const telegramJson = z.object({
  chat_id: z.coerce.string(),
  text: z.string().min(1),
  parse_mode: z.never().optional(),
  disable_notification: z.boolean().default(false),
  entities: z.array(z.object({ type: z.string(), offset: z.int(), length: z.int().min(1), url: z.url().optional() })),
});

const telegram: Service = ({ path }, json, deliver) => {
  const refuse = (code: number, description: string) => reply(code, { ok: false, error_code: code, description });
  if (!path.startsWith(`/bot${BOT_TOKEN}/`)) return refuse(401, 'Unauthorized');
  if (path.endsWith('/getUpdates'))
    return reply(200, { ok: true, result: [{ update_id: 1, my_chat_member: { chat: { id: -100, title: 'Ops' } } }] });
  if (!path.endsWith('/sendMessage')) return refuse(404, 'Not Found');
  const { data } = telegramJson.safeParse(json);
  if (!data) return refuse(400, 'Bad Request: message text is empty');
  const { chat_id, text, entities } = data;
  if (chat_id !== '-100') return refuse(400, 'Bad Request: chat not found');
  if (text.length > 4096) return refuse(400, 'Bad Request: message is too long');
  if (entities.some(({ offset, length }) => offset + length > text.length))
    return refuse(400, 'Bad Request: an entity ends after the end of the text');
  const { offset = 0, length = 0 } = entities.find(({ type }) => type === 'pre') ?? {};
  const mentioned = namesIn(text.slice(0, offset) + text.slice(offset + length));
  deliver({ text, mentioned, isLoud: !data.disable_notification, link: entities.find(({ url }) => url)?.url });
  return reply(200, { ok: true, result: { message_id: 7, text } });
};

const matrixJson = z.object({
  msgtype: z.string(),
  body: z.string(),
  formatted_body: z.string(),
  'm.mentions': z.object({ user_ids: z.array(z.string()), room: z.boolean().optional() }).optional(),
});

const matrix: Service = ({ method, path, headers, body }, json, deliver) => {
  const refuse = (status: number, errcode: string, error: string) => reply(status, { errcode, error });
  if (headers.authorization !== BEARER) return refuse(401, 'M_UNKNOWN_TOKEN', 'Invalid access token passed.');
  const endpoint = `${method} ${decodeURIComponent(path)}`;
  if (endpoint === 'POST /_matrix/client/v3/join/#ops:example.org') return reply(200, { room_id: MATRIX_ROOM });
  const [, room, transaction] =
    /^PUT \/_matrix\/client\/v3\/rooms\/(.+)\/send\/m.room.message\/(.+)/.exec(endpoint) ?? [];
  if (!transaction) return refuse(404, 'M_UNRECOGNIZED', 'Unrecognized request');
  if (room !== MATRIX_ROOM) return refuse(403, 'M_FORBIDDEN', 'User not in room');
  if (body.length > 65_536) return refuse(413, 'M_TOO_LARGE', 'event too large');
  const { data } = matrixJson.safeParse(json);
  if (!data) return refuse(400, 'M_BAD_JSON', 'Content is malformed');
  const { user_ids = [], room: isForAll } = data['m.mentions'] ?? { room: data.body.includes('@room') };
  const links = [...data.formatted_body.matchAll(/<a href="([^"]*)/g)].map(([, href]) => href);
  const mentioned = isForAll ? ['@room', ...user_ids] : user_ids;
  deliver({ text: data.body, isLoud: data.msgtype !== 'm.notice', mentioned, link: links[0] }, transaction);
  return reply(200, { event_id: '$event' });
};

const mattermost: Service = ({ path }, json, deliver) => {
  if (path !== `/hooks/${PAGER_TOKEN}`) return reply(400, { message: `Invalid webhook ${path}`, status_code: 400 });
  const { data } = z.object({ text: z.string().min(1).max(16_383) }).safeParse(json);
  if (!data) return reply(400, { id: 'web.incoming_webhook.text.app_error', message: 'No text specified.' });
  const markdown = data.text.replace(/<!(channel|here|all)>/g, '@$1').replace(/<([^\n<|>]+)\|([^|\n>]+)>/g, '[$2]($1)');
  const prose = markdown.replace(/^(`{3,})\n.*?\n\1$/gms, '');
  const link = /(?<!\\)\[[^\]]*\]\(([^)]*)\)/.exec(prose)?.[1];
  const text = markdown.replace(/^\*\*(.*)\*\*/, '$1').replace(/\\([^\w\s]|_)/g, '$1');
  deliver({ text, link, mentioned: namesIn(prose) });
  return { status: 200, text: 'ok' };
};

const adaptiveCard = z.object({
  type: z.literal('AdaptiveCard'),
  version: z.string(),
  body: z.array(
    z.object({
      type: z.literal('RichTextBlock'),
      inlines: z.tuple([z.object({ type: z.literal('TextRun'), text: z.string() })]),
    }),
  ),
  actions: z.array(z.object({ type: z.literal('Action.OpenUrl'), url: z.url() })).optional(),
});
const teamsJson = z.object({
  type: z.literal('message'),
  attachments: z.tuple([
    z.object({ contentType: z.literal('application/vnd.microsoft.card.adaptive'), content: adaptiveCard }),
  ]),
});

/** A workflow answers 202 also to what it then cannot post. */
const teams: Service = ({ query, body }, json, deliver) => {
  if (query.get('sig') !== PAGER_TOKEN)
    return reply(401, { error: { code: 'AuthorizationFailed', message: 'The credentials are not valid.' } });
  const card = teamsJson.safeParse(json).data?.attachments[0].content;
  if (card && body.length <= 28_000)
    deliver({ text: card.body.map(({ inlines }) => inlines[0].text).join('\n'), link: card.actions?.[0]?.url });
  return { status: 202 };
};

const SERVICES = { ntfy, gotify, pagerduty, telegram, matrix, mattermost, teams };
export type StandInName = keyof typeof SERVICES;

function settingsOf(origin: string): Record<StandInName, { readonly url: string } & Record<string, unknown>> {
  const headers = { Authorization: BEARER };
  return {
    // The first three are written as the released manual shows them, without `service`.
    ntfy: { url: origin, headers, fields: { topic: 'night', priority: 5 } },
    gotify: { url: `${origin}/message?token=${PAGER_TOKEN}`, fields: { priority: 10 } },
    pagerduty: { url: `${origin}/v2/enqueue`, fields: { routing_key: ROUTING_KEY } },
    telegram: { service: 'telegram', url: `${origin}/bot${BOT_TOKEN}`, fields: { chat_id: -100 } },
    matrix: { service: 'matrix', url: origin, headers, fields: { room: MATRIX_ROOM } },
    mattermost: { service: 'mattermost', url: `${origin}/hooks/${PAGER_TOKEN}` },
    teams: { service: 'teams', url: `${origin}/workflows/1/triggers/manual/paths/invoke?sv=1.0&sig=${PAGER_TOKEN}` },
  };
}

export const STAND_IN_NAMES = Object.keys(SERVICES) as StandInName[];
export type PagerStandIn = Awaited<ReturnType<typeof startPagerService>>;

export async function startPagerService(name: StandInName) {
  const delivered: Delivered[] = [];
  const transactions = new Set<string>();
  const faults = { losesAnswers: false };
  const deliver = (message: Delivered, transaction?: string) => {
    if (transaction === undefined || !transactions.has(transaction)) delivered.push(message);
    if (transaction !== undefined) transactions.add(transaction);
  };
  const { port, close } = await listen((request) => {
    const answer = SERVICES[name](request, JSON.parse(String(request.body) || 'null'), deliver);
    return faults.losesAnswers ? { reset: true } : answer;
  });
  const origin = `http://127.0.0.1:${port}`;
  return { origin, settings: settingsOf(origin)[name], delivered, faults, close };
}
