import type { AuditEntry } from '../plans/request.ts';
import {
  type AuditHead,
  type AuditSealer,
  auditEntryHash,
  headTextToSeal,
  recordTextToSeal,
  UNPROVEN_AUDIT_KIND,
} from './audit-chain.ts';

/**
 * A head of the chain that was written down outside the store, beyond the reach of anybody who rewrites or cuts the
 * chain.
 */
export interface AuditAnchor extends AuditHead {
  /** It says where and when it was written down: `anchors.log, 2026-12-17 03:00`. */
  readonly from: string;
}

/** Something that is wrong with the chain, from record `seq` on. */
export interface AuditProblem {
  readonly seq: number;
  readonly says: string;
}

export interface AuditCheckResult {
  readonly records: number;
  readonly first: number;
  readonly last: number;
  /** Only the first problems are listed. The rest are just counted. */
  readonly wrong: readonly AuditProblem[];
  readonly wrongs: number;
  /** The number of records from before there was a key. They are chained, but not sealed. */
  readonly unsealed: number;
  /** The number of records that were sealed with a key that this check was not given. */
  readonly unknown: number;
  /** The newest anchor that matches the chain. */
  readonly anchored?: AuditAnchor;
}

const MAX_LISTED_PROBLEMS = 20;
const HASH_BEFORE_FIRST_RECORD = '0'.repeat(64);

export interface AuditCheckOptions {
  /**
   * The current key comes first, then those that it replaced. Without any key only the hashes are checked, and anybody
   * with write access to the store can forge those.
   */
  readonly keys?: readonly AuditSealer[];
  readonly anchors?: readonly AuditAnchor[];
  /** An export may begin in the middle of the chain. */
  readonly from?: 'the first record' | 'anywhere';
}

/** Takes the records of the audit log in their stored order, and reports any that was changed, added or removed. */
export class AuditChainCheck {
  readonly #options: AuditCheckOptions;
  readonly #anchorsBySeq: ReadonlyMap<number, readonly AuditAnchor[]>;
  readonly #problems: AuditProblem[] = [];
  #problemCount = 0;
  #recordCount = 0;
  #firstSeq = 0;
  #lastSeq = 0;
  #lastHash = HASH_BEFORE_FIRST_RECORD;
  #unsealedCount = 0;
  #hasSeenSeal = false;
  #unknownKeyCount = 0;
  #matchedAnchor: AuditAnchor | undefined;

  constructor(options: AuditCheckOptions = {}) {
    this.#options = options;
    this.#anchorsBySeq = Map.groupBy(options.anchors ?? [], ({ seq }) => seq);
  }

  get last(): number {
    return this.#lastSeq;
  }

  /** Checks the next record. `indexMatches` says whether its index columns match its content. */
  add(entry: AuditEntry, indexMatches = true): void {
    const { seq } = entry;
    const isFirst = this.#recordCount === 0;
    if (isFirst) this.#firstSeq = seq;
    if (isFirst && this.#options.from === 'anywhere') {
      this.#lastSeq = seq - 1;
      this.#lastHash = entry.previous;
    }

    const expected = this.#lastSeq + 1;
    if (seq > expected) {
      this.#report(expected, `${recordsAre(expected, seq - 1)} missing`);
    } else if (seq < expected) {
      this.#report(seq, `record ${seq} comes after record ${this.#lastSeq}: it was added later, or moved`);
    }

    const problem = this.#checkHashAndSeal(entry);
    if (problem !== undefined) {
      this.#report(seq, problem);
    } else if (seq === expected && entry.previous !== this.#lastHash) {
      this.#report(seq, `record ${seq} does not follow record ${seq - 1}: one of them was replaced`);
    } else if (!indexMatches) {
      this.#report(seq, `record ${seq} is listed under another guest or command than the one in it`);
    }

    for (const anchor of this.#anchorsBySeq.get(seq) ?? []) {
      if (anchor.hash === entry.hash) this.#matchedAnchor = anchor;
      else this.#report(seq, `record ${seq} differs from its anchor (${anchor.from}): the records were rewritten`);
    }

    this.#recordCount += 1;
    this.#lastSeq = Math.max(seq, this.#lastSeq);
    this.#lastHash = entry.hash;
  }

