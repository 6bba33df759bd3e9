import { toMs, WEEK } from '../basics/time-units.ts';
import type { Failure } from '../failure.ts';
import type { DoctorFinding } from '../site/doctor-finding.ts';
import type { SetupObstacle } from '../site/init-steps.ts';
import type { ButtonForm, Card, CardDecision } from './card.ts';
import type { PeoplePicker } from './form-inputs.ts';
import type { ChatPlace, Platform } from './platforms.ts';

/** The contract between the bot and its chat adapters. */

export type { ChatPlace, Platform };

/** The account that did something, by the platform's stable id. `name` is only shown, and decides nothing. */
export interface Actor {
  /** `bot` stands for one of the bot's schedules, whose name is then the id. No chat adapter ever reports it. */
  readonly platform: Platform | 'bot';
  readonly id: string;
  readonly name: string;
}

/** A message that was posted. It is stored as JSON, so that the message can be edited after a restart. */
export interface PostedMessage extends ChatPlace {
  readonly message: string;
  /** It tells people which part of the card the platform did not accept: `@here is missing: …`. */
  readonly note?: string;
  /** An edit gives the key again, since Slack replaces the metadata as a whole. It is not stored. */
  readonly key?: string;
}

/** A command that a person has sent. The adapter has already acknowledged it to the platform; `reply` answers it. */
export interface IncomingCommand {
  /** The platform's id of this delivery. A delivery that arrives twice is handled once. */
  readonly delivery: string;
  readonly actor: Actor;
  readonly place: ChatPlace;
  /** The text typed after the root command, or a command whose options are already split (from Discord or a form). */
  readonly input:
    | { readonly text: string }
    | { readonly command: string; readonly options: Readonly<Record<string, string>> };
  readonly reply: Reply;
}

/**
 * Answers in the place where the person asked. Only that person sees a `private` card, and it cannot be edited later.
 * Any other card becomes a message of the channel. A message is never posted twice under one `key` (see
 * {@link Chat.post}).
 */
export type Reply = (card: Card, key?: string) => Promise<PostedMessage | undefined>;

export interface ButtonClick extends Pick<IncomingCommand, 'delivery' | 'actor' | 'place'> {
  readonly ref: string;
  /** What was typed into the button's form, by field, if it has one. Fields that were left empty may be missing. */
  readonly answers?: Readonly<Record<string, string>>;
  /** Only the person who clicked sees the answer. */
  readonly reply: Reply;
}

/** A click on a button before its form was filled. */
export type ButtonPress = Pick<ButtonClick, 'actor' | 'place' | 'ref'>;

/**
 * How long a person's groups are remembered. Even after a weekend without any lookup, people must be able to stop
 * something. Somebody who has left a group can do so for that long too, but only while the platform does not answer.
 */
export const GROUP_MEMORY_MS = toMs(WEEK);

/** What a message of the bot shows now. */
export interface ShownCard {
  readonly posted: PostedMessage;
  readonly title: string;
  /** Cards of version 0.4.0 and earlier lack it, as do those without a button on Discord. The fields below stand in. */
  readonly decision: CardDecision | undefined;
  readonly footer: string;
  /** The references of its buttons. */
  readonly refs: readonly string[];
  /** Whether its tone is `busy`. It is undefined where the message shows no tone. */
  readonly isBusy: boolean | undefined;
  /** It is undefined if the card has no progress bar. */
  readonly stepsDone: number | undefined;
}

/** A moment in a chat. The id of a message of any channel is exact, and without one the time `at` has to do. */
export interface ChatPosition {
  readonly message?: string | undefined;
  readonly at: number;
}

/** Reads the bot's own messages back. Both methods throw Failed, and work without `start`. */
export interface ChatHistory {
  card(posted: PostedMessage): Promise<ShownCard | undefined>;
  /** Searches a thread, or a channel with its threads. The cards of each are listed from the newest. */
  cardsAfter(place: ChatPlace, position: ChatPosition): Promise<readonly ShownCard[]>;
}

