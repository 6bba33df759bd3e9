import { describe, expect, test } from 'vitest';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import { openWithPastTasks } from './past-tasks.ts';

describe.each(PVE_VERSIONS)('the tasks of Proxmox VE %s', (pve) => {
  test('a button of task list privately shows why a task failed and the end of its log, without secrets', async () => {
    const { world, answer } = await openWithPastTasks(pve);
    const list = await answer('alice', 'task list failed:yes type:backups since:1h', '1 task FAILED', 'root@pam');
    await world.alice.clicks(/Why\? Backup ovh1, \w+ [\d:]+/.exec(list)![0], '1 task FAILED');
    const card = await world.alice.reads('Backup FAILED: several guests on ovh1', 'DB_PASSWORD=***');
    expect(card).toMatch(/104 mongodb: CT is locked[\s\S]*110 metabase: zstd: .*No space left[\s\S]*job errors/);
    expect(card).not.toContain('hunter2');
    expect(world.nina.sees().join()).not.toContain('DB_PASSWORD');
  });

  test('the tasks of a guest include its deleted backups and a disk that it got, unless from a hidden guest', async () => {
    const { pastTask, answer } = await openWithPastTasks(pve);
    await pastTask('imgdel', '110@backups', [], 'OK');
    const handover = await pastTask('move_volume', '104-mp0>110-mp1', [], 'OK');
    await answer('alice', 'task list 110', 'Delete volume: 110 metabase', 'Move disk: 104 mongodb to 110 metabase');
    expect(await answer('oscar', 'task list 110', '1 task since', 'Delete volume: 110')).not.toContain('Move disk');
    expect(await answer('nina', `task show ${handover}`, 'Move disk OK')).toContain('104 mongodb to 110 metabase');
  });

  test('task list names the person who asked for a task of the bot', async () => {
    const { world, answer } = await openWithPastTasks(pve);
    await world.alice.says('ct start 115');
    await world.alice.runsIt('matomo');
    await world.becomes('done', 'ct start');
    await answer('alice', 'task list 115', 'Start: 115 matomo', 'alice, via the bot');
  });

  test('the button Older shows what the first page left out', async () => {
    const { world, pastTask, answer } = await openWithPastTasks(pve);
    for (let minutes = 20; minutes > 0; minutes -= 1) {
      const task = world.simulator.tasks.find(await pastTask('srvreload', `unit-${minutes}x`, [], 'OK'))!;
      const hex = (seconds: number) => `:${seconds.toString(16).toUpperCase()}:`;
      const starttime = task.starttime - minutes * 60;
      Object.assign(task, { starttime, upid: task.upid.replace(hex(task.starttime), hex(starttime)) });
    }
    expect(await answer('alice', 'task list type:reload', '20 tasks', 'unit-15x')).not.toContain('unit-16x');
    await world.alice.clicks('Older', '20 tasks');
    expect(await world.alice.reads('5 tasks', 'unit-16x', 'unit-20x')).not.toContain('unit-15x');
  });

  test('a node that is unreachable is named', async () => {
    const { world, answer } = await openWithPastTasks(pve);
    await world.simulator.unplug('ovh4');
    await answer('alice', 'task list', 'list INCOMPLETE', 'Tasks of ovh4 may be missing');
  });
});
