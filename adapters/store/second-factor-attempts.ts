import type { Transaction } from 'kysely';
import { DAY, MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { fail } from '../../src/core/failure.ts';
import type { CodeSender } from '../../src/core/store/store.ts';
import type { Tables } from './schema.ts';

/** This file records which second-factor codes were used, and how often an account gave a wrong one. */

/** An account is locked after this many wrong codes in a row. Each further lock is twice as long. */
const WRONG_CODES_PER_LOCK = 5;
const FIRST_LOCK_MS = toMs(15 * MINUTE);
const LONGEST_LOCK_MS = toMs(DAY);

type Tx = Transaction<Tables>;

/** The leader's row is locked by now, so nobody reads what another one is about to write. */
export async function countCodeAttempt(tx: Tx, { person, account }: CodeSender, at: number) {
  const before = await tx.selectFrom('code_tries').selectAll().where('account', '=', account).executeTakeFirst();
  const lockedUntil = Number(before?.locked_until ?? 0);
  if (lockedUntil > at) return { locked: lockedUntil };
  const tries = Number(before?.tries ?? 0) + 1;
  const newLockEnd = lockEndAfter(tries, at);
  const row = { account, person, tries, locked_until: newLockEnd ?? 0 };
  await tx
    .insertInto('code_tries')
    .values(row)
    .onConflict((c) => c.column('account').doUpdateSet(row))
    .execute();
  if (newLockEnd === undefined) return {};
  return { last: newLockEnd };
}

/** Returns undefined when this attempt does not lock the account. */
function lockEndAfter(tries: number, at: number): number | undefined {
  if (tries % WRONG_CODES_PER_LOCK !== 0) return undefined;
  const earlierLocks = tries / WRONG_CODES_PER_LOCK - 1;
  return at + Math.min(FIRST_LOCK_MS * 2 ** earlierLocks, LONGEST_LOCK_MS);
}

/** A code is accepted once, and no older code is accepted after it. Throws Failed otherwise. */
export async function consumeCode(
  tx: Tx,
  { person, account, step }: CodeSender & { readonly step: number },
): Promise<void> {
  const used = await tx
    .insertInto('used_codes')
    .values({ person, step })
    .onConflict((c) => c.column('person').doUpdateSet({ step }).where('used_codes.step', '<', step))
    .executeTakeFirst();
  if (Number(used.numInsertedOrUpdatedRows ?? 0) === 0)
    fail('conflict', {
      what: 'Nothing was done',
      why: 'this code was used before, and each counts for one request',
      next: 'wait for the next one, at most 30 s, and press the button again',
    });
  await tx.deleteFrom('code_tries').where('account', '=', account).execute();
}

export async function forgetCodeAttempts(tx: Tx, person: string): Promise<void> {
  await tx.deleteFrom('code_tries').where('person', '=', person).execute();
}
