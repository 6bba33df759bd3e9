import { createServer } from 'node:http';
import type { Card } from '../../src/core/chat/card.ts';
import type { Chat, ChatListener, DemoPanel } from '../../src/core/chat/chat.ts';
import type { DrawPicture } from '../../src/core/chat/picture.ts';
import { fail } from '../../src/core/failure.ts';
import { hostWithPort } from '../../src/core/network/ip-addresses.ts';
import { listen } from '../../src/core/network/listen.ts';
import type { DemoChannel, DemoPerson, PageContext } from './context.ts';
import { createPageConversation, type PageConversation, type PageLog } from './conversation.ts';
import { createEventStreams } from './event-streams.ts';
import { createPageGuard, isLoopbackHost, newPageKey } from './guard.ts';
import { type Guide, trackGuideProgress } from './guide.ts';
import { createPageMessages, type PageMessages } from './messages.ts';
import { readPageFiles } from './page-files.ts';
import { createPictures, type Pictures } from './pictures.ts';
import { render } from './render.ts';
import { pageRefusal, sendRefusal } from './responses.ts';
import { createPageRoutes } from './routes.ts';
import { pollPanel } from './switches.ts';

export type { Guide, GuideStep, GuideView } from './guide.ts';

export interface WebOptions {
  /** This must be a loopback address, because the page has no logins: a visitor can act as anybody. */
  readonly host: string;
  /** With 0, a free port is chosen. */
  readonly port: number;
  readonly people: readonly DemoPerson[];
  readonly channels: readonly DemoChannel[];
  readonly panel?: DemoPanel;
  /** The guide lists what a newcomer may try. */
  readonly guide?: Guide;
  readonly log: PageLog;
  /** Without it, cards describe their pictures in words. */
  readonly draw?: DrawPicture;
  /** This key gives access to the page. By default each start makes a new one. */
  readonly key?: string;
}

export type Web = Chat & {
  /** `http://127.0.0.1:41234/?key=…`: whoever has it may act as anybody here. Throws before {@link Chat.start} has ended. */
  readonly url: string;
};

/**
 * The demo's chat page. Messages live in memory and end with the process. `post` never fails halfway, so
 * `perhaps` needs no look-up: a key that was posted is known. Throws Failed for a host that is not loopback.
 */
export function createWeb(options: WebOptions): Web {
  if (!isLoopbackHost(options.host))
    fail('bad-input', {
      what: 'The web chat was not started',
      why: `${options.host} can be reached from other machines, and the page has no logins`,
      next: 'use 127.0.0.1',
    });
  const { channels, log, key = newPageKey() } = options;
  const messages = createPageMessages();
  let running: Running | undefined;
  const pictures = options.draw && createPictures(options.draw);
  const view = (card: Card) => render(card, pictures?.addressOf);
  const conversation = createPageConversation(messages, log, () => assertRunning(running).listener, view);

  return {
    platform: 'web',
    get url() {
      return assertRunning(running).url;
    },
    async start(listener) {
      if (running)
        fail('internal', { what: 'The web chat was not started', why: 'it is already running', next: 'stop it first' });
      running = await startServer(options, key, messages, conversation, listener, pictures);
    },
    async post(place, card, key) {
      if (!channels.some(({ id }) => id === place.channel))
        fail('not-found', {
          what: 'The message was not posted',
          why: `the page has no channel ${place.channel}`,
          next: `use one of ${channels.map(({ id }) => id).join(', ')}`,
          sent: 'refused',
        });
      return conversation.post(place, card, key);
    },
    async update(posted, card) {
      conversation.update(posted, card);
    },
    linkTo: ({ message }) => `#${message}`,
    async groupsOf() {
      return [];
    },
    lastKnownGroupsOf: () => [],
    async stop() {
      if (running) await stopServer(running);
      running = undefined;
    },
  };
}

interface Running extends Pick<PageContext, 'listener' | 'streams' | 'panel' | 'guide'> {
  readonly url: string;
  readonly server: ReturnType<typeof createServer>;
}

async function startServer(
  options: WebOptions,
  key: string,
  messages: PageMessages,
  conversation: PageConversation,
  listener: ChatListener,
  pictures: Pictures | undefined,
): Promise<Running> {
  const { host, people, channels, log } = options;
  const files = await readPageFiles();
  const streams = createEventStreams(messages);
  const broadcaster = (event: string) => (view: unknown) => streams.broadcast(event, view);
  const hasListeners = () => streams.count() > 0;
  const guide = options.guide && trackGuideProgress(options.guide, broadcaster('guide'), hasListeners, log);
  const onPanelChanged = (view: unknown) => {
    broadcaster('panel')(view);
    // The guide is checked at once, so that it counts both steps when a switch is turned off and on again.
    void guide?.check();
  };
  const panel = options.panel && pollPanel(options.panel, onPanelChanged, hasListeners, log);
  // Which names we answer to is known only once the port is, so the routes come after the socket.
  const server = createServer({ requestTimeout: 30_000, headersTimeout: 10_000 });
  const port = await listen(server, host, options.port);
  const guard = createPageGuard(acceptedHosts(host, port), port, key);
  const handleRequest = createPageRoutes({
    people,
    channels,
    guide,
    listener,
    files,
    guard,
    conversation,
    streams,
    panel,
    pictures,
    log,
  });
  server.on('request', (request, response) => {
    handleRequest(request, response).catch((error: unknown) => {
      log.error({ err: error, path: request.url?.split('?')[0] }, 'a request of the page failed');
      if (response.headersSent) response.destroy();
      else
        sendRefusal(
          response,
          pageRefusal(500, 'internal', 'there was an error in Bascule', 'check the log of the bot'),
        );
    });
  });
  return {
    listener,
    url: `http://${hostWithPort(host, port)}/?key=${encodeURIComponent(key)}`,
    server,
    streams,
    panel,
    guide,
  };
}

async function stopServer({ panel, guide, server, streams }: Running): Promise<void> {
  panel?.stop();
  guide?.stop();
  streams.closeAll();
  await new Promise((resolve) => {
    server.close(resolve);
    server.closeAllConnections();
  });
}

function assertRunning(running: Running | undefined): Running {
  return (
    running ?? fail('internal', { what: 'The web chat has no address', why: 'it is not started', next: 'start it' })
  );
}

/** `localhost` may be typed for any loopback address: no DNS server is asked about it. */
function acceptedHosts(host: string, port: number): ReadonlySet<string> {
  const names = [hostWithPort(host, port), hostWithPort('localhost', port)];
  if (port !== 80) return new Set(names);
  // On port 80 browsers leave the port out.
  return new Set(names.flatMap((name) => [name, name.slice(0, -':80'.length)]));
}
