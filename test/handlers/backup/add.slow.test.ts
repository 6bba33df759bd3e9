import { expect, test } from 'vitest';
import { HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;
const jobs = () => world.simulator.world.state.backupJobs;

async function openWithoutJobs(options: WorldOptions): Promise<void> {
  world = await openTestWorld(options);
  jobs().clear();
}

async function runs(command: string, card: string): Promise<void> {
  await world.alice.clicks('Approve', card);
  await world.becomes('done', command);
}

async function addsWhileNodeHangs(): Promise<void> {
  await openWithoutJobs({ ssh: true });
  world.simulator.onSsh({ verb: 'backup.add', mode: 'run' }, { kind: 'hang', execute: true });
  await world.oscar.says('backup add nightly vmid:110');
  await world.alice.clicks('Approve', 'backup job nightly for');
  await expect.poll(() => jobs().size, { timeout: 10_000 }).toBe(1);
}

const WAYS = [
  ['through a node', { ssh: true }],
  ['by a token that may, on 8.4', { token: 'root@pam!root', pve: '8.4' }],
] as const;

test.each(WAYS)(
  'backup add creates the first job, and backup schedule changes when it runs, %s',
  async (_way, options) => {
    await openWithoutJobs(options);
    await world.oscar.says('backup cover');
    await world.oscar.reads('There is no backup job', '/pve backup add');
    await world.oscar.says('backup jobs');
    await world.oscar.clicks('Create a backup job', 'no backup job: cluster');
    await world.oscar.reads('backup job backup for 10 guests', 'Thu 14 Jan 00:30, Fri 15 Jan 00:30', 'Europe/Paris');
    await runs('backup add', 'backup job backup for');
    expect(jobs().get('backup')).toMatchObject({ schedule: '00:30', storage: 'backups', mode: 'snapshot' });
    await world.oscar.says('backup jobs');
    await world.oscar.reads('every guest is in one');

    await world.oscar.says('backup schedule backup weekdays at 11pm');
    await world.oscar.reads('Wed 13 Jan 23:00, Thu 14 Jan 23:00', 'can pass without a backup');
    await runs('backup schedule', 'Its guests and retention do not change');
    expect(jobs().get('backup')?.schedule).toBe('mon..fri 23:00');
    await world.oscar.reads('To undo it: /pve backup schedule job:backup schedule:00:30');
    await world.oscar.says('backup schedule job:backup schedule:00:30');
    await world.oscar.seesRequest('Thu 14 Jan 00:30, Fri 15 Jan 00:30', 'Its guests and retention do not change');
  },
);

test.each(WAYS)('the job is created once although the answer is lost, %s', async (_way, options) => {
  await openWithoutJobs(options);
  world.simulator.onRequest({ method: 'POST', path: '/cluster/backup' }, { kind: 'lose-answer' });
  if ('ssh' in options) world.simulator.onSsh({ verb: 'backup.add', mode: 'run' }, { kind: 'lose-answer' });
  await world.oscar.says('backup add nightly vmid:110');
  await runs('backup add', 'backup job nightly for');
  expect([...jobs().values()]).toMatchObject([{ id: 'nightly', vmid: '110' }]);
});

test('a bot that ends while the node works finds its job when it is back', async () => {
  await addsWhileNodeHangs();
  await world.restart();
  await world.becomes('done', 'backup add');
  expect(jobs().size).toBe(1);
});

test('a node that does not allow the verb refuses before anybody approves, with the line to type', async () => {
  await openWithoutJobs({ ssh: true });
  for (const node of ['ovh1', 'ovh2', 'ovh3', 'ovh4']) {
    const config = world.simulator.nodeProgram(node).config!;
    config.verbs = config.verbs.filter((verb) => verb !== 'backup.add');
  }
  await world.oscar.says('backup add vmid:110');
  await world.oscar.reads('No backup job was created', 'pvesh create /cluster/backup --id backup');
  expect(jobs().size).toBe(0);
});

test('monitoring offers the cure for a cluster without any job', async () => {
  await openWithoutJobs({ ssh: true });
  for (let round = 0; round < 2; round += 1) {
    await world.polls();
    world.clock.passes(toMs(HOUR));
  }
  await world.oscar.reads('10 guests have no backup job', '[Create a backup job]');
});

test('when the last job is removed, the button of the alert creates one', async () => {
  world = await openTestWorld({ ssh: true });
  for (let round = 0; round < 4; round += 1) {
    if (round === 2) jobs().clear();
    await world.polls();
    world.clock.passes(toMs(HOUR));
  }
  await world.oscar.clicks('Create a backup job', '10 guests have no backup job');
  await runs('backup add', 'backup job backup for 10 guests');
  expect(jobs().get('backup')).toMatchObject({ schedule: '00:30', storage: 'backups' });
});

test('a run that is stopped while the node works removes its job again', async () => {
  await addsWhileNodeHangs();
  await world.oscar.says(`run cancel ${(await world.request('backup add')).id}`);
  await world.oscar.reads('Stopping');
  await world.restart();
  await world.oscar.reads('Stopped, undone', 'Removing backup job nightly again');
  expect(jobs().size).toBe(0);
});

test.each(WAYS)('a job from chat is removed although the answer is lost, and no other, %s', async (_way, options) => {
  world = await openTestWorld(options);
  const nightly = jobs().get('backup-nightly')!;
  jobs().set('extra', { ...nightly, id: 'extra', vmid: '102,110', comment: 'for the move bascule:r-1' });
  await world.oscar.says('backup remove backup-nightly');
  await world.oscar.reads('Backup job backup-nightly was not removed', 'Datacenter → Backup');

  world.simulator.onRequest({ method: 'DELETE', path: '/cluster/backup/extra' }, { kind: 'lose-answer' });
  if ('ssh' in options) world.simulator.onSsh({ verb: 'backup.remove', mode: 'run' }, { kind: 'lose-answer' });
  await world.oscar.says('backup remove extra');
  const asked = await world.oscar.reads('remove backup job extra', 'No backup job is left for 110 metabase.');
  expect(asked).toMatch(/Still in job backup-nightly\W+102 /);
  await runs('backup remove', 'remove backup job extra');
  await world.oscar.reads('Backup job extra removed', 'No backup job is left for 110 metabase.');
  expect([...jobs().keys()]).toEqual(['backup-nightly']);
});

test('of two removals that are approved at once, the second asks again before it takes the last job of a guest', async () => {
  world = await openTestWorld({ ssh: true });
  const ids = ['first', 'second'];
  for (const id of ids) jobs().set(id, { ...jobs().get('backup-nightly')!, id, vmid: '110', comment: 'bascule:r-1' });
  for (const id of ids) {
    await world.oscar.says(`backup remove ${id}`);
    await world.nina.reads(`remove backup job ${id}`, 'Still in job');
  }
  await Promise.all(ids.map((id) => world.nina.clicks('Approve', `remove backup job ${id}`)));
  await world.nina.seesRequest('No backup job is left for 110');
  expect(ids.filter((id) => jobs().has(id))).toHaveLength(1);
});

test('a second job with another retention is refused, and each way that the refusal names works', async () => {
  await openWithoutJobs({ ssh: true });
  await world.oscar.says('backup add nightly vmid:110 keep:"last 3"');
  await runs('backup add', 'backup job nightly for');
  const weekly = 'schedule:"sat 05:00" vmid:110';
  await world.alice.says(`backup add weekly ${weekly} keep:"4 weekly"`);
  await world.alice.reads('No backup job was created', 'job nightly keeps the last 3');

  await world.alice.clicks('Change retention of nightly');
  await world.alice.seesRequest('in job nightly');
  await world.alice.confirms('off');
  await world.oscar.clicks('Approve', 'in job nightly');
  await world.alice.reads('nightly now keeps the last 3, 4 weekly');

  await world.oscar.says(`backup add weekly ${weekly}`);
  await world.alice.clicks('Approve', 'backup job weekly for');
  await world.alice.reads('job weekly created', 'keeps the last 3, 4 weekly');

  await world.oscar.says(`backup add apart ${weekly} storage:local keep:"2 monthly"`);
  await world.alice.clicks('Approve', 'backup job apart for');
  await world.alice.reads('job apart created', 'keeps 2 monthly');
  expect([...jobs().keys()]).toEqual(['nightly', 'weekly', 'apart']);
});
