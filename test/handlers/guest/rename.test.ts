import { describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

describe('ct rename', () => {
  test('changes the name of a container that goes on running', async () => {
    const world = await openTestWorld();
    await world.oscar.says('ct rename 120 stage-2');
    await world.oscar.runsIt('stage-2');
    await world.becomes('done', 'ct rename');
    expect(await world.oscar.reads('Renamed: 120 is now stage-2')).toContain('next start');
    expect(world.guest(120)).toMatchObject({ config: { hostname: 'stage-2' } });
    expect(world.writes()).toEqual(['PUT /nodes/ovh4/lxc/120/config']);
  });

  test('is understood as it is typed on a node', async () => {
    const world = await openTestWorld();
    await world.oscar.says('pct set 120 --hostname stage-2');
    expect(await world.oscar.reads('stage-2')).toContain('staging');
  });

  test('can be undone: the plan knows the old name', async () => {
    const plan = await planOf('ct rename', { vmid: '110', hostname: 'Graphs' }, fourNodes());
    expect(plan.steps[0]?.undo).toMatchObject([{ call: { params: { hostname: 'metabase' } } }]);
    const { text, file } = goldenPlan('ct rename', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('refuses a name that is taken, reserved, its own, or none', async () => {
    const refusal = (hostname: string, reserved: readonly string[] = []) =>
      refusalOf('ct rename', { vmid: '110', hostname }, fourNodes(), { reserved });
    expect((await refusal('robotoff')).why).toContain('taken by CT 103');
    expect((await refusal('graphs', ['hostname/off/graphs'])).why).toContain('reserved by another request');
    expect((await refusal('metabase')).why).toBe('The guest is already called metabase');
    await expect(refusal('not_a_name')).rejects.toThrow(/letters, digits and hyphens/);
  });
});
