/** The intent of `ssh grant`, also where it carries out or drops a queued grant. */
export type GrantIntent = SshRouteIntent & {
  readonly guest: string;
  readonly node: string;
  readonly person: string;
  readonly name: string;
  readonly login: string;
  readonly githubId: number;
  readonly user: string;
  readonly keys: readonly string[];
  readonly sudo: boolean;
  /** The time limit, in seconds from the approval. A fixed end is in `until` instead, as a stamp. Access with no end has neither. */
  readonly lease?: number;
  readonly until?: string;
  readonly zone?: string;
  /** The port of its sshd, unless that is 22. */
  readonly port?: number;
  readonly account?: 'is there' | 'new';
  /** The container is stopped, and gets the keys once it runs. */
  readonly waits?: true;
  /** The same request links the person to that login. */
  readonly links?: true;
  /** Why a queued grant is no longer wanted. */
  readonly moot?: string;
};

export type SshRouteIntent = {
  readonly address?: string;
  /** The node that is the jump host. */
  readonly jump?: string;
  /** The argument of `-J` in the ssh command. */
  readonly through?: string;
  /** Why there is no jump host. */
  readonly noJump?: string;
};
