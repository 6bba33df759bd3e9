import { type APIInteraction, PermissionFlagsBits } from 'discord.js';
import type { Card } from '../../src/core/card.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { Handle } from './api.ts';

/** An interaction's token works for 15 minutes: docs, "Receiving and Responding". */
const TOKEN_LIFE_MS = 15 * 60_000;

/** A message that the token of an interaction may edit, wherever it stands. */
export interface Answer {
  readonly to: Handle;
  /** As the token calls it. */
  readonly name: '@original' | (string & {});
  /** The bot cannot view the channel, so nothing but this token can edit the message. */
  readonly isBlind: boolean;
}

export interface Answers {
  /** Each new interaction with a message makes it editable for another 15 minutes. */
  remember(message: string, answer: Answer): void;
  of(message: string): Answer | undefined;
  /** Discord refused the bot itself, though it may view the channel: permissions changed since. */
  turnBlind(message: string): void;
  forget(message: string): void;
}

/** Tokens are secrets that die soon: they stay in memory. */
export function answers(clock: Pick<Clock, 'now'>): Answers {
  const held = new Map<string, { readonly answer: Answer; readonly until: number }>();
  return {
    remember(message, answer) {
      const now = clock.now();
      // Oldest first.
      for (const [old, { until }] of held) {
        if (until > now) break;
        held.delete(old);
      }
      held.delete(message);
      held.set(message, { answer, until: now + TOKEN_LIFE_MS });
    },
    of(message) {
      const found = held.get(message);
      return found && found.until > clock.now() ? found.answer : undefined;
    },
    turnBlind(message) {
      const found = held.get(message);
      if (found) held.set(message, { ...found, answer: { ...found.answer, isBlind: true } });
    },
    forget: (message) => void held.delete(message),
  };
}

/** Commands work in channels that the bot cannot view, and there its messages are out of its reach afterwards. */
export function isBlind({ app_permissions }: Pick<APIInteraction, 'app_permissions'>): boolean {
  const may = BigInt(app_permissions);
  return (may & (PermissionFlagsBits.ViewChannel | PermissionFlagsBits.Administrator)) === 0n;
}

const STOPS =
  'The bot cannot view this channel, so this card stops changing 15 minutes after the last command or click. A server admin can allow it: Edit Channel, Permissions, View Channel.';

/** The card, and where more of it is to come, that it will not come for long. */
export function soonStill(card: Card): Card {
  if (card.tone !== 'busy' && !card.actions?.length) return card;
  return { ...card, lines: [...(card.lines ?? []), STOPS] };
}
