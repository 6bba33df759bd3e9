import { describe, expect, test } from 'vitest';
import { handleOfTask } from '../../../src/core/pve/task-handle.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import { openWithPastTasks } from './past-tasks.ts';

describe.each(PVE_VERSIONS)('the tasks of Proxmox VE %s', (pve) => {
  test('the short id finds a task, whose cause stands far above the end of a huge log', async () => {
    const { ofHiddenGuest, answer } = await openWithPastTasks(pve);
    const list = await answer('alice', 'task list mongodb failed:yes', 'Start: 104 mongodb');
    const id = handleOfTask({ upid: ofHiddenGuest, start: readUpid(ofHiddenGuest)!.start });
    expect(list).toContain(id);
    expect(list).toContain('Permission denied');
    await answer('alice', `task show ${id}`, 'Start FAILED', 'Permission denied', 'were not read', 'line 24999');
  });

  test('a viewer who pastes a UPID gets the cause, but not the log', async () => {
    const { world, backup, answer } = await openWithPastTasks(pve);
    const card = await answer('vera', backup.slice(0, -1), 'No space left', 'only to those who may read files');
    expect(card).not.toContain('DB_PASSWORD');
    expect(world.alice.sees().join()).not.toContain('No space left');
  });

  test('somebody who sees one guest learns nothing of the others', async () => {
    const { backup, ofHiddenGuest, answer } = await openWithPastTasks(pve);
    const card = await answer('oscar', `task show ${backup}`, 'Backup FAILED', '110 metabase: zstd: ', 'No space left');
    const list = await answer('oscar', 'task list failed:yes type:backup', 'FAILED: 110 metabase: zstd: ');
    expect(list).not.toMatch(/mongodb|VM 104|locked/);
    expect(card).not.toMatch(/mongodb|VM 104|locked/);
    await answer('oscar', `task show id:${ofHiddenGuest}`, 'The task was not shown', 'No task with that id was found');
    await answer('oscar', 'task list 104', 'No task found');
  });
});
