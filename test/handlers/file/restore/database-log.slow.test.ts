import { cpSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { OLD, openRestoreRequests } from '../files-world.ts';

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

test('a real database is not replaced under its log, and the button of the refusal brings all rows back', async () => {
  const { world, ends, rows } = await openWipedDatabase();
  await world.oscar.says(`file restore 103 ${DATABASE} from:${OLD} overwrite:yes`);
  await world.oscar.reads('app.db-wal lies beside it now');
  expect(rows()).toBe(10);
  await world.oscar.clicks('Restore the whole folder');
  await world.nina.clicks('Approve', `${FOLDER} of`);
  await ends((await world.request('file restore')).id);
  expect(rows()).toBe(1000);
});

test('with its log moved away the file comes back, then its own log, which an undo must not meet either', async () => {
  const { world, live, asks, restore, ends, rows } = await openWipedDatabase();
  const log = live(`${DATABASE}-wal`);
  renameSync(log, `${log}.newer`);
  const { id } = await restore(DATABASE, 'overwrite:yes');
  await world.nina.clicks('Approve', id);
  await ends(id);
  expect(rows()).toBe(500);
  const ownLog = await restore(`${DATABASE}-wal`);
  expect(ownLog.card).toContain('fits only the database of its version');
  await world.oscar.runsIt(ownLog.id);
  await ends(ownLog.id);
  expect(rows()).toBe(1000);

  await world.oscar.says(`file undo id:${id}`);
  await world.oscar.reads('lies beside it now', 'and ask again');
  rmSync(log);
  const undo = await asks(`file undo id:${id}`);
  await world.oscar.runsIt(undo.id);
  await ends(undo.id);
  renameSync(`${log}.newer`, log);
  expect(rows()).toBe(10);
});
