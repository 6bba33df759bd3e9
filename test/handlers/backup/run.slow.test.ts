import { describe, expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { endOf } from '../../support/fakes/request-end.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import { asks, open } from './backups-world.ts';

const VZDUMP = 'POST /nodes/ovh1/vzdump';

const backUp = (world: World) => asks(world, 'backup run 102', 'back up CT 102');

const made = (world: World, vmid: number) =>
  world.simulator.world.volumes.filter((volume) => volume.content === 'backup' && volume.vmid === vmid);

describe.each(PVE_VERSIONS)('on PVE %s', (pve) => {
  test('a guest is backed up to the storage of its job, and the list knows it at once', async () => {
    const world = await open({ pve });
    const ctime = Math.floor(Date.now() / 1000 - 40 * 3600);
    const old = { vmid: 103, volid: `backups:backup/vzdump-lxc-103-${ctime}.tar.zst`, ctime, protected: true };
    const file = { storage: 'backups', content: 'backup', format: 'tar.zst', size: 3e9, used: 3e9 } as const;
    world.simulator.world.volumes.push({ ...file, ...old });
    await world.vera.says('backup list');
    const rows = ['103 nutrition', 'overdue', 'protected', 'no backup job'];
    await world.vera.reads('no backup job: cluster off', 'No backup found: ', ...rows);
    await backUp(world);
    const run = await endOf(world, 'backup run');
    expect(run.state).toBe('done');
    await world.oscar.reads('CT 102 off-query is backed up to backups');
    const [volume] = made(world, 102);
    expect(volume).toMatchObject({ storage: 'backups', notes: `off-query bascule:${run.id} by oscar` });
    expect(world.guest(102)!.lock).toBeUndefined();
    expect(world.writes()).toEqual([VZDUMP]);
    await world.vera.says('backup list 102');
    await world.vera.reads('1 backup: CT 102 off-query', 'backup-nightly');
    await world.vera.says('backup list 110');
    await world.vera.reads('no backup job', 'Next: ask an operator: /pve backup run vmid:110 storage:backups');
  });
});

describe('a lost answer', () => {
  test('to a backup is found out by its task, and no second one is made', async () => {
    const world = await open();
    world.simulator.loseAnswer({ method: 'POST', path: /vzdump$/ });
    await backUp(world);
    expect((await endOf(world, 'backup run')).state).toBe('done');
    expect([world.writes(), made(world, 102).length]).toEqual([[VZDUMP], 1]);
  });

  test('to a backup that never began is told as in doubt: asking again could make two', async () => {
    const world = await open();
    world.simulator.onRequest({ method: 'POST', path: /vzdump$/ }, { kind: 'drop' });
    await backUp(world);
    expect(await endOf(world, 'backup run')).toMatchObject({ state: 'in-doubt' });
    expect([world.writes(), made(world, 102)]).toEqual([[VZDUMP], []]);
  });
});

describe('a backup that fails says why, and leaves nothing', () => {
  const failed = async (world: World, ...words: string[]) => {
    const request = await endOf(world, 'backup run');
    expect(request.state).toBe('failed');
    await world.oscar.reads(...words);
    expect(made(world, 102)).toEqual([]);
    expect(world.guest(102)!.lock).toBeUndefined();
  };

  test('on a storage that fills up meanwhile', async () => {
    const world = await open();
    world.tasks.hold();
    await backUp(world);
    await world.slack.waitFor(() => world.writes().length === 1, 'the call');
    world.simulator.world.fill('ovh1', 'backups', 0);
    world.tasks.release();
    await failed(world, 'job errors');
    expect(world.simulator.tasks.of('ovh1')[0]?.log.join('\n')).toMatch(/No space left on device/);
  });

  test('on a storage that goes away meanwhile', async () => {
    const world = await open();
    world.tasks.hold();
    await backUp(world);
    await world.slack.waitFor(() => world.writes().length === 1, 'the call');
    world.simulator.world.state.storages.get('backups')!.offline = true;
    world.tasks.release();
    await failed(world, 'job errors');
  });

  test('and is refused beforehand when the storage is down, the guest is locked or another one runs', async () => {
    const world = await open();
    world.simulator.world.state.storages.get('backups')!.offline = true;
    await world.oscar.says('backup run 102');
    await world.oscar.reads('CT 102 off-query was not backed up', 'does not answer');
    world.simulator.world.state.storages.get('backups')!.offline = false;
    world.guest(102)!.lock = 'snapshot';
    await world.oscar.says('backup run 102');
    await world.oscar.reads('locked (snapshot)');
    world.guest(102)!.lock = undefined;
    world.tasks.hold();
    await backUp(world);
    await world.slack.waitFor(() => world.writes().length === 1, 'the call');
    await world.nina.says('backup run 101');
    await world.nina.reads('A backup of 102 runs on ovh1');
    world.tasks.release();
    expect((await endOf(world, 'backup run')).state).toBe('done');
  });

  test('when its node dies, and the guest then stays locked until somebody unlocks it', async () => {
    const world = await open();
    world.simulator.onTask({ type: 'vzdump' }, { kill: true, stage: 'writing' });
    await backUp(world);
    expect(await endOf(world, 'backup run')).toMatchObject({ state: 'failed' });
    await world.oscar.reads('pct unlock 102');
    expect([world.guest(102)!.lock, made(world, 102)]).toEqual(['backup', []]);
  });
});

test('a guest that moved away since is not backed up, and that is said', async () => {
  const world = await open();
  world.simulator.onRequest(
    { method: 'POST', path: /vzdump$/ },
    { kind: 'answer', status: 200, reason: 'OK', body: { data: 'OK' } },
  );
  await backUp(world);
  expect(await endOf(world, 'backup run')).toMatchObject({ state: 'failed' });
  await world.oscar.reads('guest 102 is not on ovh1 any more');
});

test('viewers look and make no backups', async () => {
  const world = await open();
  const before = await world.asItStands();
  await world.vera.says('backup run 102');
  await world.vera.seesRefusal();
  await world.vera.says('replication run 103');
  await world.vera.seesRefusalOf('replication run');
  expect(await world.asItStands()).toEqual(before);
});

describe('a storage that keeps no more backups of the guest', () => {
  async function withFullRetention(): Promise<World> {
    const world = await open();
    world.simulator.world.state.storages.get('backups')!.keep = 'keep-last=1';
    world.simulator.backups.add(102, { storage: 'backups' });
    return world;
  }
  const protection = (world: World) => made(world, 102).map((backup) => backup.protected === true);

  test('takes one more from an operator, which is not left protected', async () => {
    const world = await withFullRetention();
    await backUp(world);
    expect(await world.oscar.reads('is backed up to backups')).not.toContain('WARNINGS');
    expect(protection(world)).toEqual([false, false]);
  });

  test('gets it unprotected also from a bot that was restarted meanwhile', async () => {
    const world = await withFullRetention();
    const runs = () => world.guest(102)?.lock === 'backup';
    world.tasks.hold(runs);
    await backUp(world);
    await world.slack.waitFor(runs, 'the backup to begin');
    await world.restart(() => world.tasks.release());
    await world.becomes('done', 'backup run');
    expect(protection(world)).toEqual([false, false]);
  });

  test('gets it unprotected also if the task fails once the backup is written', async () => {
    const world = await withFullRetention();
    world.simulator.onTask({ type: 'vzdump' }, { fail: 'the hook script failed', stage: 'written' });
    await backUp(world);
    await world.becomes('failed', 'backup run');
    expect(protection(world)).toEqual([false, false]);
  });

  test('has the result say so if the protection cannot be lifted', async () => {
    const world = await withFullRetention();
    world.simulator.failNext({ method: 'PUT', path: /content/ }, { status: 500, reason: 'Operation not permitted' });
    await backUp(world);
    await world.oscar.reads('is backed up to backups, with WARNINGS', 'Operation not permitted', 'lift its protection');
    expect(protection(world)).toEqual([false, true]);
  });
});
