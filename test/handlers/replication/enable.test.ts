import { test } from 'vitest';
import { expectPlan } from '../../support/commands/command-cases.ts';
import { conflict, disabled, LAST_COPY, theJob } from './given.ts';

test('replication enable refuses an enabled job', () => expectPlan('replication enable', conflict(/already/), theJob));

test('replication enable warns that the copy is overwritten', () =>
  expectPlan(
    'replication enable',
    {
      title: /^Enable/,
      refusal: /enabled$/,
      steps: [{ probe: { want: false } }],
      dangers: [],
      facts: [LAST_COPY, /^Schedule: /],
      preview: { lines: [], dangers: [{ code: 'caution', says: /ovh3/ }] },
      result: { title: /103-0/ },
    },
    theJob,
    disabled,
  ));
