import { test } from 'vitest';
import { disksThereCheck } from '../../../handlers/checks/disks-there.ts';
import { type FakeWorld, job } from '../../support/commands/fake-cluster-reader.ts';
import { expectRefusedWithAdvice, type RefusalRow } from '../../support/commands/refusal-cases.ts';
import { off, unanswered, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused } from './findings.ts';
import { backUp, destroy, recover, replace, replication, start } from './sample-changes.ts';

/** HA took 110 to ovh1; its replica is on ovh3. */
const withoutDisks = (world: FakeWorld) => {
  world.jobs = [job('110-0', 'ovh1', 'ovh3')];
  world.disksOn = { 110: ['ovh3'] };
};
const withoutDisksRow = (command: string, options = {}): RefusalRow => [
  command,
  'a container that HA moved to a node without its disks',
  { vmid: '110', ...options },
  withoutDisks,
  'conflict',
  /disk-0 of CT 110 metabase is not on ovh1\. ovh3 has a copy$/,
];

test.each<RefusalRow>([
  withoutDisksRow('ct start'),
  withoutDisksRow('ct destroy'),
  withoutDisksRow('snapshot create', { snapshot: 'v1' }),
  withoutDisksRow('replication add', { target: 'ovh4' }),
  withoutDisksRow('backup run', { storage: 'backups' }),
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

const onlyOn = (...nodes: string[]) => world({ disksOn: { 110: nodes } });
const start110 = start({ vmid: 110 });

// biome-ignore format: this is a table
test.each<Row>([
  ['lets a guest start that has its disks', start110, NOTHING],
  ['refuses where only another node has them', start110, refused('conflict', 'not on ovh1', 'ovh4 has a copy'), onlyOn('ovh4')],
  ['refuses to start a guest whose disks are gone', start110, refused('conflict', 'on no other node'), onlyOn()],
  ['lets such a guest be destroyed', destroy({ vmid: 110 }), NOTHING, onlyOn()],
  ['lets such a guest be restored in place', [replace(), start110], NOTHING, onlyOn()],
  ['does not plan to back it up first', [backUp({ vmid: 110 }), replace()], refused('conflict', 'on no other node'), onlyOn()],
  ['does not start it because another guest is destroyed', [start110, destroy()], refused('conflict', 'on no other node'), onlyOn()],
  ['does not destroy it while a copy exists', destroy({ vmid: 110 }), refused('conflict', 'ovh4 has a copy'), onlyOn('ovh4')],
  ['does not destroy it while a node that may have them is off', destroy({ vmid: 110 }), refused('conflict', 'Only ovh4'), onlyOn(), off('ovh4')],
  ['leaves a guest to its recovery', [recover({ vmid: 110 }), start110], NOTHING, onlyOn('ovh3')],
  ['leaves a guest on a node that is off to another check', start110, NOTHING, onlyOn('ovh3'), off('ovh1')],
])('the check disks-there %s', (_name, ...row) => expectFindings(disksThereCheck, ...row));

const removesJob = replication({ how: 'remove', does: ['deletes'] });
const LAST_COPY = refused('unavailable', 'could not be listed', 'replica may be the only copy');
const twoJobs = (disabled: boolean) =>
  world({ jobs: [job('117-0', 'ovh2', 'ovh3'), job('103-0', 'ovh1', 'ovh3', { disabled })] });

// biome-ignore format: this is a table
test.each<Row>([
  ['refuses to remove a job', removesJob, LAST_COPY],
  ['refuses that among other changes', [backUp(), removesJob], LAST_COPY],
  ['lets a job run', replication(), NOTHING],
  ['refuses an overwrite, after which replication deletes the replica', replace({ vmid: 103 }), LAST_COPY, twoJobs(false)],
  ['lets a guest be overwritten whose job is disabled', replace({ vmid: 103 }), NOTHING, twoJobs(true)],
])('while the disks of a replicated guest cannot be listed, the check disks-there %s', (_name, changes, finds, ...given) =>
  expectFindings(disksThereCheck, changes, finds, unanswered('disksOf'), ...given),
);
