import type { CardText } from '../chat/card.ts';

/** The words by which the resolver finds a command for a line that does not parse. `handlers/vocabulary/` has them. */

/** What the bot can list for a person, and so recognise in their line. */
export type ListedKind =
  | 'cluster'
  | 'storage'
  | 'snapshot'
  | 'unit'
  | 'incident'
  | 'silence'
  | 'request'
  | 'run'
  | 'replication';

/** What a word, or a few words together, can name. */
export type ValueKind =
  | ListedKind
  | ('guest' | 'node' | 'person' | 'template' | 'version' | 'task')
  | ('path' | 'address' | 'domain' | 'volume' | 'size' | 'number' | 'duration' | 'time' | 'schedule' | 'retention')
  /** An ISO image, and a time of day in the past. */
  | ('medium' | 'moment')
  | ('choice' | 'switch' | 'name' | 'text')
  /** It counts only where it is written as an option, since its name means something else in a sentence. */
  | 'explicit';

/**
 * A cue is what a line must contain, in any order. Its terms are separated by blanks, and its verb comes first:
 * - `pause|suspend` is one of these words, also in the plural or another tense;
 * - `DELETE` is one of that group of synonyms;
 * - `{vmid}` is a value for that option;
 * - `failed:yes` gives an option a value, unless the line has one. In it, `{now}` stands for the date and time;
 * - `!up` is a word that the line must not have;
 * - `?` says that the words may well mean something else.
 */
export interface CommandCues {
  /** They are separated by commas. The name of a command is one of its cues, unless it is a filler. */
  readonly cues: string;
  /** These words fit the command without calling for it. So do all words of its cues. */
  readonly also?: string;
  /** These words, or names such as a `{node}`, ask for a part of a list that has no such filter. The answer says so. */
  readonly lacks?: string;
}

export interface OptionWords {
  /** It is needed where neither the option's suggestions nor its choices reveal it. */
  readonly kind?: ValueKind;
  /** Besides the option's name, these words announce its value. */
  readonly labels?: string;
  /** These stand for its name only in `name:value`, and only if the value is known to be of its kind. */
  readonly synonyms?: string;
}

export interface Vocabulary {
  /** The group `SHOW` fits every command that only reads, and speaks against all others. */
  readonly synonyms: Readonly<Record<string, string>>;
  /** These words may be left out without saying so. */
  readonly fillers: string;
  /** These words of the vocabulary are also usual names of guests. */
  readonly usualNames: string;
  readonly distributions: string;
  /** The key is the shown name of a command, or its short form if it has one. */
  readonly commands: Readonly<Record<string, CommandCues>>;
  /** The key is the name of an option. With the name of a command before it, the entry is for that command alone. */
  readonly options: Readonly<Record<string, OptionWords>>;
  /** What people ask for and no command does. In these cues, `{guest}` and `{node}` stand for the name of one. */
  readonly limits: readonly { readonly cues: string; readonly says: CardText }[];
  /** `help` has something to say about these words. */
  readonly topics: readonly string[];
}
