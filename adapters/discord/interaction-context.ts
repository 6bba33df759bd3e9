import type { Ask, MenuEntry, Receiver } from '../../src/core/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { Answers } from './answers.ts';
import type { Calls } from './api.ts';
import type { Poster } from './posts.ts';

/** The parts of the adapter that every interaction is handled with. */
export interface InteractionParts {
  readonly receiver: Receiver;
  readonly api: Calls;
  readonly post: Poster;
  readonly tokens: Answers;
  readonly guildId: string;
  readonly clock: Clock;
  readonly warn: (what: string, error: unknown) => void;
}

/** The parts, and what is known about one interaction. */
export interface InteractionContext extends InteractionParts {
  readonly findCommand: (root: string, verb?: string) => MenuEntry | undefined;
  /** Who sent the interaction, and where. */
  readonly origin: Pick<Ask, 'actor' | 'place'>;
}
