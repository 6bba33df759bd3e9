import { expect, onTestFinished, test } from 'vitest';
import { migrate } from '../../../../adapters/store/migrations.ts';
import { openSqlite } from '../../../../adapters/store/sqlite.ts';
import { accessCheckMemorySchema } from '../../../../handlers/ssh/grants/known-findings.ts';
import { accessMemorySchema } from '../../../../handlers/ssh/grants/memories.ts';

async function migrated(memories: Record<string, unknown>) {
  const db = openSqlite(':memory:');
  onTestFinished(() => db.destroy());
  await migrate(db, 'sqlite', 8);
  for (const [schedule, memory] of Object.entries(memories))
    await db
      .insertInto('settings')
      .values({ name: `automation/off/access-${schedule}/kept`, value: JSON.stringify(memory) })
      .execute();
  await migrate(db);
  const rows = await db.selectFrom('settings').selectAll().where('name', 'like', 'automation/%').execute();
  return Object.fromEntries(rows.map(({ name, value }) => [/access-([\w-]+)/.exec(name)![1]!, JSON.parse(value)]));
}

const STARTS = {
  104: { label: 'CT 104', node: 'a', startedAt: 7, checkedAt: 8, isSettled: false, card: { key: 'card', ids: [] } },
};
const START = { start: { node: 'a', at: 7000, isChecked: false } };

test('the memories of 0.14.0 become one, in which earlier accounts are still to be closed', async () => {
  const earlier = { unread: [110], listed: [{ vmid: 104, user: 'eli', id: 'g1' }], checkedAt: 1, retryAt: 0 };
  const ended = { since: 5, seenUntil: 6, closing: { 'off/104/dana': { notice: 'notice' } }, earlier };
  const after = await migrated({ ended, 'after-start': STARTS, departed: { 'dana/104/false': 1 } });
  const guests = { 104: { ...START, owners: { dana: 'access-ended', eli: 'access-ended' } }, 110: { seenUntil: 0 } };
  expect(after).toEqual({ ended: { since: 5, seenUntil: 6, guests, notices: ['notice', 'card'] } });
  expect(accessMemorySchema.parse(after['ended'])).toEqual(after['ended']);
});

test('from 0.13.0, no grant counts as seen closed, and the first round marks the upgrade', async () => {
  expect(await migrated({ 'after-start': STARTS })).toEqual({
    ended: { seenUntil: 0, guests: { 104: START }, notices: ['card'] },
  });
});

test('the findings of the nightly check keep their ids, and get fields', async () => {
  const known = [
    '104/foreign/104 root: SHA256:abc ed25519 (laptop) no-pty',
    'jump of a/unseen/other keys of jump of a: down',
  ];
  const after = await migrated({ reconcile: { known, last: { at: 1, vmids: [104] } } });
  expect(accessCheckMemorySchema.parse(after['reconcile'])).toEqual({
    known: [
      { id: known[0], place: '104', kind: 'foreign', user: 'root', fingerprint: 'SHA256:abc', key: 'laptop' },
      { id: known[1], place: 'jump of a', kind: 'unseen' },
    ],
    last: { at: 1, vmids: [104] },
  });
});

test('a memory that cannot be read stays, for its schedule to set aside', async () => {
  const memories = { ended: { since: 'x' }, reconcile: [1] };
  expect(await migrated(memories)).toEqual(memories);
});
