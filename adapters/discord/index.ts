import { setTimeout as sleep } from 'node:timers/promises';
import type { APIInteraction, Client } from 'discord.js';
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
import { connect, newClient, onInteraction, watch, watchMembership } from './gateway.ts';
import { interactionHandler } from './interactions.ts';
import { membership } from './members.ts';
import { roomOf } from './posted.ts';
import { poster } from './posts.ts';
import { closeRest, DISCORD_API, newRest } from './rest.ts';
import { sessionPauses } from './session-pauses.ts';
import { updater } from './updates.ts';

export { discordCommands } from './commands.ts';
export type { DiscordEvent, Log } from './events.ts';
export { inviteUrl } from './invitation.ts';
export { type Registered, type RegisterOptions, register, told } from './register.ts';

export interface DiscordOptions {
  readonly botToken: string;
  /** Only for registering commands; the bot itself learns it from Discord. */
  readonly applicationId?: string;
  /** The one server whose channels, commands and roles count. */
  readonly guildId: string;
  /** Those that the config names: the log says at the start which of them cannot take messages. */
  readonly channels?: readonly string[];
  /** Without version, for proxies and test servers. */
  readonly apiUrl?: string;
  readonly log: Log;
  /** Without it cards have the words of their pictures. */
  readonly draw?: Draw;
  readonly clock?: Clock;
}

const realClock: Clock = {
  now: () => Date.now(),
  wait: (ms, signal) => sleep(ms, undefined, { ref: false, ...(signal && { signal }) }).catch(() => {}),
};

/** How long stop() waits for commands that are still being answered. */
const DRAIN_MS = 10_000;

/**
 * Discord as a {@link Chat}: the gateway for what comes in, HTTP for what goes out. A start that failed may be tried
 * again; posts and edits work without the gateway.
 */
export function createDiscord(options: DiscordOptions): Chat {
  const { botToken, guildId, log, apiUrl = DISCORD_API, clock = realClock } = options;
  const calls = discordCalls(apiUrl, botToken, log, options.draw);
  const post = poster(calls, clock);
  const known = answers(clock);
  const editing = edits(updater(calls, known), clock);
  const warn = (says: string, error: unknown) => log({ level: 'warn', says, ...logged(error, says) });
  const working = new Set<Promise<void>>();
  const seen = new Recent();
  const pauses = sessionPauses(clock);
  let client: Client | undefined;
  let lost: (() => Failure | undefined) | undefined;
  let removed: Failure | undefined;
  let stopping: Promise<void> | undefined;

  function receiver(desk: Receiver): (interaction: APIInteraction) => void {
    const handle = interactionHandler({ desk, calls, post, answers: known, guildId, clock, warn });
    return (interaction) => {
      // A resumed session may replay what we have answered: answering again would show the person an error.
      if (stopping || !seen.isNew(interaction.id)) return;
      const work = handle(interaction).finally(() => working.delete(work));
      working.add(work);
    };
  }

  /** Nobody waits for it: an alert that finds no way must not be the first sign of a forum in the config. */
  async function look(): Promise<void> {
    const rest = newRest(apiUrl, botToken);
    try {
      for (const { about, state, says, remedy } of await examineChannels(rest, guildId, options.channels ?? []))
        if (state !== 'ok') log({ level: 'warn', says: `${about}: ${says}`, next: remedy });
    } finally {
      closeRest(rest);
    }
  }

  async function stop(): Promise<void> {
    const patience = new AbortController();
    const drained = Promise.all(working).then(() => editing.flush());
    await Promise.race([drained, clock.wait(DRAIN_MS, patience.signal)]);
    patience.abort();
    await client?.destroy();
    calls.close();
  }

  return {
    platform: 'discord',
    async start(desk) {
      const fresh = newClient(apiUrl, pauses);
      removed = undefined;
      // Our own goodbye looks like a cut connection.
      const connectionLog: Log = (event) => (stopping ? undefined : log(event));
      lost = watch(fresh, connectionLog, clock);
      watchMembership(fresh, guildId, log, (why) => {
        removed = why;
      });
      onInteraction(fresh, receiver(desk));
      client = fresh;
      await connect(fresh, botToken, guildId, clock).catch(async (error: unknown) => {
        await fresh.destroy();
        throw error;
      });
      void look();
    },
    post,
    async update(posted, card) {
      await editing.update(posted, card).catch((error: unknown) => {
        throw explained(error, 'The message was not updated');
      });
    },
    linkTo: (message) => `https://discord.com/channels/${guildId}/${roomOf(message)}/${message.message}`,
    ...membership(calls, guildId, clock),
    ended: () => lost?.() ?? removed,
    stop: () => {
      stopping ??= stop();
      return stopping;
    },
  };
}
