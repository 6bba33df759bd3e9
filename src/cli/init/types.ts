import type { ChatService } from '../../core/chat/platforms.ts';
import type { InitValues } from './flags.ts';

/** The steps of `bascule init` share these types: the questions, the config that grows, and the steps themselves. */

export interface InitQuestion {
  /** The name is also the flag, such as `--slack-channel`. A secret's flag names a file: `--slack-app-token-file`. */
  readonly name: string;
  /** The question itself fits in one line. */
  readonly asks: string;
  /** Shown above the question, to say how to find the answer. */
  readonly help?: string;
  readonly example?: string;
  /** Taken for an empty answer, and when there is neither a flag nor a person. */
  readonly initial?: string;
  /** Enter or "no" leaves the question, and the answer is empty. No answer to it is remembered for the next time. */
  readonly canBeLeft?: boolean;
  /** Saved instead of the answer when the typed words alone would not say what was agreed to. */
  readonly remember?: string;
  /**
   * Says in a sentence what is wrong with the answer, or resolves undefined. `isFlag` means that the answer was not
   * typed just now, so nobody has read the question.
   */
  readonly check: (answer: string, isFlag: boolean) => Promise<string | undefined>;
}

export interface InitChoice<T> {
  readonly name: string;
  readonly asks: string;
  /** As a flag, the label or the value is given. */
  readonly from: readonly { readonly value: T; readonly label: string; readonly hint?: string }[];
  readonly initial?: T;
  /** A part of a label then needs a yes, and is refused as a flag. */
  readonly confirmsPart?: boolean;
}

/** At a terminal it asks until an answer is fine. With flags it takes those, and throws Failed for what is missing or wrong. */
export interface Prompter {
  say(text: string): void;
  text(question: InitQuestion): Promise<string>;
  /** The answer is never shown. */
  secret(question: InitQuestion): Promise<string>;
  choose<T>(choice: InitChoice<T>): Promise<T>;
  confirm(question: {
    readonly name: string;
    readonly asks: string;
    readonly initial: boolean;
    /** Nobody is asked: without its flag, the answer is `initial`. */
    readonly onlyByFlag?: boolean;
  }): Promise<boolean>;
}

export interface RootScript {
  readonly script: string;
  /** The addresses to log in to, by the name that stands before their output. */
  readonly hosts: ReadonlyMap<string, string>;
  /** The bot's own jump host serves the admin too, unless `--via` names another. */
  readonly via?: string | undefined;
  /** Of a script that prints a token, only the errors are shown. */
  readonly printsSecret?: boolean;
  /** The login is that of this entry of the config, such as `['clusters', 'off']`. By default, the hosts show which. */
  readonly entry?: readonly string[];
  /** The script runs as this account and without root, as on a jump host. */
  readonly asAccount?: { readonly user: string; readonly port: number };
}

export interface RootScriptOffer extends RootScript {
  readonly name: string;
  readonly help: string;
  /** `skip` is an answer too. */
  readonly canBeSkipped?: boolean;
  /** Says in a sentence what is still wrong after the script has run everywhere. */
  verify?(printed: string): Promise<string | undefined>;
}

export interface RootScriptOutcome {
  readonly answer: 'yes' | 'no' | 'skip';
  /** The output of the hosts where the script has succeeded. */
  readonly printed: string;
}

export interface RootScripts {
  /** Shows the script, and runs it through the admin's own login if they agree. */
  offer(prompter: Prompter, offer: RootScriptOffer): Promise<RootScriptOutcome>;
  /** Runs a script that the admin has agreed to already. `failed` has the names of hosts. */
  run(
    prompter: Prompter,
    script: RootScript,
  ): Promise<{ readonly printed: string; readonly failed: readonly string[] }>;
  /** Saves the login that has worked at this address in an entry that the config has only now. */
  rememberLogin(url: string, entry: readonly string[]): void;
}

/** The steps of one run are about this cluster: the one that was named, added or recognised, if any. */
export interface MeantCluster {
  name?: string | undefined;
  /** The config did not have it before this run. */
  isNew?: boolean;
}

export interface InitRun {
  /** The path of the config. */
  readonly file: string;
  readonly flags: InitValues;
  /** A script may give secrets here. */
  readonly env?: NodeJS.ProcessEnv;
  /** Somebody is at a terminal. */
  readonly canAsk: boolean;
  /** Without this, people paste the scripts for the nodes themselves. */
  readonly rootScripts?: RootScripts | undefined;
  readonly usedFlags: Set<string>;
  readonly meant: MeantCluster;
}

/** A draft is the config as it will be, with the secrets' file beside it. What people wrote stays byte for byte. */
export interface ConfigDraft {
  /**
   * Reads a setting as it stands in the file, so a secret is its `${env:NAME}`. Returns undefined if it is not there.
   */
  get(path: readonly string[]): unknown;
  /** The value undefined removes the setting. */
  set(path: readonly string[], value: unknown): void;
  /** Writes it to the secrets' file at once, and gives the `${env:NAME}` to set in the config. */
  secret(name: string, value: string): string;
  /** Reads a secret from the secrets' file, whatever the environment says. */
  storedSecret(name: string): string | undefined;
  /** Removes a secret from the secrets' file, and returns it. */
  takeSecret(name: string): string | undefined;
  /** Writes a file that holds one secret, at once. */
  secretFile(path: string, secret: string): void;
  /**
   * Turns what `get` gave into its value: the secret of a `${env:NAME}`, else the text itself. Returns undefined if it
   * is not there.
   */
  reveal(written: unknown): string | undefined;
  /** Writes a file beside the config, and gives its name to set there. One of that name with another text stays. */
  file(name: string, text: string): string;
  save(): void;
}

export interface InitStep {
  readonly name: string;
  /** Printed above the step's questions. */
  readonly heading: string;
  /** Whether the config has it already. Such a step is left out when `init` is taken up again. */
  isDone(draft: ConfigDraft): boolean;
  /** Decides what the config alone does not show. */
  applies?(draft: ConfigDraft): Promise<boolean>;
  run(prompter: Prompter, draft: ConfigDraft): Promise<void>;
}

/** The questions about a chat service end with this. */
export interface ChatSetupResult {
  /** This becomes an entry of `alerts:`. */
  readonly alert: Readonly<Partial<Record<ChatService, string>>>;
  /** The channel as people call it, such as `#ops`. */
  readonly channel: string;
  /** The person who sets the bot up; absent when the config has people already. */
  readonly person?: {
    readonly id: string;
    readonly name: string;
    readonly handle?: string;
    readonly account: ChatService;
  };
}
