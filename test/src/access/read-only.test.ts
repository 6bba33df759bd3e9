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

test('with readonly: true in the config, no change can be requested, but people can look', async () => {
  const world = await openTestWorld({ config: { readonly: true } });
  const { oscar } = world;
  await oscar.says('ct stop 120');
  await oscar.reads('ct stop NOT POSSIBLE here', 'readonly: true');
  expect(await world.store.requests({})).toEqual([]);
  await oscar.says('ct list');
  await oscar.reads('120', 'staging');
});
