import { expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { HOUR, MINUTE, news, open } from '../../src/incidents/news-world.ts';

test('a silence is confirmed, holds for its time, and what is still open then is told', async () => {
  const { world, take, tick, lost, cards } = await open();
  await world.oscar.says('alert silence node:ovh2 for:2h reason:"new RAM"');
  await world.oscar.runsIt();
  await world.becomes('done', 'alert silence');
  await take(lost());
  await tick();
  expect(cards().join()).not.toContain(`${NODE_UNREACHABLE}: ovh2`);
  await world.oscar.says('alert list');
  const list = await world.oscar.reads('1 open problem', 'silenced: node ovh2', 'new RAM');
  // On a phone the first words are seen: what it is, and how bad.
  expect(list).toContain(`\n${NODE_UNREACHABLE}: ovh2: critical, silenced: node ovh2`);
  world.clock.passes(2 * HOUR + MINUTE);
  await tick();
  await world.oscar.seesAlert('node-lost', 'ovh2', 'critical ·');
});

test('the card of a storage that is switched off on purpose silences that storage alone, with the reason', async () => {
  const { world, take } = await open();
  const text = 'Storage NOT AVAILABLE: backups on every node';
  await take(news({ kind: 'storage-offline', incident: 'storage/backups', facts: { storage: 'backups' }, text }));
  await world.oscar.types('This is expected…', 'only on at night', 'reason');
  await world.oscar.runsIt();
  await world.becomes('done', 'alert silence');
  expect(await world.bot.incidents.silences('off')).toMatchObject([{ storage: 'backups', reason: 'only on at night' }]);
});
