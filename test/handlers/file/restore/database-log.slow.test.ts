import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { everything, OLD, openRestoreRequests } from '../files-world.ts';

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
  await world.oscar.reads('app.db-wal lies beside it now', 'If the program has crashed, delete /opt/app/app.db-shm');
  expect(rows()).toBe(10);
  await world.oscar.clicks('Restore the whole folder');
  await world.nina.clicks('Approve', `${FOLDER} of`);
  await ends((await world.request('file restore')).id);
  expect(rows()).toBe(1000);
});

/** What a program leaves behind that was killed, without the index of its log. */
async function openKilledProgram() {
  const site = await openWipedDatabase();
  rmSync(site.live(`${DATABASE}-shm`));
  return site;
}

test.for(['a current log', 'none'])(
  'with %s, one request brings all rows back, and its undo those from before',
  async (log) => {
    const { world, live, asks, restore, ends, rows } = await openKilledProgram();
    if (log === 'none') rmSync(live(`${DATABASE}-wal`));
    const before = everything(live(FOLDER));
    const { id, card } = await restore(DATABASE, 'overwrite:yes');
    await world.nina.clicks('Approve', id);
    await ends(id);
    expect(rows()).toBe(1000);
    expect(card).toContain('both or neither');

    writeFileSync(live(`${DATABASE}-shm`), '');
    await world.oscar.says(`file undo id:${id}`);
    await world.oscar.reads('A program has opened the restored database');
    rmSync(live(`${DATABASE}-shm`));
    const undo = await asks(`file undo id:${id}`);
    await world.oscar.runsIt(undo.id);
    await ends(undo.id);

    expect(everything(live(FOLDER))).toMatchObject(before);
    expect(rows()).toBe(log === 'none' ? 1000 : 10);
    expect(existsSync(live(`${DATABASE}-wal`))).toBe(log !== 'none');
  },
);

test('a saved copy has all its rows, since its log lies where SQLite looks for it', async () => {
  const { world, live, restore, ends } = await openKilledProgram();
  const { id } = await restore(DATABASE, 'overwrite:no');
  await world.oscar.runsIt(id);
  await ends(id);
  const [copy] = readdirSync(live(FOLDER)).filter((name) => /restored-\w+$/.test(name));
  const reader = new DatabaseSync(live(`${FOLDER}/${copy}`));
  onTestFinished(() => reader.close());
  expect(reader.prepare('SELECT id FROM orders').all()).toHaveLength(1000);
});

test('if the log fails after the database was replaced, the database is put back', async () => {
  const { world, live, saved, restore, rows } = await openKilledProgram();
  const before = everything(live(FOLDER));
  const write = world.store.writeStep.bind(world.store);
  world.store.writeStep = (row, audit) => {
    if (row.name === 'restore-log') rmSync(saved(`${DATABASE}-wal`), { force: true });
    return write(row, audit);
  };
  await world.nina.clicks('Approve', (await restore(DATABASE, 'overwrite:yes')).id);
  await world.becomes('failed');
  expect(everything(live(FOLDER))).toMatchObject(before);
  expect(rows()).toBe(10);
});

test('the versions name a snapshot in which only the log differs, and its button restores both', async () => {
  const { world, live, saved, ends, rows } = await openKilledProgram();
  cpSync(saved(DATABASE), live(DATABASE), { preserveTimestamps: true });
  await world.oscar.says(`file versions 103 ${DATABASE}`);
  await world.oscar.clicks(`Replace with ${OLD}`, 'the database holds other data there');
  await world.nina.clicks('Approve', DATABASE);
  await ends((await world.request('file restore')).id);
  expect(rows()).toBe(1000);
});
