import type { Kysely } from 'kysely';
import { expect, test } from 'vitest';
import { SqlStore } from '../../../adapters/store/index.ts';
import type { Tables } from '../../../adapters/store/schema.ts';
import { LostLead } from '../../../src/core/store/store.ts';
import { create, onEachEngine, openAgain, record, said, step, store, testDatabase, vote } from './sample-records.ts';

await onEachEngine(() => {
  test('a leader that another has replaced writes nothing more, even when it never noticed', async () => {
    await create('r1');
    await store.close();
    // Two stores that both believe they lead: what a stalled process wakes up to.
    const believe = (db: Kysely<Tables>) => new SqlStore(store.kind, db, async () => ({ release: () => undefined }));
    const [old, young] = [believe(testDatabase.raw()), believe(testDatabase.raw())];
    try {
      await old.lead(() => undefined);
      await old.writeStep(step(0), []);
      await young.lead(() => undefined);
      const writes = [
        () => old.writeStep(step(0, { state: 'done' }), [said('r1', 'result')]),
        () => old.changeRequestState('r1', ['waiting'], 'approved', {}, []),
        () => old.vote('r1', vote('alice'), []),
        () => old.changeRequestState('r1', ['waiting'], 'waiting', { dropVotes: ['alice'] }, []),
        () => old.lock('r1', ['guest/off/112']),
        () => old.askToStop('r1', []),
        () => old.writeRecord({ shelf: 'links', key: 'oscar', value: 1, run: 'r1', at: 1 }, [said('r1', 'book')]),
        () => old.createRequest({ record: record('r9'), buttons: [], audit: [] }),
      ];
      for (const write of writes) await expect(write()).rejects.toThrow(LostLead);
      expect(await young.steps('r1')).toEqual([step(0)]);
      expect(await young.changeRequestState('r1', ['waiting'], 'approved', {}, [])).toBe(true);
      expect(await young.brokenLink()).toBeUndefined();
    } finally {
      await old.close();
      await young.close();
    }
    await openAgain();
  });

  test('who does not lead cannot write to the journal', async () => {
    await store.close();
    await openAgain();
    await expect(store.changeRequestState('r1', ['waiting'], 'approved', {}, [])).rejects.toThrow(LostLead);
  });
});
