import { MessageFlags, type RepliableInteraction } from 'discord.js';
import { ALREADY_ACKNOWLEDGED } from './error-codes.ts';
import { discordErrorCode } from './errors.ts';
import type { Deferral } from './replies.ts';
import { canReadEarlierMessages } from './thinking-message.ts';

/** Discord drops an interaction that gets no first answer within 3 s, so whatever comes before it must be done sooner. */
export const FIRST_ANSWER_MS = 2000;

/**
 * Waits for a first answer. discord.js repeats a call that got a 5xx although it worked, and Discord then refuses the
 * second try as already acknowledged: that counts as success, and yields undefined.
 */
export async function acknowledge<T>(firstAnswer: Promise<T>): Promise<T | undefined> {
  try {
    return await firstAnswer;
  } catch (error) {
    if (discordErrorCode(error) === ALREADY_ACKNOWLEDGED) return undefined;
    throw error;
  }
}

/** Shows "thinking…". When this throws, Discord has shown the person an error, and the command must not run. */
export async function deferAnswer(interaction: RepliableInteraction, isPrivate: boolean): Promise<Deferral> {
  if (isPrivate) {
    await acknowledge(interaction.deferReply({ flags: MessageFlags.Ephemeral }));
    return { private: true };
  }
  if (canReadEarlierMessages(interaction)) {
    await acknowledge(interaction.deferReply());
    return { private: false };
  }
  // The bot could not find the message later, so it asks for its id now. Only an answer that takes more than 15 minutes
  // needs that id, so the command also runs without it.
  const response = await acknowledge(interaction.deferReply({ withResponse: true }));
  const message = response?.resource?.message ?? (await interaction.fetchReply().catch(() => undefined));
  return { private: false, message: message?.id };
}
