import { expect, onTestFinished, test } from 'vitest';
import { ManualClock, startSimulator } from '../../../../adapters/simulator/index.ts';

test.each([
  ['already hangs', { stage: 'writing' }],
  ['has not reached its stage', { stage: 'writing', delayMs: 1500 }],
  ['has not begun its work', { delayMs: 1500 }],
])('a task that is to hang ends well if it is mended when it %s', async (_when, fault) => {
  const clock = new ManualClock(Date.UTC(2027, 0, 15));
  const simulator = await startSimulator({ clock, speed: 0, taskMs: 10 });
  onTestFinished(() => simulator.close());
  const { tasks, faults } = simulator;
  simulator.onTask({ type: 'vzdump' }, { hang: true, ...fault });
  const upid = tasks.start({ node: 'ovh1', type: 'vzdump', id: '' }, (run) => run.pass(1, 'writing'));
  await clock.advance(1000);
  expect(tasks.find(upid)?.status).toBe('running');

  faults.mendTasks();
  await clock.advance(1000);
  await expect.poll(() => tasks.find(upid)?.exitstatus).toBe('OK');
});
