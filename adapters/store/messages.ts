import type { Kysely } from 'kysely';
import type { Card } from '../../src/core/chat/card.ts';
import type { ChatPlace, Platform, PostedMessage } from '../../src/core/chat/chat.ts';
import type { OutboxMessage } from '../../src/core/store/store.ts';
import { giveWay } from '../../src/core/waiting/give-way.ts';
import { toMessage } from './rows.ts';
import type { Tables } from './schema.ts';

/** The `messages` table is the outbox: it holds what each message should show, and which version was delivered. */

/** Above this many characters, encoding, writing and reading a card each get their own turn of the event loop. */
const LARGE_CARD_LENGTH = 250_000;

export async function queueOutboxMessage(
  db: Kysely<Tables>,
  message: { readonly key: string; readonly place: ChatPlace; readonly card: Card; readonly at: number },
): Promise<void> {
  // The recovery plan of hundreds of nodes has megabytes.
  const isLarge = message.card.files?.some(({ text }) => text.length > LARGE_CARD_LENGTH);
  if (isLarge) await giveWay();
  const card_json = JSON.stringify({ ...message.card, hasTypedCommands: true });
  if (isLarge) await giveWay();
  await db
    .insertInto('messages')
    .values({
      key: message.key,
      place_json: JSON.stringify(message.place),
      card_json,
      version: 1,
      delivered: 0,
      posted_json: null,
      sending: 0,
      at: message.at,
    })
    .onConflict((c) =>
      c
        .column('key')
        .doUpdateSet((e) => ({ card_json: e.ref('excluded.card_json'), version: e('messages.version', '+', 1) }))
        // A card that looks the same is not worth an edit.
        .whereRef('messages.card_json', '!=', 'excluded.card_json'),
    )
    .execute();
  if (isLarge) await giveWay();
}

export async function readUndeliveredMessages(db: Kysely<Tables>): Promise<readonly OutboxMessage[]> {
  const outdated = db.selectFrom('messages').selectAll().whereRef('delivered', '<', 'version').orderBy('at');
  return (await outdated.execute()).map(toMessage);
}

export async function readOutboxMessage(db: Kysely<Tables>, key: string): Promise<OutboxMessage | undefined> {
  const row = await db.selectFrom('messages').selectAll().where('key', '=', key).executeTakeFirst();
  if (!row) return undefined;
  if (row.card_json.length <= LARGE_CARD_LENGTH) return toMessage(row);
  await giveWay();
  const parsed = toMessage(row);
  await giveWay();
  return parsed;
}

export async function readMessagesUnder(db: Kysely<Tables>, prefix: string): Promise<OutboxMessage[]> {
  return (await db.selectFrom('messages').selectAll().where('key', 'like', `${prefix}%`).execute()).map(toMessage);
}

export async function lastPosted(db: Kysely<Tables>, platform: Platform): Promise<PostedMessage | undefined> {
  const row = await db
    .selectFrom('messages')
    .select('posted_json')
    .where('posted_json', 'like', `%"platform":"${platform}"%`)
    // A message that was given up has an empty id.
    .where('posted_json', 'not like', '%"message":""%')
    .orderBy('at', 'desc')
    .limit(1)
    .executeTakeFirst();
  return row?.posted_json ? (JSON.parse(row.posted_json) as PostedMessage) : undefined;
}

export async function deadLetters(
  db: Kysely<Tables>,
  before: number,
  limit: number,
): Promise<readonly OutboxMessage[]> {
  const neverPosted = db.selectFrom('messages').selectAll().where('posted_json', 'is', null).where('at', '<', before);
  return (await neverPosted.orderBy('at').limit(limit).execute()).map(toMessage);
}

export async function markSending(db: Kysely<Tables>, key: string): Promise<void> {
  await db.updateTable('messages').set({ sending: 1 }).where('key', '=', key).execute();
}

export async function markDelivered(
  db: Kysely<Tables>,
  key: string,
  posted: PostedMessage,
  version: number,
): Promise<void> {
  await db
    .updateTable('messages')
    .set({ posted_json: JSON.stringify(posted), delivered: version })
    .where('key', '=', key)
    .where('delivered', '<', version)
    .execute();
}
