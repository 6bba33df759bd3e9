import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, Events, type Interaction } from 'discord.js';
import type { Chat, Receiver } from '../../src/core/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { Failure } from '../../src/core/failure.ts';
import type { Draw } from '../../src/core/picture.ts';
import { answers } from './answers.ts';
import { discordCalls } from './api.ts';
import { examineChannels } from './channels.ts';
import { Recent } from './deduplicate.ts';
import { edits } from './edits.ts';
import { explained, logged } from './errors.ts';
import type { Log } from './events.ts';
import { connect, newClient, watch, watchMembership } from './gateway.ts';
import { interactionHandler } from './interactions.ts';
import { membership } from './members.ts';
import { roomOf } from './posted.ts';
import { poster } from './posts.ts';
import { closeRest, DISCORD_API, logRateLimits, newRest } from './rest.ts';
import { sessionPauses } from './session-pauses.ts';
import { updater } from './updates.ts';

export { discordCommands } from './commands.ts';
export type { DiscordEvent, Log } from './events.ts';
export { inviteUrl } from './invitation.ts';
export { type Registered, type RegisterOptions, register, told } from './register.ts';

export interface DiscordOptions {
  readonly botToken: string;
  /** This is used only to register commands; the running bot learns it from Discord. */
  readonly applicationId?: string;
  /** The one server whose channels, commands and roles count. */
  readonly guildId: string;
  /** The channels that the config names. The log says at the start which of them cannot take messages. */
  readonly channels?: readonly string[];
  /** The address of the API without its version, for proxies and test servers. */
  readonly apiUrl?: string;
  readonly log: Log;
  /** Without it, cards show the description of a picture instead of the picture. */
  readonly draw?: Draw;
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
  const { botToken, guildId, log, apiUrl = DISCORD_API, clock = realClock } = options;
  const api = discordCalls(apiUrl, botToken, log, options.draw);
  const post = poster(api, clock);
  const tokens = answers(clock);
  const editQueue = edits(updater(api, tokens), clock);
  const warn = (says: string, error: unknown) => log({ level: 'warn', says, ...logged(error, says) });
  const underWay = new Set<Promise<void>>();
  const recentInteractions = new Recent();
  const identifyThrottler = sessionPauses(clock);
  let client: Client | undefined;
  let connectionFailure: (() => Failure | undefined) | undefined;
  let removed: Failure | undefined;
  let stopping: Promise<void> | undefined;

  function interactionListener(receiver: Receiver): (interaction: Interaction) => void {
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
        if (state !== 'ok') log({ level: 'warn', says: `${about}: ${says}`, next: remedy });
    } finally {
      closeRest(rest);
    }
  }

  async function stop(): Promise<void> {
    const deadline = new AbortController();
    const drained = Promise.all(underWay).then(() => editQueue.flush());
    await Promise.race([drained, clock.wait(DRAIN_MS, deadline.signal)]);
    deadline.abort();
    await client?.destroy();
    api.close();
  }

  return {
    platform: 'discord',
    async start(receiver) {
      const gateway = newClient(apiUrl, identifyThrottler);
      removed = undefined;
      // Our own disconnect would be logged as a cut connection.
      const connectionLog: Log = (event) => {
        if (!stopping) log(event);
      };
      connectionFailure = watch(gateway, connectionLog, clock);
      watchMembership(gateway, guildId, log, (why) => {
        removed = why;
      });
      logRateLimits(gateway.rest, log);
      gateway.on(Events.InteractionCreate, interactionListener(receiver));
      client = gateway;
      await connect(gateway, botToken, guildId, clock).catch(async (error: unknown) => {
        await gateway.destroy();
        throw error;
      });
      void logUnusableChannels();
    },
    post,
    async update(posted, card) {
      await editQueue.update(posted, card).catch((error: unknown) => {
        throw explained(error, 'The message was not updated');
      });
    },
    linkTo: (message) => `https://discord.com/channels/${guildId}/${roomOf(message)}/${message.message}`,
    ...membership(api, guildId, clock),
    ended: () => connectionFailure?.() ?? removed,
    stop: () => {
      stopping ??= stop();
      return stopping;
    },
  };
}
