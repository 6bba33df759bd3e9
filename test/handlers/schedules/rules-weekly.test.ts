import { expect, test } from 'vitest';
import { rulesWeekly } from '../../../handlers/schedules/rules-weekly.ts';
import { ALL_RULES, OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('violations of house rules are posted every Monday', () => expect(rulesWeekly.schedule).toBe('0 9 * * 1'));

test('the weekly list names all, with buttons, and is not posted where nothing is wrong', async () => {
  const world = await openTestWorld({ cluster: { alerts: [{ slack: OPS }] } });
  world.guest(103)!.config.protection = 0;
  await world.runs('rules-weekly');
  await world.oscar.reads('House rules, weekly list', 'protection is off', 'Fix protection');
  expect(world.oscar.sees().join()).not.toContain('10.1.0.');
  await world.close();
  const guests = { onboot: false, protection: false, swap: false, address: false, replication: false, backup: false };
  const rules = { ...guests, rootLogin: false, sudo: false };
  const lax = await openTestWorld({
    cluster: { alerts: [{ slack: OPS }], house: { rules: { ...ALL_RULES, ...rules } } },
  });
  await lax.runs('rules-weekly');
  expect(lax.oscar.sees()).toEqual([]);
});

test('a forgotten snapshot is on the weekly list, costs a round nothing, and the line on the card plans to delete it', async () => {
  const world = await openTestWorld({
    cluster: { alerts: [{ slack: OPS }], house: { rules: { snapshots: true, onboot: true } } },
  });
  const snaptime = Math.floor(world.clock.now() / 1000) - 45 * 86_400;
  world
    .guest(120)!
    .snapshots.push({ name: 'before-v2', description: '', snaptime, config: { ...world.guest(120)!.config } });
  const before = world.simulator.requests.length;
  await world.runs('rules-new');
  expect(world.simulator.requests.slice(before).filter(({ path }) => path.endsWith('/snapshot'))).toEqual([]);
  await world.runs('rules-weekly');
  await world.oscar.reads('House rules, weekly list', '1 old snapshot, 45 d');
  await world.alice.says('rules check');
  const [line = ''] = /snapshot delete \S+ snapshot:[\w-]+/.exec(await world.alice.reads('To delete the oldest')) ?? [];
  await world.alice.says(line);
  await world.alice.reads('snapshot before-v2 of CT 120');
});
