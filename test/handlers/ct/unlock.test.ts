import { describe, expect, test } from 'vitest';
import { fail } from '../../../src/core/failure.ts';
import { type Around, refusalOf } from '../../support/views/call-command.ts';
import { type FakeWorld, fourNodes } from '../../support/views/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/views/fake-nodes.ts';
import { killed } from '../../support/views/killed-create.ts';

describe('ct unlock', () => {
  const locked = (lock?: string) => {
    const world = fourNodes();
    world.guests[1] = { ...world.guests[1]!, ...(lock ? { lock } : {}) };
    return world;
  };
  const refusal = (world: FakeWorld, around: Around) => refusalOf('ct unlock', { vmid: '110' }, world, around);

  test('only the lock of a create is taken', async () => {
    expect((await refusal(locked(), killed(110))).why).toBe('It is not locked');
    expect((await refusal(locked('backup'), killed(110))).why).toContain('Its lock is "backup"');
  });

  test('only where a create of the bot ended badly', async () => {
    expect(await refusal(locked('create'), killed(111))).toMatchObject({ kind: 'forbidden' });
    expect(await refusal(locked('create'), killed(110, { cluster: 'other' }))).toMatchObject({ kind: 'forbidden' });
    expect(await refusal(locked('create'), killed(110, { state: 'running' }))).toMatchObject({
      why: 'Run r-7 still works on it',
    });
    // It holds the container until somebody has looked, so the unlock would only wait for it.
    expect(await refusal(locked('create'), killed(110, { state: 'in-doubt' }))).toMatchObject({
      why: 'The result of run r-7 is unknown, and it holds the container until that run is closed',
      next: expect.stringContaining('run cancel id:r-7'),
    });
  });

  test('without access to the node it says what to type there', async () => {
    const { why, next } = await refusal(locked('create'), { ...killed(110), nodes: fakeNodes([]) });
    expect(why).toContain('the bot has no SSH access to ovh1');
    expect(next).toContain('pct unlock 110');
  });

  test('what the node itself would refuse is refused before anybody approves', async () => {
    const nodes = fakeNodes(['ovh1'], {
      dryRun: async () =>
        fail('conflict', { what: 'no', why: 'a task that creates it is still running', next: 'wait' }),
    });
    expect((await refusal(locked('create'), { ...killed(110), nodes })).why).toContain('still running');
  });
});
