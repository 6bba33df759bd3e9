import { App } from '@slack/bolt';
import type { Chat, PostedMessage } from '../../src/core/chat/chat.ts';
import type { DrawPicture } from '../../src/core/chat/picture.ts';
import { Failed, type Failure, fail, failure } from '../../src/core/failure.ts';
import { ackFirst } from './ack-first.ts';
import { type SlackApi, slackApi, slackErrorCode } from './api.ts';
import { examineSlackPosting } from './doctor.ts';
import { createMessageEditor } from './edits.ts';
import { slackRefusal } from './error-codes.ts';
import { type AttachFiles, createFileAttacher } from './files.ts';
import { groupLookup } from './groups.ts';
import { createSlackHistory } from './history.ts';
import { httpReceiver } from './http.ts';
import { registerListeners } from './listeners.ts';
import { boltLogger, redactedReason, type SlackLog } from './log.ts';
import { MovedChannels } from './moved-channels.ts';
import { SlackPictures } from './pictures.ts';
import { createSlackPoster } from './posting.ts';
import { createReplies } from './replies.ts';
import { socketReceiver } from './socket.ts';
import { isSocketModeOff, PASTE_MANIFEST, SOCKET_MODE_OFF, type SocketAddress } from './token-checks.ts';
import { createUserNameLookup, isDeactivated } from './user-names.ts';

export { slackManifest } from './manifest.ts';

export interface SlackOptions {
  readonly botToken: string;
  /** Socket Mode needs this app-level token with `connections:write`. */
  readonly appToken?: string;
  /** HTTP mode needs this and `http`. */
  readonly signingSecret?: string;
  readonly http?: { readonly port: number; readonly host: string };
  /** Default `https://slack.com/api/`. */
  readonly apiUrl?: string;
  /** The slash command: `/pve`. */
  readonly root: string;
  readonly log: SlackLog;
  /** Without it, cards show the description of a picture instead of the picture. */
  readonly draw?: DrawPicture;
  /** Milliseconds since the epoch; default Date.now. */
  readonly now?: () => number;
  /** The least time between two edits of one message; by default 2000. */
  readonly editEveryMs?: number;
}

export interface SlackChat extends Chat {
  readonly platform: 'slack';
  /** In HTTP mode, once started, this is the address to give to Slack. */
  readonly url: string | undefined;
}

interface Identity {
  readonly user: string;
  readonly user_id: string;
  readonly bot_id: string;
  /** The address of the workspace: `https://off.slack.com/`. */
  readonly url?: string;
}

