import { onTestFinished } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { visibleRecords } from '../../../src/access/visible-records.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { record, said } from '../../adapters/store/sample-records.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';

/** A store to fill with requests, and what somebody who sees only the cluster off gets of it. */
export async function openRequestStore() {
  const store = await openStore({ file: ':memory:' });
  onTestFinished(() => store.close());
  await store.lead(() => undefined);
  let made = 0;

  /** Each request is newer than the one before. Its id is the name and a number from 0. */
  async function ask(name: string, count: number, more: Partial<RequestRecord> = {}): Promise<void> {
    for (let n = 0; n < count; n++) {
      made += 1;
      const one = record(`${name}${n}`, [], { createdAt: made, expiresAt: NOW + made, ...more });
      await store.createRequest({
        record: one,
        buttons: [],
        audit: [said(one.id, 'request', { cluster: one.cluster })],
      });
    }
  }
  const ofClusterOff = () =>
    visibleRecords(
      store,
      ({ cluster }) => cluster === 'off',
      () => ['off'],
    );
  const list = (options = {}) => answerOf('approval list', options, fourNodes(), { records: ofClusterOff() });
  return { store, ask, ofClusterOff, list };
}
