import { expect, test } from 'vitest';
import type { BackupJob } from '../../../src/core/backups/backups.ts';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { backupJob } from '../../support/commands/fake-cluster-reader.ts';
import { answering, around, hidden, world as inWorld } from '../../support/commands/scenario.ts';
import { keeping, setAside } from '../../support/commands/set-aside.ts';
import { changeGuest } from '../checks/danger.ts';
import { actionsOf, cluster, said } from './job-plans.ts';

const nightly = backupJob('nightly', [103, 110]);
const forAll = backupJob('weekly', [], { all: true });
const ofPool = backupJob('devs', [], { pool: 'dev' });
function withJobs(...backupJobs: readonly BackupJob[]) {
  const world = { ...cluster(), backupJobs: [...backupJobs] };
  changeGuest(world, 110, { pool: 'dev' });
  return world;
}
const exclude = (options: Record<string, string>, ...jobs: readonly BackupJob[]) =>
  planOf('backup exclude', { vmid: '110', ...options }, withJobs(...jobs));
const leftBy = async (...given: Parameters<typeof exclude>) =>
  (await exclude(...given)).steps.map(({ name }) => (name.startsWith('leave-') ? name : 'exception'));
const EXCEPTION = ['exception', 'exception'];

test('a guest that leaves its last job is exempted first, and policies are asked about both', async () => {
  const plan = await exclude({ reason: 'scratch' }, nightly, forAll);
  expect(said(plan)).toContain('No backup job is left');
  expect(actionsOf(plan)).toEqual(expect.arrayContaining(['backup.remove', 'rules.except']));
  const { text, file } = goldenPlan('backup exclude', plan);
  await expect(text).toMatchFileSnapshot(file);
});

// biome-ignore format: this is a table
test.each<[string, Record<string, string>, BackupJob[], string[]]>([
  ['only the named job', { job: 'weekly' }, [nightly, forAll], ['leave-weekly']],
  ['a job beside that of its pool', { job: 'nightly' }, [nightly, ofPool], ['leave-nightly']],
  ['a job that would take it on another node', {}, [nightly, { ...forAll, node: 'ovh1' }], [...EXCEPTION, 'leave-nightly', 'leave-weekly']],
  ['its jobs, whatever a disabled one cannot do', {}, [nightly, { ...ofPool, enabled: false }], [...EXCEPTION, 'leave-nightly']],
  ['its last enabled job by name', { job: 'nightly' }, [nightly, { ...forAll, enabled: false }], [...EXCEPTION, 'leave-nightly']],
])('a guest leaves %s', async (_name, options, jobs, expected) => {
  expect(await leftBy(options, ...jobs)).toEqual(expected);
});

test('an exception that the guest has already stays as it is', async () => {
  const world = withJobs(nightly);
  changeGuest(world, 110, { tags: ['except-backup'], description: 'except-backup: Veeam has it' });
  expect((await planOf('backup exclude', { vmid: '110' }, world)).steps).toMatchObject([{ name: 'leave-nightly' }]);
});

test('a remaining job whose storage does not work is not passed off as a backup', async () => {
  expect(said(await exclude({ job: 'nightly' }, nightly, { ...forAll, storage: 'gone' }))).toContain('does not work');
});

test.each([
  ['the job of its pool', [nightly, ofPool], /pool:none.*backup exclude vmid:110 job:nightly/],
  ['a job that has no other guest', [backupJob('own', [110])], /backup remove job:own/],
  ['no job at all', [{ ...forAll, exclude: [110] }], /backup jobs/],
])('a guest cannot leave %s, and is told what to do', async (_name, jobs, next) => {
  expect((await refusalOf('backup exclude', { vmid: '110' }, withJobs(...jobs))).next).toMatch(next);
});

const NOT_FOUND = { refused: 'not-found', why: 'no such guest' };
const leaves = (...jobs: string[]) => ({
  intent: { jobs, exception: null, isDestroyed: true },
  result: { title: /^Destroyed guest 130 is out/ },
});

// biome-ignore format: this is a table
test.each<Row>([
  ['leaves the jobs that list it, and not one for all guests', leaves('nightly', 'extra')],
  ['leaves only the named job', leaves('extra'), typed({ job: 'extra' })],
  ['is not found by somebody who does not see all guests', NOT_FOUND, hidden(117)],
  ['is not found if no job lists it', NOT_FOUND, inWorld({ backupJobs: [nightly, forAll] })],
  ['is not one that the token does not see', NOT_FOUND, answering({ vmidFree: async () => false })],
  ['is not one that waits for its restore', NOT_FOUND, around({ kept: keeping([setAside({ vmid: 130, isNumberHeld: true })]) })],
  ['is named by its number as Proxmox writes it', { refused: 'not-found' }, typed({ vmid: '13e1' })],
])('a destroyed guest %s', (_, expected, ...given) => {
  const backupJobs = [backupJob('nightly', [103, 130]), backupJob('extra', [110, 130]), forAll];
  return expectPlan('backup exclude', expected, inWorld({ ...cluster(), backupJobs }), typed({ vmid: '130' }), ...given);
});
