import { type BaseInteraction, PermissionFlagsBits } from 'discord.js';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { type Card, offersAction } from '../../src/core/chat/card.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { InteractionHandle } from './api.ts';

/**
 * Commands also work in channels that the bot cannot view. There only the token of an interaction can edit a message,
 * so these tokens are kept for as long as they work.
 */

/** Source: Discord's docs, "Receiving and Responding". */
const TOKEN_LIFE_MS = toMs(15 * MINUTE);

export interface EditToken {
  readonly interaction: InteractionHandle;
  /** What the routes of that token call the message: `@original`, or the id of a follow-up. */
  readonly name: string;
  /** The bot cannot view the channel, so nothing but this token can edit the message. */
  readonly isBlind: boolean;
}

export interface EditTokens {
  /** Each new interaction with a message makes it editable for another 15 minutes. */
  remember(message: string, token: EditToken): void;
  get(message: string): EditToken | undefined;
  /** Notes that Discord has refused the bot itself, because its permissions changed after the interaction. */
  markBlind(message: string): void;
  forget(message: string): void;
}

/** The tokens stay in memory, since they are secrets and expire soon. */
export function createEditTokens(clock: Pick<Clock, 'now'>): EditTokens {
  const entries = new Map<string, { readonly token: EditToken; readonly expiresAt: number }>();
  return {
    remember(message, token) {
      const now = clock.now();
      // A map keeps the order of insertion, so the expired entries come first.
      for (const [oldMessage, { expiresAt }] of entries) {
        if (expiresAt > now) break;
        entries.delete(oldMessage);
      }
      entries.delete(message);
      entries.set(message, { token, expiresAt: now + TOKEN_LIFE_MS });
    },
    get(message) {
      const entry = entries.get(message);
      return entry && entry.expiresAt > clock.now() ? entry.token : undefined;
    },
    markBlind(message) {
      const entry = entries.get(message);
      if (entry) entries.set(message, { ...entry, token: { ...entry.token, isBlind: true } });
    },
    forget: (message) => void entries.delete(message),
  };
}

/** Whether the bot cannot view the channel in which the interaction happened. An administrator can view every one. */
export function cannotViewChannel({ appPermissions }: Pick<BaseInteraction, 'appPermissions'>): boolean {
  return !appPermissions.has(PermissionFlagsBits.ViewChannel);
}

const UPDATES_END =
  'The bot cannot view this channel, so this card stops changing 15 minutes after the last command or click. A server admin can allow it: Edit Channel, Permissions, View Channel.';

/** Adds to a card that is still going to change that its updates will end. */
export function withEndOfUpdatesNote(card: Card): Card {
  if (card.tone !== 'busy' && !offersAction(card)) return card;
  return { ...card, lines: [...(card.lines ?? []), UPDATES_END] };
}
