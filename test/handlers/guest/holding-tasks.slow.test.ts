import { expect, test } from 'vitest';
import { openRuns } from '../../src/runs/requests-by-id.ts';

test('if somebody else’s task holds the guest, the plan of stop names it and gives task stop', async () => {
  const { world, asks, card } = await openRuns({ watch: true });
  world.simulator.tasks.start({ node: 'ovh4', type: 'qmshutdown', id: '200' }, (run) => run.wait(60_000));
  expect(card(await asks('stop 200'))).toMatch(/root@pam.*holds the guest.*\/pve task stop id:\w+/);
  expect(world.oscar.sees().join()).not.toContain('[Stop task]');
});

test('with SSH access, the button Stop task ends the task of somebody else, and the stop then works', async () => {
  const { world, approves, asks, ends } = await openRuns({ ssh: true });
  const spec = { node: 'ovh4', type: 'qmshutdown', id: '200' };
  world.guest(200)!.heldBy = world.simulator.tasks.start(spec, (run) => run.wait(60_000));
  const stop = await asks('stop 200');
  await world.oscar.clicks('Stop task');
  const { id } = await world.becomes('waiting', 'task stop');
  await world.oscar.reads(id);
  expect((await ends(await approves(id))).state).toBe('done');
  expect((await ends(await approves(stop))).state).toBe('done');
});
