import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { dumpStore, loadStore } from '../../../adapters/store/backup.ts';
import { readStoreFormat, setStoreAside } from '../../../adapters/store/going-back.ts';
import { STORE_FORMAT } from '../../../adapters/store/migrations.ts';
import { openTempFolder } from '../../support/temp-folder.ts';
import { create, onEachEngine, openAgain, store, testDatabase } from './sample-records.ts';

await onEachEngine(() => {
  test('a store is set aside only while no bot uses it, and an earlier backup then takes its place', async () => {
    const { where } = testDatabase;
    await create('r1');
    const backup: string[] = [];
    await dumpStore(where, async (line) => void backup.push(line));
    await create('r2');
    expect(await readStoreFormat(where)).toBe(STORE_FORMAT);
    await expect(setStoreAside(where, 'first')).rejects.toThrow('a bot uses it');

    await store.close();
    expect(await setStoreAside(where, 'first')).toContain('first');
    expect(await setStoreAside(where, 'second')).toBeUndefined();
    const newer = backup.with(0, JSON.stringify({ bascule: 'store', schema: STORE_FORMAT + 1 }));
    await expect(loadStore(where, Readable.from(newer))).rejects.toThrow('this Bascule knows');
    await loadStore(where, Readable.from(backup));
    await openAgain();
    expect((await store.requests({})).map(({ id }) => id)).toEqual(['r1']);
  });
});

test('the log that a killed bot has left goes aside with its store, whose newest data it holds', async () => {
  const { at, put, read } = openTempFolder();
  const endings = ['', '-wal', '-shm'];
  for (const ending of endings) put(`store${ending}`, `data${ending}`);
  expect(await setStoreAside({ file: at('store') }, 'newer')).toBe(at('store.newer'));
  expect(endings.filter((ending) => existsSync(at(`store${ending}`)))).toEqual([]);
  expect(endings.map((ending) => read(`store.newer${ending}`))).toEqual(['data', 'data-wal', 'data-shm']);
});
