import { describe, expect, test } from 'vitest';
import { fail } from '../../../src/core/failure.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { createTask, killed } from '../../support/commands/killed-create.ts';
import { endOfRun } from '../guest/end-of-run.ts';
import { openWithScript } from './create/script-world.ts';
import { locked, plan, refusal } from './locked-container.ts';

describe('ct unlock', () => {
  test('a lock counts as the bot’s own only where its create ended badly', async () => {
    for (const around of [killed(111), killed(110, { cluster: 'other' })])
      expect((await plan(locked('create'), around)).intent).not.toHaveProperty('run');
    expect(await refusal(locked('create'), killed(110, { state: 'running' }))).toMatchObject({
      why: 'Run r-7 still works on it',
    });
    // It holds the container until somebody has looked, so the unlock would only wait for it.
    expect(await refusal(locked('create'), killed(110, { state: 'in-doubt' }))).toMatchObject({
      why: 'The result of run r-7 is unknown, and it holds the container until that run is closed',
      next: expect.stringContaining('run cancel id:r-7'),
    });
  });

  test.each(['vzcreate', 'vzrestore', 'vzmtunnel'])(
    'a later %s of that number may have made the lock',
    async (type) => {
      const world = { ...locked('create'), tasks: [createTask(110, type), createTask(110)] };
      expect((await plan(world)).intent).not.toHaveProperty('run');
    },
  );

  test('tasks that cannot all be seen prove nothing', async () => {
    expect((await plan({ ...locked('create'), tasks: [] })).intent).not.toHaveProperty('run');
    expect((await refusal({ ...locked('create'), permissions: {} }, killed(110))).why).toContain('Sys.Audit');
  });

  test('without access to the node it says what to type there', async () => {
    const { why, next } = await refusal(locked('create'), { ...killed(110), nodes: fakeNodes([]) });
    expect(why).toContain('the bot has no node account on ovh1');
    expect(next).toContain('pct unlock 110');
  });

  test('what the node itself would refuse is refused before anybody approves', async () => {
    const nodes = fakeNodes(['ovh1'], {
      dryRun: async () =>
        fail('conflict', { what: 'no', why: 'a task that creates it is still running', next: 'wait' }),
    });
    expect((await refusal(locked('create'), { ...killed(110), nodes })).why).toContain('still running');
  });

  test('a create that was killed early is unlocked and then destroyed, with its volume', async () => {
    const world = await openWithScript();
    world.simulator.onTask({ type: 'vzcreate' }, { stage: 'locked', kill: true });
    await world.oscar.says('ct create hostname:fresh node:ovh1');
    await world.alice.clicks('Approve');
    expect((await endOfRun(world)).left.join('\n')).toContain('{root}ct unlock 100');
    expect(world.guest(100)).toMatchObject({ lock: 'create' });
    await world.oscar.says('ct unlock 100');
    await world.alice.clicks('Approve', 'unlock CT 100');
    expect(await endOfRun(world)).toMatchObject({ command: 'ct unlock', state: 'done' });
    await world.oscar.reads('CT 100 is unlocked', 'ct destroy 100');
    expect(world.guest(100)?.lock).toBeUndefined();
    await world.alice.says('ct destroy 100');
    await world.alice.confirms('100');
    await world.oscar.clicks('Approve', 'DESTROY CT 100');
    expect(await endOfRun(world)).toMatchObject({ command: 'ct destroy', state: 'done' });
    expect(world.guest(100)).toBeUndefined();
    expect(world.simulator.world.volumes.filter(({ vmid }) => vmid === 100)).toEqual([]);
  });
});
