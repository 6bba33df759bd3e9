import { expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { historyOfStop } from '../approval/sample-history.ts';

test.each([
  ['root', 'ssh root@ovh1 pct unlock 112'],
  ['nina', 'ssh -t nina@ovh1 sudo pct unlock 112'],
])('run show lists the steps of a run, its tasks and what it left for %s', async (adminLogin, repair) => {
  const failed = await historyOfStop({ state: 'failed' });
  const { plan, ...found } = await failed.request('r-1');
  const steps = plan.steps.map((step) => ({ ...step, byHand: ['ssh root@ovh1 pct unlock 112'] }));
  const card = await answerOf('run show', { id: 'r-1' }, fourNodes(), {
    records: {
      ...failed,
      request: async () => ({ ...found, plan: { ...plan, steps } }),
      run: async () => ({ ...(await failed.run('r-1')), adminLogin }),
    },
  });
  expect(card).toMatchObject({
    title: 'Failed: stop CT 117 wiki on ovh2',
    tone: 'bad',
    lines: ['Still there: CT 112 is locked'],
    table: { rows: [['Forcing CT 117 wiki off', 'failed', '3 s', 'timeout']] },
    code: [repair, 'UPID:ovh2:1:'],
  });
});
