import type { Card, Prompt } from './card.ts';
import type { Failure } from './failure.ts';
import type { Platform } from './platforms.ts';

export type { Platform };

/** Who did something, by the platform's stable id. `name` is for display only and decides nothing. */
export interface Actor {
  /** `bot`: one of our schedules, by its name. No chat ever says so. */
  readonly platform: Platform | 'bot';
  readonly id: string;
  readonly name: string;
}

/** Where something was said. `channel` and `thread` are the platform's ids. */
export interface Place {
  readonly platform: Platform;
  readonly channel: string;
  readonly thread?: string;
}

/** A message that exists, so that it can be edited after a restart. Plain JSON: it lives in the store. */
export interface Posted {
  readonly platform: Platform;
  readonly channel: string;
  readonly message: string;
  readonly thread?: string;
  /** What the platform did not take of it, for people: `@here is missing: …`. */
  readonly note?: string;
}

/** A person asks for a command. Answer through `reply`; the adapter has already acknowledged the platform. */
export interface Ask {
  /** The platform's id of this delivery; the same delivery arriving twice is handled once. */
  readonly delivery: string;
  readonly actor: Actor;
  readonly place: Place;
  /** Text as typed after the root command, or a command with options already taken apart (Discord, forms). */
  readonly input:
    | { readonly text: string }
    | { readonly command: string; readonly options: Readonly<Record<string, string>> };
  readonly reply: Reply;
}

/**
 * Answers where the person asked. A card with `private` is seen only by the asker and yields nothing to edit
 * later; any other card becomes a message of the channel. `key` names the message for ever: it is never posted
 * twice under one key (see {@link Chat.post}).
 */
export type Reply = (card: Card, key?: string) => Promise<Posted | undefined>;

/** A person pressed a button. */
export interface Click {
  readonly delivery: string;
  readonly actor: Actor;
  readonly place: Place;
  readonly ref: string;
  /** What was typed into the button's {@link Prompt}, by field, if it has one. Fields left empty may be missing. */
  readonly answers?: Readonly<Record<string, string>>;
  /** Answers only the person who clicked. */
  readonly reply: Reply;
}

/** A button was pressed, and nothing was typed yet. */
export type Press = Pick<Click, 'actor' | 'place' | 'ref'>;

/**
 * Over a weekend without a question somebody must still be able to pull a brake. Who left a group meanwhile could stop
 * something for that long, but only while the platform does not answer.
 */
export const REMEMBERED_MS = 7 * 86_400_000;

/** One way people talk to us. Slack, Discord and the web page look alike from here. */
export interface Chat {
  readonly platform: Platform;
  start(desk: Receiver): Promise<void>;
  /**
   * Posts a message once per `key`. With `perhaps`, an earlier try may have reached the platform: look the key
   * up there (Slack message metadata, Discord nonce) before sending.
   * Throws Failed: `sent: 'no' | 'refused'` when it is certain that nothing was posted, `'unknown'` otherwise.
   */
  post(place: Place, card: Card, key: string, perhaps: boolean): Promise<Posted>;
  /** Replaces the content of a message in place. Later content wins over earlier. */
  update(posted: Posted, card: Card): Promise<void>;
  /** An address that opens a message there; undefined where there is none. */
  linkTo?(posted: Posted): string | undefined;
  /**
   * Which of `groups` (Slack user group ids, Discord role ids) the person is in now; throws Failed when it cannot be
   * known. At most 10 s old, but up to a minute where a platform's limits leave no more looks at so many groups.
   */
  groupsOf(userId: string, groups: readonly string[]): Promise<readonly string[]>;
  /** The same as the platform last reported it, at most `REMEMBERED_MS` ago: enough to stop something, and for nothing else. */
  lastGroupsOf(userId: string, groups: readonly string[]): readonly string[];
  /** Why no command or click arrives. Undefined while they do, and for the first {@link RECONNECT_MS} of a cut connection. */
  ended?(): Failure | undefined;
  stop(): Promise<void>;
}

/** What the core offers to the chat adapters. None of these throw: failures come back as cards. */
export interface Receiver {
  /** The commands, for registration, forms and completion. */
  readonly menu: readonly MenuEntry[];
  command(ask: Ask): Promise<void>;
  click(click: Click): Promise<void>;
  /** The form a button opens for whoever pressed it, before their click counts. */
  prompt(press: Press): Promise<Prompt | undefined>;
  /**
   * Fields still to be filled before `text` can run, or undefined when it can be sent to `command` as it is. What is known
   * of whoever asks there is filled in.
   */
  form(text: string, who: Pick<Ask, 'actor' | 'place'>): Promise<Form | undefined>;
  /**
   * What is wrong with a filled form, by field, before it is sent to `command` or `click`: empty when it can be. Looks
   * only, and may take seconds; a platform that cannot wait sends it, and the answer says what was wrong.
   */
  check(filled: Filled): Promise<FieldErrors>;
  /** Values for one option of a command, only what this person may see, best first, at most `limit`. */
  complete(query: CompletionQuery): Promise<readonly Choice[]>;
  /** What I may do and what waits for me. */
  home(actor: Actor): Promise<readonly Card[]>;
}

export interface MenuEntry {
  /** `ct create`; a noun alone (`quorum`) is a command without a verb. */
  readonly name: string;
  /** Goes on working, and is not shown. */
  readonly otherName?: string;
  readonly summary: string;
  readonly examples: readonly string[];
  /** The answer may hold addresses or keys: only the asker sees it. Decided before the command runs (Discord must defer so). */
  readonly private: boolean;
  readonly risk: string;
  readonly options: readonly MenuOption[];
}

export interface MenuOption {
  readonly name: string;
  readonly summary: string;
  readonly required: boolean;
  /** A closed list, if it has one. */
  readonly choices?: readonly string[];
  /** True when {@link Desk.complete} has values for it. */
  readonly completes: boolean;
}

export interface Form {
  readonly command: string;
  readonly title: string;
  /** All options of the command, required ones first; `value` is what was already typed. */
  readonly fields: readonly (MenuOption & { readonly value?: string })[];
}

/** A command's form, or that of a button. */
export type Filled = Pick<Ask, 'actor' | 'place'> &
  (
    | { readonly command: string; readonly options: Readonly<Record<string, string>> }
    | { readonly ref: string; readonly answers: Readonly<Record<string, string>> }
  );

/** By name of the field: what is wrong, and how it is right. */
export type FieldErrors = Readonly<Record<string, string>>;

export interface CompletionQuery {
  readonly actor: Actor;
  readonly place: Place;
  readonly command: string;
  readonly option: string;
  readonly typed: string;
  /** Other options filled so far. */
  readonly options: Readonly<Record<string, string>>;
  readonly limit: number;
}

export interface Choice {
  readonly label: string;
  readonly value: string;
}

/** Switches beside the demo's chat: for example one plug per simulated node. */
export interface Panel {
  readonly title: string;
  switches(): Promise<readonly PanelSwitch[]>;
  flip(id: string, on: boolean): Promise<void>;
}

export interface PanelSwitch {
  readonly id: string;
  readonly label: string;
  readonly on: boolean;
  /** What a click does. */
  readonly hint: string;
  /** Switches of one group follow each other, under its name. */
  readonly group?: string;
}

/** Platforms cut connections as a routine. One that is back within this time was not lost. */
export const RECONNECT_MS = 30_000;
