import { expect, test } from 'vitest';
import { openLongRuns } from '../long-runs.ts';
import { openRuns } from '../requests-by-id.ts';

test('a move that a backup gets ahead of is sent again', async () => {
  const { world, works } = await openLongRuns();
  world.simulator.onTask({ type: 'vzmigrate', id: '104' }, { fail: 'CT is locked (backup)' });
  await works('ct migrate 104 ovh1');
  expect(world.writes()).toHaveLength(2);
});

test('a move does not wait for the lock of a killed backup, which would hold up the unlock', async () => {
  const { world, begins, ends } = await openLongRuns();
  const write = world.store.writeStep;
  world.store.writeStep = async (row, audit) => {
    await write.call(world.store, row, audit);
    world.guest(104)!.lock = 'backup';
  };
  const id = await begins('ct migrate 104 ovh1');
  expect(await ends(id)).toMatchObject({ state: 'failed', note: expect.stringContaining('CT is locked (backup)') });
  expect(world.writes()).toHaveLength(1);
});

test('a refusal is not overruled by the task of the run before', async () => {
  const { world, begins, ends } = await openRuns();
  await ends(await begins('backup run 120 storage:backups'));
  world.simulator.onRequest({ method: 'POST' }, { kind: 'answer', status: 500, reason: 'got timeout' });
  expect((await ends(await begins('backup run 120 storage:backups'))).state).toBe('failed');
});

test('a refusal that says that the guest runs already is no failure', async () => {
  const { world, beforeCallOf, begins, ends } = await openRuns();
  beforeCallOf('start', () => Object.assign(world.guest(115)!, { running: true }));
  expect((await ends(await begins('ct start 115'))).state).toBe('done');
});

test('the card shows the warnings of a task in its words, also when its answer was lost', async () => {
  const { world, begins, ends } = await openRuns();
  world.simulator.onTask({ type: 'vzstart' }, { warnings: ['Systemd 257 detected. You may need to enable nesting.'] });
  expect((await ends(await begins('ct start 115'))).card).toMatch(/with WARNINGS\n+Warning: Systemd 257 detected/);
  world.simulator.onRequest({ method: 'POST' }, { kind: 'lose-answer' });
  world.simulator.onTask({ type: 'vzdump' }, { warnings: ['unable to add notes'] });
  expect((await ends(await begins('backup run 120 storage:backups'))).card).toContain('Warning: unable to add notes');
});

test('a failure that Proxmox only prints, in a task that ends with OK, is a warning on the result', async () => {
  const { world, begins, ends } = await openRuns();
  const guest = (vmid: number) => world.simulator.world.state.guests.get(vmid)!;
  const cardOf = async (line: string) => (await ends(await begins(line))).card;
  guest(115).needsFsck = true;
  expect(await cardOf('ct resize 115 disk:+1G')).toMatch(/with WARNINGS\n+Warning.*its file system has not.*e2fsck/);
  guest(200).thawFails = true;
  expect(await cardOf('snapshot create 200 before')).toMatch(/with WARNINGS\n+Warning.*may still be frozen/);
  guest(120).startFails = 'run_buffer: 571 Script exited with status 2';
  expect(await cardOf('backup run 120 storage:backups mode:stop')).toMatch(/with WARNINGS\n+Warning.*did not start/);
  expect([guest(200).isFrozen, guest(120).running]).toEqual([true, false]);
});
