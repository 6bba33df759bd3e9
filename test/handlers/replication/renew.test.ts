import { expect, test } from 'vitest';
import { expectPlan, type Row } from '../../support/commands/command-cases.ts';
import { itsJob, off } from '../../support/commands/scenario.ts';
import { conflict, gone, LAST_COPY, needs, state, theJob } from './job-scenario.ts';

// biome-ignore format: this is a table
test.each<Row>([
  ['adds the same job again', { steps: [{ call: { method: 'DELETE' } }, { call: { params: { id: '103-0', target: 'ovh3', schedule: '*/5', rate: 10 } } }] }, itsJob({ rate: 10 })],
  ['deletes the copy, and waits until it is gone', { steps: [{ call: { params: expect.toSatisfy((params) => !params.keep && !params.force) }, settle: { probe: { kind: 'replication-removed' } } }, {}] }],
  ['needs its target online', needs('ovh3'), off('ovh3')],
  ['needs its target in the cluster', conflict(/no longer a member/), gone('ovh3')],
  ['shows the last error', { facts: [LAST_COPY, /broken/] }, state({ error: 'broken' })],
])('replication renew %s', (_name, expected, ...given) => expectPlan('replication renew', expected, theJob, ...given));
