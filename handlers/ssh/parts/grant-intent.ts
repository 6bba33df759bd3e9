/** The intent of `ssh grant`, also where it carries out or drops what waited. */
export type GrantIntent = WayIntent & {
  readonly guest: string;
  readonly node: string;
  readonly person: string;
  readonly name: string;
  readonly login: string;
  readonly githubId: number;
  readonly user: string;
  readonly keys: readonly string[];
  readonly sudo: boolean;
  /** Seconds from the approval. What waited has its end in `until` instead, as a stamp. */
  readonly lease?: number;
  readonly until?: string;
  readonly zone?: string;
  readonly account?: 'is there' | 'new';
  /** The container is stopped, and gets the keys once it runs. */
  readonly waits?: true;
  /** The same request links the person to that login. */
  readonly links?: true;
  /** Why what waited is no longer wanted. */
  readonly moot?: string;
};

export type WayIntent = {
  readonly address?: string;
  /** The node that is the jump host, and `-J` of the ssh command. */
  readonly jump?: string;
  readonly through?: string;
  /** Why there is no jump host. */
  readonly noJump?: string;
};
