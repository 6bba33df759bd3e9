import { expect, test } from 'vitest';
import { unitJournalsOf } from '../../../adapters/simulator/node-program/units.ts';
import { openScriptsWorld, SECRET } from '../script/scripts-world.ts';
import { sitePolicy } from '../site-policy.ts';

test('service log shows the journal privately and masked, to those who may read the files of that guest', async () => {
  const rule =
    'permit (principal == Person::"vera", action == Action::"file.contents", resource) when { context.early || (resource is Guest && resource.vmid == 102) };';
  const units = [{ guests: [102, 104], log: ['cron'] }];
  const { oscar, nina, vera, world, everythingPosted, suggest } = await openScriptsWorld({
    config: sitePolicy(`@id("site.vera") ${rule}`),
    cluster: { house: { units } },
  });
  unitJournalsOf(world.guest(104)!).set('cron', ['first', `connecting with password=${SECRET}`]);
  await oscar.says('service log 104 cron lines:1');
  expect(await oscar.reads('connecting with password=')).not.toContain('first');
  expect(everythingPosted()).not.toContain(SECRET);
  expect(nina.sees().join()).not.toContain('connecting');
  unitJournalsOf(world.guest(104)!).set('cron', ['the cause', ...Array<string>(29).fill('retry '.repeat(16))]);
  await oscar.says('service log 104 cron lines:30');
  expect(await oscar.reads('of its last 30 lines')).not.toContain('the cause');
  await oscar.clicks('Earlier lines');
  await oscar.reads('the cause');
  unitJournalsOf(world.guest(104)!).set('cron', [...Array<string>(199).fill('retry '.repeat(30)), 'gave up']);
  await oscar.says('service log 104 cron lines:200');
  await oscar.reads('You asked for 200 lines, but the node sends only the end', 'gave up');
  await vera.says('service log 104 cron');
  await vera.reads('You may not read files there');
  await vera.says('service log 102 cron');
  await vera.reads('Log of cron in CT 102');
  expect(await suggest('vera', 'service log', 'vmid')).toEqual(['102']);
  world.guest(102)!.running = false;
  await world.restart();
  expect(await suggest('oscar', 'service log', 'vmid')).toEqual(['104']);
});
