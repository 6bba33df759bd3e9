import { cpSync, mkdirSync, rmSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { openRestoreRequests } from '../files-world.ts';

const [FOLDER, DATABASE] = ['/opt/app', '/opt/app/app.db'];

/** Of the 1,000 rows in the snapshot, half are only in its log. Since then, all but 10 were deleted. */
async function openWipedDatabase() {
  const site = await openRestoreRequests();
  mkdirSync(site.live(FOLDER), { recursive: true });
  const program = new DatabaseSync(site.live(DATABASE));
  onTestFinished(() => program.close());
  const add =
    'WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n LIMIT 500) INSERT INTO orders SELECT i FROM n';
  program.exec(`PRAGMA journal_mode = WAL; CREATE TABLE orders (id); ${add}; PRAGMA wal_checkpoint(TRUNCATE); ${add}`);
  cpSync(site.live(FOLDER), site.saved(FOLDER), { recursive: true });
  program.exec('PRAGMA wal_checkpoint(TRUNCATE); DELETE FROM orders WHERE rowid > 10');
  /** Counts in a copy, since opening a database changes its files. */
  const rows = () => {
    rmSync(site.live('/opt/counted'), { recursive: true, force: true });
    cpSync(site.live(FOLDER), site.live('/opt/counted'), { recursive: true });
    const reader = new DatabaseSync(site.live('/opt/counted/app.db'));
    const { length } = reader.prepare('SELECT id FROM orders').all();
    reader.close();
    return length;
  };
  return { ...site, rows };
}

test('the button of the plan brings all rows of a real database back', async () => {
  const { world, restore, ends, rows } = await openWipedDatabase();
  const { id, card } = await restore(DATABASE, 'overwrite:yes');
  expect(card).toContain('app.db-wal lies beside it now');
  await world.oscar.clicks('Restore the whole folder', id);
  await world.nina.clicks('Approve', `${FOLDER} of`);
  await ends((await world.request('file restore')).id);
  expect(rows()).toBe(1000);
});

test('the file alone is undone by the log, which its result and its undo say, and comes back with its own log', async () => {
  const { world, live, asks, restore, ends, rows } = await openWipedDatabase();
  const { id } = await restore(DATABASE, 'overwrite:yes');
  await world.nina.clicks('Approve', id);
  await ends(id);
  expect(rows()).toBe(10);
  await world.oscar.reads('Replaced', 'lies beside it now');
  const undo = await asks(`file undo id:${id}`);
  expect(undo.card).toContain('app.db-wal lies beside it');
  await world.bot.requests.cancel(undo.id, 'oscar');

  rmSync(live(`${DATABASE}-wal`));
  expect(rows()).toBe(500);
  const log = await restore(`${DATABASE}-wal`);
  expect(log.card).toContain('fits only the database of its version');
  await world.oscar.runsIt(log.id);
  await ends(log.id);
  expect(rows()).toBe(1000);
});
