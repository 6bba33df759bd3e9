import type { Transaction } from 'kysely';
import type { Vote } from '../../src/core/plans/request.ts';
import type { VoteExtras } from '../../src/core/store/store.ts';
import { adjustVoteCounts } from './counts.ts';
import { readRequestState, setRequestState } from './requests.ts';
import { fromVote } from './rows.ts';
import type { Tables } from './schema.ts';
import { consumeCode } from './second-factor-attempts.ts';

/** Returns false when the vote was there already, or the request no longer waits for votes. */
export async function recordVote(
  tx: Transaction<Tables>,
  request: string,
  newVote: Vote,
  { denied, code }: VoteExtras,
): Promise<boolean> {
  if ((await readRequestState(tx, request)) !== 'waiting') return false;
  if (code) await consumeCode(tx, code);
  const row = fromVote(request, newVote);
  const { person, kind, fingerprint } = row;
  const earlier = await tx
    .selectFrom('votes')
    .select('at')
    .where((e) => e.and({ request, person, kind, fingerprint }))
    .executeTakeFirst();
  const inserted = await tx
    .insertInto('votes')
    .values(row)
    .onConflict((c) => {
      if (!newVote.factor) return c.doNothing();
      // A vote with a second factor replaces the same vote without one.
      return c.columns(['request', 'person', 'kind', 'fingerprint']).doUpdateSet(row).where('votes.factor', '=', 0);
    })
    .executeTakeFirst();
  if (Number(inserted.numInsertedOrUpdatedRows ?? 0) === 0) return false;
  if (!earlier) await adjustVoteCounts(tx, [row], 1);
  if (denied) await setRequestState(tx, request, 'denied', denied);
  return true;
}