/** Connects over either Socket Mode (`appToken`) or signed HTTP (`signingSecret` and `http`). */
export function createSlack(options: SlackOptions): SlackChat {
  const {
    botToken,
    appToken,
    apiUrl = 'https://slack.com/api/',
    root,
    log,
    now = Date.now,
    editEveryMs = 2000,
  } = options;
  const channels = new MovedChannels(log);
  const api = slackApi(botToken, apiUrl, log, channels);
  const appApi = appToken === undefined ? undefined : slackApi(appToken, apiUrl, log);
  const http = httpReceiverIfConfigured(options, now);
  const socket = socketReceiver({ address: () => openSocketAddress(appApi, log), log, now });
  const receiver = http ?? socket;
  const pictures = new SlackPictures(api, log, options.draw);
  const edits = createMessageEditor(api, now, editEveryMs, log, pictures);
  const attachFiles = createFileAttacher(api, log, edits.update);
  const attach: AttachFiles = async (posted, card) => {
    // Nobody waits for a picture: the card shows its description until it is there.
    void pictures.show(posted, card, edits.update);
    await attachFiles(posted, card);
  };
  const { post } = createSlackPoster(api, log, { attach, edit: edits.update }, pictures);
  const groups = groupLookup(api, now);
  const nameOf = createUserNameLookup(api, log);
  let botIdentity: Identity | undefined;
  let startFailure: Failure | undefined;
  const failToStart = (error: unknown): never => {
    startFailure = explainFailedStart(error);
    throw new Failed(startFailure, { cause: error });
  };

  return {
    platform: 'slack',
    get url() {
      return http?.url;
    },
    async checkCredentials() {
      try {
        await api.call('auth.test', {});
        if (!http) await appApi?.call('apps.connections.open', {});
      } catch (error) {
        throw new Failed(explainFailedStart(error), { cause: error });
      }
    },
    async start(core) {
      const identity = await api.callWithRateLimit<Identity>('auth.test', {}).catch(failToStart);
      botIdentity = identity;
      // The identity is known, so Bolt neither asks for it at start nor, as with an unverified token, per event.
      const authorize = async () => ({ botToken, botId: identity.bot_id, botUserId: identity.user_id });
      const app = new App({
        receiver,
        authorize,
        convoStore: false,
        logger: boltLogger(log),
        clientOptions: boltClientOptions(apiUrl),
      });
      receiver.init(ackFirst(app, root));
      app.error(async (error) =>
        log({ level: 'error', says: 'a delivery of Slack was not handled', reason: redactedReason(error) }),
      );
      const answers = createReplies({ api, post, log, pictures, appName: () => botIdentity?.user ?? 'bascule' });
      registerListeners(app, {
        receiver: channels.withConfiguredIds(core),
        api,
        replies: answers,
        root,
        log,
        channels,
        nameOf,
      });
      await receiver.start().catch(failToStart);
      startFailure = undefined;
      log({ level: 'info', says: 'Slack is connected', mode: http ? 'http' : 'socket', as: identity.user });
    },
    post,
    async update(posted, card) {
      await edits.update(posted, card);
      await attach(posted, card);
    },
    history: createSlackHistory(api),
    linkTo(posted) {
      if (botIdentity?.url === undefined) return undefined;
      return permalink(botIdentity.url, posted);
    },
    hasLeft: (userId) => isDeactivated(api, userId),
    ...groups,
    nameOf,
    connectionFailure: () => startFailure ?? socket.lost(),
    examine: (ids) => examineSlackPosting(api, ids),
    findSecondCopy: () => socket.findSecondCopy(),
    async stop() {
      await receiver.stop();
      await edits.idle(editEveryMs + 3000);
      api.stop();
      appApi?.stop();
    },
  };
}

/** Builds the link that `chat.getPermalink` would answer, which saves a call each time. */
function permalink(workspace: string, { channel, message, thread }: PostedMessage): string {
  const url = new URL(`archives/${channel}/p${message.replace('.', '')}`, workspace);
  if (thread !== undefined && thread !== message)
    url.search = String(new URLSearchParams({ thread_ts: thread, cid: channel }));
  return url.href;
}

/** Bolt hands listeners a client with these options. Ours never use it, but it must not retry either. */
const boltClientOptions = (slackApiUrl: string) => ({
  slackApiUrl,
  retryConfig: { retries: 0 },
  allowAbsoluteUrls: false,
  timeout: 10_000,
});

function httpReceiverIfConfigured({ appToken, signingSecret, http, log }: SlackOptions, now: () => number) {
  if (appToken !== undefined && http === undefined) return undefined;
  if (http !== undefined && signingSecret !== undefined && appToken === undefined)
    return httpReceiver({ signingSecret, ...http, log, now });
  return fail('bad-input', {
    what: 'Slack was not started',
    why: 'it needs either an app token (Socket Mode) or a signing secret and an address to listen on (HTTP)',
    next: 'set one of the two in the config',
  });
}

async function openSocketAddress(appApi: SlackApi | undefined, log: SlackLog): Promise<string> {
  if (!appApi) throw new Error('Socket Mode needs an app token');
  const answer = await appApi.callWithRateLimit<SocketAddress>('apps.connections.open', {});
  // Alerts need no Socket Mode, so the bot goes on.
  if (isSocketModeOff(answer)) log({ level: 'error', says: `${SOCKET_MODE_OFF}. Next: ${PASTE_MANIFEST}` });
  return answer.url;
}

function explainFailedStart(error: unknown): Failure {
  const {
    kind = 'unavailable',
    why = redactedReason(error),
    next = 'check the log of the bot',
  } = (error as Partial<Failed>).failure ?? {};
  const reason = slackRefusal(slackErrorCode(error))?.isAboutToken && 'credentials';
  return failure(kind, { what: 'Slack was not started', why, next, reason });
}
