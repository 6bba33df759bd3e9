import { type BaseInteraction, PermissionFlagsBits } from 'discord.js';
import type { DiscordApi, InteractionHandle } from './api.ts';

/**
 * The public message that says "thinking…" is edited by the token of its command. Only an answer that outlasts that
 * token needs the message's id, so it is looked for then: to ask for it with every acknowledgement slows all of them.
 */

const PAGE_SIZE = 100;

export function canReadEarlierMessages({ appPermissions }: Pick<BaseInteraction, 'appPermissions'>): boolean {
  return appPermissions.has([PermissionFlagsBits.ViewChannel, PermissionFlagsBits.ReadMessageHistory]);
}

/** Gives its id, unless somebody has deleted it. Ids grow with time, so the search ends at that of the command. */
export async function findThinkingMessage(
  api: DiscordApi,
  channelId: string,
  interaction: InteractionHandle,
): Promise<string | undefined> {
  let before: string | undefined;
  do {
    const messages = await api.recentMessages(channelId, PAGE_SIZE, before);
    const found = messages.findLast((message) => message.interaction_metadata?.id === interaction.id);
    if (found) return found.id;
    before = messages[PAGE_SIZE - 1]?.id;
  } while (before !== undefined && BigInt(before) > BigInt(interaction.id));
  return undefined;
}
