import { expect, test } from 'vitest';
import { BACKUP_FAILED, NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { openWithPhone } from './pager-world.ts';

test('a failed pager call is retried, and reported after three failures without the secret address', async () => {
  const { phone, world, take, waitFor, lost } = await openWithPhone();
  phone.status = 503;
  await take(lost());
  await waitFor(60_000);
  await world.settled();
  expect(world.oscar.sees().join()).not.toContain('Pager NOT reached');
  await waitFor(60_000);
  await world.settled();
  const said = world.oscar.sees().join('\n');
  expect(said).toContain('Pager NOT reached: phone');
  expect(said).toContain('A critical alert may wake nobody: it answered HTTP 503.');
  expect(said).not.toContain('a-marked-key');
  phone.status = 202;
  await waitFor(60_000);
  await world.settled();
  expect(phone.got).toHaveLength(1);
  expect(world.oscar.sees().join('\n')).toContain('Resolved: pager phone is reached again');
});

test('a service that asks for a pause gets it, the channel hears of that at once, and the end still arrives', async () => {
  const { phone, world, take, waitFor, lost, back } = await openWithPhone();
  [phone.status, phone.headers] = [429, { 'retry-after': '600' }];
  await take(lost());
  phone.status = 200;
  await take(back());
  await waitFor(500_000);
  await world.settled();
  expect(phone.got).toEqual([]);
  expect(world.oscar.sees().join('\n')).toContain('it answered HTTP 429 and asks to wait 10 min');
  await waitFor(100_000);
  expect(phone.got.map(({ state }) => state)).toEqual(['ok']);
});

test('an alert that the service refuses holds up no other', async () => {
  const { phone, take, waitFor, lost, failedBackup } = await openWithPhone({ severity: 'error' });
  await take(lost({ text: `${NODE_UNREACHABLE}: unwelcome` }), failedBackup());
  await waitFor(60_000);
  expect(phone.got.map(({ title }) => title)).toEqual([`${BACKUP_FAILED}: 117`]);
});