/** A chat platform. Slack, Discord and the demo's web page all have this shape. */
export interface Chat {
  readonly platform: Platform;
  /** After a failure it is called again, unless the failure has the reason `credentials`. */
  start(receiver: ChatListener): Promise<void>;
  /** Tries the tokens without connecting. Where `start` would fail with the reason `credentials`, so does this. */
  checkCredentials?(): Promise<void>;
  /** Gives the platform the list of commands, where it keeps one. It throws Failed, and works without `start`. */
  registerMenu?(menu: readonly MenuEntry[], signal: AbortSignal): Promise<void>;
  /** Whether an account is deactivated, or not on the server. It throws Failed, and works without `start`. */
  hasLeft?(userId: string): Promise<boolean>;
  /** What the platform calls an account. It is undefined where the platform does not say so within a moment. */
  nameOf?(userId: string): Promise<string | undefined>;
  /**
   * Posts a message once for each `key`. With `mayBePosted`, an earlier attempt may have reached the platform, so the
   * adapter looks the key up there before it sends (in Slack's message metadata, or as Discord's nonce).
   *
   * It throws Failed. `sent` is `no` or `refused` when it is certain that nothing was posted, and `unknown` otherwise.
   */
  post(place: ChatPlace, card: Card, key: string, mayBePosted: boolean): Promise<PostedMessage>;
  /** Replaces the content of a message in place. Later content wins over earlier. */
  update(posted: PostedMessage, card: Card): Promise<void>;
  /** The demo's page has none, since its messages end with the process. */
  readonly history?: ChatHistory | undefined;
  /** The URL that opens a message, if the platform has one. */
  linkTo?(posted: PostedMessage): string | undefined;
  /**
   * Which of `groups` (Slack user group ids, Discord role ids) the person is in now. It throws Failed when that cannot
   * be known. The answer is at most 10 s old, or up to a minute where rate limits allow no more lookups of so many
   * groups.
   */
  groupsOf(userId: string, groups: readonly string[]): Promise<readonly string[]>;
  /**
   * The groups as the platform last reported them, at most {@link GROUP_MEMORY_MS} ago. That is good enough to stop
   * something, and for nothing else.
   */
  lastKnownGroupsOf(userId: string, groups: readonly string[]): readonly string[];
  /** Counts the members of a group. Throws Failed, or resolves undefined, if the platform does not say. */
  sizeOfGroup?(group: string): Promise<number | undefined>;
  /**
   * Says why no commands or clicks arrive. It returns undefined while they do, and during the first
   * {@link RECONNECT_GRACE_MS} after the connection was cut.
   */
  connectionFailure?(): Failure | undefined;
  /** Checks the token and these channels as `doctor` does, and posts nothing. */
  examine?(channels: readonly string[]): Promise<ChatFindings | undefined>;
  /**
   * Looks for another program that is connected as this bot. A `warning` may also be a connection that is just ending. It is
   * undefined where the platform shows nothing either way.
   */
  findSecondCopy?(): Promise<DoctorFinding | undefined>;
  stop(): Promise<void>;
}

/** What stands in for a chat must name each of its members, the optional ones too, so that it cannot drop one unnoticed. */
export type ChatWrapper = { [Member in keyof Required<Chat>]: Chat[Member] };

export interface ChatFindings {
  readonly token: DoctorFinding;
  /** The keys are ids. It is empty unless the token was accepted. */
  readonly channels: ReadonlyMap<string, DoctorFinding | undefined>;
}

/** What the bot offers to the chat adapters. None of these methods throws: failures come back as cards. */
export interface ChatListener {
  /** Adapters use the list of commands for registration, forms and completion. */
  readonly menu: readonly MenuEntry[];
  command(ask: IncomingCommand): Promise<void>;
  click(click: ButtonClick): Promise<void>;
  /** The form that this button opens for this person before their click counts, if it has one. */
  prompt(press: ButtonPress): Promise<ButtonForm | undefined>;
  /**
   * The fields that must still be filled before `text` can run, prefilled with what is known about the person. It
   * returns undefined when the text can go to `command` as it is.
   */
  form(text: string, asker: Pick<IncomingCommand, 'actor' | 'place'>): Promise<CommandForm | undefined>;
  /**
   * Finds what is wrong with a filled form before it goes to `command` or `click`; the result is empty if nothing is.
   * It changes nothing, but may take seconds. A platform that cannot wait sends the form anyway, and the answer then
   * says what was wrong.
   */
  check(filled: FilledForm): Promise<FieldErrors>;
  /** Suggests at most `limit` values for one option, the best first, and only those that this person may see. */
  complete(query: CompletionQuery): Promise<readonly CompletionChoice[]>;
  /** The cards of a person's home tab: what they may do, and what waits for them. */
  home(actor: Actor): Promise<readonly Card[]>;
}

