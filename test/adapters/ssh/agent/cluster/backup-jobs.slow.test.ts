import { beforeEach, describe, expect, test } from 'vitest';
import { both, eachTestHasBoth, modes, real, simulator } from '../both.ts';
import { GUEST_IN_CLUSTER, marker, vmid } from '../guest-in-cluster.ts';
import { type Call, eachTestHasNode, expectRefusal, type Given, instead, type Row } from '../scenario.ts';

/** Backup jobs: the program and the simulator's stand-in of it say the same. */
describe('on a node that has a twin', () => {
  eachTestHasBoth();

  const JOB = { storage: 'backups', schedule: '02:30', enabled: true, mode: 'snapshot' };
  beforeEach(() => {
    const { backupJobs } = simulator.world.state;
    backupJobs.set('nightly', { ...JOB, id: 'nightly', vmid: '101,102', pruneBackups: { 'keep-daily': '7' } });
    backupJobs.set('all', { ...JOB, id: 'all', vmid: 'all', exclude: '102,103' });
    backupJobs.set('web', { ...JOB, id: 'web', vmid: '', pool: 'web' });
    real.write(
      'jobs',
      '{"nightly":{"vmid":"101,102","prune-backups":{"keep-daily":"7"}},"all":{"all":1,"exclude":"102,103"},"web":{"pool":"web"}}',
    );
  });
  const jobs = () => JSON.parse(real.read('jobs'));

  test('a guest joins a job for a list, once, and leaves it again', async () => {
    const asked = { job: 'nightly', vmids: [103, 102], join: true };
    expect(await modes('backup.cover', asked, 'probe', 'dry-run', 'run', 'probe', 'run')).toEqual([
      { state: 'partial', evidence: '1 of 2 guests are not as asked' },
      { would: [{ command: ['pvesh', 'set', '/cluster/backup/nightly', '--vmid', '101,102,103'], stdin: 0 }] },
      { job: 'nightly', changed: true },
      { state: 'already', evidence: 'it is so; who changed it is not recorded' },
      { job: 'nightly', changed: false },
    ]);
    expect(await both('backup.cover', { ...asked, vmids: [103], join: false })).toMatchObject({ changed: true });
    expect(jobs().nightly.vmid).toBe('101,102');
  });

  test('a job for all guests stays one: who joins it is no longer left out', async () => {
    await both('backup.cover', { job: 'all', vmids: [103], join: true });
    expect(jobs().all).toEqual({ all: 1, exclude: '102' });
    await both('backup.cover', { job: 'all', vmids: [102], join: true });
    expect(jobs().all).toEqual({ all: 1 });
    await both('backup.cover', { job: 'all', vmids: [102], join: false });
    expect(jobs().all).toEqual({ all: 1, exclude: '102' });
  });

  test('refuses guests that the node does not allow, jobs for a pool, and jobs that are not there', async () => {
    const ask = (job: string, vmid: number) => both('backup.cover', { job, vmids: [vmid], join: true });
    expect(await ask('nightly', 104)).toMatchObject({ kind: 'forbidden' });
    expect(await ask('web', 103)).toMatchObject({ kind: 'conflict', why: 'it takes the guests of pool web' });
    expect(await ask('gone', 103)).toMatchObject({ kind: 'unavailable', why: expect.stringContaining('No such job') });
    expect(await both('backup.cover', { job: '../users', vmids: [103], join: true })).toMatchObject({
      kind: 'bad-input',
    });
    expect(await both('backup.cover', { job: 'nightly', vmids: [], join: true })).toMatchObject({ kind: 'bad-input' });
  });

  test('what is kept changes only from what people saw', async () => {
    const asked = { job: 'nightly', keep: 'keep-daily=3,keep-weekly=2' };
    expect(await both('backup.retention', { ...asked, was: 'keep-daily=9' })).toMatchObject({ kind: 'changed' });
    expect(await modes('backup.retention', { ...asked, was: 'keep-daily=7' }, 'probe', 'run', 'probe', 'run')).toEqual([
      { state: 'absent', evidence: 'it keeps keep-daily=7' },
      { job: 'nightly', changed: true, keep: 'keep-daily=3,keep-weekly=2' },
      { state: 'already', evidence: 'it keeps keep-daily=3,keep-weekly=2' },
      { job: 'nightly', changed: false, keep: 'keep-daily=3,keep-weekly=2' },
    ]);
    expect(jobs().nightly['prune-backups']).toEqual({ 'keep-daily': '3', 'keep-weekly': '2' });
    expect(await both('backup.retention', { job: 'all', keep: 'keep-last=2' })).toMatchObject({ changed: true });
    expect(await both('backup.retention', { job: 'all', keep: 'keep-last=x' })).toMatchObject({ kind: 'bad-input' });
  });

  test('the retention of any job can be changed, whichever guests the node allows', async () => {
    simulator.world.state.backupJobs.set('other', { ...JOB, id: 'other', vmid: '104' });
    real.write('jobs', '{"other":{"vmid":"104"}}');
    expect(await both('backup.retention', { job: 'other', keep: 'keep-last=1' })).toMatchObject({ changed: true });
  });

  const NEW_JOB = { job: 'web2', schedule: 'sat 03:00', storage: 'backups', keep: 'keep-last=2', vmids: [103, 101] };

  test('a job is created once, and only its own marker removes it', async () => {
    const asked = { ...NEW_JOB, marker: 'bascule:r-1' };
    expect(await modes('backup.add', asked, 'probe', 'dry-run', 'run', 'probe', 'run')).toMatchObject([
      { state: 'absent' },
      { would: [{ command: expect.arrayContaining(['create', '--schedule', 'sat 03:00']) }] },
      { changed: true },
      { state: 'done' },
      { changed: false },
    ]);
    expect(jobs().web2).toMatchObject({ vmid: '101,103', schedule: 'sat 03:00', comment: 'bascule:r-1' });
    expect(await both('backup.add', { ...asked, marker: 'bascule:r-2' })).toMatchObject({ kind: 'conflict' });
    expect(await both('backup.remove', { job: 'nightly', marker: 'bascule:r-1' })).toMatchObject({ kind: 'forbidden' });
    expect(await modes('backup.remove', { job: 'web2', marker: 'bascule:r-1' }, 'run', 'probe', 'run')).toMatchObject([
      { changed: true },
      { state: 'done' },
      { changed: false },
    ]);
    expect(Object.keys(jobs())).toEqual(['all', 'nightly', 'web']);
  });

  test('a new job gets no guest that the node does not allow, no hook script and no dump folder', async () => {
    const ask = (more: object) => both('backup.add', { ...NEW_JOB, marker: 'bascule:r-1', ...more });
    expect(await ask({ vmids: [103, 104] })).toMatchObject({ kind: 'forbidden' });
    for (const more of [
      { script: '/x' },
      { dumpdir: '/x' },
      { schedule: '--script' },
      { schedule: '2:00\n\tscript /x' },
    ])
      expect(await ask(more)).toMatchObject({ kind: 'bad-input' });
  });

  test('a schedule changes only from what people saw, and only where the node allows every guest of the job', async () => {
    real.write('jobs', JSON.stringify({ ...jobs(), nightly: { vmid: '101,102', schedule: '02:30' } }));
    const asked = { job: 'nightly', schedule: '04:00', was: '02:30' };
    expect(await both('backup.schedule', { ...asked, was: '01:00' })).toMatchObject({ kind: 'changed' });
    expect(await modes('backup.schedule', asked, 'probe', 'run', 'probe', 'run')).toMatchObject([
      { state: 'absent' },
      { changed: true },
      { state: 'already' },
      { changed: false },
    ]);
    expect(jobs().nightly.schedule).toBe('04:00');
    for (const job of ['all', 'web'])
      expect(await both('backup.schedule', { ...asked, job })).toMatchObject({ kind: 'forbidden' });
    expect(await both('backup.schedule', { ...asked, job: 'gone' })).toMatchObject({ kind: 'not-found' });
  });

  test('the backups of a storage are listed without those of guests that the node does not allow', async () => {
    const ask = (storage: string) => both('system.facts', { ask: { backups: { storage } } });
    const backupOf = (vmid: number) => ({
      volid: `local-zfs:backup/ct/${vmid}/x`,
      vmid,
      ctime: 1_795_000_000,
      size: 9,
    });
    const add = (vmid: number) =>
      simulator.world.volumes.push({
        ...backupOf(vmid),
        storage: 'local-zfs',
        content: 'backup',
        format: 'x',
        used: 9,
      });
    add(103);
    real.write('content-local-zfs', JSON.stringify([{ ...backupOf(103), notes: 'private' }]));
    const backups = [{ ...backupOf(103), protected: false }];
    expect((await ask('local-zfs')).answers.backups).toEqual({ state: 'ok', facts: { backups, complete: true } });

    add(104);
    real.write('content-local-zfs', JSON.stringify([backupOf(103), backupOf(104)]));
    expect((await ask('local-zfs')).answers.backups.facts).toEqual({ backups, complete: false });
    expect((await ask('gone')).answers.backups.state).toBe('failed');
    expect(await ask('../../access')).toMatchObject({ kind: 'bad-input' });
  });
});

