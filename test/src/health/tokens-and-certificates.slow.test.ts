import { expect, test } from 'vitest';
import { DAY, toSeconds } from '../../../src/core/basics/time-units.ts';
import { containing, openSite } from './self-monitored-site.ts';

test('tokens are reported before they expire, and one that has expired is not blamed on the power', async () => {
  const { world, checks, passes } = await openSite({ backupServer: true });
  const token = world.simulator.world.state.tokens.get('bascule@pve!operate')!;
  token.expire = Math.floor(toSeconds(world.clock.now())) + 15 * DAY;
  world.backupServer.access.expire = token.expire;
  expect(await checks()).toEqual([]);
  expect(await checks(2 * DAY)).toEqual([
    expect.stringMatching(/^warning: API token EXPIRES on .*: backup server vault$/),
    expect.stringMatching(/^warning: API token EXPIRES on .*: cluster off$/),
  ]);
  world.backupServer.access.expire = undefined;
  expect(await checks(12 * DAY)).toEqual([containing('error: API token EXPIRES')]);
  expect(await checks(2 * DAY)).toHaveLength(1);
  for (let poll = 0; poll < 5; poll++) {
    passes(50);
    await world.polls();
  }
  expect(await world.oscar.reads('API token REFUSED by cluster off', 'has not expired')).not.toContain('power');
});
