import { expect, test } from 'vitest';
import { readPlansUnderWay } from '../../../src/requests/under-way.ts';
import { goldenRequest, row } from '../runs/scripted.ts';
import { sample } from './samples.ts';

test('of each other run, the steps that it works on now are known', async () => {
  const update = { ...goldenRequest('node-update'), state: 'running', note: '' };
  const requests = [
    sample(),
    sample({ id: 'a', state: 'approved' }),
    sample({ id: 'b', state: 'approved', note: 'waits' }),
    sample({ id: 'c', state: 'running', note: 'x' }),
    update,
  ];
  const store = {
    requests: async () => requests,
    steps: async () => [row(3, { name: 'install-ovh1', state: 'intent' })],
  };
  const plans = await readPlansUnderWay(store as never, 'off', ['r1'], 0);
  expect(plans.map(({ current }) => current?.steps.map(({ name }) => name))).toEqual([
    ['start'],
    [],
    ['start'],
    ['install-ovh1'],
  ]);
});
