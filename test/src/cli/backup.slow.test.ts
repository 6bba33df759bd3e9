import { copyFileSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { openKeyFile } from '../../../adapters/key-files/index.ts';
import { loadStore } from '../../../adapters/store/backup.ts';
import { openStore } from '../../../adapters/store/index.ts';
import { migrate } from '../../../adapters/store/migrations.ts';
import { openSqlite } from '../../../adapters/store/sqlite.ts';
import { openSecondFactors } from '../../../src/app.ts';
import { backUpStore, restoreStore } from '../../../src/cli/backup.ts';
import { enrolled } from '../../support/fakes/authenticator.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

/** `bascule backup` and `bascule restore`, in the middle of the work. */
const quiet = () => undefined;
const fresh = (name: string) => openTempFolder().at(name);

/** Somebody waits for an approval, and a run stands in the middle of its step. */
async function busy(): Promise<World> {
  const world = await openTestWorld();
  await world.oscar.says('ct stop 120');
  await world.oscar.seesRequest('stop CT 120');
  await world.oscar.says('ct create hostname:waiting node:ovh1');
  await world.oscar.seesRequest('waiting');
  world.tasks.hold();
  await world.alice.clicks('Approve', 'stop CT 120');
  const { id } = await world.becomes('running', 'ct stop');
  const { slack, store } = world;
  // A run looks at its guest before it calls, so it is running a moment before its step has begun.
  await slack.waitFor(async () => (await store.steps(id)).some(({ upid }) => upid !== undefined), 'its task');
  return world;
}

test.each([
  ['a restored backup', (file: string, config: World['config']) => restoreStore(file, config, quiet)],
  ['a store of the version before this one', loadAsOlderStore],
])('with %s, saved while the bot ran, a run goes on and an approval still counts', async (_, restore) => {
  const { alice, becomes, config, guest, restart, tasks } = await busy();
  const file = fresh('backup.gz');
  await backUpStore(file, config, quiet);
  await restart(async () => {
    for (const end of ['', '-wal', '-shm']) rmSync(`${(config.store as { file: string }).file}${end}`, { force: true });
    await restore(file, config);
  });
  tasks.release();
  await becomes('done', 'ct stop');
  expect(guest(120)?.running).toBe(false);
  await alice.clicks('Approve', 'waiting');
  await becomes('done', 'ct create');
});

test('bascule backup saves the keys to a private .keys file, and bascule restore brings them back', async () => {
  const keys = fresh('keys');
  const store = { file: fresh('store.sqlite') };
  await (await openStore(store)).close();
  const key = openKeyFile(keys, 'audit');
  const factorKey = openKeyFile(keys, 'factor');
  const file = fresh('backup.gz');
  await backUpStore(file, { store, keys }, quiet);
  expect(statSync(file).mode & 0o77).toBe(0);
  expect(statSync(`${file}.keys`).mode & 0o77).toBe(0);
  expect(gunzipSync(readFileSync(file)).toString()).not.toContain(key.toString('hex'));

  const elsewhere = { store: { file: fresh('store.sqlite') }, keys: fresh('keys') };
  await restoreStore(file, elsewhere, quiet);
  expect(openKeyFile(elsewhere.keys, 'audit', true)).toEqual(key);
  expect(openKeyFile(elsewhere.keys, 'factor', true)).toEqual(factorKey);

  const other = { store: { file: fresh('store.sqlite') }, keys: fresh('keys') };
  openKeyFile(other.keys, 'audit');
  await expect(restoreStore(file, other, quiet)).rejects.toThrow('another key is there already');
  expect(existsSync(other.store.file)).toBe(false);
});

test('bascule restore needs an empty store that no bot uses, and an undamaged backup', async () => {
  const { config } = await busy();
  const file = fresh('backup.gz');
  await backUpStore(file, config, quiet);
  await expect(backUpStore(file, config, quiet)).rejects.toThrow('exists already');
  await expect(restoreStore(file, config, quiet)).rejects.toThrow('a bot uses this store');

  const keys = config.keys;
  const used = { file: fresh('used.sqlite') };
  await restoreStore(file, { store: used, keys }, quiet);
  await expect(restoreStore(file, { store: used, keys }, quiet)).rejects.toThrow('not empty');

  const whole = gunzipSync(readFileSync(file)).toString().trimEnd().split('\n');
  const broken = (lines: readonly string[]) => gzipSync(`${lines.join('\n')}\n`);
  const cases: readonly [Buffer, string][] = [
    [broken(whole.slice(0, -1)), 'the end of the file is missing'],
    [broken([...whole.slice(0, 5), ...whole.slice(6)]), 'it must have'],
    [broken(['{"bascule":"something"}']), 'not a backup of a store'],
    [
      broken([whole[0]!, '{"table":"leader; drop table audit","row":{"a":1}}', '{"rows":1}']),
      'line 2 is not one of a backup',
    ],
    [readFileSync(file).subarray(0, 2000), 'cannot be unpacked'],
    [Buffer.from('hello'), 'cannot be unpacked'],
  ];
  for (const [bytes, why] of cases) {
    const bad = fresh('bad.gz');
    writeFileSync(bad, bytes);
    const store = { file: fresh('store.sqlite') };
    await expect(restoreStore(bad, { store, keys }, quiet), why).rejects.toThrow(why);
    // What was refused can be tried again with a better file.
    copyFileSync(file, `${bad}.good`);
    await restoreStore(`${bad}.good`, { store, keys }, quiet);
  }
});

async function* each(rows: readonly object[]): AsyncGenerator<string> {
  for (const row of rows) yield JSON.stringify(row);
}

/** Loads a backup with only the tables and columns of the schema before its own. */
async function loadAsOlderStore(file: string, { store }: World['config']): Promise<void> {
  const [head, ...lines] = gunzipSync(readFileSync(file)).toString().trimEnd().split('\n');
  const schema = JSON.parse(head!).schema - 1;
  const db = openSqlite(':memory:');
  await migrate(db, 'sqlite', schema);
  const tables = await db.introspection.getTables().finally(() => db.destroy());
  const known = lines.slice(0, -1).flatMap((line) => {
    const { table, row } = JSON.parse(line);
    const columns = tables.find(({ name }) => name === table)?.columns;
    return columns ? [{ table, row: Object.fromEntries(columns.map(({ name }) => [name, row[name]])) }] : [];
  });
  await loadStore(store, each([{ bascule: 'store', schema }, ...known, { rows: known.length }]));
}

test('a backup of yesterday does not bring back the phone that was exchanged today', async () => {
  const { at } = openTempFolder();
  const config = { store: { file: at('bascule.sqlite') }, keys: at('keys') };
  const clock = { now: () => now, wait: async () => undefined };
  let now = Date.now();
  await (await openStore(config.store)).close();
  await enrolled(config, 'alice', clock);
  await enrolled(config, 'oscar', clock);
  await backUpStore(at('backup.gz'), config, quiet);
  now += 24 * 3_600_000;
  const phone = await enrolled(config, 'alice', clock);
  for (const end of ['', '-wal', '-shm']) rmSync(`${config.store.file}${end}`, { force: true });
  await restoreStore(at('backup.gz'), config, quiet);
  const factors = openSecondFactors(config);
  expect(await factors.check('alice', phone.code(), now)).toBeDefined();
  expect((await factors.list()).map(({ person }) => person)).toEqual(['alice', 'oscar']);
  await factors.close();
});

test.each([
  ['larger than the limit of 64 MiB', () => Buffer.alloc(70 * 2 ** 20)],
  ['nested deeper than the limit of 100 levels', () => `${'['.repeat(1_000_000)}\n`],
])('a file with a record that is %s is refused', async (limit, content) => {
  const file = fresh('big.gz');
  writeFileSync(file, gzipSync(content(), { level: 1 }));
  const config = { store: { file: fresh('store.sqlite') }, keys: fresh('keys') };
  await expect(restoreStore(file, config, quiet)).rejects.toThrow(limit);
});
