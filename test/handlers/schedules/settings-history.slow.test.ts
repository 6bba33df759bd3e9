import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { sitePolicy } from '../site-policy.ts';

const SECRET = 'Tulip-Harbour-77';

test('passwords in notes, args and cloud-init data reach neither the store, a card nor the log', async () => {
  const world = await openTestWorld();
  await world.runs('settings-history');
  const keys = ['description', 'args', 'cipassword', 'ciuser', 'sshkeys', 'cicustom'];
  for (const key of keys) world.guest(200)!.config[key] = `${key} ${SECRET}`;
  await world.runs('settings-history');
  expect(world.oscar.sees()).toEqual([]);

  await world.oscar.says('history 200');
  await world.oscar.reads('History of VM 200', 'Notes ', 'args added', 'sshkeys added');
  await world.oscar.says('what changed today');
  await world.oscar.reads('History of cluster', 'args added');
  const stored = await world.store.setting('automation/off/settings-history/kept');
  expect(stored).toContain('"args"');
  expect(JSON.stringify([stored, world.oscar.sees(), world.logged])).not.toContain(SECRET);
  expect(world.nina.sees().join()).not.toContain('History');
});

test('a request is one row, a hidden guest has none, and Older shows the rest', async () => {
  const policy = `@id("site.hides") forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest) when { resource.vmid == 104 };`;
  const world = await openTestWorld({ config: sitePolicy(policy) });
  await world.runs('settings-history');
  await world.alice.says('ct resize 110 cores:3 disk:+1G');
  await world.alice.runsIt('metabase');
  await world.becomes('done');
  world.guest(104)!.config['cpuunits'] = 777;
  for (let n = 0; n < 20; n++) world.guest(120)!.config[`later${n}`] = 'x';
  await world.runs('settings-history');

  await world.oscar.says('history 110');
  expect(await world.oscar.reads('History of CT 110', 'alice, via the bot')).not.toMatch(/unknown|Resize disk/);
  await world.oscar.says('history');
  await world.oscar.reads('History of cluster', 'later0 added');
  await world.oscar.clicks('Older', 'History of cluster');
  await world.oscar.reads('page 2', 'later19 added', 'alice, via the bot');
  expect(world.oscar.sees().join()).not.toMatch(/mongodb|777/);
});
