import type { ExpressionBuilder, Kysely, Transaction } from 'kysely';
import { fail } from '../../src/core/failure.ts';
import { type RequestRecord, type RequestState, RUNNABLE_STATES } from '../../src/core/plans/request.ts';
import type { NewRequest, RequestButton, RequestFilter, RequestPatch } from '../../src/core/store/store.ts';
import { adjustRequestCounts, adjustVoteCounts } from './counts.ts';
import { fromRequest, toRequest, toVote } from './rows.ts';
import { storableText, type Tables } from './schema.ts';

/** This file stores requests, their buttons and their slots. A slot is a reserved name or a lock. */

/** In these states a request has ended, and its reservations and locks are free again. */
const FINAL_STATES: readonly RequestState[] = ['done', 'failed', 'denied', 'withdrawn', 'expired', 'superseded'];

const COUNTED_COLUMNS = ['cluster', 'command', 'state'] as const;

type Tx = Transaction<Tables>;

/** Thrown when another request has the slot. It is an error so that the transaction is rolled back. */
export class SlotTaken extends Error {
  readonly slot: string;
  readonly by: string;
  constructor(slot: string, by: string) {
    super(`${slot} is taken by ${by}`);
    this.slot = slot;
    this.by = by;
  }
}

export async function readRequestState(db: Kysely<Tables>, request: string): Promise<RequestState | undefined> {
  const row = await db.selectFrom('requests').select('state').where('id', '=', request).executeTakeFirst();
  return row?.state as RequestState | undefined;
}

/** Throws {@link SlotTaken}. */
export async function insertRequest(tx: Tx, { record, buttons, replaces }: NewRequest): Promise<void> {
  if (replaces) {
    await assertStillApproved(tx, replaces);
    await setRequestState(tx, replaces, 'superseded', { endedAt: record.createdAt, note: `replaced by ${record.id}` });
  }
  // A request with a set time reserves its names only when its run begins.
  if (!record.plan.at) await reserveNames(tx, record.id, record.plan.reserves);
  await tx.insertInto('requests').values(fromRequest(record)).execute();
  await adjustRequestCounts(tx, [record], 1);
  for (const button of buttons)
    await tx
      .insertInto('buttons')
      .values({ ...button, typed: null })
      .execute();
}

async function reserveNames(tx: Tx, request: string, names: readonly string[]): Promise<void> {
  for (const name of [...names].sort()) {
    const inserted = await tx
      .insertInto('slots')
      .values({ name, request })
      .onConflict((c) => c.doNothing())
      .executeTakeFirst();
    if (Number(inserted.numInsertedOrUpdatedRows ?? 0) === 0)
      throw new SlotTaken(name, (await holderOf(tx, name)) ?? 'another request');
  }
}

/** A request that was withdrawn while it was planned again gets no successor. */
async function assertStillApproved(tx: Tx, request: string): Promise<void> {
  const state = await readRequestState(tx, request);
  if (state === 'approved') return;
  fail('changed', {
    what: `${request} was not planned anew`,
    why: `it is ${state ?? 'gone'} by now`,
    next: 'ask again if it is still wanted',
  });
}

async function holderOf(tx: Tx, name: string): Promise<string | undefined> {
  return (await tx.selectFrom('slots').select('request').where('name', '=', name).executeTakeFirst())?.request;
}

/** Sets the state of a request, whatever it was, and releases the slots that the new state may not hold. */
export async function setRequestState(tx: Tx, request: string, to: RequestState, patch: RequestPatch): Promise<void> {
  const before = await tx.selectFrom('requests').select(COUNTED_COLUMNS).where('id', '=', request).execute();
  // Kysely leaves a column as it is when its value is undefined.
  const after = await tx
    .updateTable('requests')
    .set({
      state: to,
      note: patch.note === undefined ? undefined : storableText(patch.note),
      approved_at: patch.approvedAt,
      started_at: patch.startedAt,
      ended_at: patch.endedAt,
      left_json: patch.left && JSON.stringify(patch.left),
    })
    .where('id', '=', request)
    .returning(COUNTED_COLUMNS)
    .execute();
  await adjustRequestCounts(tx, before, -1);
  await adjustRequestCounts(tx, after, 1);
  if (FINAL_STATES.includes(to)) await tx.deleteFrom('slots').where('request', '=', request).execute();
  // A request that waits for votes again keeps its reservations, but no other run should wait for its locks.
  else if (to === 'waiting')
    await tx.deleteFrom('slots').where('request', '=', request).where('name', 'like', 'lock:%').execute();
}

