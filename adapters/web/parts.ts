import type { Receiver } from '../../src/core/chat.ts';
import type { Log, Talk } from './conversation.ts';
import type { Files } from './files.ts';
import type { Guard } from './guard.ts';
import type { GuideWatch } from './guide.ts';
import type { Pictures } from './pictures.ts';
import type { Streams } from './streams.ts';
import type { PanelWatch } from './switches.ts';

/** A visitor can act as this person. `about` names the role, such as `admin` or `operator`. */
export interface PersonOfDemo {
  readonly id: string;
  readonly name: string;
  readonly about: string;
}

export interface Channel {
  readonly id: string;
  readonly name: string;
  readonly about: string;
}

/** This is everything that the routes need to answer the page. */
export interface Parts {
  readonly people: readonly PersonOfDemo[];
  readonly channels: readonly Channel[];
  readonly guide: GuideWatch | undefined;
  readonly desk: Receiver;
  readonly files: Files;
  readonly guard: Guard;
  readonly talk: Talk;
  readonly streams: Streams;
  readonly panel: PanelWatch | undefined;
  readonly pictures?: Pictures | undefined;
  readonly log: Log;
}
