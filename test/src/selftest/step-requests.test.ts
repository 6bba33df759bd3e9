import { expect, test } from 'vitest';
import { followOrder } from '../../../src/selftest/step-requests.ts';
import { PLAN, sample } from '../requests/samples.ts';

test('a failed run names what to type through the login of the admins', async () => {
  const byHand = ['ssh root@ovh1 pct unlock 103'];
  const request = sample(
    { state: 'failed', note: 'start failed', left: ['CT 103 is locked', ...byHand] },
    { steps: PLAN.steps.map((step) => ({ ...step, byHand })) },
  );
  const progress = { current: { order: request }, sponsor: { person: 'alice' }, site: { cluster: 'off' } };
  const parts = {
    store: { requests: async () => [request], steps: async () => [] },
    config: { clusters: { off: { admin: { login: 'nina' } } } },
  };
  expect(await followOrder(progress as never, false, parts as never)).toMatchObject({
    obstacle: { detail: 'start failed\nCT 103 is locked\nssh -t nina@ovh1 sudo pct unlock 103' },
  });
});
