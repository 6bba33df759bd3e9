import { expect, test } from 'vitest';
import { open } from '../../src/incidents/news-world.ts';
import { openWithPhone } from '../../src/incidents/pagers/pager-world.ts';
import { OPS } from '../../support/fakes/bot-world.ts';

test('a test alert goes where a real one would', async () => {
  const { world } = await open({ alerts: [{ slack: OPS, severity: 'error' }] });
  await world.oscar.says('alert test');
  await world.oscar.reads('Test alert NOT posted', 'No channel gets alerts of severity warning');
  await world.oscar.says('alert test severity:critical');
  await world.oscar.reads('TEST ALERT, critical', 'Asked for by oscar');
  await world.oscar.reads('Test alert posted to 1 place');
  await world.vera.says('alert test');
  await world.vera.seesRefusalOf('alert test');
});

test('a test alert says where it did not arrive, and what is missing where it did', async () => {
  const { world } = await open({ alerts: [{ slack: OPS, severity: 'error', mentions: ['here'] }] });
  world.slack.world.rules.set(OPS, { noHere: true });
  await world.oscar.says('alert test severity:critical');
  await world.oscar.reads('Test alert posted to 1 place', 'posted, but @here is missing');
  world.slack.world.rules.set(OPS, { refuses: 'is_archived' });
  await world.oscar.says('alert test severity:critical');
  await world.oscar.reads('Test alert NOT posted', 'the channel is archived');
  world.slack.world.rules.clear();
});

test('alert test severity:critical also calls the pager, and says whether it accepted the test alert', async () => {
  const { phone, world } = await openWithPhone();
  await world.alice.says('alert test severity:critical');
  await world.alice.reads('Test alert posted to 2 places', 'pager phone: it answered HTTP 200');
  expect(phone.got.map(({ state }) => state)).toEqual(['alerting', 'ok']);
  phone.status = 401;
  await world.alice.says('alert test severity:critical');
  await world.alice.reads('pager phone: not posted, it answered HTTP 401');
});
