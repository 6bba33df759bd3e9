import { expect, test } from 'vitest';
import { usedNumberCheck } from '../../../handlers/checks/used-number.ts';
import { readVmidTraces } from '../../../handlers/guest/used-vmids.ts';
import type { Storage } from '../../../src/core/cluster/cluster.ts';
import { planContext, planOf } from '../../support/commands/call-command.ts';
import {
  backupJob,
  type FakeWorld,
  fourNodes,
  job,
  prunable,
  ROUTINE_RIGHTS,
  withNodesOff,
} from '../../support/commands/fake-cluster-reader.ts';
import { answering, unanswered, world } from '../../support/commands/scenario.ts';
import { aged, forAll, jobs, kept } from './backup-scenarios.ts';
import { expectFindings, fact, NOTHING, type Row, risk } from './findings.ts';
import { create, replication, restore } from './sample-changes.ts';

const CREATE = { hostname: 'shop', node: 'ovh1' };

function changeStorage(world: FakeWorld, id: string, change: Partial<Storage>, nodes = Object.keys(world.storages)) {
  for (const node of nodes)
    world.storages[node] = world.storages[node]!.map((one) => (one.id === id ? { ...one, ...change } : one));
}

async function doubtOf(arrange: (world: FakeWorld) => void): Promise<string | undefined> {
  const world = fourNodes();
  arrange(world);
  const { observations } = await planOf('ct create', CREATE, world);
  const dangers = observations.filter(({ stands }) => stands === 'among-dangers');
  return dangers.map(({ label, value }) => `${label}: ${value}`).find((text) => text.includes('number 100'));
}

test.each<[string, (world: FakeWorld) => void]>([
  ['storage backups', (world) => changeStorage(world, 'backups', { active: false })],
  ['storage local-zfs of ovh2', (world) => changeStorage(world, 'local-zfs', { active: false }, ['ovh2'])],
  ['the storages of ovh2', (world) => withNodesOff(world, 'ovh2')],
  ['storage backups, storage local of ovh1', (world) => Object.assign(world.broken, { storedBackups: 'timeout' })],
  [
    'storage backups',
    (world) => Object.assign(world.permissions, { '/': ['Sys.Audit', 'VM.Audit', 'VM.Replicate', ...ROUTINE_RIGHTS] }),
  ],
])('a container is planned, and its card says that %s cannot be read', async (place, arrange) => {
  expect(await doubtOf(arrange)).toContain(`Not readable: ${place}`);
});

test.each<[string, (world: FakeWorld) => void]>([
  ['all is read', () => {}],
  ['another node reaches a shared storage', (world) => changeStorage(world, 'backups', { active: false }, ['ovh1'])],
  ['a storage is disabled', (world) => changeStorage(world, 'local', { active: false, disabled: true }, ['ovh2'])],
  ['it holds only images', (world) => changeStorage(world, 'local', { active: false, content: ['iso'] }, ['ovh2'])],
])('there is no doubt about a number where %s', async (_, arrange) => {
  expect(await doubtOf(arrange)).toBeUndefined();
});

test('jobs that cannot be read do not count as none either', async () => {
  const world = { ...fourNodes(), broken: { backupJobs: 'timeout', haServices: 'timeout' } };
  expect((await readVmidTraces(planContext(world), [])).unread).toEqual(['the backup jobs', 'HA']);
});

test('a storage that a job prunes is no new danger if it stops answering after the approval', async () => {
  const world = { ...fourNodes(), backupJobs: [backupJob('all', [], { all: true, keep: { last: 1 } })] };
  const previous = await planOf('ct create', CREATE, world);
  world.broken.storedBackups = 'timeout';
  expect((await planOf('ct create', CREATE, world)).risks.map(({ code }) => code)).toContain('may-delete-backups');
  expect((await planOf('ct create', CREATE, world, { previous })).risks).toEqual(previous.risks);
});

const ownBackup = { vmid: 150, backup: aged(150, 400).volid };

const inherits = (...words: string[]) => [risk('used-number', 150, ...words)];
const leftDisk = (n: number) => ({
  volid: `local-zfs:subvol-150-disk-${n}`,
  content: 'rootdir',
  vmid: 150,
  size: 1,
  at: 0,
  protected: false,
});
const ofOtherCluster = world({ vmidsOfOtherClusters: [150] });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a number without traces', create(), NOTHING],
  ['counts its backups, and dates the last', create(), inherits('2 backups on backups, the last of', '14', '2026'), kept(150, 400, 1)],
  ['counts its disks', create(), inherits('2 disks on local-zfs of ovh1'), world({ contents: { 'ovh1/local-zfs': [leftDisk(0), leftDisk(1)] } })],
  ['names its places in backup jobs', create(), inherits('its place in backup job a; backup job b leaves it out'), jobs(backupJob('a', [150]), forAll('b', { exclude: [150] }))],
  ['says nothing to a guest that gets its own number back', restore(ownBackup), NOTHING, kept(150, 400)],
  ['leaves the backups of another cluster to another check', create(), NOTHING, kept(150, 1), ofOtherCluster],
  ['speaks where there are other traces too', create(), inherits('1 backup', 'job a'), kept(150, 1), ofOtherCluster, jobs(backupJob('a', [150]))],
  ['says what it could not read', create(), [fact('Not readable: HA.', 'number 150')], unanswered('haServices')],
])('the check used-number %s', (_name, ...row) => expectFindings(usedNumberCheck, ...row));

test('the check used-number names its replication and its entry in HA', () =>
  expectFindings(
    usedNumberCheck,
    create(),
    inherits('replication job 150-0; HA manages ct:150'),
    world({ jobs: [job('150-0', 'ovh1', 'ovh2')], services: [{ sid: 'ct:150', node: 'ovh1' }] }),
  ));

test('the check used-number looks on the target of its replication too', () =>
  expectFindings(
    usedNumberCheck,
    [create(), replication({ vmid: 150, how: 'add', target: 'ovh2' })],
    inherits('1 disk on local-zfs of ovh2'),
    world({ contents: { 'ovh2/local-zfs': [leftDisk(0)] } }),
  ));

const onlyCluster = answering({ sharedVmids: undefined as never });

test('the check used-number counts backups where there is no other cluster', () =>
  expectFindings(
    usedNumberCheck,
    create(),
    [risk('used-number', 150, '1 backup')],
    onlyCluster,
    world({ backups: [prunable(150, 1)] }),
  ));
