/** What the store does for bots that share the clusters among them (`spread: true`). */

/** A bot that lives, and the clusters in its config. A process has its id for life, and the next one another. */
export interface Member {
  readonly id: number;
  readonly clusters: readonly string[];
  /** Milliseconds since its last sign of life, by the store's clock. Undefined: the store does not show that. */
  readonly silentFor?: number | undefined;
}

export interface Roster {
  /** In order of their ids. */
  readonly members: readonly Member[];
  /** By cluster, the id of the bot that took it last and did not give it back. It may be dead. */
  readonly owners: ReadonlyMap<string, number>;
}

/** Letters go to whoever leads, or owns the cluster, when they are read. Those of one address keep their order. */
export interface Address {
  readonly reader: 'leader' | 'owner';
  readonly cluster: string;
  readonly topic: string;
}

/** A letter stays until it was dealt with, so its reader must bear it twice. */
export interface LetterRows {
  /** Where letters wait. */
  addresses(): Promise<readonly Address[]>;
  /** The oldest. */
  next(address: Address): Promise<{ readonly id: string; readonly body: unknown } | undefined>;
  forget(id: string): Promise<void>;
}

/** Wakes all bots before their next look. One that is not heard only costs time. */
export type Bell = 'letters' | 'work';

export interface Joining {
  /** Of the store. */
  readonly url: string;
  readonly clusters: readonly string[];
  /** Called once when the session has ended: the others take its clusters. */
  readonly lost: (why: string) => void;
  readonly rung: (bell: Bell) => void;
}

/** One bot's place among the others, until its store is closed. `S`: the store. */
export interface Membership<S> {
  readonly id: number;
  roster(): Promise<Roster>;
  /**
   * Undefined while a bot that lives has it. From the bot `hung` it is taken all the same, unless that one has written
   * down a call and not its answer: it might send it when it wakes.
   */
  claim(cluster: string, hung?: number): Promise<Ownership<S> | undefined>;
  /** Clusters with a request that is approved or under way. */
  withRuns(): Promise<readonly string[]>;
  send(address: Address, body: object): Promise<void>;
  ring(bell: Bell): Promise<void>;
  /** What owners published, as JSON. `edition` grows whenever the guests change. */
  pulses(cluster?: string): Promise<readonly { cluster: string; pulse: string; edition: number }[]>;
  guests(cluster: string): Promise<string>;
}

/** Every write throws LostLead once the cluster is another bot's. */
export interface Ownership<S> {
  /** Its verbs marked (leader) are the owner's. */
  readonly store: S;
  readonly letters: LetterRows;
  send(address: Address, body: object): Promise<void>;
  /** JSON; without `guests` they stay as they are. */
  publish(pulse: string, guests?: string): Promise<void>;
  release(): Promise<void>;
}
