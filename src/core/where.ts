/** Where machines stand, as far as the config says it. */

/** Nodes that share a place, from the config, to say what happens when the link between sites fails. */
export interface Site {
  readonly name: string;
  readonly nodes: readonly string[];
}

/** Where the bot itself runs, and what it needs to run elsewhere. */
export interface BotHome {
  readonly host: string;
  /** Of its network cards, in upper case. */
  readonly macs?: readonly string[];
  /** Folder of its keys. */
  readonly keys: string;
  /** Its store: a file, or a database as `db.example.org/bascule`. */
  readonly file?: string;
  readonly database?: string;
}
