import { expect, test } from 'vitest';
import { ReadOnlyMode } from '../../../src/access/read-only.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('read-only mode without for: does not expire, and covers other clusters only with cluster:all', async () => {
  const clock = { now: () => Date.UTC(2040, 0) };
  const mode = new ReadOnlyMode({
    config: { clusters: {} },
    store: { writeRecord() {} },
    clock,
    nameOf: String,
  } as never);
  const covered = () => ['off', 'lab'].filter((cluster) => mode.holdOn(cluster));
  await mode.switchOn({ cluster: 'off', by: 'nina', reason: 'repairs', at: 0 });
  expect([await mode.tick(), covered()]).toEqual([false, ['off']]);
  await mode.switchOn({ by: 'nina', reason: 'repairs', at: 0 });
  expect(covered()).toEqual(['off', 'lab']);
});

/** Each call starts another bot on the same records. */
function restartable(clusters = {}) {
  const records = new Map<string, unknown>();
  const store = {
    keptRecords: async () => [...records].map(([key, value]) => ({ key, value })),
    writeRecord: async ({ key, value }: { key: string; value: unknown }) =>
      value ? records.set(key, value) : records.delete(key),
  };
  return async (now: number) => {
    const mode = new ReadOnlyMode({ config: { clusters }, store, clock: { now: () => now }, nameOf: String } as never);
    await mode.load();
    return {
      mode,
      covered: (action?: string) => ['off', 'lab', 'dev'].filter((one) => mode.holdOn(one, undefined, action)),
    };
  };
}

const REPAIRS = { by: 'nina', reason: 'repairs', at: 0 };

test('several holds outlive a restart, and each ends at its own time', async () => {
  const startAt = restartable();
  const { mode } = await startAt(0);
  await mode.switchOn({ ...REPAIRS, until: 10 });
  await mode.switchOn({ ...REPAIRS, cluster: 'off', until: 20 });
  await mode.switchOn({ ...REPAIRS, cluster: 'lab' });

  const coveredAt = async (now: number) => (await startAt(now)).covered();
  expect(await Promise.all([9, 10, 20].map(coveredAt))).toEqual([['off', 'lab', 'dev'], ['off', 'lab'], ['lab']]);
  const later = await startAt(15);
  expect([await later.mode.tick(), later.covered()]).toEqual([true, ['off', 'lab']]);
});

test('switching it on again can extend a hold, but not shorten it', async () => {
  const { mode } = await restartable()(0);
  await mode.switchOn({ ...REPAIRS, until: 20 });
  await mode.switchOn({ ...REPAIRS, until: 30 });
  await expect(mode.switchOn({ ...REPAIRS, until: 25 })).rejects.toMatchObject({ failure: { kind: 'conflict' } });
  await expect(mode.switchOn({ ...REPAIRS, until: Number.NaN })).rejects.toMatchObject({
    why: 'The end is not a time',
  });
  expect(mode.holds).toMatchObject([{ until: 30 }]);
});

test('the config makes only its own cluster read-only, and unlike a command leaves silences possible', async () => {
  const { mode, covered } = await restartable({ off: { readonly: true }, lab: {}, dev: {} })(0);
  await mode.switchOn({ ...REPAIRS, cluster: 'lab' });
  expect([covered('ct.stop'), covered('alert.silence')]).toEqual([['off', 'lab'], ['lab']]);
});

test('with readonly: true in the config, no change can be requested, but people can look', async () => {
  const world = await openTestWorld({ config: { readonly: true } });
  const { oscar } = world;
  await oscar.says('ct stop 120');
  await oscar.reads('ct stop NOT POSSIBLE here', 'readonly: true');
  expect(await world.store.requests({})).toEqual([]);
  await oscar.says('ct list');
  await oscar.reads('120', 'staging');
});
