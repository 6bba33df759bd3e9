import type { Kysely, Transaction } from 'kysely';
import { fail } from '../../src/core/failure.ts';
import type { RequestRecord, RequestState } from '../../src/core/request.ts';
import type { Button, MovePatch, NewRequest, RequestFilter } from '../../src/core/store.ts';
import { countRequests, countVotes } from './counts.ts';
import { fromRequest, toRequest, toVote } from './rows.ts';
import { type Tables, text } from './schema.ts';

/** Requests with their buttons, and the names and locks they hold. */

/** States in which a request is over; its reservations and locks are free again. */
const OVER: readonly RequestState[] = ['done', 'failed', 'denied', 'withdrawn', 'expired', 'superseded'];
/** States in which a request may hold its guest. */
const MAY_LOCK: readonly RequestState[] = ['approved', 'running', 'undoing'];

const COUNTED = ['cluster', 'command', 'state'] as const;

type Tx = Transaction<Tables>;

/** Carries a lost race for a slot out of its transaction: nothing may stay, and PostgreSQL rolls back on a throw. */
export class Taken extends Error {
  readonly slot: string;
  readonly by: string;
  constructor(slot: string, by: string) {
    super(`${slot} is taken by ${by}`);
    this.slot = slot;
    this.by = by;
  }
}

export async function stateOf(db: Kysely<Tables>, request: string): Promise<RequestState | undefined> {
  const row = await db.selectFrom('requests').select('state').where('id', '=', request).executeTakeFirst();
  return row?.state as RequestState | undefined;
}

/** Throws {@link Taken}. */
export async function create(tx: Tx, { record, buttons, replaces }: NewRequest): Promise<void> {
  if (replaces) {
    await stillApproved(tx, replaces);
    await end(tx, replaces, 'superseded', { endedAt: record.createdAt, note: `replaced by ${record.id}` });
  }
  for (const name of [...record.plan.reserves].sort()) {
    const inserted = await tx
      .insertInto('slots')
      .values({ name, request: record.id })
      .onConflict((c) => c.doNothing())
      .executeTakeFirst();
    if (Number(inserted.numInsertedOrUpdatedRows ?? 0) === 0)
      throw new Taken(name, (await holderOf(tx, name)) ?? 'another request');
  }
  await tx.insertInto('requests').values(fromRequest(record)).execute();
  await countRequests(tx, [record], 1);
  for (const button of buttons)
    await tx
      .insertInto('buttons')
      .values({ ...button, typed: null })
      .execute();
}

