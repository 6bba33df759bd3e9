import { expect, test } from 'vitest';
import { HOUR, open } from '../../src/incidents/news-world.ts';

test('a silence with no end needs a reason, and stays in the daily report until alert unsilence ends it', async () => {
  const { world, tick } = await open();
  await world.oscar.says('alert silence kind:backup-not-covered');
  await world.oscar.reads('Nothing was silenced', 'Without an end, a reason is needed');
  await world.oscar.says('alert silence kind:backup-not-covered reason:scratch');
  await world.oscar.runsIt();
  await world.becomes('done', 'alert silence');
  await tick();
  await tick(25 * HOUR);
  const digest = await world.oscar.reads(
    'Daily report, cluster off',
    'Silenced with no end: backup-not-covered by oscar: scratch',
  );
  const id = /\((s[a-z0-9]+)\)/.exec(digest)![1]!;
  await world.oscar.says(`alert unsilence ${id}`);
  await world.oscar.runsIt('end the silence');
  await world.becomes('done', 'alert unsilence');
  expect(await world.bot.incidents.silences('off')).toEqual([]);
});
