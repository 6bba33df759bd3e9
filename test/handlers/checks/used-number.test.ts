import { expect, test } from 'vitest';
import { readVmidTraces } from '../../../handlers/guest/used-vmids.ts';
import type { Storage } from '../../../src/core/cluster/cluster.ts';
import { planContext, planOf } from '../../support/commands/call-command.ts';
import { backupJob, type FakeWorld, fourNodes, ROUTINE_RIGHTS } from '../../support/commands/fake-cluster-reader.ts';
import { switchOff } from './danger.ts';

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
  ['the storages of ovh2', (world) => switchOff(world, 'ovh2')],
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
