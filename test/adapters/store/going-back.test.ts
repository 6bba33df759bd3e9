import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { dumpStore, loadStore } from '../../../adapters/store/backup.ts';
import {
  ASIDE_PREFIX,
  bringStoreBack,
  findStrandedStore,
  readRunsUnderWay,
  readStoreFormat,
  setStoreAside,
} from '../../../adapters/store/going-back.ts';
import { STORE_FORMAT } from '../../../adapters/store/migrations.ts';
import { openTempFolder } from '../../support/temp-folder.ts';
import { create, onEachEngine, openAgain, store, testDatabase } from './sample-records.ts';

await onEachEngine(() => {
  test('the runs that a bot would resume are read while one uses the store', async () => {
    for (const state of ['waiting', 'approved', 'running', 'undoing', 'in-doubt', 'done'] as const)
      await create(state, [], undefined, state);
    const runs = await readRunsUnderWay(testDatabase.where);
    expect(runs.map(({ id }) => id).sort()).toEqual(['running', 'undoing']);
    expect(runs[0]?.title).toBe((await store.request('running'))?.plan.title);
  });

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

  test.each(['has not begun', 'was cut off'])('a store comes back if the restore in its place %s', async (how) => {
    const { where } = testDatabase;
    const name = `${ASIDE_PREFIX}20270108t120000z`;
    await create('r1');
    expect([await findStrandedStore(where), await bringStoreBack(where)]).toEqual([undefined, false]);
    await store.close();
    await setStoreAside(where, name);
    const head = JSON.stringify({ bascule: 'store', schema: STORE_FORMAT - 1 });
    if (how === 'was cut off') await expect(loadStore(where, Readable.from([head]))).rejects.toThrow('is missing');

    expect(await findStrandedStore(where)).toBe(name);
    expect([await bringStoreBack(where), await bringStoreBack(where)]).toEqual([true, false]);
    await openAgain();
    expect((await store.requests({})).map(({ id }) => id)).toEqual(['r1']);
  });

  test('a restored store is not replaced by the one that was set aside', async () => {
    const { where } = testDatabase;
    await create('r1');
    const backup: string[] = [];
    await dumpStore(where, async (line) => void backup.push(line));
    await store.close();
    await setStoreAside(where, `${ASIDE_PREFIX}20270108t110000z`);
    await loadStore(where, Readable.from(backup));
    expect([await findStrandedStore(where), await bringStoreBack(where)]).toEqual([undefined, false]);
    await openAgain();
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
