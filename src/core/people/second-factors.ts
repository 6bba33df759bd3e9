/**
 * A person's second factor: a code of six digits that changes every 30 seconds (TOTP, RFC 6238). People enrol only at a
 * terminal on the bot's machine. Enrolments are not in the store, because only one process may have that open.
 */
export interface Enrolment {
  readonly person: string;
  /** Each enrolment gets a new one, so that a reset does not affect a later enrolment. */
  readonly id: string;
  readonly at: number;
  /** The account on the bot's machine that made the enrolment. */
  readonly by: string;
}

export interface StoredEnrolment extends Enrolment {
  /**
   * The secret, encrypted with a key that is kept elsewhere. It is undefined once the enrolment was removed; the
   * remaining row lets the bot know of that.
   */
  readonly sealed?: string;
  /**
   * The TOTP time step whose code was typed at the terminal. Codes of that step and older ones are accepted nowhere
   * else.
   */
  readonly step: number;
  /** The bot has written the enrolment into its audit. */
  readonly told: boolean;
}

/** The storage of enrolments. The bot and a terminal use it at the same time. */
export interface EnrolmentStore {
  all(): Promise<readonly StoredEnrolment[]>;
  /** Each person has one enrolment, so a new one replaces the old. */
  write(enrolment: StoredEnrolment): Promise<void>;
  /** It marks exactly this enrolment. A newer one of the same person stays as it is. */
  markAudited(enrolment: Enrolment): Promise<void>;
  forget(enrolment: Enrolment): Promise<void>;
  close(): Promise<void>;
}

/** What the running bot does with second factors. */
export interface SecondFactorChecker {
  /** It throws Failed if somebody is enrolled and the key is missing or readable by others. */
  ready(): Promise<void>;
  enrolled(person: string): Promise<Enrolment | undefined>;
  /**
   * Returns the time step for which this code is right, which is at most one step away from `at`. It returns undefined
   * if the code is wrong, or was typed at the terminal. It throws Failed if the key is missing or readable by others.
   */
  check(person: string, code: string, at: number): Promise<number | undefined>;
  /** The enrolments and removals that were made at the terminal and are not in the audit yet. */
  unaudited(): Promise<readonly (Enrolment & { readonly removed: boolean })[]>;
  markAudited(enrolment: Enrolment): Promise<void>;
  /** Deletes the enrolment, so that nothing of its secret remains. */
  forget(enrolment: Enrolment): Promise<void>;
  close(): Promise<void>;
}
