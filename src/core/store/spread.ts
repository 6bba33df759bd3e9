/** What the store does for bots that share the clusters among them (`spread: true`). */

/** A running bot, and the clusters in its config. Each process gets a new id, and keeps it for life. */
export interface RunningBot {
  readonly id: number;
  readonly clusters: readonly string[];
  /**
   * The milliseconds since its last sign of life, by the store's clock. It is undefined if the store does not show
   * that.
   */
  readonly silentFor?: number | undefined;
}

export interface BotRoster {
  /** They are sorted by id. */
  readonly members: readonly RunningBot[];
  /** For each cluster, the id of the bot that last took it and has not released it. That bot may be dead. */
  readonly owners: ReadonlyMap<string, number>;
}

/**
 * Bots talk to each other by letters, which are rows in the store. A letter goes to the bot that leads, or owns the
 * cluster, at the time when it is read. Letters to one address keep their order.
 */
export interface LetterAddress {
  readonly reader: 'leader' | 'owner';
  readonly cluster: string;
  readonly topic: string;
}

/** A letter stays until it was dealt with, so its reader must cope with getting it twice. */
export interface LetterStore {
  /** The addresses at which letters wait. */
  addresses(): Promise<readonly LetterAddress[]>;
  /** The oldest letter to this address. */
  next(address: LetterAddress): Promise<{ readonly id: string; readonly body: unknown } | undefined>;
  forget(id: string): Promise<void>;
}

/** A signal that wakes all bots before their next poll. If it gets lost, that only costs time. */
export type WakeUpBell = 'letters' | 'work';

export interface JoinOptions {
  readonly url: string;
  readonly clusters: readonly string[];
  /** It is called once when the database session has ended. The other bots then take this one's clusters. */
  readonly onSessionLost: (why: string) => void;
  readonly onBell: (bell: WakeUpBell) => void;
}

/** One bot's membership among the bots that share clusters. It lasts until its store, of type `S`, is closed. */
export interface BotMembership<S> {
  readonly id: number;
  roster(): Promise<BotRoster>;
  /**
   * Takes a cluster, or returns undefined while a running bot has it. From the bot with the id `hung` it is taken
   * anyway, unless that bot has journalled a call without its answer: it might send the call when it wakes.
   */
  claim(cluster: string, hung?: number): Promise<ClusterOwnership<S> | undefined>;
  /** The clusters that have a running request, or an approved one that is due. */
  withRuns(now: number): Promise<readonly string[]>;
  send(address: LetterAddress, body: object): Promise<void>;
  ring(bell: WakeUpBell): Promise<void>;
  /**
   * What the owners have published, as JSON. A pulse is the small part of a cluster's summary that changes all the
   * time. `edition` grows whenever the guests change.
   */
  pulses(cluster?: string): Promise<readonly { cluster: string; pulse: string; edition: number }[]>;
  /** The summary of a cluster's guests that its owner has published, as JSON. */
  guests(cluster: string): Promise<string>;
}

/** A bot's hold on one cluster. Every write throws LostLead once the cluster belongs to another bot. */
export interface ClusterOwnership<S> {
  /** In this store, the methods marked (leader) are allowed to the owner. */
  readonly store: S;
  readonly letters: LetterStore;
  send(address: LetterAddress, body: object): Promise<void>;
  /** Both are JSON. Without `guests`, the published guests stay as they are. */
  publish(pulse: string, guests?: string): Promise<void>;
  release(): Promise<void>;
}
