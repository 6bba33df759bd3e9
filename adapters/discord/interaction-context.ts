import type { ChatListener, IncomingCommand, MenuEntry } from '../../src/core/chat/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { DiscordApi } from './api.ts';
import type { EditTokens } from './edit-tokens.ts';
import type { OfferedLabels } from './offered-labels.ts';
import type { CardPoster } from './posts.ts';

export interface InteractionParts {
  readonly receiver: ChatListener;
  readonly api: DiscordApi;
  readonly post: CardPoster;
  readonly tokens: EditTokens;
  readonly guildId: string;
  readonly clock: Clock;
  readonly warn: (what: string, error: unknown) => void;
}

export interface InteractionContext extends InteractionParts {
  readonly findCommand: (root: string, verb?: string) => MenuEntry | undefined;
  readonly labels: OfferedLabels;
  readonly origin: Pick<IncomingCommand, 'actor' | 'place'>;
}
