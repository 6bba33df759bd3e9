import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('a replication to a full node ends its run with the line of the log, which the lists show too', async () => {
  // The command refuses a job that the scheduler has just started.
  const world = await openTestWorld({ simulator: { speed: 0 } });
  const cause = /cannot receive [\w ]+ stream: out of space/i;
  world.simulator.fillStorage('ovh3', 'local-zfs');
  await world.oscar.says('replication run 103-0');
  await world.oscar.runsIt('103-0');
  await world.slack.waitFor(() => world.writes().length === 1, 'the call');
  world.simulator.replicationRound();
  const card = await world.oscar.reads('FAILED: run replication 103-0');
  expect(card).toMatch(cause);
  expect(card).toContain('Next: free space on ovh3');
  expect(card).not.toMatch(/partly done|but after|BatchMode/);
  await world.oscar.says('replication list 103');
  expect(await world.oscar.reads('NOT OK')).toMatch(cause);
});

test('a start that HA gives up ends its run with the error of the start, which the lists show too', async () => {
  const world = await openTestWorld({ simulator: { speed: 1000 } });
  const fail = 'acmenas: unknown iscsi provider';
  await world.oscar.says('ct shutdown 103');
  await world.nina.clicks('Approve', '103 nutrition');
  await world.becomes('done', 'ct shutdown');
  world.simulator.onTask({ type: 'vzstart', id: '103', times: 20 }, { fail, stage: 'starting' });
  await world.oscar.says('ct start 103');
  await world.oscar.runsIt('start CT 103');
  const card = await world.oscar.reads(
    'FAILED: start CT 103',
    'unknown iscsi provider',
    'ha set vmid:103 state:disabled',
  );
  expect(card).not.toMatch(/but after|may still|\{root/);
  await world.oscar.says('ha list');
  await world.oscar.reads('NOT protected', fail);
});
