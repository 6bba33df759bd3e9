/** A key that may be written into an authorized_keys file. */
export interface GithubKey {
  readonly type: string;
  /** It is written as OpenSSH prints it: `SHA256:` and base64 without padding. */
  readonly fingerprint: string;
  /** The size as `ssh-keygen -l` prints it. */
  readonly bits?: number;
  /** The key as `type base64`: one line of printable ASCII without options, comment or line end. */
  readonly line: string;
}

/** The public SSH keys of a GitHub login, and how recent this knowledge is. */
export interface FetchedGithubKeys {
  /** It is spelled as on GitHub. */
  readonly login: string;
  /** The id of the account, which stays the same when the login is renamed. */
  readonly id: number;
  readonly keys: readonly GithubKey[];
  /** The keys that are not good enough to give anybody access. */
  readonly refused: readonly { readonly why: string; readonly type: string; readonly fingerprint?: string }[];
  /** When GitHub last confirmed the keys, in epoch milliseconds. */
  readonly at: number;
  readonly fresh: boolean;
  /** If the keys are not fresh, this says why and how old they are. */
  readonly stale?: string;
}

export interface Github {
  /**
   * It throws Failed: `not-found`, `conflict` if the login now belongs to somebody else, or `unavailable` if GitHub is
   * unreachable and nothing is cached.
   */
  keys(login: string, options?: { readonly mayBeEmpty?: boolean }): Promise<FetchedGithubKeys>;
  /**
   * The fingerprint of the key that signed `message`, or undefined if the signature is not valid for it. It never
   * throws. The signature is the armoured output of `ssh-keygen -Y sign -n bascule`, whose line ends may have become
   * blanks.
   */
  signer(message: string, signature: string): string | undefined;
  close(): Promise<void>;
}

/** The store keeps a login's account id and last keys under this name. */
export const githubLoginSetting = (login: string): string => `github/${login.toLowerCase()}`;
