import type { DangerCode } from '../plans/danger-codes.ts';
import type { Claim } from './claims.ts';
import type { PeoplePicker } from './form-inputs.ts';
import type { Picture } from './picture.ts';
import type { ChatPlace } from './platforms.ts';

/**
 * A message for people, as plain data. Every string is untrusted plain text and never markup: renderers escape it, make
 * control and bidi characters visible, and cut it to their platform's limits.
 *
 * The title says what happened, to what and with what result, and is also the push notification. Then come what it
 * means, one next step, the buttons and the details.
 */
export interface Card {
  readonly title: string;
  readonly tone: Tone;
  /** Short lines, the most important first. */
  readonly lines?: readonly CardText[];
  readonly facts?: readonly CardFact[];
  readonly table?: Table;
  /** Commands or logs to copy. Each is one block, shown verbatim in a fixed-width font. */
  readonly code?: readonly string[];
  readonly progress?: CardProgress;
  /** It stands below the text. Where it cannot be shown, its `alt` text is shown instead. */
  readonly picture?: Picture;
  readonly actions?: readonly CardButton[];
  /**
   * What only an expert checks (ids, who asked, step times, hashes). It goes behind the button Details when the card leaves
   * the bot. Details that still reach a renderer, such as the description of a missing picture, are small print.
   */
  readonly details?: readonly CardText[];
  readonly footer?: string;
  /** Commands that may help. Those that the set-up allows become the tip when the card leaves the bot. */
  readonly hints?: readonly CardText[];
  /** No platform draws code in a footer, so the hints move here when the card leaves the bot. */
  readonly tip?: CardText;
  /**
   * Who is notified when the card is first posted. On Slack these are `U…`, `S…` or `here`. On Discord they are a user
   * id, or `role:` and a role id.
   */
  readonly mentions?: readonly string[];
  /**
   * The message calls people to decide on a request. It stays set while the request waits, so nobody is called twice.
   * `until` is set where no line says how long the people mentioned can approve.
   */
  readonly call?: { readonly until?: CardTime | undefined };
  /** If its place refuses it for good, the outbox posts it in the first of these that takes it. */
  readonly otherPlaces?: readonly ChatPlace[];
  /** Attachments of the message. An empty list removes those that it had. A private card never has any. */
  readonly files?: readonly CardFile[];
  /** On a reply, it names the request or alert above it. Where threads have names, a new one gets this. */
  readonly threadName?: string;
  /** People decide on this card, so a chat that has to cut it must say so first, and lead them to all of it. */
  readonly wholePlan?: WholePlan;
  /** Only the person who asked may see it, because it holds addresses, keys or a refusal. */
  readonly private?: boolean;
  /** This private card only bridges a wait. A chat that can do so takes it away when the next answer comes. */
  readonly isPassing?: true;
  /** The unreachable nodes that its title or table is about. If one must stay off, the card says so. */
  readonly nodes?: NeededNodes;
  /** The chat keeps it unseen with the message, so that a start can compare it with the store. */
  readonly decision?: CardDecision;
  /** It is drawn from a stored plan, run or audit record, so all its words count as {@link CardUntyped}. */
  readonly isUntyped?: true;
}

/** A request or a switch of read-only mode, and how far it has got. The audit has a record with its id. */
export interface CardDecision {
  readonly id: string;
  readonly cluster?: string | undefined;
  readonly stage: 'waiting' | 'approved' | 'running' | 'ended';
  /** The votes while it waits, and the finished steps while it runs. */
  readonly count?: number | undefined;
  /** The requester's id, if they asked on the platform of this card. */
  readonly account?: string | undefined;
}

/** Plain words, or words with typed parts between them. The template tag in core/text builds one. */
export type CardText = string | readonly CardTextPart[];
export type CardTextPart = string | CardTime | CardLink | CardProxmoxLink | CardName | CardBold;

/** Words that stand for something. They are drawn as plain words, and rules read their other fields. */
export type CardName =
  | CardBreak
  | CardGuests
  | CardNodes
  | CardCommand
  | CardQuote
  | CardAge
  | CardPlanFile
  | CardClaim
  | CardStepLabel
  | CardCode
  | CardBlock
  | CardDetailsMark
  | CardUntyped;

interface CardWords {
  readonly says: string;
  readonly url?: undefined;
  readonly isBold?: true;
}

/** The few words of a sentence that a reader must not miss. */
export interface CardBold extends CardWords {
  readonly isBold: true;
}

/** A space at which a chat begins a new line. For every rule, the text is still one line. */
type CardBreak = CardWords & { readonly isBreak: true };

/** Words that name or count guests, or name what belongs to them, such as a volume or a replication job. */
export interface CardGuests extends CardWords {
  readonly vmids: readonly number[] | 'unknown';
  /** The text says where `zfs send` has put a copy of the guest. */
  readonly hasSentCopy?: true;
}

