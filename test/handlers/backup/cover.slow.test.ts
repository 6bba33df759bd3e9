import { describe, expect, test } from 'vitest';
import { isApiCall, isNodeCall } from '../../../src/core/plans/plan.ts';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { backupJob, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, nodesAllowing } from '../../support/commands/fake-nodes.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

describe('backup cover', () => {
  let world: World | undefined;
  const jobs = () => world!.simulator.world.state.backupJobs;
  const job = { storage: 'backups', schedule: '02:30', enabled: true, mode: 'snapshot' };

  test('adds a guest through a node, where the token may not change backup jobs', async () => {
    world = await openTestWorld({ ssh: true });
    jobs().clear();
    jobs().set('nightly', { ...job, id: 'nightly', vmid: '103' });
    await world.oscar.says('backup cover 120 nightly');
    await world.oscar.runsIt('staging');
    await world.becomes('done', 'backup cover');
    expect(await world.oscar.reads('Backup job nightly now takes 120 staging')).toContain('daily at 02:30');
    expect(jobs().get('nightly')?.vmid).toBe('103,120');
    expect(world.writes()).toEqual([]);
  });

  test('backup cover adds all guests without a job, and a job for all guests stays one', async () => {
    world = await openTestWorld({ token: 'root@pam!root' });
    jobs().clear();
    jobs().set('all', { ...job, id: 'all', vmid: 'all', exclude: '110,120' });
    await world.oscar.says('backup cover');
    expect(await world.oscar.reads('add 2 guests to backup job all')).toContain('left 110 metabase, 120 staging out');
    await world.oscar.runsIt('backup job all');
    await world.becomes('done', 'backup cover');
    expect(jobs().get('all')).toMatchObject({ vmid: 'all' });
    expect(jobs().get('all')?.exclude).toBeFalsy();
  });

  test('where each node has its own job, each guest joins that of its node', async () => {
    world = await openTestWorld({ ssh: true });
    jobs().clear();
    jobs().set('one', { ...job, id: 'one', node: 'ovh1', vmid: '102' });
    jobs().set('two', { ...job, id: 'two', node: 'ovh2', vmid: '104' });
    await world.oscar.says('backup cover 101,103,120');
    await world.oscar.reads('add 2 guests to the backup jobs of their nodes', '120 staging. No enabled backup job');
    await world.oscar.runsIt('jobs of their nodes');
    await world.becomes('done', 'backup cover');
    const guestsOf = (id: string) => jobs().get(id)?.vmid?.split(',').sort();
    expect([guestsOf('one'), guestsOf('two')]).toEqual([
      ['101', '102'],
      ['103', '104'],
    ]);
  });

  const root = () => {
    const four = fourNodes();
    four.permissions = { '/': [...four.permissions['/']!, 'Sys.Modify', 'Pool.Allocate'] };
    return four;
  };

  test('backup cover chooses the largest job, and says which guests join it', async () => {
    const four = root();
    four.backupJobs.push(backupJob('weekly', [110], { enabled: false }), backupJob('web', [103]));
    const plan = await planOf('backup cover', {}, four);
    expect(plan.title).toBe('Add 2 guests to backup job nightly');
    expect(plan.steps[0]?.call).toMatchObject({ members: { change: 'join', vmids: [110, 200] } });
    const { text, file } = goldenPlan('backup cover', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('a guest joins the pool of a job for a pool, unless it is in another one', async () => {
    const four = root();
    four.backupJobs = [backupJob('web', [], { pool: 'web' })];
    const plan = await planOf('backup cover', { vmid: '110', job: 'web' }, four);
    const [step] = plan.steps;
    expect(step && isApiCall(step.call) && step.call.params).toEqual({ poolid: 'web', vms: '110' });
    expect(plan.risks.map(({ code }) => code)).toEqual(['joins-pool']);
    four.guests[1] = { ...four.guests[1]!, pool: 'db' };
    expect((await refusalOf('backup cover', { vmid: '110', job: 'web' }, four)).why).toContain('is in pool db');
  });

  test('asks another node when the first one refuses, and keeps to the one that was approved', async () => {
    const nodes = fakeNodes(['ovh2', 'ovh3'], { hello: nodesAllowing('backup.cover').hello });
    const plan = await planOf('backup cover', { vmid: '110' }, fourNodes(), { nodes });
    expect(plan.steps[0] && isNodeCall(plan.steps[0].call) && plan.steps[0].call.node).toBe('ovh2');
    const previous = { ...plan, intent: { ...plan.intent, through: 'ovh3' } };
    expect((await planOf('backup cover', { vmid: '110' }, fourNodes(), { nodes, previous })).intent['through']).toBe(
      'ovh3',
    );
  });

  test('refuses what would back up nobody, and says what to type without any right', async () => {
    const four = fourNodes();
    const refusal = (given: Record<string, string>) => refusalOf('backup cover', given, four);
    expect((await refusal({ vmid: '110' })).next).toBe(
      'on any node, as root: pvesh set /cluster/backup/nightly --vmid 103,110,117',
    );
    expect((await refusal({ vmid: '103' })).why).toBe('Backup job nightly takes them already');
    expect((await refusal({ vmid: '110', job: 'x' })).next).toBe('choose one of job:nightly');
    four.backupJobs = [backupJob('old', [], { enabled: false }), backupJob('one', [], { node: 'ovh3' })];
    expect((await refusal({ vmid: '110', job: 'old' })).why).toContain('disabled, so it makes no backups');
    expect((await refusal({ vmid: '110', job: 'one' })).why).toContain('only takes guests on ovh3');
    four.backupJobs = [backupJob('all', [], { all: true })];
    expect((await refusal({})).why).toBe('Every guest that you may see has a backup job');
  });
});
