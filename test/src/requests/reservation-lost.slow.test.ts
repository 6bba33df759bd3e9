import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test.each([
  ['hostname', 'ct create hostname:fresh node:ovh2', 'The name fresh is reserved by another request'],
  ['number', 'ct create hostname:other node:ovh2 vmid:150', 'The number 150 is reserved by another request'],
])('the same %s is refused while the first request is open, and free when it is over', async (_what, second, why) => {
  const world = await openTestWorld();
  const { oscar, nina } = world;
  await oscar.says('ct create hostname:fresh node:ovh1 vmid:150');
  await oscar.reads('create CT 150 fresh');
  await nina.says(second);
  await nina.reads('was not created', why, 'Next:');
  expect(await world.store.requests({})).toHaveLength(1);
  await oscar.cancels();
  await oscar.reads('Cancelled by oscar');
  await nina.says(second);
  await nina.seesRequest('create CT');
});

test('the next free number and address of one request are not given to another', async () => {
  const { oscar, nina } = await openTestWorld();
  await oscar.says('ct create hostname:one node:ovh1');
  await oscar.reads('create CT 100 one', '10.1.0.100/24');
  await nina.says('ct create hostname:two node:ovh1');
  await nina.reads('create CT 105 two', '10.1.0.105/24');
});

test('asked for in the same instant, one gets the number and the other another one or a clear refusal', async () => {
  const world = await openTestWorld();
  const { oscar, nina } = world;
  await Promise.all([
    oscar.says('ct create hostname:one node:ovh1 vmid:150'),
    nina.says('ct create hostname:two node:ovh1 vmid:150'),
  ]);
  await world.slack.waitFor(
    () => [...oscar.sees(), ...nina.sees()].some((text) => /150 (is reserved|belongs to request)/.test(text)),
    'a refusal of the second 150',
  );
  expect(await world.store.requests({})).toHaveLength(1);
});
