import { expect, test } from 'vitest';
import { RUN_IT } from '../../../src/core/text/common-words.ts';
import { letTimePass } from '../../support/fakes/small-site.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('replication add changes only the typed schedule: or rate:, rate:none lifts the limit, and monitoring follows', async () => {
  const world = await openTestWorld({ watch: true });
  const { oscar, simulator } = world;
  const job = () => simulator.world.state.jobs.get('103-0')!;
  const before = { ...job() };
  async function change(options: string, result: string) {
    await oscar.says(`replication add 103 ${before.target} ${options}`);
    await oscar.clicks(RUN_IT, `will be set to run ${result}`);
    await oscar.reads('Replication changed', `is set to run ${result}`);
  }
  await letTimePass(world, 1);
  simulator.onRequest({ method: 'PUT' }, { kind: 'lose-answer' });
  await change('rate:20', 'every 5 min, at up to 20 MB/s');
  expect(job()).toEqual({ ...before, rate: 20 });
  await change('schedule:22:00', 'daily at 22:00, at up to 20 MB/s');
  expect(job()).toEqual({ ...before, rate: 20, schedule: '22:00' });
  await letTimePass(world, 60, 5);
  await change('schedule:*/10 rate:none', 'every 10 min, with no rate limit');
  expect(job()).toEqual({ ...before, schedule: '*/10' });
  await world.polls();
  await letTimePass(world, 5);
  expect(oscar.sees().join('\n')).not.toMatch(/overdue|\blate\b/i);
});