export interface MenuEntry {
  /** It is `ct create`, or a noun alone (`quorum`) for a command without a verb. */
  readonly name: string;
  /** A second name that still works, but is not shown. */
  readonly otherName?: string;
  /** A short form such as `start` stands for one of these commands. Its first bare word is the option `vmid`. */
  readonly shortFor?: readonly string[];
  /** The chat has this command only as that short form. Only the menu of one person says so. */
  readonly typedAs?: string;
  /** Why it works on none of the clusters. Only the menu of one person says so. */
  readonly obstacle?: SetupObstacle;
  /** No cluster has what it is about, such as Ceph or a second node. Help shows it only to those who ask for it. */
  readonly isIrrelevant?: boolean;
  readonly summary: string;
  readonly examples: readonly string[];
  /**
   * Only the asker sees the answer, since it may hold addresses or keys. Discord must know that when it defers its
   * reply, so it is decided before the command runs.
   */
  readonly private: boolean;
  readonly risk: string;
  readonly options: readonly MenuOption[];
}

export interface MenuOption {
  readonly name: string;
  readonly summary: string;
  readonly required: boolean;
  /** If the list is there, no other values are allowed. */
  readonly choices?: readonly string[];
  /** If it is there, the value is a whole number within these limits and has no other spelling. */
  readonly range?: { readonly min: number; readonly max: number };
  /** {@link ChatListener.complete} has values for this option. */
  readonly completes: boolean;
  /** A mention is a value of this option, so a platform may offer its own picker of people. */
  readonly takesPerson?: true;
  /** A platform with too few fields leaves these out, from the last one on. */
  readonly mayLackField?: true;
  /** Its name in earlier releases, which still works. */
  readonly formerly?: string;
}

export interface CommandForm {
  readonly command: string;
  readonly title: string;
  /** All options of the command, with the required ones first and the folded ones last. */
  readonly fields: readonly FormField[];
}

export interface FormField extends MenuOption {
  /** What people read instead of the option's name. It has at most 45 characters. */
  readonly label: string;
  /** What was already typed. */
  readonly value?: string;
  /** It is shown only on demand. Such a field is never required and has no value. */
  readonly isFolded?: boolean;
  /** No menu can hold its values: it takes a list, or its suggestions depend on another field. */
  readonly isText?: boolean;
  readonly picker?: PeoplePicker;
}

export type FilledForm = Pick<IncomingCommand, 'actor' | 'place'> &
  (
    | { readonly command: string; readonly options: Readonly<Record<string, string>> }
    | { readonly ref: string; readonly answers: Readonly<Record<string, string>> }
  );

/** For each field that is wrong, a text that says why and what would be right. */
export type FieldErrors = Readonly<Record<string, string>>;

export interface CompletionQuery {
  readonly actor: Actor;
  readonly place: ChatPlace;
  readonly command: string;
  readonly option: string;
  readonly typed: string;
  /** The other options that are filled so far. */
  readonly options: Readonly<Record<string, string>>;
  readonly limit: number;
}

export interface CompletionChoice {
  readonly label: string;
  readonly value: string;
}

/** The switches beside the demo's chat, such as a power plug for each simulated node. */
export interface DemoPanel {
  readonly title: string;
  switches(): Promise<readonly DemoSwitch[]>;
  flip(id: string, on: boolean): Promise<void>;
}

export interface DemoSwitch {
  readonly id: string;
  readonly label: string;
  readonly on: boolean;
  /** It says what a click does. */
  readonly hint: string;
  /** Switches of one group are shown together, under this name. */
  readonly group?: string;
}

/** Platforms routinely cut connections. One that is back within this time does not count as lost. */
export const RECONNECT_GRACE_MS = toMs(30);
