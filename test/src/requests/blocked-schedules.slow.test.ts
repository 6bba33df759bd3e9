import { expect, test } from 'vitest';
import { snapshots } from '../../../handlers/schedules/snapshots.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { openAt } from '../../handlers/schedules/standing-clock.ts';
import { endOf } from '../../support/fakes/request-end.ts';
import { moment } from '../../support/setup/time.ts';

test('a scheduled snapshot whose result is unknown is an alert, across a restart, until somebody closes it', async () => {
  const house = { snapshots: [{ vmids: [120], keep: { hourly: '1d' } }] };
  const { world, turnTo } = await openAt('2027-01-13T03:00', { automations: [snapshots], cluster: { house } });
  world.simulator.onRequest({ method: 'POST', path: /120\/snapshot$/, times: 9 }, { kind: 'drop' });
  await turnTo(moment('2027-01-13T03:10'));
  const { id, state } = await endOf(world, 'snapshot keep');
  expect(state).toBe('in-doubt');

  await turnTo(world.clock.now() + toMs(6 * MINUTE));
  await world.alice.reads('Schedule BLOCKED: snapshots', `run cancel id:${id}`);
  await world.restart();
  await world.oscar.says('status');
  await world.oscar.reads('nodes up', 'Schedule BLOCKED');

  await world.alice.says(`run cancel ${id}`);
  await world.alice.reads('Closed:');
  await turnTo(world.clock.now() + toMs(MINUTE));
  await world.alice.reads('Resolved', 'blocks nothing any more');
  const alerts = await world.store.incidents({ cluster: 'off' });
  expect(alerts.filter(({ kind }) => kind === 'schedule-blocked')).toMatchObject([{ state: 'resolved' }]);
});
