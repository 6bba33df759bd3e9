import { expect, test } from 'vitest';
import { openInstallation } from './installation.ts';

test.each([
  ['xoxb-123', /^FAILED: --replace names no secret of the config → name one of these: clusters.off.token, keys.audit/],
  ['key', /several secrets could be meant/],
  ['audit', /stop the bot, type .*audit rotate/],
  ['keys.factor', /enrol PERSON --remove .*factor\.key/],
])('--replace %s says what to type instead', async (typed, advice) => {
  const { setUp, init } = openInstallation();
  setUp({});
  expect(await init({ replace: typed })).toMatch(advice);
});
