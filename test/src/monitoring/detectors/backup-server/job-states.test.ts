import { describe, expect, test } from 'vitest';
import { DAY, HOUR } from '../../../../../src/core/basics/time-units.ts';
import { withJob } from './scheduled-job.ts';

describe.each([
  ['4.1', true],
  ['4.2.14', false],
])('a garbage collection on Backup Server %s', (_, asRecorded) => {
  async function afterGoodRun() {
    const site = await withJob('gc');
    site.server.asRecorded = asRecorded;
    site.run();
    await site.poll();
    return site;
  }

  test('that hangs is reported, and the alert ends only with its success', async () => {
    const { jobs, late, outcomes, poll, run } = await afterGoodRun();
    await poll(22 * HOUR);
    const task = run({ ends: 'never' });
    const news = [await poll(), await poll(6 * HOUR), await poll(6 * HOUR)].flat();
    expect([news, outcomes()]).toEqual([[`opens ${late}`], ['bad: its run hangs']]);
    jobs.end(task);
    expect(await poll()).toEqual([`ends ${late}`]);
  });

  test.each(['sees', 'cannot see'])(
    'that runs after a failure ends no alert of a token that %s tasks',
    async (sight) => {
      const { jobs, key, poll, run, server } = await afterGoodRun();
      run({ error: 'EIO' });
      expect(await poll()).toEqual([`opens ${key}`]);
      if (sight === 'cannot see') server.access.grant('/system/tasks', 'NoAccess');
      const task = run({ ends: 'never' });
      const aboutJob = (news: string[]) => news.filter((line) => line.endsWith(key));
      expect(aboutJob([...(await poll()), ...(await poll())])).toEqual([]);
      jobs.end(task, 'aborted');
      run();
      expect(aboutJob(await poll())).toEqual([`ends ${key}`]);
    },
  );

  test('that starts late ends no alert before it has succeeded', async () => {
    const { late, poll, run } = await afterGoodRun();
    expect(await poll(2 * DAY)).toEqual([`opens ${late}`]);
    run({ ends: 'never' });
    expect([await poll(), await poll()]).toEqual([[], []]);
  });
});
