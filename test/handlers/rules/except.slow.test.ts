import { describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

describe('exceptions from house rules', () => {
  test('rules except writes a tag and the reason, which rules check accepts, and rules enforce removes both', async () => {
    const world = await openTestWorld();
    const { config } = world.simulator.world.guest(120)!;
    const before = { tags: config.tags, description: config.description };
    await world.oscar.says('rules except 120 swap reason:it loads large files for:30d');
    await world.oscar.reads('et CT 120 staging differ from house rule swap', 'it loads large files');
    await world.oscar.runsIt('house rule swap');
    await world.becomes('done', 'rules except');
    await world.oscar.reads('Exception set: 120 staging');
    expect(String(config.tags).split(';')).toContain('except-swap');
    expect(config.description).toMatch(/except-swap until \d{4}-\d\d-\d\d: it loads large files\n$/);
    config.swap = 2048;
    await world.oscar.says('rules check');
    await world.oscar.reads('Exception for 120 staging');
    await world.oscar.says('rules enforce 120 swap');
    await world.oscar.runsIt('nd the exception');
    await world.becomes('done', 'rules enforce');
    expect({ tags: config.tags, description: config.description }).toEqual(before);
  });

  test('neither its steps nor their undo overwrite what somebody else has written since', async () => {
    const four = fourNodes();
    four.guests[2] = { ...four.guests[2]!, tags: ['Web'], description: 'Wiki' };
    const { steps } = await planOf('rules except', given, four);
    const replacing = (key: string, value: string) => ({ call: { replaces: { key, value } } });
    expect(steps).toMatchObject([
      { ...replacing('description', 'Wiki'), undo: [replacing('description', 'Wiki\n\nexcept-swap: test')] },
      { ...replacing('tags', 'Web'), undo: [replacing('tags', 'except-swap;web')] },
    ]);
  });

  const given = { vmid: '117', rule: 'swap', reason: 'test' };

  test('rules except rounds a duration up to midnight, and keeps other tags, notes and the approved day', async () => {
    const four = fourNodes();
    four.guests[2] = { ...four.guests[2]!, description: 'The wiki.\nexcept-swap: old reason' };
    const { intent } = await planOf('rules except', { ...given, until: '2030-01-10' }, four);
    expect(intent).toMatchObject({ until: '2030-01-10' });
    await expect(planOf('rules except', { ...given, until: '18:00' }, four)).rejects.toThrow(/whole days/);
    const plan = await planOf('rules except', { ...given, for: '2d' }, four);
    expect(plan.intent).toMatchObject({ until: '2026-11-17' });
    const { text, file } = goldenPlan('rules except', plan);
    await expect(text).toMatchFileSnapshot(file);
    const later = { previous: plan, now: NOW + 86_400_000 };
    expect((await planOf('rules except', { ...given, for: '2d' }, four, later)).steps).toEqual(plan.steps);
  });

  test('refuses what is so already', async () => {
    const four = fourNodes();
    four.guests[2] = { ...four.guests[2]!, tags: ['except-swap'], description: 'except-swap: test' };
    expect((await refusalOf('rules except', given, four)).why).toBe('The guest has this exception already');
  });
});