describe('guards', () => {
  eachTestHasNode(GUEST_IN_CLUSTER);
  const SCHEDULE: Call = ['backup.schedule', { job: 'nightly', was: '02:00', schedule: '03:00' }];
  const ADD: Call = [
    'backup.add',
    { job: 'web', schedule: '03:00', storage: 'pbs', keep: 'keep-last=1', vmids: [vmid], marker },
  ];
  const DUMPDIR: Given = { jobs: JSON.stringify({ nightly: { vmid: '103', schedule: '02:00', dumpdir: '/root' } }) };

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a backup job that writes to a folder of the node is not rescheduled', DUMPDIR, SCHEDULE, 'forbidden: it writes to a folder of the node'],
    ['a schedule that Proxmox refuses is not reported as set', { 'no-quorum': '' }, SCHEDULE, 'refused: no quorum'],
    ['a backup job that Proxmox refuses is not reported as made', { 'no-quorum': '' }, ADD, 'refused: no quorum'],
    ['a list of jobs that cannot be read is not taken for an empty one', instead('pvesh', 'get', 'echo {}'), ADD, 'unavailable: pvesh printed no list'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('a job that cannot be read is not taken for one without guests', () =>
    expectRefusal(
      ['backup.cover', { job: 'nightly', vmids: [104], join: true }],
      'unavailable: pvesh printed no job',
      instead('pvesh', 'get', 'echo []'),
    ));
});
