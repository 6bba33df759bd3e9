/**
 * The parts of intents by which code outside their commands decides an approval or a deletion. The command's own type
 * includes its part, so that the compiler holds both to one name. Waiting requests are stored with these keys.
 */

/** Of `replication keep`. */
export type OutageIntent = {
  /** No failure of the node is known. A new job looks like lost changes, and must not spare `ha set` its approval. */
  readonly isWithoutOutage?: true;
};

/** Of a restore. A copy has neither. */
export type OwnNumberIntent = {
  /** It is restored over the guest. */
  readonly replaces?: boolean;
  /** It is restored under the vmid of a guest that was destroyed. */
  readonly back?: boolean;
};

/** Of `snapshot rollback`. */
export type RollbackSourceIntent = { readonly snapshot: string };

/** Of `file restore`. */
export type FileSourceIntent = {
  readonly from: string;
  /** The version that a time in `from:` stood for. */
  readonly chosen?: string;
};
