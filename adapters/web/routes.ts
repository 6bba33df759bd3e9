import type { IncomingMessage, ServerResponse } from 'node:http';
import type { PageContext } from './context.ts';
import type { GuardRefusal } from './guard.ts';
import { createPostHandlers, type PostHandler, unknownPersonRefusal } from './posts.ts';
import { pageRefusal, readJson, sendJson, sendRefusal, setSecurityHeaders } from './responses.ts';

const REFUSALS: Readonly<Record<GuardRefusal['reason'], readonly [why: string, next: string]>> = {
  host: ['the page was asked for under a name that is not its own', 'open the address that the bot printed'],
  origin: ['the request came from another site', 'use the page itself'],
  type: ['only JSON is taken', 'use the page itself'],
  key: ['this browser has not opened the address that the bot printed at its start', 'open that address, with its key'],
  session: ['the page was opened before the bot started anew', 'reload the page'],
};

/** Answers every request: guard first, then the page's files, the stream of events, and the posts. */
export function createPageRoutes(
  context: PageContext,
): (request: IncomingMessage, response: ServerResponse) => Promise<void> {
  const posts = createPostHandlers(context);
  return async (request, response) => {
    setSecurityHeaders(response);
    const refusal = context.guard.findRefusal(request);
    if (refusal) return refuse(response, refusal);
    const url = URL.parse(request.url ?? '/', 'http://loopback');
    if (!url) return sendRefusal(response, pageRefusal(400, 'path', 'the address cannot be read', 'open /'));
    if (request.method === 'POST') return answerPost(posts.get(url.pathname), request, response);
    if (request.method !== 'GET' && request.method !== 'HEAD')
      return sendRefusal(response, pageRefusal(405, 'method', 'only GET and POST are allowed', 'use the page itself'));
    const key = url.pathname === '/' ? url.searchParams.get('key') : null;
    if (key !== null) return exchangeKeyForCookie(context, key, response);
    // The page's own files say nothing of the cluster, and tell whoever lacks the key what to do.
    const file = context.files.get(url.pathname);
    if (file) return sendContent(request, response, file.type, file.body);
    const token = context.guard.token(request);
    if (token === undefined) return refuse(response, { status: 403, reason: 'key' });
    if (url.pathname === '/api/session') return sendSession(context, token, response);
    if (url.pathname === '/api/events' && request.method === 'GET') return openStream(context, url, request, response);
    const picture = context.pictures?.drawn(url.pathname);
    if (picture) return sendContent(request, response, 'image/png', await picture);
    sendRefusal(response, pageRefusal(404, 'path', 'there is no such page', 'open /'));
  };
}

function sendContent(request: IncomingMessage, response: ServerResponse, type: string, body: Uint8Array): void {
  response.writeHead(200, { 'content-type': type });
  if (request.method === 'HEAD') response.end();
  else response.end(body);
}

function refuse(response: ServerResponse, { status, reason }: GuardRefusal): void {
  sendRefusal(response, pageRefusal(status, reason, ...REFUSALS[reason]));
}

async function answerPost(
  post: PostHandler | undefined,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (!post) return sendRefusal(response, pageRefusal(404, 'path', 'there is no such request', 'reload the page'));
  const parsed = await readJson(request);
  const answer = 'reason' in parsed ? parsed : await post(parsed.body);
  if ('reason' in answer) sendRefusal(response, answer);
  else sendJson(response, answer.status, answer.body);
}

/** Takes the key out of the address bar; without the right one the page says what is missing. */
function exchangeKeyForCookie({ guard }: PageContext, key: string, response: ServerResponse): void {
  const setCookie = guard.cookieForKey(key);
  if (setCookie) response.setHeader('set-cookie', setCookie);
  response.writeHead(303, { location: '/' }).end();
}

async function sendSession(context: PageContext, token: string, response: ServerResponse): Promise<void> {
  const { people, channels, guide, listener, panel } = context;
  await guide?.check();
  sendJson(response, 200, {
    token,
    people,
    channels,
    guide: guide?.read() ?? null,
    menu: listener.menu,
    panel: panel ? await panel.read() : null,
  });
}

function openStream(context: PageContext, url: URL, request: IncomingMessage, response: ServerResponse): void {
  const person = url.searchParams.get('person') ?? '';
  if (context.people.some(({ id }) => id === person)) context.streams.open(request, response, person);
  else sendRefusal(response, unknownPersonRefusal());
}
