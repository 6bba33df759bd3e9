import { test } from 'vitest';
import { ONLY_BY_HAND, whyCannotReplicate } from '../../../../handlers/replication/jobs/obstacle.ts';
import {
  type CommandScenario,
  contextOf,
  expectOutcome,
  type Row,
  typed,
} from '../../../support/commands/command-cases.ts';
import { storage, world } from '../../../support/commands/scenario.ts';
import { oldDisks } from '../job-scenario.ts';

async function obstacle(scenario: CommandScenario) {
  const { reader } = contextOf(scenario);
  return whyCannotReplicate(
    await reader.guestDetail(await reader.findGuest('103')),
    scenario.options['target'],
    reader,
  );
}
const toOvh4 = typed({ target: 'ovh4' });

// biome-ignore format: this is a table
test.each<Row>([
  ['none without a target', undefined],
  ['none with a sound target', undefined, toOvh4],
  ['a storage of the target', /not active on ovh4/, toOvh4, storage('local-zfs', { active: false }, 'ovh4')],
  ['an old disk there', /already has/, toOvh4, oldDisks('local-zfs', 103)],
  ['a token that may replicate nothing', ONLY_BY_HAND, world({ permissions: { '/': ['VM.Audit'] } })],
  ['a token that may replicate only others', /lacks VM.Replicate/, world({ permissions: { '/': [], '/vms/110': ['VM.Replicate'] } })],
  ['a token with only the right of Proxmox 8', /lacks VM.Replicate/, world({ permissions: { '/': ['Datastore.Allocate'] } })],
  ['none if the token sees no rights', undefined, world({ permissions: {} })],
  ['none if its rights cannot be read', undefined, world({ broken: { permissions: 'timeout' } })],
])('the obstacle to a replica is %s', (_name, ...row) => expectOutcome(obstacle, ...row));
