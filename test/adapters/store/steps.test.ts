import { expect, test } from 'vitest';
import { create, onEachEngine, reopen, said, step, store } from './sample-records.ts';

await onEachEngine(() => {
  test('a step of the journal is written whole, over its earlier self', async () => {
    await create('r1');
    await store.writeStep(step(1, { name: 'start' }), []);
    await store.writeStep(step(0, { startedAt: 5 }), [said('r1', 'intent')]);
    const done = step(0, {
      state: 'done',
      startedAt: 5,
      endedAt: 9,
      upid: 'UPID:ovh1:1',
      sent: 1,
      ours: true,
      note: 'OK',
      result: { restored: '/etc/a.conf\u0000\ud800', kept: null, list: [1, 'é'] },
    });
    await store.writeStep(done, [said('r1', 'result')]);
    await store.writeStep(step(1000, { name: 'undo:create:0' }), []);
    await reopen();
    expect(await store.steps('r1')).toEqual([done, step(1, { name: 'start' }), step(1000, { name: 'undo:create:0' })]);
    expect(await store.steps('nope')).toEqual([]);
    expect((await store.auditOf('r1')).map((entry) => entry.kind)).toEqual(['request', 'intent', 'result']);
  });

  test('what Proxmox said is kept even when it is no text a database would take', async () => {
    await create('r1');
    await store.writeStep(step(0, { note: 'a\u0000b\ud800c', says: 'x\u0000' }), [
      said('r\u00001', 'k', { a: '\u0000\ud800' }),
    ]);
    await store.changeRequestState('r1', ['waiting'], 'failed', { note: 'n\u0000\udfff' }, []);
    expect((await store.steps('r1'))[0]?.note).toBe('a\ufffdb\ufffdc');
    expect((await store.request('r1'))?.note).toBe('n\ufffd\ufffd');
    expect((await store.auditFrom(1, 1))[0]?.body).toEqual({ a: '\u0000\ud800' });
    expect(await store.firstSeen('web:\u0000', 1)).toBe(true);
    expect(await store.firstSeen('web:\u0000', 1)).toBe(false);
    expect(await store.brokenLink()).toBeUndefined();
  });

  test('a run is asked to stop once and stays asked', async () => {
    await create('r1', [], undefined, 'running');
    expect(await store.stopAsked('r1')).toBe(false);
    expect(await store.askToStop('r1', [said('r1', 'stop')])).toBe(true);
    await reopen();
    expect(await store.stopAsked('r1')).toBe(true);
  });

  test('what has just ended cannot be asked to stop, and the audit does not say it was', async () => {
    await create('r1', [], undefined, 'running');
    await store.changeRequestState('r1', ['running'], 'done', {}, []);
    expect(await store.askToStop('r1', [said('r1', 'stop')])).toBe(false);
    expect(await store.stopAsked('r1')).toBe(false);
    expect((await store.auditOf('r1')).map((entry) => entry.kind)).toEqual(['request']);
  });
});