/** A lock that was taken from a request is remembered under this name, for as long as it would have held it. */
const lostPrefix = (request: string): string => `lock:lost:${request}:`;

export async function lostLocks(db: Kysely<Tables>, request: string): Promise<readonly string[]> {
  const prefix = lostPrefix(request);
  const rows = await db.selectFrom('slots').select('name').where('request', '=', request).execute();
  return rows.filter(({ name }) => name.startsWith(prefix)).map(({ name }) => name.slice(prefix.length));
}

/**
 * Takes all of the locks or none, leaving out those that were taken away from this request. Locks held by the requests
 * in `from` are taken over. Throws {@link SlotTaken}.
 */
export async function acquireRequestLocks(
  tx: Tx,
  request: string,
  locks: readonly string[],
  from: readonly string[],
): Promise<void> {
  const state = await readRequestState(tx, request);
  // The request was cancelled or sent back meanwhile: no run begins, and nothing would release these locks.
  if (!state || !RUNNABLE_STATES.includes(state)) return;
  const lost = await lostLocks(tx, request);
  for (const lockName of locks.filter((wanted) => !lost.includes(wanted)).sort()) {
    const name = `lock:${lockName}`;
    const holder = await holderOf(tx, name);
    if (holder === request) continue;
    if (holder !== undefined && !from.includes(holder)) throw new SlotTaken(name, holder);
    if (holder !== undefined)
      await tx
        .updateTable('slots')
        .set({ name: `${lostPrefix(holder)}${lockName}` })
        .where('name', '=', name)
        .execute();
    await tx.insertInto('slots').values({ name, request }).execute();
  }
}

const slotsOfLocks = (locks: readonly string[]): string[] => locks.map((lock) => `lock:${lock}`);

export async function releaseRequestLocks(tx: Tx, request: string, locks: readonly string[]): Promise<void> {
  // PostgreSQL refuses an empty list.
  if (locks.length === 0) return;
  await tx.deleteFrom('slots').where('request', '=', request).where('name', 'in', slotsOfLocks(locks)).execute();
}

export async function readLockHolder(
  db: Kysely<Tables>,
  locks: readonly string[],
  except: string,
): Promise<string | undefined> {
  if (locks.length === 0) return undefined;
  const held = db.selectFrom('slots').select('request').where('name', 'in', slotsOfLocks(locks));
  return (await held.where('request', '!=', except).orderBy('name').executeTakeFirst())?.request;
}

/** Makes records of the rows, with their votes and the message that shows each. */
export async function toRequestRecords(
  db: Kysely<Tables>,
  rows: readonly Tables['requests'][],
): Promise<RequestRecord[]> {
  if (rows.length === 0) return [];
  const ids = rows.map((row) => row.id);
  const keys = ids.map((id) => `card/${id}`);
  const votes = await db.selectFrom('votes').selectAll().where('request', 'in', ids).orderBy('at').execute();
  const posted = await db.selectFrom('messages').select(['key', 'posted_json']).where('key', 'in', keys).execute();
  const votesByRequest = Map.groupBy(votes, (vote) => vote.request);
  const postedByKey = new Map(posted.map((message) => [message.key, message.posted_json]));
  return rows.map((row) =>
    toRequest(row, (votesByRequest.get(row.id) ?? []).map(toVote), postedByKey.get(`card/${row.id}`)),
  );
}

export async function readRequest(db: Kysely<Tables>, id: string): Promise<RequestRecord | undefined> {
  const rows = await db.selectFrom('requests').selectAll().where('id', '=', id).execute();
  return (await toRequestRecords(db, rows))[0];
}

