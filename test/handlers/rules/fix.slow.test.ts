import { describe, expect, test } from 'vitest';
import { defaults, goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { backupJob, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

describe('rules fix', () => {
  test('rules fix with rule: fixes one rule everywhere, and its plan lists each change', async () => {
    const world = await openTestWorld();
    const config = (vmid: number) => world!.simulator.world.guest(vmid)!.config;
    for (const vmid of [103, 120]) config(vmid).protection = 0;
    await world.oscar.says('rules fix rule:protection');
    const card = await world.oscar.reads('pply house rule protection to');
    expect(card).toContain('protected against removal');
    expect(card).toContain('103 ');
    await world.oscar.runsIt('house rule protection');
    await world.becomes('done', 'rules fix');
    await world.oscar.reads('House rules applied');
    expect([103, 120].map((vmid) => config(vmid).protection)).toEqual([1, 1]);
  });

  /** 117 breaks every rule. */
  const spoilt = () => {
    const four = fourNodes();
    four.permissions = { '/': [...four.permissions['/']!, 'Sys.Modify'] };
    four.guests[2] = { ...four.guests[2]!, onboot: false, swap: 512 };
    four.settings = { 117: { swap: { now: '512' } } };
    four.backupJobs = [backupJob('nightly', [103])];
    return four;
  };

  test('rules fix gives one guest all that it lacks in one plan, without a restart', async () => {
    const plan = await planOf('rules fix', { vmid: '117' }, spoilt());
    expect(plan.title).toBe('Apply the house rules to CT 117 wiki');
    expect(plan.intent['changes']).toEqual(
      [
        'starts at boot',
        'protected against removal',
        'swap 256 MiB (now: 512 MiB)',
        'replicated to ovh3 every 5 min',
        'joins backup job nightly',
      ].map((change) => ['117 wiki', change]),
    );
    const { text, file } = goldenPlan('rules fix', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('a rule that needs no value is applied without being chosen, but not where it is switched off', async () => {
    const chosen = (rules: object) => ({ defaults: { ...defaults, rules } });
    expect((await planOf('rules fix', { rule: 'onboot' }, spoilt(), chosen({}))).title).toContain('house rule onboot');
    expect((await planOf('rules fix', { rule: 'onboot' }, spoilt(), chosen({ sudo: true }))).title).toContain('onboot');
    const off = await refusalOf('rules fix', { rule: 'onboot' }, spoilt(), chosen({ onboot: false }));
    expect(off.why).toBe('The config switches the house rule onboot off');
    const { observations } = await planOf('rules fix', { vmid: '117' }, spoilt(), chosen({}));
    expect(observations.at(-1)?.value).toContain('This site has chosen no house rules');
    expect((await refusalOf('rules fix', { rule: 'swap' }, spoilt(), chosen({}))).why).toContain('how much swap');
  });

  test('a guest that cannot be changed now is named, and the others are changed', async () => {
    const four = spoilt();
    four.guests[0] = { ...four.guests[0]!, lock: 'backup' };
    const plan = await planOf('rules fix', { rule: 'protection' }, four);
    expect(plan.steps.map(({ name }) => name)).toEqual(['settings-110', 'settings-117', 'settings-200']);
    expect(plan.observations).toEqual([
      { label: 'Not changed: 103 robotoff', value: 'The guest is locked (backup)', stands: 'in-summary' },
    ]);
  });

  test('refuses without a name, where nothing is wrong, and where people have decided', async () => {
    const four = spoilt();
    const refusal = (given: Record<string, string>) => refusalOf('rules fix', given, four);
    expect((await refusal({})).next).toContain('rules fix vmid:…');
    four.guests[0] = { ...four.guests[0]!, protection: true, lock: 'backup' };
    expect((await refusal({ vmid: '103' })).why).toBe('Everything that could be checked follows the house rules');
    four.guests[0] = { ...four.guests[0]!, swap: 0, tags: ['except-swap'], description: 'except-swap: no swap on SSD' };
    expect(await refusal({ vmid: '103' })).toMatchObject({
      why: 'The guest has an exception: “no swap on SSD”',
      next: 'to end the exception: {root}rules enforce vmid:103 rule:swap',
    });
    four.jobs[0] = { ...four.jobs[0]!, disabled: true };
    expect((await refusal({ vmid: '103' })).why).toContain(
      'replication 103-0 is disabled. Only people can decide that',
    );
    const ct = { ...defaults.ct, replicateTo: ['ovh2'] };
    const own = await refusalOf('rules fix', { vmid: '117', rule: 'replication' }, four, {
      defaults: { ...defaults, ct },
    });
    expect(own.why).toContain('names only its own node ovh2');
  });
});
