import { test } from 'vitest';
import { findNewJobs } from '../../../../handlers/replication/status/new-jobs.ts';
import { MINUTE } from '../../../../src/core/basics/time-units.ts';
import { type CommandScenario, contextOf, expectOutcome, type Row } from '../../../support/commands/command-cases.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { answering, guest } from '../../../support/commands/scenario.ts';
import { ago, noState, otherJob, readStates, state } from '../job-scenario.ts';

const excused = async (scenario: CommandScenario) =>
  (
    await findNewJobs(scenario.world.jobs, await readStates(scenario), ago(0), {
      reader: contextOf(scenario).everything,
      records: contextOf(scenario).records,
      zone: 'UTC',
    })
  ).map(({ id }) => id);
const createdAt = (at: number) =>
  answering({ guestCreatedAt: async (_guest, since = 0) => (at >= since ? at : undefined) });
const thirtyJobs = Array.from({ length: 30 }, (_, index) => `110-${index}`);

// biome-ignore format: this is a table
test.each<Row>([
  ['for a quarter of an hour', ['103-0']],
  ['but no longer', [], createdAt(ago(15 * MINUTE + 1))],
  ['unless it has failed', [], state({ failCount: 1 })],
  ['unless the state is unknown', [], noState],
  ['unless the guest is gone', [], guest(103, { vmid: 104 })],
  ['for the last thirty jobs', [...thirtyJobs.slice(0, 29).reverse(), '103-0'], ...thirtyJobs.map((id) => otherJob(id, {}, { ...copiedAt(0) }))],
])('a first run may still come %s', (_name, expected, ...given) =>
  expectOutcome(excused, expected, state({ ...copiedAt(0) }), createdAt(ago(15 * MINUTE)), ...given),
);