/** Only a set time puts `approved_at` at or after `expires_at`, so a clock that was set back hides no other request. */
export const isDueBy = (now: number) => (where: ExpressionBuilder<Tables, 'requests'>) =>
  where.or([
    where('state', '!=', 'approved'),
    where('approved_at', 'is', null),
    where('approved_at', '<=', now),
    where('approved_at', '<', where.ref('expires_at')),
  ]);

export async function listRequests(db: Kysely<Tables>, filter: RequestFilter): Promise<readonly RequestRecord[]> {
  let query = db
    .selectFrom('requests')
    .selectAll()
    .orderBy(filter.endedSince === undefined ? 'created_at' : 'ended_at', 'desc');
  const isOpenOnly = filter.states?.every((state) => !FINAL_STATES.includes(state));
  if (filter.limit !== undefined || !isOpenOnly) query = query.limit(filter.limit ?? 100);
  if (filter.commands) query = query.where('command', 'in', [...filter.commands]);
  if (filter.states) query = query.where('state', 'in', [...filter.states]);
  if (filter.cluster !== undefined) query = query.where('cluster', '=', filter.cluster);
  if (filter.requester !== undefined) query = query.where('requester', '=', filter.requester);
  if (filter.since !== undefined) query = query.where('created_at', '>=', filter.since);
  if (filter.endedSince !== undefined) query = query.where('ended_at', '>=', filter.endedSince);
  if (filter.dueBy !== undefined) query = query.where(isDueBy(filter.dueBy));
  return toRequestRecords(db, await query.execute());
}

export async function readRequestButton(db: Kysely<Tables>, ref: string): Promise<RequestButton | undefined> {
  const row = await db.selectFrom('buttons').selectAll().where('ref', '=', ref).executeTakeFirst();
  if (!row) return undefined;
  const { typed: _, verb, ...rest } = row;
  return { ...rest, verb: verb as RequestButton['verb'] };
}

export async function readReservedNames(
  db: Kysely<Tables>,
  cluster: string,
  except: string,
): Promise<ReadonlySet<string>> {
  const rows = await db.selectFrom('slots').select('name').where('request', '!=', except).execute();
  return new Set(rows.map((row) => row.name).filter((name) => name.split('/')[1] === cluster));
}

/** Returns false when the request is in none of the states in `from`, or a name to reserve is taken. */
export async function changeRequestState(
  tx: Tx,
  request: string,
  from: readonly RequestState[],
  to: RequestState,
  patch: RequestPatch,
): Promise<boolean> {
  const current = await readRequestState(tx, request);
  if (!current || !from.includes(current)) return false;
  const free: string[] = [];
  for (const name of patch.reserves ?? []) {
    const holder = await holderOf(tx, name);
    if (holder === undefined) free.push(name);
    else if (holder !== request) return false;
  }
  await reserveNames(tx, request, free);
  await setRequestState(tx, request, to, patch);
  const persons = patch.dropVotes ?? [];
  if (persons.length > 0) {
    const dropped = tx.deleteFrom('votes').where('request', '=', request).where('person', 'in', persons);
    await adjustVoteCounts(tx, await dropped.returning('kind').execute(), -1);
  }
  return true;
}

/** Deletes requests that ended before `before`, and resolves to their number. */
export async function deleteEndedRequests(tx: Tx, before: number, limit: number): Promise<number> {
  const ended = tx
    .selectFrom('requests')
    .select('id')
    .where('state', 'in', FINAL_STATES)
    .where('ended_at', '<', before);
  const ids = (await ended.orderBy('ended_at').limit(limit).execute()).map(({ id }) => id);
  if (ids.length === 0) return 0;
  for (const table of ['steps', 'buttons'] as const) await tx.deleteFrom(table).where('request', 'in', ids).execute();
  const deletedVotes = await tx.deleteFrom('votes').where('request', 'in', ids).returning('kind').execute();
  await adjustVoteCounts(tx, deletedVotes, -1);
  const deletedRequests = await tx.deleteFrom('requests').where('id', 'in', ids).returning(COUNTED_COLUMNS).execute();
  await adjustRequestCounts(tx, deletedRequests, -1);
  return ids.length;
}
