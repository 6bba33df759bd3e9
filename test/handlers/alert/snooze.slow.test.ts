import { expect, test } from 'vitest';
import { HOUR, MINUTE, open } from '../../src/incidents/news-world.ts';

test('a snooze holds reminders back until it is over', async () => {
  const { world, take, tick, lost, firstOpenAlert } = await open();
  await take(lost());
  const { id } = await firstOpenAlert();
  await world.oscar.says(`alert snooze ${id} for:2h reason:"disk ordered"`);
  await world.oscar.reads('Snoozed by oscar until', 'disk ordered');
  await tick(HOUR);
  expect((await firstOpenAlert()).reminders).toBe(0);
  await tick(90 * MINUTE);
  expect((await firstOpenAlert()).reminders).toBe(1);
});

test('the buttons of a snooze ask why, and the answer stands on the card, in alert show and in the audit', async () => {
  const { world, take, tick, lost, firstOpenAlert } = await open();
  await take(lost());
  const { id } = await firstOpenAlert();
  await world.oscar.types('Snooze until morning…', ' disk ordered ', 'reason');
  await world.oscar.reads('Snoozed until', '08:00');
  await world.nina.seesAlert('node-lost', 'ovh2', 'Snoozed by oscar until', ': disk ordered');
  await world.vera.says(`alert show ${id}`);
  await world.vera.reads('Snoozed by oscar until', 'disk ordered', 'Kind: node-lost');
  expect((await world.store.auditOf(id)).at(-1)).toMatchObject({
    who: 'oscar',
    body: { command: 'alert snooze', options: { for: 'morning', reason: 'disk ordered' } },
  });
  await tick(24 * HOUR);
  // Whoever has no words at night leaves it empty.
  await world.nina.types('Snooze 1 h…', '', 'reason');
  await world.oscar.seesAlert('node-lost', 'ovh2', 'Snoozed by nina until');
});
