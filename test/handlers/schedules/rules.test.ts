import { afterEach, expect, test } from 'vitest';
import { ALL_RULES, OPS, openWorld, type World } from '../../support/fakes/bot-world.ts';

let world: World;
afterEach(() => world?.close());

const HOUR = 3_600_000;
const config = (vmid: number) => world.simulator.world.guest(vmid)!.config;
const posted = () => world.oscar.sees();

async function asRuled(): Promise<void> {
  world = await openWorld({ cluster: { alerts: [{ slack: OPS }] } });
  for (const { config: settings } of world.simulator.world.state.guests.values())
    Object.assign(settings, { protection: 1, onboot: 1, swap: 256 });
}

test('a config that names no rule gets no message about them, but an answer when somebody asks', async () => {
  world = await openWorld({ cluster: { alerts: [{ slack: OPS }], house: { rules: {} } } });
  await world.runs('rules-new');
  config(103).protection = 0;
  config(103).onboot = 0;
  await world.runs('rules-new');
  await world.runs('rules-weekly');
  expect(posted()).toEqual([]);
  await world.alice.says('rules check');
  expect(await world.alice.reads('protection is off', 'This site has chosen no house rules')).not.toContain('swap');
});

test('a new breach is posted at once, several in one message, and the message says when it is over', async () => {
  await asRuled();
  await world.runs('rules-new');
  await world.runs('rules-new');
  expect(posted()).toEqual([]);
  config(103).protection = 0;
  config(120).protection = 0;
  await world.runs('rules-new');
  const message = await world.oscar.reads('House rules NOT followed any more: 2 cases', 'protection is off');
  expect(message).toContain('103 nutrition');
  await world.runs('rules-new');
  expect(posted()).toHaveLength(1);
  Object.assign(config(103), { protection: 1 });
  await world.runs('rules-new');
  expect(posted()[0]).toContain('NOT followed');
  Object.assign(config(120), { protection: 1 });
  await world.runs('rules-new');
  await world.oscar.reads('Resolved: house rules, 103, 120');
  expect(posted()).toHaveLength(1);
});

test('a round asks each guest for its configuration, and for nothing else', async () => {
  await asRuled();
  world.clock.stands();
  await world.runs('rules-new');
  const before = world.simulator.requests.length;
  await world.bot.schedules.run('off', 'rules-new');
  const asked = world.simulator.requests.slice(before).flatMap(({ path }) => /\/lxc\/103\/(.+)/.exec(path)?.[1] ?? []);
  expect(asked).toEqual(['config']);
});

test('a new guest gets an hour, and what was so when the bot began is no news', async () => {
  await asRuled();
  config(103).swap = 512;
  const guests = world.simulator.world.state.guests;
  const late = guests.get(120)!;
  guests.delete(120);
  await world.runs('rules-new');
  late.config.protection = 0;
  guests.set(120, late);
  await world.runs('rules-new');
  expect(posted()).toEqual([]);
  world.clock.passes(HOUR);
  await world.runs('rules-new');
  await world.oscar.reads('House rule NOT followed any more: 120 staging, protection is off');
  expect(posted()).toHaveLength(1);
});

test('the weekly list names all, with buttons, and is not posted where nothing is wrong', async () => {
  world = await openWorld({ cluster: { alerts: [{ slack: OPS }] } });
  config(103).protection = 0;
  await world.runs('rules-weekly');
  await world.oscar.reads('House rules, weekly list', 'protection is off', 'Fix protection');
  expect(posted().join()).not.toContain('10.1.0.');
  await world.close();
  const guests = { onboot: false, protection: false, swap: false, address: false, replication: false, backup: false };
  const rules = { ...guests, rootLogin: false, sudo: false };
  world = await openWorld({ cluster: { alerts: [{ slack: OPS }], house: { rules: { ...ALL_RULES, ...rules } } } });
  await world.runs('rules-weekly');
  expect(posted()).toEqual([]);
});

test('a node that lets root in from anywhere is news, and names of people are not posted', async () => {
  world = await openWorld({ ssh: true, cluster: { alerts: [{ slack: OPS }] } });
  await world.runs('rules-new');
  const { logins } = world.simulator.nodeProgram('ovh2');
  logins.outside = 'password';
  logins.sudo.push('mallory');
  await world.runs('rules-new');
  await world.oscar.reads('House rule NOT followed any more: ovh2, root login from anywhere by password');
  expect(posted().join()).not.toContain('mallory');
  await world.oscar.says('rules check');
  const answer = await world.oscar.reads('1 of 4 nodes', 'sudo without a key: mallory');
  expect(answer).toContain("printf '%s\\n' 'PermitRootLogin no' 'Match Address ");
  Object.assign(logins, { outside: 'no', sudo: [] });
  await world.runs('rules-new');
  await world.oscar.reads('Resolved: house rules, ovh2');
});

test('a forgotten snapshot is on the weekly list, costs a round nothing, and the line on the card plans to delete it', async () => {
  world = await openWorld({
    cluster: { alerts: [{ slack: OPS }], house: { rules: { snapshots: true, onboot: true } } },
  });
  const snaptime = Math.floor(world.clock.now() / 1000) - 45 * 86_400;
  world.guest(120)!.snapshots.push({ name: 'before-v2', description: '', snaptime, config: { ...config(120) } });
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
