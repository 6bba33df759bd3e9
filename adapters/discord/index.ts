import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, Events, type Interaction } from 'discord.js';
import type { Chat, ChatListener } from '../../src/core/chat/chat.ts';
import type { DrawPicture } from '../../src/core/chat/picture.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { Failure } from '../../src/core/failure.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { within } from '../../src/core/waiting/within.ts';
import { FIRST_ANSWER_MS } from './acknowledge.ts';
import { createDiscordApi } from './api.ts';
import { examineChannels, examineDiscordPosting } from './channels.ts';
import type { MenuLength } from './commands.ts';
import { RecentIds } from './deduplicate.ts';
import { createEditQueue } from './edit-queue.ts';
import { createEditTokens } from './edit-tokens.ts';
import { errorLogFields, failedFromDiscordError } from './errors.ts';
import { checkBotToken, connectGateway, createGatewayClient, watchConnection, watchMembership } from './gateway.ts';
import { createDiscordHistory } from './history.ts';
import { createIdentifyThrottler } from './identify-throttler.ts';
import { interactionHandler } from './interactions.ts';
import type { DiscordLog } from './log.ts';
import { createRoleLookup, fetchMemberName, hasLeftServer } from './members.ts';
import { discordChannelId } from './messages.ts';
import { createDiscordPoster } from './posts.ts';
import { registerCommands } from './register.ts';
import { closeRest, DISCORD_API, logRateLimits, newRest } from './rest.ts';
import { watchForSecondCopy } from './second-copy.ts';
import { createMessageUpdater } from './updates.ts';

export { discordCommands } from './commands.ts';
export { inviteUrl } from './invitation.ts';
export { describeCommandChanges, type RegisterOptions, registerCommands } from './register.ts';

export interface DiscordOptions extends MenuLength {
  readonly botToken: string;
  /** Used only to register commands; the running bot learns it from Discord. */
  readonly applicationId?: string;
  /** The one server whose channels, commands and roles count. */
  readonly guildId: string;
  /** The channels that the config names. The log says at the start which of them cannot take messages. */
  readonly channels?: readonly string[];
  /** The address of the API without its version, for proxies and test servers. */
  readonly apiUrl?: string;
  readonly log: DiscordLog;
  /** Without it, cards show the description of a picture instead of the picture. */
  readonly draw?: DrawPicture;
  readonly clock?: Clock;
}

const realClock: Clock = {
  now: () => Date.now(),
  wait: (ms, signal) => sleep(ms, undefined, { ref: false, signal }).catch(() => {}),
};

/** How long stop() waits for commands that are still being answered. */
const DRAIN_MS = 10_000;

/**
 * Discord as a {@link Chat}: the gateway for what comes in, HTTP for what goes out. A start that failed may be tried
 * again; posts and edits work without the gateway.
 */
export function createDiscord(options: DiscordOptions): Chat {
  const { botToken, guildId, log, shortMenu, apiUrl = DISCORD_API, clock = realClock } = options;
  const api = createDiscordApi(apiUrl, botToken, log, options.draw);
  const post = createDiscordPoster(api, clock);
  const tokens = createEditTokens(clock);
  const editQueue = createEditQueue(createMessageUpdater(api, tokens), clock);
  const warn = (says: string, error: unknown) => log({ level: 'warn', says, ...errorLogFields(error, says) });
  const underWay = new Set<Promise<void>>();
  const recentInteractions = new RecentIds();
  const identifyThrottler = createIdentifyThrottler(clock);
  let client: Client | undefined;
  let clientEnd = new AbortController();
  let connectionFailure: (() => Failure | undefined) | undefined;
  let findSecondCopy: ReturnType<typeof watchForSecondCopy> | undefined;
  /** Why the last start failed, or that the bot was removed from its server since. */
  let refusal: Failure | undefined;
  let stopping: Promise<void> | undefined;

  function interactionListener(receiver: ChatListener): (interaction: Interaction) => void {
    const handle = interactionHandler({ receiver, api, post, tokens, guildId, clock, warn });
    return (interaction) => {
      // A resumed session may replay what we have answered: answering again would show the person an error.
      if (stopping || !recentInteractions.isNew(interaction.id)) return;
      const work = handle(interaction).finally(() => underWay.delete(work));
      underWay.add(work);
    };
  }

  /** An alert that cannot be posted must not be the first sign that the config names a forum. The start does not wait. */
  async function logUnusableChannels(): Promise<void> {
    const rest = newRest(apiUrl, botToken);
    try {
      for (const { about, state, says, remedy } of await examineChannels(rest, guildId, options.channels ?? []))
        if (state !== 'ok') log({ level: 'warn', says: `${about}: ${says}`, next: remedy && cardTextAsString(remedy) });
    } finally {
      closeRest(rest);
    }
  }

  async function stop(): Promise<void> {
    const drained = Promise.all(underWay).then(() => editQueue.flush());
    await within(DRAIN_MS, drained, clock);
    clientEnd.abort();
    await client?.destroy();
    api.close();
  }

  return {
    platform: 'discord',
    async start(receiver) {
      clientEnd = new AbortController();
      const gateway = createGatewayClient(apiUrl, identifyThrottler, clientEnd.signal);
      // Our own disconnect would be logged as a cut connection.
      const connectionLog: DiscordLog = (event) => {
        if (!stopping) log(event);
      };
      connectionFailure = watchConnection(gateway, connectionLog, clock);
      watchMembership(gateway, guildId, log, (why) => {
        refusal = why;
      });
      findSecondCopy = watchForSecondCopy(gateway.rest, clock);
      logRateLimits(gateway.rest, log);
      gateway.on(Events.InteractionCreate, interactionListener(receiver));
      client = gateway;
      await connectGateway(gateway, botToken, guildId, clock).catch(async (error: unknown) => {
        refusal = failedFromDiscordError(error, 'Discord was not connected').failure;
        clientEnd.abort();
        await gateway.destroy();
        throw error;
      });
      refusal = undefined;
      void logUnusableChannels();
    },
    async registerMenu(menu, signal) {
      const applicationId = options.applicationId ?? client?.application?.id;
      const { changed } = await registerCommands({ botToken, applicationId, guildId, apiUrl, shortMenu, signal }, menu);
      if (changed) log({ level: 'info', says: 'the commands of this version are registered' });
    },
    hasLeft: (userId) => hasLeftServer(api, guildId, userId),
    nameOf(userId) {
      const name = fetchMemberName(api, guildId, userId).catch((error: unknown) => {
        warn('the name of a person is not known', error);
        return undefined;
      });
      return within(FIRST_ANSWER_MS, name, clock);
    },
    post,
    async update(posted, card) {
      await editQueue.update(posted, card).catch((error: unknown) => {
        throw failedFromDiscordError(error, 'The message was not updated');
      });
    },
    history: createDiscordHistory(api),
    linkTo: (message) => `https://discord.com/channels/${guildId}/${discordChannelId(message)}/${message.message}`,
    ...createRoleLookup(api, guildId, clock),
    connectionFailure: () => refusal ?? connectionFailure?.(),
    checkCredentials() {
      const rest = newRest(apiUrl, botToken);
      return checkBotToken(rest).finally(() => closeRest(rest));
    },
    examine(ids) {
      const rest = newRest(apiUrl, botToken);
      return examineDiscordPosting(rest, guildId, ids).finally(() => closeRest(rest));
    },
    findSecondCopy: async () => findSecondCopy?.(),
    stop: () => {
      stopping ??= stop();
      return stopping;
    },
  };
}
