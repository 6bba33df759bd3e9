import type { ChatListener } from '../../src/core/chat/chat.ts';
import type { PageConversation, PageLog } from './conversation.ts';
import type { EventStreams } from './event-streams.ts';
import type { PageGuard } from './guard.ts';
import type { GuideProgress } from './guide.ts';
import type { PageFiles } from './page-files.ts';
import type { Pictures } from './pictures.ts';
import type { PanelPoller } from './switches.ts';

/** A visitor can act as this person. `about` names the role, such as `admin` or `operator`. */
export interface DemoPerson {
  readonly id: string;
  readonly name: string;
  readonly about: string;
}

export interface DemoChannel {
  readonly id: string;
  readonly name: string;
  readonly about: string;
}

export interface PageContext {
  readonly people: readonly DemoPerson[];
  readonly channels: readonly DemoChannel[];
  readonly guide: GuideProgress | undefined;
  readonly listener: ChatListener;
  readonly files: PageFiles;
  readonly guard: PageGuard;
  readonly conversation: PageConversation;
  readonly streams: EventStreams;
  readonly panel: PanelPoller | undefined;
  readonly pictures?: Pictures | undefined;
  readonly log: PageLog;
}
