import { HOUR, toMs } from '../core/basics/time-units.ts';
import type { Departure } from '../core/commands/schedule.ts';
import { areMostGone } from '../core/people/most-gone.ts';
import { readJsonSetting } from '../core/store/json-setting.ts';
import type { Store } from '../core/store/store.ts';

/**
 * Decides whose departure is certain enough to end their SSH access unasked. A mistyped id, another workspace or a broken
 * directory makes the chats give the same answer, so it counts only under accounts that have not changed, and unless most people are gone at once.
 */

/** What all chats have just said about a person. A failed look-up gives none. */
export interface ChatMembership {
  readonly person: string;
  /** The accounts that were asked about. They change with an edit of the config. */
  readonly accounts: string;
  readonly hasLeft: boolean;
  /** They have a grant, or had one when they left and have not been removed since. */
  readonly needsRemoval?: boolean;
}

export interface SeenInChat {
  readonly accounts: string;
  /** When these accounts were first found gone. */
  readonly leftAt?: number;
  /** Most people left at the same time, or the accounts were others before. */
  readonly isDoubtful?: boolean;
  readonly needsRemoval?: boolean;
}

const SETTING = 'memberships';
/** The chats are asked every hour, so departures this close may have one cause. */
const AT_ONCE_MS = toMs(2 * HOUR);

export const readSeen = async (store: Pick<Store, 'setting'>) =>
  (await readJsonSetting<Record<string, SeenInChat>>(store, SETTING)) ?? {};

export async function noteMemberships(
  store: Pick<Store, 'setting' | 'saveSetting'>,
  answers: readonly ChatMembership[],
  now: number,
): Promise<void> {
  const before = await readSeen(store);
  const seen = new Map(Object.entries(before));
  const leavers: ChatMembership[] = [];
  for (const answer of answers) {
    const { person, accounts, hasLeft } = answer;
    const known = seen.get(person);
    if (!hasLeft) seen.set(person, { accounts });
    else if (known && known.accounts !== accounts) seen.set(person, { accounts, leftAt: now, isDoubtful: true });
    else if (known?.leftAt === undefined) leavers.push(answer);
  }
  const lately = [...seen.values()].filter(({ leftAt }) => leftAt !== undefined && now - leftAt < AT_ONCE_MS);
  const isDoubtful = areMostGone(leavers.length + lately.length, answers.filter(({ hasLeft }) => !hasLeft).length);
  for (const { person, accounts } of leavers) seen.set(person, { accounts, leftAt: now, isDoubtful });
  for (const { person, hasLeft, needsRemoval } of answers) {
    const known = seen.get(person);
    if (known && hasLeft) seen.set(person, { ...known, needsRemoval: needsRemoval || undefined });
  }
  const after = JSON.stringify(Object.fromEntries(seen));
  if (after !== JSON.stringify(before)) await store.saveSetting(SETTING, after);
}

export async function readDepartures(store: Pick<Store, 'setting'>): Promise<readonly Departure[]> {
  return Object.entries(await readSeen(store)).flatMap(([person, { leftAt, isDoubtful }]) =>
    leftAt === undefined || isDoubtful ? [] : { person, at: leftAt },
  );
}
