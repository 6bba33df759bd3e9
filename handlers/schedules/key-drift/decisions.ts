import { HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { areMostGone } from '../../../src/core/people/most-gone.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { type GithubKeyLookup, type GrantKeyChange, hashKeySet } from '../../ssh/github/key-changes.ts';

/** Decides which keys the bot removes unasked, and when it leaves that to people. Times are epoch milliseconds. */

/** After so long without an answer from GitHub somebody must know that nothing is checked. */
const MAX_SILENCE_MS = toMs(6 * HOUR);
/** After so long the bot asks once more to remove the keys that it could not remove. */
const RETRY_AFTER_MS = toMs(6 * HOUR);

export interface Holder {
  readonly person: string;
  readonly grants: readonly Grant[];
  readonly answer: GithubKeyLookup;
}

const keysOnGithub = ({ answer }: Holder): number | undefined =>
  answer.state === 'seen' ? answer.seen.keys.length + answer.seen.refused.length : undefined;

export const hasKey = ({ fingerprints }: Grant): boolean => fingerprints.length > 0;

/** Lists those who have lost all their keys, if they are so many that it may be GitHub's error. */
export function doubtfulHolders(holders: readonly Holder[]): readonly Holder[] {
  const emptied = holders.filter((holder) => keysOnGithub(holder) === 0 && holder.grants.some(hasKey));
  return areMostGone(emptied.length, holders.filter((holder) => keysOnGithub(holder)).length) ? emptied : [];
}

/** Lists the people whose keys GitHub has not confirmed for too long, and since when. */
export const unconfirmedTooLong = (unsure: Readonly<Record<string, number>>, now: number): [string, number][] =>
  Object.entries(unsure).filter(([, since]) => now - since >= MAX_SILENCE_MS);

export interface RemovalTerms {
  readonly removedKeys: ScheduleContext['defaults']['ssh']['removedKeys'];
  readonly isReadOnly: boolean;
  readonly isDoubtful?: boolean | undefined;
}

/** Lists the grants that lose, unasked, a key which its owner has deleted on GitHub. */
export function changesToApply(
  changes: readonly GrantKeyChange[],
  { removedKeys, isReadOnly, isDoubtful }: RemovalTerms,
): readonly GrantKeyChange[] {
  if (removedKeys !== 'apply' || isReadOnly || isDoubtful) return [];
  return changes.filter(({ grant, removed }) => !grant.adopted && removed.some(({ refused }) => !refused));
}

/** `for` stands for the keys and the running guests that a removal is about. */
export interface Removal {
  readonly for: string;
  readonly at: number;
}

/** Returns the removal to ask for, unless the same one was asked for lately. */
export function dueRemoval(
  changes: readonly GrantKeyChange[],
  guests: readonly Pick<Guest, 'vmid' | 'status'>[],
  last: Removal | undefined,
  now: number,
): Removal | undefined {
  const running = changes.filter(({ grant }) =>
    guests.some((guest) => guest.vmid === grant.vmid && guest.status === 'running'),
  );
  const keys = running.flatMap(({ grant, removed }) => removed.map((key) => `${grant.vmid} ${key.fingerprint}`));
  const removal = { for: hashKeySet(running.length, keys), at: now };
  const wasAskedLately = last?.for === removal.for && now - last.at < RETRY_AFTER_MS;
  return wasAskedLately ? undefined : removal;
}

/** Keeping the old keys is offered only while each grant still has one. */
export function canKeepOldKeys(changes: readonly GrantKeyChange[], isRemoving: boolean): boolean {
  const staying = ({ grant, removed }: GrantKeyChange) =>
    grant.fingerprints.length - (isRemoving && !grant.adopted ? removed.length : 0);
  return changes.every((change) => staying(change) > 0);
}
