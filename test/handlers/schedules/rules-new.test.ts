import { expect, test } from 'vitest';
import { rulesNew } from '../../../handlers/schedules/rules-new.ts';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

const HOUR = 3_600_000;

async function asRuled(): Promise<World> {
  const world = await openTestWorld({ cluster: { alerts: [{ slack: OPS }] } });
  for (const { config: settings } of world.simulator.world.state.guests.values())
    Object.assign(settings, { protection: 1, onboot: 1, swap: 256 });
  return world;
}

test('new violations of house rules are looked for every ten minutes', () =>
  expect(rulesNew.schedule).toBe('*/10 * * * *'));

test('a config that names no rule gets no message about them, but an answer when somebody asks', async () => {
  const world = await openTestWorld({ cluster: { alerts: [{ slack: OPS }], house: { rules: {} } } });
  await world.runs('rules-new');
  world.guest(103)!.config.protection = 0;
  world.guest(103)!.config.onboot = 0;
  await world.runs('rules-new');
  await world.runs('rules-weekly');
  expect(world.oscar.sees()).toEqual([]);
  await world.alice.says('rules check');
  const card = await world.alice.reads('protection is off', 'This site has chosen no house rules');
  expect(card).toContain('Not checked, because house.ct gives no value for them: swap');
  expect(card.split('Guest · Problem')[1]).not.toContain('swap');
});

test('a new violation is posted at once, several in one message, and the message says when it is over', async () => {
  const world = await asRuled();
  await world.runs('rules-new');
  await world.runs('rules-new');
  expect(world.oscar.sees()).toEqual([]);
  world.guest(103)!.config.protection = 0;
  world.guest(120)!.config.protection = 0;
  await world.runs('rules-new');
  const message = await world.oscar.reads('House rules NOT followed any more: 2 cases', 'protection is off');
  expect(message).toContain('103 nutrition');
  await world.runs('rules-new');
  expect(world.oscar.sees()).toHaveLength(1);
  Object.assign(world.guest(103)!.config, { protection: 1 });
  await world.runs('rules-new');
  expect(world.oscar.sees()[0]).toContain('NOT followed');
  Object.assign(world.guest(120)!.config, { protection: 1 });
  await world.runs('rules-new');
  await world.oscar.reads('Resolved: house rules, 103, 120');
  expect(world.oscar.sees()).toHaveLength(1);
});

test('a round asks each guest for its configuration, and for nothing else', async () => {
  const world = await asRuled();
  world.clock.stands();
  await world.runs('rules-new');
  const before = world.simulator.requests.length;
  await world.bot.schedules.run('off', 'rules-new');
  const asked = world.simulator.requests.slice(before).flatMap(({ path }) => /\/lxc\/103\/(.+)/.exec(path)?.[1] ?? []);
  expect(asked).toEqual(['config']);
});

test('a new guest gets an hour, and what was so when the bot began is no news', async () => {
  const world = await asRuled();
  world.guest(103)!.config.swap = 512;
  const guests = world.simulator.world.state.guests;
  const late = guests.get(120)!;
  guests.delete(120);
  await world.runs('rules-new');
  late.config.protection = 0;
  guests.set(120, late);
  await world.runs('rules-new');
  expect(world.oscar.sees()).toEqual([]);
  world.clock.passes(HOUR);
  await world.runs('rules-new');
  await world.oscar.reads('House rule NOT followed any more: 120 staging, protection is off');
  expect(world.oscar.sees()).toHaveLength(1);
});

test('a node that lets root in from anywhere is news, and names of people are not posted', async () => {
  const world = await openTestWorld({ ssh: true, cluster: { alerts: [{ slack: OPS }] } });
  await world.runs('rules-new');
  const { logins } = world.simulator.nodeProgram('ovh2');
  logins.outside = 'password';
  logins.sudo.push('mallory');
  await world.runs('rules-new');
  await world.oscar.reads('House rule NOT followed any more: ovh2, root login from anywhere by password');
  expect(world.oscar.sees().join()).not.toContain('mallory');
  await world.oscar.says('rules check');
  const answer = await world.oscar.reads('1 of 4 nodes', 'sudo without a key: mallory');
  expect(answer).toContain("printf '%s\\n' 'PermitRootLogin no' 'Match Address ");
  Object.assign(logins, { outside: 'no', sudo: [] });
  await world.runs('rules-new');
  await world.oscar.reads('Resolved: house rules, ovh2');
});