/** A request that was withdrawn while it was planned again gets no successor. */
async function stillApproved(tx: Tx, request: string): Promise<void> {
  const state = await stateOf(tx, request);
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

/** Moves a request to a state, whatever it was, and gives back what that state may not hold. */
export async function end(tx: Tx, request: string, to: RequestState, patch: MovePatch): Promise<void> {
  const before = await tx.selectFrom('requests').select(COUNTED).where('id', '=', request).execute();
  const after = await tx
    .updateTable('requests')
    .set({
      state: to,
      ...(patch.note === undefined ? {} : { note: text(patch.note) }),
      ...(patch.approvedAt === undefined ? {} : { approved_at: patch.approvedAt }),
      ...(patch.startedAt === undefined ? {} : { started_at: patch.startedAt }),
      ...(patch.endedAt === undefined ? {} : { ended_at: patch.endedAt }),
      ...(patch.left === undefined ? {} : { left_json: JSON.stringify(patch.left) }),
    })
    .where('id', '=', request)
    .returning(COUNTED)
    .execute();
  await countRequests(tx, before, -1);
  await countRequests(tx, after, 1);
  if (OVER.includes(to)) await tx.deleteFrom('slots').where('request', '=', request).execute();
  // Back to waiting for votes: the reservations stay, but no other run may wait for its locks.
  else if (to === 'waiting')
    await tx.deleteFrom('slots').where('request', '=', request).where('name', 'like', 'lock:%').execute();
}

/** A lock that was taken from a request is remembered under this name, for as long as it would have held it. */
const lostPrefix = (request: string): string => `lock:lost:${request}:`;

export async function lostLocks(db: Kysely<Tables>, request: string): Promise<readonly string[]> {
  const prefix = lostPrefix(request);
  const rows = await db.selectFrom('slots').select('name').where('request', '=', request).execute();
  return rows.flatMap(({ name }) => (name.startsWith(prefix) ? [name.slice(prefix.length)] : []));
}

/** All or none, but for those that it has lost. Throws {@link Taken}. */
export async function lock(tx: Tx, request: string, locks: readonly string[], from: readonly string[]): Promise<void> {
  const state = await stateOf(tx, request);
  // Withdrawn or sent back in the meantime: nothing would release what is taken now, and no run begins anyway.
  if (!state || !MAY_LOCK.includes(state)) return;
  const lost = await lostLocks(tx, request);
  for (const one of locks.filter((each) => !lost.includes(each)).sort()) {
    const name = `lock:${one}`;
    const holder = await holderOf(tx, name);
    if (holder === request) continue;
    if (holder !== undefined && !from.includes(holder)) throw new Taken(name, holder);
    if (holder !== undefined)
      await tx
        .updateTable('slots')
        .set({ name: `${lostPrefix(holder)}${one}` })
        .where('name', '=', name)
        .execute();
    await tx.insertInto('slots').values({ name, request }).execute();
  }
}

/** With their votes and the message each is shown in. */
export async function withVotes(db: Kysely<Tables>, rows: readonly Tables['requests'][]): Promise<RequestRecord[]> {
  if (rows.length === 0) return [];
  const ids = rows.map((row) => row.id);
  const keys = ids.map((id) => `card/${id}`);
  const votes = await db.selectFrom('votes').selectAll().where('request', 'in', ids).orderBy('at').execute();
  const posted = await db.selectFrom('messages').select(['key', 'posted_json']).where('key', 'in', keys).execute();
  const votesOf = Map.groupBy(votes, (vote) => vote.request);
  const postedAs = new Map(posted.map((message) => [message.key, message.posted_json]));
  return rows.map((row) => toRequest(row, (votesOf.get(row.id) ?? []).map(toVote), postedAs.get(`card/${row.id}`)));
}

export async function byId(db: Kysely<Tables>, id: string): Promise<RequestRecord | undefined> {
  const rows = await db.selectFrom('requests').selectAll().where('id', '=', id).execute();
  return (await withVotes(db, rows))[0];
}

export async function list(db: Kysely<Tables>, filter: RequestFilter): Promise<readonly RequestRecord[]> {
  let query = db
    .selectFrom('requests')
    .selectAll()
    .orderBy('created_at', 'desc')
    .limit(filter.limit ?? 100);
  if (filter.states) query = query.where('state', 'in', [...filter.states]);
  if (filter.cluster !== undefined) query = query.where('cluster', '=', filter.cluster);
  if (filter.requester !== undefined) query = query.where('requester', '=', filter.requester);
  if (filter.since !== undefined) query = query.where('created_at', '>=', filter.since);
  return withVotes(db, await query.execute());
}

export async function button(db: Kysely<Tables>, ref: string): Promise<Button | undefined> {
  const row = await db.selectFrom('buttons').selectAll().where('ref', '=', ref).executeTakeFirst();
  if (!row) return undefined;
  const { typed: _, verb, ...rest } = row;
  return { ...rest, verb: verb as Button['verb'] };
}

export async function reserved(db: Kysely<Tables>, cluster: string, except: string): Promise<ReadonlySet<string>> {
  const rows = await db.selectFrom('slots').select('name').where('request', '!=', except).execute();
  return new Set(rows.map((row) => row.name).filter((name) => name.split('/')[1] === cluster));
}

/** False when the state was another. */
export async function move(
  tx: Tx,
  request: string,
  from: readonly RequestState[],
  to: RequestState,
  patch: MovePatch,
): Promise<boolean> {
  const current = await stateOf(tx, request);
  if (!current || !from.includes(current)) return false;
  await end(tx, request, to, patch);
  const persons = patch.dropVotes ?? [];
  if (persons.length > 0) {
    const dropped = tx.deleteFrom('votes').where('request', '=', request).where('person', 'in', persons);
    await countVotes(tx, await dropped.returning('kind').execute(), -1);
  }
  return true;
}

/** Those that ended before `before`; resolves how many. */
export async function forget(tx: Tx, before: number, most: number): Promise<number> {
  const over = tx.selectFrom('requests').select('id').where('state', 'in', OVER).where('ended_at', '<', before);
  const ids = (await over.orderBy('ended_at').limit(most).execute()).map(({ id }) => id);
  if (ids.length === 0) return 0;
  for (const table of ['steps', 'buttons'] as const) await tx.deleteFrom(table).where('request', 'in', ids).execute();
  await countVotes(tx, await tx.deleteFrom('votes').where('request', 'in', ids).returning('kind').execute(), -1);
  await countRequests(tx, await tx.deleteFrom('requests').where('id', 'in', ids).returning(COUNTED).execute(), -1);
  return ids.length;
}
