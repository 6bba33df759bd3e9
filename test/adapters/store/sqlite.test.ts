import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sql } from 'kysely';
import { afterAll, describe, expect, test } from 'vitest';
import { openStore, SqlStore } from '../../../adapters/store/index.ts';
import { migrate } from '../../../adapters/store/migrations.ts';
import { assertSqliteVersion, openSqlite } from '../../../adapters/store/sqlite.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

test('after a look, also one that broke, the journal reaches the disk with every write again', async () => {
  const db = openSqlite(':memory:');
  await migrate(db, 'sqlite');
  const store = new SqlStore('sqlite', db, async () => undefined);
  const level = async () =>
    (await sql<{ synchronous: number }>`pragma synchronous`.execute(db)).rows.map((row) => row.synchronous);
  const look = { at: 1, id: 'slack:1', kind: 'read', who: 'alice', body: {} };
  await store.audit([look]);
  expect(await store.firstSeen('slack:1', 1)).toBe(true);
  expect(await store.firstSeen('slack:1', 2)).toBe(false);
  expect(await level()).toEqual([2]);
  const broken = { ...look, body: { loop: 1n } } as unknown as typeof look;
  await expect(store.audit([broken])).rejects.toThrow('BigInt');
  expect(await level()).toEqual([2]);
  expect(await store.auditOf('slack:1')).toHaveLength(1);
  await store.close();
});

test('a store that cannot be made or read is named, with what to do', async () => {
  const { folder } = openTempFolder();
  const junk = join(folder, 'junk');
  writeFileSync(junk, 'no database '.repeat(100));
  await expect(openStore({ file: join(junk, 'x.sqlite') })).rejects.toMatchObject({
    failure: {
      why: expect.stringContaining(`${junk}/x.sqlite`),
      next: expect.stringContaining('must be able to write'),
    },
  });
  await expect(openStore({ file: junk })).rejects.toMatchObject({
    failure: { why: `${junk}: file is not a database`, next: expect.stringContaining('restore your last backup') },
  });
});

test('a SQLite that may lose a journal is refused, with what to do', () => {
  for (const old of ['3.51.2', '3.50.9', '2.99.99', '3.9', '3'])
    expect(() => assertSqliteVersion(old), old).toThrow('too old');
  for (const good of ['3.51.3', '3.51.10', '3.52.0', '4.0.0'])
    expect(() => assertSqliteVersion(good), good).not.toThrow();
});

describe('one file, one process', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-one-'));
  const file = join(folder, 'bascule.sqlite');
  afterAll(() => rmSync(folder, { recursive: true }));

  test('a second process is refused while the first lives, and not after it was killed', async () => {
    const script = `
      import { openStore } from ${JSON.stringify(new URL('../../../adapters/store/index.ts', import.meta.url).href)};
      const store = await openStore({ file: ${JSON.stringify(file)} });
      process.stdout.write('open\\n');
      setInterval(() => store, 1000);`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await new Promise((resolve, reject) => {
      child.stdout.once('data', resolve);
      child.once('exit', () => reject(new Error('the first process ended')));
    });
    await expect(openStore({ file })).rejects.toThrow(`another Bascule uses ${file}`);
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await gone;
    const store = await openStore({ file });
    await expect(openStore({ file })).rejects.toThrow('another Bascule uses');
    expect(await store.lead(() => undefined)).toBe(true);
    await store.close();
  });

  test('only its owner may read the file', async () => {
    const store = await openStore({ file });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    await store.close();
  });
});

test('on a full disk a transaction fails with that cause, and not with its rollback', async () => {
  const db = openSqlite(':memory:');
  await sql`create table big (text)`.execute(db);
  await sql`pragma max_page_count = 8`.execute(db);
  const fills = db.transaction().execute((tx) => sql`insert into big values (zeroblob(1000000))`.execute(tx));
  await expect(fills).rejects.toThrow('database or disk is full');
  await db.destroy();
});