  /** Says what is wrong with the record by itself, if anything. */
  #checkHashAndSeal(entry: AuditEntry): string | undefined {
    const { seq, seal } = entry;
    if (auditEntryHash(entry) !== entry.hash) return `record ${seq} was changed: its hash is wrong`;
    if (seal === '') {
      if (this.#hasSeenSeal) return `record ${seq} has no seal: it was written by somebody without the key`;
      this.#unsealedCount += 1;
      return undefined;
    }
    this.#hasSeenSeal = true;
    const key = this.#options.keys?.find(({ id }) => seal.startsWith(`${id}:`));
    if (key && key.seal(recordTextToSeal(entry)) !== seal)
      return `record ${seq} has a wrong seal: it was written by somebody without the key`;
    if (!key) this.#unknownKeyCount += 1;
    if (entry.kind === UNPROVEN_AUDIT_KIND)
      return `record ${seq}: here the bot found older records without the seal of its key. They may have been rewritten, or a bot with another key wrote them`;
    return undefined;
  }

  /** Finishes the check. `head` is where the store says that the chain ends, if it says so. */
  finish(head?: AuditHead & { readonly seal: string }): AuditCheckResult {
    const headProblem = head && this.#checkHead(head);
    if (headProblem) this.#report(headProblem.seq, headProblem.says);

    const firstMissing = this.#lastSeq + 1;
    for (const anchor of this.#options.anchors ?? []) {
      if (anchor.seq <= this.#lastSeq) continue;
      this.#report(
        firstMissing,
        `${recordsAre(firstMissing, anchor.seq)} missing at the end: there is an anchor for record ${anchor.seq} (${anchor.from})`,
      );
    }

    return {
      records: this.#recordCount,
      first: this.#firstSeq,
      last: this.#lastSeq,
      wrong: this.#problems.toSorted((a, b) => a.seq - b.seq),
      wrongs: this.#problemCount,
      unsealed: this.#unsealedCount,
      unknown: this.#unknownKeyCount,
      anchored: this.#matchedAnchor,
    };
  }

  /** Says where the store's head disagrees with the records that were read, if it does. */
  #checkHead(head: AuditHead & { readonly seal: string }): AuditProblem | undefined {
    const last = this.#lastSeq;
    if (head.seq > last) return { seq: last + 1, says: `${recordsAre(last + 1, head.seq)} missing at the end` };
    if (head.seq < last)
      return { seq: head.seq + 1, says: `${recordsAre(head.seq + 1, last)} behind the end: added by somebody else` };
    if (head.hash !== this.#lastHash)
      return { seq: last, says: `record ${last} is not the last record that the bot wrote: it was replaced` };

    // Each hash covers all earlier records, so the head's seal protects the whole chain.
    // Only the current key can make that seal.
    const [currentKey] = this.#options.keys ?? [];
    if (!currentKey || head.seal === currentKey.seal(headTextToSeal(head))) return undefined;
    if (head.seal.startsWith(`${currentKey.id}:`))
      return { seq: last + 1, says: `record ${last} was not the last one: later records were removed` };
    return {
      seq: last + 1,
      says: 'the current key has sealed no record: its records were removed, or the bot has not run since the key was made',
    };
  }

  #report(seq: number, says: string): void {
    this.#problemCount += 1;
    if (this.#problems.length < MAX_LISTED_PROBLEMS) this.#problems.push({ seq, says });
  }
}

function recordsAre(from: number, to: number): string {
  if (from >= to) return `record ${to} is`;
  return `records ${from} to ${to} are`;
}
