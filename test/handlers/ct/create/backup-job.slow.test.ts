import { describe, expect, test } from 'vitest';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { commandNamed, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { backupJob, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { failure, world } from '../../../support/commands/scenario.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { answers, CRASHES, crash, createOnOvh1, expectDecision, having, type Row, refused, right } from './scenario.ts';
import { program, refusing, simple } from './ssh-cases.ts';

describe('a new container', () => {
  const allowed = () => {
    const four = fourNodes();
    four.permissions = { '/': [...four.permissions['/']!, 'Sys.Modify'] };
    return four;
  };
  const create = (four: ReturnType<typeof fourNodes>, more = {}) =>
    planOf('ct create', { hostname: 'hello', node: 'ovh1', ...more }, four);
  const backupIn = (plan: Plan) =>
    /in backup job (.*), and does not fail over|$/.exec(
      String((commandNamed('ct create') as ChangeCommand).preview(plan).lines),
    )?.[1];

  async function openWithOneJob() {
    const world = await openTestWorld({ ssh: true });
    const { backupJobs } = world.simulator.world.state;
    backupJobs.clear();
    const job = { storage: 'backups', schedule: '02:30', enabled: true, mode: 'snapshot' };
    backupJobs.set('nightly', { ...job, id: 'nightly', vmid: '103' });
    return world;
  }

  test('joins the only backup job once all else is done', async () => {
    const world = await openWithOneJob();
    await world.oscar.says('ct create hostname:hello node:ovh1 vmid:130');
    expect(await world.oscar.reads('create CT 130 hello')).toContain(
      'The guest is in backup job nightly, and does not fail over by itself.',
    );
    const { plan } = await world.request('ct create');
    expect(plan.steps.at(-1)).toMatchObject({ name: 'backup-job', call: { verb: 'backup.cover' } });
  });

  test('stays when its backup job cannot be changed, and people read that', async () => {
    const world = await openWithOneJob();
    const failure = { kind: 'refused', what: 'not changed', why: 'jobs.cfg is broken', next: 'mend it' };
    world.simulator.onSsh({ verb: 'backup.cover', mode: 'run' }, { kind: 'fail', failure });
    await world.oscar.says('ct create hostname:hello node:ovh1 vmid:130 replicate:no');
    await world.alice.clicks('Approve');
    await world.becomes('failed', 'ct create');
    await world.oscar.reads(
      'FAILED in part: create CT 130 hello',
      'jobs.cfg is broken',
      'The finished steps were not undone',
    );
    expect(world.guest(130)?.running).toBe(true);
  });

  test('with the tag ignore-backup joins a job only if that is named', async () => {
    const four = allowed();
    four.backupJobs = [backupJob('nightly', [103])];
    const tags = 'ignore-backup';
    expect(backupIn(await create(four))).toBe('nightly');
    expect(backupIn(await create(four, { tags }))).toBeUndefined();
    expect(backupIn(await create(four, { tags, backup: 'nightly' }))).toBe('nightly');
  });

  test('joins the job that is named, or none', async () => {
    const four = allowed();
    four.backupJobs.push(backupJob('weekly', []), backupJob('old', [], { enabled: false }));
    expect(backupIn(await create(four))).toBeUndefined();
    expect(backupIn(await create(four, { backup: 'weekly' }))).toBe('weekly');
    expect((await create(four, { backup: 'no' })).steps.map(({ name }) => name)).not.toContain('backup-job');
    const refusal = await refusalOf('ct create', { hostname: 'hello', node: 'ovh1', backup: 'old' }, four);
    expect(refusal.why).toBe('Backup job old is disabled, so it makes no backups');
  });

  test('needs no change where a job for all takes it', async () => {
    const four = allowed();
    four.backupJobs = [backupJob('all', [], { all: true })];
    const plan = await create(four);
    expect([backupIn(plan), plan.steps.some(({ name }) => name === 'backup-job')]).toEqual(['all', false]);
  });

  test('is made all the same where the bot may not change the only job', async () => {
    expect(backupIn(await create(fourNodes()))).toBeUndefined();
  });
});

const jobs = (...list: readonly Partial<BackupJob>[]) =>
  world({ backupJobs: list.map((parts, index) => backupJob(`job${index + 1}`, [103], parts)) });
const JOINS = { backupJobs: ['job1'], backupJob: 'job1', steps: 'create, start, backup-job' };
const staysIn = (...backupJobs: readonly string[]) => ({ backupJobs, steps: 'create, start' });
const NAMED = { backup: 'job1' };
const jobsHidden = answers({ backupJobs: async () => failure('no-privilege') });
const mayNotChangeJobs = world({ permissions: fourNodes().permissions });

test.each<Row>([
  ['a disabled one beside it does not count', {}, JOINS, jobs({ node: 'ovh1' }, { enabled: false, all: true })],
  ['of two, none is chosen', {}, staysIn(), jobs({}, {})],
  ['nor is that of another pool', {}, staysIn(), jobs({ pool: 'web' })],
  ['nor that of another node', {}, staysIn(), jobs({ node: 'ovh2' })],
  ['nor one that the bot cannot change', {}, staysIn(), mayNotChangeJobs, refusing('forbidden')],
  ['a bug is not taken for that', {}, CRASHES, mayNotChangeJobs, program({ hello: crash, dryRun: crash })],
  ['no means no', { backup: 'no' }, staysIn()],
  ['a job for all guests has it already', {}, staysIn('job1'), jobs({ all: true })],
  ['so has that of its pool', NAMED, staysIn('job1'), jobs({ pool: 'chatops', vmids: [] })],
  ['a named one is joined', NAMED, JOINS, jobs({}, {})],
  ['also that of its node', NAMED, JOINS, jobs({ node: 'ovh1' })],
  ['but not a disabled one', NAMED, refused('conflict', 'disabled'), jobs({ enabled: false })],
  ['nor one for another pool', NAMED, refused('conflict', 'pool web'), jobs({ pool: 'web' })],
  ['nor one for another node', NAMED, refused('conflict', 'on ovh2'), jobs({ node: 'ovh2' })],
  ['hidden jobs are unknown', {}, { backupJobs: undefined, steps: 'create, start' }, jobsHidden],
  ['none of them can be named', NAMED, refused('no-privilege'), jobsHidden],
])('the backup job: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, jobs({}), right('Sys.Modify'), ...given),
);

test('the backup job: the only one is joined, and its failure undoes nothing', () =>
  expectDecision(
    createOnOvh1,
    {},
    {
      ...JOINS,
      through: null,
      'step backup-job': having({
        alone: true,
        own: true,
        goesWith: 'create',
        call: having({ members: { change: 'join', vmids: [100] } }),
      }),
    },
    simple,
    jobs({}),
    right('Sys.Modify'),
  ));