export interface CardNodes extends CardWords {
  readonly nodes: readonly string[];
  /** The text is the order to keep this node off. */
  readonly staysOff?: true;
}

/** A command of the bot. Its guests are those that its options name. */
export interface CardCommand extends CardGuests, Pick<CommandOffer, 'command' | 'options'> {
  /** Its words belong to a remark, without which the line is still right. The command among them has `isCode`. */
  readonly isAside?: true;
}

/** Words to type as they stand, which are drawn as code. */
export interface CardCode extends CardWords {
  readonly isCode: true;
}

/** Lines for a shell, which stand in Details as one block. */
export interface CardBlock extends CardCode, CardGuests {
  readonly isBlock: true;
  /** It is root's way to take the card's next step. */
  readonly isNextStep?: true;
}

/** It has no words, and moves its line to Details when the card leaves the bot. */
type CardDetailsMark = CardWords & { readonly isInDetails: true };

/** Words that were stored or received as a string, so that the commands in them have to be guessed. */
export interface CardUntyped extends CardWords {
  readonly isUntyped: true;
}

/** Text from outside, such as an error or a line of a log. It may name any guest. */
export interface CardQuote extends CardWords {
  readonly isQuoted: true;
  /** A person wrote all of it, so a `{root}` in it is no placeholder. */
  readonly isVerbatim?: true;
}

/** How long something had lasted when the text was written. The text is whole without it. */
export interface CardAge extends CardWords {
  readonly isAge: true;
}

/** Words that send people to the attached plan. The text is whole without them. */
export interface CardPlanFile extends CardWords {
  readonly isPlanFile: true;
}

/** Words that state a fact or a forecast on which people act. */
export interface CardClaim extends CardWords {
  readonly claims: readonly Claim[];
}

/** The label before a piece of advice, whose words are the rest of the line. */
export interface CardStepLabel extends CardWords {
  readonly advice: Omit<Advice, 'says'>;
}

/** `any` stands for whichever nodes are down. */
export type NeededNodes = readonly string[] | 'any';

/** What people should do next. */
export interface Advice {
  /**
   * It names the action: `free-space`. An open alert notifies again when it gets advice with another id. `wait` never
   * notifies, and `keep-off` does so even in a storm.
   */
  readonly id: string;
  /** The sentence, without `Next:`. */
  readonly says: CardText;
  /** The nodes that one must start, reconnect or log in to. The advice is withdrawn while one of them must not rejoin. */
  readonly needs: NeededNodes;
  /** A sentence that is still right when the advice is withdrawn. */
  readonly otherwise?: CardText;
  /** Data are lost unless people act now. These few words go before the title of a notification. */
  readonly urgent?: string;
  /** `says` adds no step to `urgent`, so a card with that in its title leaves the sentence out. */
  readonly isOnlyUrgent?: true;
  /** The button that carries it out. */
  readonly command?: CommandOffer;
  /** The lines that continue it. */
  readonly further?: readonly CardText[];
  /** Lines to type in a shell. */
  readonly shell?: readonly CardText[];
  /** The bot has a way of its own, so `shell` stands in Details, as one block for each guest that it names. */
  readonly isShellInDetails?: true;
}

/** A time, which each platform shows in the reader's own zone where it can. */
export interface CardTime {
  /** Epoch milliseconds. */
  readonly at: number;
  /**
   * The time with its zone, `Tue 21:02 CET`, for notifications, tables and small print, where no platform converts it.
   */
  readonly text: string;
  /** An upper bound of the time left, `less than 30 min left`, which stays true for as long as the message stands. */
  readonly left?: string;
}

/**
 * Words that link to the message of a request or an alert. Where the reader has no such message, they are plain words.
 */
export interface CardLink {
  readonly says: string;
  readonly to: { readonly request: string } | { readonly alert: string };
  /** It is filled in when the card leaves the bot, and is never taken from a text. */
  readonly url?: string;
}

/** Words that link to a guest in Proxmox's web interface. Without a `url`, they are plain words. */
export interface CardProxmoxLink {
  readonly says: string;
  readonly vmids: readonly [number];
  readonly opens: { readonly page: 'guest' | 'console'; readonly type: 'lxc' | 'qemu'; readonly node: string };
  /** It is filled in from the config of the card's cluster, and is never taken from a text. */
  readonly url?: string;
}

export interface CardFile {
  /** A file name such as `recovery-plan-home.html`. */
  readonly name: string;
  /** A media type such as `text/html`. */
  readonly type: string;
  readonly text: string;
}

/** The ways to read a plan that its card does not show whole. */
export interface WholePlan {
  /** It is left out where the bot may not attach files, and where the card has it among its files already. */
  readonly file?: CardFile;
  /** The command that shows the plan, as people type it. */
  readonly command: string;
  /** The card is too long for any chat. So it points to the whole plan already, which is its only file. */
  readonly isShortened?: true;
}

