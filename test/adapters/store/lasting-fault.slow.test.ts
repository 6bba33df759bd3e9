import { expect, onTestFinished, test } from 'vitest';
import { findLastingFault } from '../../../adapters/store/lasting-fault.ts';
import { LostLead } from '../../../src/core/store/store.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';

test('PostgreSQL is worth a last message only if it takes no writes for a minute', async ({ skip }) => {
  const postgres = await startPostgres();
  if (!postgres) return skip('no PostgreSQL on this machine');
  onTestFinished(() => postgres.stop());
  const setReadOnly = (value: string) =>
    postgres.ask(`alter database bascule_1 set default_transaction_read_only = ${value}`);
  async function outcome(meanwhile?: () => Promise<unknown>, error = new Error('the session ended')) {
    let seconds = 0;
    const wait = async () => {
      seconds += 30;
      await meanwhile?.();
    };
    const fault = await findLastingFault({ url: postgres!.url }, error, { now: () => seconds * 1000, wait });
    return [seconds, fault?.why];
  }

  expect(await outcome()).toEqual([0, undefined]);
  await setReadOnly('on');
  expect(await outcome()).toEqual([60, expect.stringContaining('is read-only')]);
  expect(await outcome(() => setReadOnly('off'))).toEqual([30, undefined]);
  await postgres.stop();
  expect(await outcome()).toEqual([60, 'PostgreSQL does not answer (ECONNREFUSED)']);
  expect(await outcome(undefined, new LostLead('another process leads'))).toEqual([0, undefined]);
});
