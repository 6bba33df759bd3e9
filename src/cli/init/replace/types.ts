import type { ConfigDraft, InitRun, Prompter } from '../types.ts';

/**
 * A secret is replaced in this order: get and check the new one, save it, restart the service, revoke the old one, and
 * try the old one. The config has a secret that works at every point, and the next `init` finishes what is left.
 */

export interface SecretPlace {
  /** The path of the config. */
  readonly file: string;
  readonly draft: ConfigDraft;
  readonly path: readonly string[];
}

export interface Replacing extends SecretPlace {
  readonly prompter: Prompter;
  readonly run: InitRun;
}

/** What one server says to a secret. Only its explicit no counts as refused. */
export interface SecretTrial {
  readonly where: string;
  /** A dormant token has expired or is disabled, and works again when somebody undoes that. */
  readonly state: 'accepted' | 'dormant' | 'refused' | 'unknown';
  readonly why?: string | undefined;
}

export interface SecretKind {
  readonly name: string;
  /** Resolves with a new secret that was checked as far as it can be. `question` also names the option for its file. */
  obtain(replacing: Replacing, question: string): Promise<string>;
  /** The list is empty if the old secret cannot be tried. It is undefined if it was lost. */
  tryOld(place: SecretPlace, old: string | undefined): Promise<readonly SecretTrial[]>;
  /** Offers to revoke it on the servers that have not refused it. */
  revoke?(replacing: Replacing, old: string | undefined, open: readonly SecretTrial[]): Promise<void>;
  /** Says in one line what a person must do so that the old secret opens nothing. */
  howToRevoke(place: SecretPlace, old: string | undefined): string;
}