export function pointToWholePlan({ file, command }: WholePlan): CardText {
  const inFile: CardPlanFile[] = file ? [{ says: `in ${file.name}, or `, isPlanFile: true }] : [];
  return ['This card is shortened. Read the whole plan ', ...inFile, 'with ', { says: command, isCode: true }];
}

/** Where its file does not arrive, a card must not send people to it. */
export function withoutPlanFile(card: Card): Card {
  if (!card.wholePlan) return card;
  const { file: _file, ...wholePlan } = card.wholePlan;
  const isKept = (part: CardTextPart) => typeof part === 'string' || !('isPlanFile' in part);
  const reword = (line: CardText) => (typeof line === 'string' ? line : line.filter(isKept));
  return { ...card, lines: card.lines?.map(reword), details: card.details?.map(reword), files: [], wholePlan };
}

/** `busy` means that work goes on and the card will be edited. */
export type Tone = 'plain' | 'good' | 'warning' | 'bad' | 'busy';

/** A labelled value in plain words. */
export interface Fact {
  readonly label: string;
  readonly value: string;
  /**
   * Where it stands on the card of a request that waits. By default it stands under Details.
   * - `in-summary`: above the buttons.
   * - `among-dangers`: above the buttons, and marked as a danger.
   * - `in-details`: under Details, after the other facts.
   * - `among-guests`: as by default. It is one of a list of guests.
   */
  readonly stands?: 'in-summary' | 'among-dangers' | 'in-details' | 'among-guests';
  /** Among the dangers, this code ranks it (danger-codes.ts). By default it is a caution. */
  readonly code?: DangerCode;
  /** Its value is a line for a shell, and its label says what that does, and where. */
  readonly isShell?: true;
  /** The card of the result repeats it. */
  readonly isInResult?: true;
  readonly claims?: readonly Claim[];
}

/** A labelled value on a card, which may hold times and links. */
export interface CardFact extends Omit<Fact, 'value'> {
  readonly value: CardText;
}

/** A list. Slack and Discord show each row as one line, which begins with its first cell in bold. */
export interface Table {
  readonly columns: readonly string[];
  /** These columns are shown only under Details, so that each line stays short. They never hold a warning. */
  readonly detailColumns?: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** The indexes of the rows that show a problem. In the joined table of several clusters, they come first. */
  readonly problems?: readonly number[];
  /** The card shows only the rows with these indexes, and then `rest`, which sums up the others. Details has every row. */
  readonly shortened?: { readonly shown: readonly number[]; readonly rest: readonly string[] };
  readonly claims?: readonly Claim[];
}

export interface CardProgress {
  readonly done: number;
  readonly total: number;
  readonly says: string;
}

/** A button. `ref` is an id in the store, never a command or its arguments. */
export interface CardButton {
  readonly ref: string;
  readonly label: string;
  readonly style?: 'primary' | 'danger';
  /** It is seldom needed, and is offered behind the button Details. */
  readonly isInDetails?: true;
  readonly opensDetails?: true;
}

/** The button Details asks nobody to act. */
export const offersAction = ({ actions = [] }: Card): boolean => actions.some(({ opensDetails }) => !opensDetails);

/** A button that starts a command. */
export interface CommandOffer {
  readonly label: string;
  /** Whoever writes the next step marks its button as `primary`, unless it deletes data or takes a running guest back. */
  readonly style?: 'primary' | 'danger';
  readonly isInDetails?: true;
  readonly command: string;
  /** If a value is empty, a form asks for it before the click counts. */
  readonly options: Readonly<Record<string, string>>;
  /** No plan is made just to check this button, which would read its guest every few minutes while an alert lasts. */
  readonly plansSlowly?: true;
  /** The single commands that together do the same. The card says how to do by hand those that the set-up cannot. */
  readonly parts?: readonly CommandOffer[];
}

/** The form that a button opens before its click counts. What was typed arrives as `answers` of the click. */
export interface ButtonForm {
  /** It has at most 24 characters. */
  readonly title: string;
  /** A few plain sentences above the fields. */
  readonly note?: string;
  /** There are one to five, because Discord takes no more. */
  readonly fields: readonly ButtonFormField[];
}

export interface ButtonFormField {
  /** The key of its answer, made of letters, digits and dashes. */
  readonly name: string;
  /** It has at most 45 characters. */
  readonly label: string;
  /** It has at most 100 characters. */
  readonly hint?: string;
  readonly optional?: boolean;
  /** The field has room for several lines. */
  readonly long?: boolean;
  /** The most characters that it takes. The default is the platform's own limit. */
  readonly most?: number;
  /** The text with which the field is prefilled. */
  readonly value?: string;
  readonly picker?: PeoplePicker;
}

/** Replaces the picture with its `alt` text among the details, for places where no picture can be shown. */
export function withPictureAsText({ picture, ...card }: Card): Card {
  if (!picture) return card;
  return { ...card, details: [...(card.details ?? []), picture.alt] };
}
