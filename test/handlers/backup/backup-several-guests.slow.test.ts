import { describe, expect, test } from 'vitest';
import { backupJobsFrom } from '../../../adapters/proxmox/backup-jobs.ts';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import { DAY, toSeconds } from '../../../src/core/basics/time-units.ts';
import { BackupJobsAnswer } from '../../../src/core/pve/answers/for-commands.ts';
import { NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { paramsOf } from '../plan-parts.ts';
import { open } from './backups-world.ts';

const POLICY = `
@id("site.hidden") forbid (principal == Person::"nina", action == Action::"guest.see", resource is Guest)
when { resource.vmid == 302 };
@id("site.not-db") forbid (principal == Person::"nina", action == Action::"backup.run", resource is Guest)
when { resource.vmid == 303 };`;

/** Guest 304 is called like a node, and the job `db` like guest 303. */
async function openShop(): Promise<World> {
  const demo = demoWorld();
  const guests = [
    { vmid: 301, name: 'web1', node: 'ovh1' },
    { vmid: 302, name: 'web2', node: 'ovh1' },
    { vmid: 303, name: 'db', node: 'ovh2', kind: 'qemu' as const },
    { vmid: 304, name: 'ovh2', node: 'ovh3' },
    { vmid: 305, name: 'golden', node: 'ovh2', running: false, template: true },
  ];
  const backupJobs = [
    { id: 'web', storage: 'backups', schedule: '02:30', vmid: '301,302' },
    { id: 'db', storage: 'backups', schedule: '03:30', vmid: 'all', exclude: '301,302' },
  ];
  const world = { ...demo, guests, backupJobs, replication: [], ha: [], haRules: [] };
  return open({ simulator: { world }, config: { policy: { directory: site({ 'house.cedar': POLICY }) } } });
}

const backupsOf = (world: World, vmid: number) =>
  world.simulator.world.volumes.filter((volume) => volume.content === 'backup' && volume.vmid === vmid);

function addBackup(world: World, vmid: number, daysOld: number): string {
  const ctime = Math.floor(toSeconds(Date.now())) - daysOld * DAY;
  const time = new Date(ctime * 1000).toISOString().slice(0, 19).replace(/[-:]/g, '_').replace('T', '-');
  const volid = `backups:backup/vzdump-lxc-${vmid}-${time}.tar.zst`;
  const file = { storage: 'backups', content: 'backup', format: 'tar.zst', size: 3e9, used: 3e9 } as const;
  world.simulator.world.volumes.push({ ...file, vmid, volid, ctime });
  return volid;
}

const letTokenPrune = ({ simulator }: World) =>
  simulator.world.state.roles.get('BasculeStorage')!.privs.push('Datastore.Allocate');

test('all, a node or a job selects its guests, and a guest of that name comes first', async () => {
  const world = await openShop();
  const lines = {
    ovh1: { vmid: '301,302' },
    ovh2: { vmid: 'ovh2' },
    'node:ovh2': { vmid: '303' },
    web: { vmid: '301,302', job: 'web' },
    db: { vmid: 'db' },
    'job:db': { vmid: '303,304', job: 'db' },
    'job:db node:ovh3': { vmid: '304', job: 'db' },
  };
  for (const [line, options] of Object.entries(lines)) {
    await world.oscar.says(`backup run ${line}`);
    const request = await world.becomes('waiting');
    expect({ vmid: request.options['vmid'], job: request.options['job'] }, line).toEqual(options);
    await world.oscar.cancels(request.id);
    await world.becomes('withdrawn');
  }
  for (const [line, answer] of [
    ['wbe node:ovh1', 'No guest named wbe'],
    ['storage:backups node:ovh9', 'There is no node ovh9'],
    ['job:weekly', 'There is no backup job weekly'],
    ['ovh4', 'That includes no guest that you may see'],
    ['303 job:web', 'It is not in job web'],
    ['all storage:nosuch', 'has no storage nosuch'],
  ] as const) {
    await world.oscar.says(`backup run ${line}`);
    await world.oscar.reads(answer);
  }
  expect(world.writes()).toEqual([]);
});

test('all backs up exactly the planned guests, and prunes nothing', async () => {
  const world = await openShop();
  letTokenPrune(world);
  for (const daysOld of [1, 2, 3]) addBackup(world, 301, daysOld);
  await world.oscar.says('backup run all');
  await world.oscar.reads('ack up 4 guests', 'Templates are left out: 305.', 'Older backups are kept.');
  world.guest(305)!.template = false;
  await world.oscar.runsIt();
  await world.becomes('done');
  expect([301, 302, 303, 304, 305].map((vmid) => backupsOf(world, vmid).length)).toEqual([4, 1, 1, 1, 0]);
});

test('a hidden guest is neither named nor backed up, and a policy for one guest holds', async () => {
  const world = await openShop();
  await world.nina.says('backup run all');
  await world.nina.reads(NOT_ALLOWED, '303');
  await world.nina.says('backup run job:web');
  await world.nina.runsIt('301 web1');
  await world.becomes('done');
  expect(world.nina.sees().join()).not.toContain('web2');
  expect([301, 302, 303].map((vmid) => backupsOf(world, vmid).length)).toEqual([1, 0, 0]);
});

describe('a job that keeps the last three', () => {
  test('prunes nothing where the token may not pass that rule, and says so', async () => {
    const world = await openShop();
    for (const daysOld of [1, 2, 3]) addBackup(world, 301, daysOld);
    world.simulator.world.state.backupJobs.get('web')!.notesTemplate = '{{guestname}} on {{node}}';
    await world.oscar.says('backup run web');
    await world.oscar.reads('with job web', 'Not pruned', 'Datastore.Allocate');
    await world.oscar.runsIt();
    const { id } = await world.becomes('done');
    expect(backupsOf(world, 301)).toHaveLength(4);
    expect(backupsOf(world, 302)[0]?.notes).toContain(`web2 on ovh1 bascule:${id}`);
  });

  test('names what it prunes, needs an admin and an approval for that, and deletes only that', async () => {
    const world = await openShop();
    letTokenPrune(world);
    const [newest, middle] = [1, 2, 3].map((daysOld) => addBackup(world, 301, daysOld));
    await world.oscar.says('backup run web');
    await world.oscar.reads(NOT_ALLOWED, '301');
    await world.alice.says('backup run web');
    await world.alice.reads('will delete 1 backup of', 'With this run');
    await world.oscar.clicks('Approve');
    await world.alice.confirms('2 guests');
    await world.becomes('done');
    expect(backupsOf(world, 301).map(({ volid }) => volid)).toEqual([newest, middle, expect.any(String)]);
  });

  test('does not prune a backup that has become due since the plan', async () => {
    const world = await openShop();
    letTokenPrune(world);
    await world.oscar.says('backup run web');
    await world.becomes('waiting');
    world.tasks.hold();
    await world.oscar.runsIt();
    await world.slack.waitFor(() => world.writes().length === 1, 'the first backup');
    const old = [1, 2, 3].map((daysOld) => addBackup(world, 302, daysOld));
    world.tasks.release();
    await world.becomes('failed');
    expect(backupsOf(world, 302).map(({ volid }) => volid)).toEqual(old);
  });
});

test('a storage whose retention has filled takes the backups of a node from an operator, and loses none', async () => {
  const world = await openShop();
  world.simulator.world.state.storages.get('backups')!.keep = 'keep-last=3';
  const old = [1, 2, 3].map((daysOld) => addBackup(world, 301, daysOld));
  await world.oscar.says('backup run ovh1');
  await world.oscar.runsIt();
  await world.becomes('done');
  expect(backupsOf(world, 301).map(({ volid }) => volid)).toEqual([...old, expect.any(String)]);
  expect(backupsOf(world, 301).filter((backup) => backup.protected)).toEqual([]);
});

describe('the settings of a job', () => {
  const worldWith = (settings: object) => {
    const row = { id: 'nightly', type: 'vzdump', schedule: '02:30', vmid: '103', storage: 'backups', ...settings };
    return { ...fourNodes(), backupJobs: [...backupJobsFrom(BackupJobsAnswer.parse([row]))] };
  };
  const wanted = { vmid: '103', job: 'nightly' };

  test('are passed on, without its schedule and its guests', async () => {
    const passed = { mode: 'suspend', compress: 'lzo', protected: '1', 'pbs-change-detection-mode': 'metadata' };
    const fleecing = { enabled: 1, storage: 'local-zfs' };
    const plan = await planOf('backup run', wanted, worldWith({ ...passed, fleecing, all: 1, 'repeat-missed': 1 }));
    expect(paramsOf(plan)).toEqual({
      ...passed,
      fleecing: 'enabled=1,storage=local-zfs',
      vmid: 103,
      storage: 'backups',
      remove: 1,
      'notes-template': '{{guestname}} bascule:{run}',
    });
    expect(plan.risks.map(({ code }) => code)).toContain('suspends');
  });

  test.each([
    ['with remove: 0', { remove: 0 }, {}],
    ['on another storage', {}, { storage: 'local' }],
  ])('prune nothing %s', async (_, settings, options) => {
    expect(paramsOf(await planOf('backup run', { ...wanted, ...options }, worldWith(settings)))['remove']).toBe(0);
  });

  test.each([
    ['script', '/usr/local/bin/hook'],
    ['bwlimit', 50_000],
    ['performance', { 'max-workers': 4 }],
    ['exclude-path', ['/var/cache']],
  ])('are refused if the bot cannot pass %s', async (key, value) => {
    const { why } = await refusalOf('backup run', wanted, worldWith({ [key]: value }));
    expect(why).toContain(`Job nightly sets ${key}`);
  });
});
