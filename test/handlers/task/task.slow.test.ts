import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { handleOfTask } from '../../../src/core/pve/task-handle.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import { type Name, openWorld, type World } from '../../support/fakes/bot-world.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';

const POLICY = `@id("site.oscar-sees-his-own")
forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest) unless { resource.vmid == 110 };`;

const BACKUP_LOG = [
  'INFO: starting new backup job: vzdump 104 110 --storage backups --mode snapshot',
  'INFO: Starting Backup of VM 104 (lxc)',
  'INFO: CT Name: mongodb',
  'INFO: hook: DB_PASSWORD=hunter2secret',
  'ERROR: Backup of VM 104 failed - CT is locked (snapshot)',
  'INFO: Starting Backup of VM 110 (lxc)',
  'INFO: CT Name: metabase',
  'INFO: zstd: error 70 : Write error : cannot write block : No space left on device',
  "ERROR: Backup of VM 110 failed - command 'set -o pipefail && tar cpf - | zstd' failed: exit code 70",
  'INFO: Backup job finished with errors',
];

describe.each(PVE_VERSIONS)('the tasks of Proxmox VE %s', (pve) => {
  let world: World;
  let backup: string;
  let ofHiddenGuest: string;
  const directory = mkdtempSync(join(tmpdir(), 'bascule-policy-'));

  async function pastTask(type: string, id: string, log: readonly string[], exitstatus: string): Promise<string> {
    const { tasks } = world.simulator;
    const upid = await new Promise<string>((resolve) => {
      const started = tasks.start(
        { node: 'ovh1', type, id },
        async () => {},
        () => resolve(started),
      );
    });
    Object.assign(tasks.find(upid)!, { log: [...log, `TASK ERROR: ${exitstatus}`], exitstatus });
    return upid;
  }

  async function answer(who: Name, line: string, ...parts: string[]): Promise<string> {
    await world[who].says(line);
    const text = await world[who].reads(...parts);
    return text;
  }

  beforeAll(async () => {
    writeFileSync(join(directory, 'site.cedar'), POLICY);
    world = await openWorld({ pve, config: { policy: { directory } } });
    backup = await pastTask('vzdump', '', BACKUP_LOG, 'job errors');
    const flood = Array.from({ length: 25_000 }, (_, index) => `line ${index}`);
    const cause = 'run_buffer: 571 Script exited: Permission denied';
    ofHiddenGuest = await pastTask('vzstart', '104', [cause, ...flood], "startup for container '104' failed");
  });
  afterAll(async () => {
    await world.close();
    rmSync(directory, { recursive: true });
  });

  test('a button leads from the list to the cause for each guest, without secrets', async () => {
    const list = await answer('alice', 'task list failed:yes type:backups since:1h', '1 task FAILED', 'root@pam');
    await world.alice.clicks(/Why\? Backup ovh1, \w+ [\d:]+/.exec(list)![0], '1 task FAILED');
    const card = await world.alice.reads('Backup FAILED: several guests on ovh1', 'DB_PASSWORD=***');
    expect(card).toMatch(/104 mongodb: CT is locked[\s\S]*110 metabase: zstd: .*No space left[\s\S]*job errors/);
    expect(card).not.toContain('hunter2');
  });

  test('the short id finds a task, whose cause stands far above the end of a huge log', async () => {
    const list = await answer('alice', 'task list mongodb failed:yes', 'Start: 104 mongodb');
    const id = handleOfTask({ upid: ofHiddenGuest, start: readUpid(ofHiddenGuest)!.start });
    expect(list).toContain(id);
    expect(list).toContain('Permission denied');
    await answer('alice', `task show ${id}`, 'Start FAILED', 'Permission denied', 'were not read', 'line 24999');
  });

  test('a viewer who pastes a UPID gets the cause, but not the log', async () => {
    const card = await answer('vera', backup.slice(0, -1), 'No space left', 'only to those who may read files');
    expect(card).not.toContain('DB_PASSWORD');
  });

  test('somebody who sees one guest learns nothing of the others', async () => {
    const card = await answer('oscar', `task show ${backup}`, 'Backup FAILED', '110 metabase: zstd: ', 'No space left');
    const list = await answer('oscar', 'task list failed:yes type:backup', 'FAILED: 110 metabase: zstd: ');
    expect(list).not.toMatch(/mongodb|VM 104|locked/);
    expect(card).not.toMatch(/mongodb|VM 104|locked/);
    await answer('oscar', `task show id:${ofHiddenGuest}`, 'The task was not shown', 'No task with that id was found');
    await answer('oscar', 'task list 104', 'No task found');
  });

  test('the tasks of a guest include its deleted backups and a disk that it got, unless from a hidden guest', async () => {
    await pastTask('imgdel', '110@backups', [], 'OK');
    const handover = await pastTask('move_volume', '104-mp0>110-mp1', [], 'OK');
    await answer('alice', 'task list 110', 'Delete volume: 110 metabase', 'Move disk: 104 mongodb to 110 metabase');
    expect(await answer('oscar', 'task list 110', '1 task since', 'Delete volume: 110')).not.toContain('Move disk');
    expect(await answer('nina', `task show ${handover}`, 'Move disk OK')).toContain('104 mongodb to 110 metabase');
  });

  test('a task of the bot names the person who asked', async () => {
    await world.alice.says('ct start 115');
    await world.alice.runsIt('matomo');
    await world.becomes('done', 'ct start');
    await answer('alice', 'task list 115', 'Start: 115 matomo', 'alice, via the bot');
  });

  test('the button Older shows what the first page left out', async () => {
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
    await world.simulator.unplug('ovh4');
    await answer('alice', 'task list', 'list INCOMPLETE', 'Tasks of ovh4 may be missing');
  });
});
