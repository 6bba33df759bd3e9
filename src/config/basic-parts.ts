import type { Chat } from '../core/chat/chat.ts';
import type { Clock } from '../core/clock.ts';
import type { Log } from '../core/log.ts';
import type { Store } from '../core/store/store.ts';
import type { Config } from './schema.ts';

/** What most parts of a bot are built with. Each picks those that it uses. */
export interface BasicParts {
  readonly config: Config;
  readonly chats: readonly Chat[];
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when the store is out of reach, or another process leads. This process must then end and start again. */
  readonly onBroken: (error: unknown) => void;
}
