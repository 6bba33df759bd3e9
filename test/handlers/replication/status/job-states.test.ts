import { test } from 'vitest';
import { commandToReplicateNow } from '../../../../handlers/replication/status/job-states.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { expectOutcome, type Row } from '../../../support/commands/command-cases.ts';
import { itsJob, off } from '../../../support/commands/scenario.ts';
import { broken, readStates } from '../job-scenario.ts';

test.each<Row>([
  ['do not miss nodes that are down', { unreachable: [] }],
  ['miss nodes that are up and silent', { unreachable: ['ovh1', 'ovh2'] }, broken('replicationState')],
])('the states of jobs %s', (_name, expected, ...given) =>
  expectOutcome(readStates, expected, off('ovh3', 'ovh4'), ...given),
);

test.each<Row>([
  ['is run', [/run job:103-0/]],
  ['is enabled if it is disabled', [/enable job:103-0/], itsJob({ disabled: true })],
])('to copy now, a job %s', (_name, ...row) =>
  expectOutcome(({ world }) => world.jobs.map(commandToReplicateNow).map(cardTextAsString), ...row),
);
