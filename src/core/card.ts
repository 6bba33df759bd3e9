import type { Picture } from './picture.ts';

/**
 * What people see, as plain data. Every string is untrusted plain text: never markup. Renderers escape it,
 * make control and bidi characters visible and cut it to their platform's limits. The order people read: the title says
 * what happened, to what, with its result (it is the push notification); then what it means, one next step, buttons, details.
 */
export interface Card {
  readonly title: string;
  readonly tone: Tone;
  /** Short lines, most important first. */
  readonly lines?: readonly Text[];
  readonly facts?: readonly ShownFact[];
  readonly table?: Table;
  /** Commands or logs to copy, one block each, shown verbatim in a fixed-width face. */
  readonly code?: readonly string[];
  readonly progress?: Progress;
  /** Below the text. Where it cannot be shown, its words are. */
  readonly picture?: Picture;
  readonly actions?: readonly Action[];
  /** What only an expert checks (ids, who asked, step times, hashes): folded or small, after everything else. */
  readonly details?: readonly Text[];
  readonly footer?: string;
  /** Who is called when it is first posted, by ids of its platform: Slack `U…`, `S…`, `here`; Discord an id, `role:` and an id. */
  readonly mentions?: readonly string[];
  /** To keep, attached to the message; an empty list takes away those that it had. Never with `private`. */
  readonly files?: readonly CardFile[];
  /** Only the person who asked may see it (addresses, keys, refusals). */
  readonly private?: boolean;
}

/** Words, with times and links between them; `said` of text/said.ts writes one. */
export type Text = string | readonly Part[];
export type Part = string | Moment | Link;

/** A time, which each platform shows in the reader's own zone where it can. */
export interface Moment {
  /** Epoch milliseconds. */
  readonly at: number;
  /** For where it cannot: notifications, tables, small print. With its zone: `Tue 21:02 CET`. */
  readonly text: string;
  /** How long until then, at most: `less than 30 min left`. It stays true while the message stands. */
  readonly left?: string;
}

/** Words that lead to the message about a request or an alert. Where the reader has none they are only words. */
export interface Link {
  readonly says: string;
  readonly to: { readonly request: string } | { readonly alert: string };
  /** Put in where the card leaves the bot; never from a text. */
  readonly url?: string;
}

export interface CardFile {
  /** `recovery-plan-home.html` */
  readonly name: string;
  /** `text/html` */
  readonly type: string;
  readonly text: string;
}

/** busy: work goes on and the card will be edited. */
export type Tone = 'plain' | 'good' | 'warning' | 'bad' | 'busy';

export interface Fact {
  readonly label: string;
  readonly value: string;
}

export interface ShownFact {
  readonly label: string;
  readonly value: Text;
}

export interface Table {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

export interface Progress {
  readonly done: number;
  readonly total: number;
  readonly says: string;
}

/** A button. `ref` is an id in the store, never a command or its arguments. */
export interface Action {
  readonly ref: string;
  readonly label: string;
  readonly style?: 'primary' | 'danger';
}

/** A button that starts a command. */
export interface Offer {
  readonly label: string;
  readonly style?: 'primary' | 'danger';
  readonly command: string;
  /** An empty value is asked for in a form before the press counts. */
  readonly options: Readonly<Record<string, string>>;
}

/** What a button asks for before its click counts; what was typed arrives as {@link Click.answers}. */
export interface Prompt {
  /** Title of the form, at most 24 characters. */
  readonly title: string;
  /** One to five: Discord takes no more. */
  readonly fields: readonly PromptField[];
}

export interface PromptField {
  /** Key of its answer: letters, digits and dashes. */
  readonly name: string;
  /** At most 45 characters. */
  readonly label: string;
  /** At most 100 characters. */
  readonly hint?: string;
  readonly optional?: boolean;
  /** Room for several lines. */
  readonly long?: boolean;
  /** Characters it takes; by default the platform's own limit. */
  readonly most?: number;
  /** What stands there already. */
  readonly value?: string;
}

/** The same card where no picture can be shown: its words stand among the details. */
export function inWords({ picture, ...card }: Card): Card {
  return picture ? { ...card, details: [...(card.details ?? []), picture.alt] } : card;
}
