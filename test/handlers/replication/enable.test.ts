import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { expectPlan } from '../../support/commands/command-cases.ts';
import { fourNodes, job } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import { conflict, disabled, LAST_COPY, theJob } from './job-scenario.ts';

test('replication enable refuses an enabled job', () =>
  expectPlan('replication enable', conflict(/already enabled/), theJob));

test('replication enable resumes the job, and warns that the copy is overwritten', () =>
  expectPlan(
    'replication enable',
    {
      title: /^Enable/,
      refusal: /enabled$/,
      sent: [{ disable: 0 }],
      steps: [{ probe: { want: false } }],
      dangers: [],
      facts: [LAST_COPY, /^Schedule: /],
      preview: { lines: [], dangers: [{ code: 'caution', says: /ovh3/ }] },
      result: { title: /103-0/ },
    },
    theJob,
    disabled,
  ));

test('replication enable warns and counts as disruptive if it may delete lost changes', async () => {
  const world = fourNodes();
  world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
  expect(dangerCodes(await planOf('replication enable', { job: '103-0' }, world))).toEqual([]);
  world.states = [{ ...world.states[0]!, ...copiedAt(0) }];
  const plan = await planOf('replication enable', { job: '103-0' }, world);
  expect(dangerCodes(plan)).toEqual(['overwrites-target']);
  expect(plan.guests?.[0]?.actions).toContainEqual({ action: 'replication.remove', risk: 'disruptive' });
});
