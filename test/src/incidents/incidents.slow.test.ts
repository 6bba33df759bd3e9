import { expect, test } from 'vitest';
import { OPS } from '../../support/fakes/bot-world.ts';
import { news, open } from './news-world.ts';

test('the card of an alert is kept up to date until it is resolved', async () => {
  const { world, take, lost, back } = await open();
  await take(lost());
  await world.oscar.seesAlert('node-lost', 'ovh2', 'critical');
  await take(lost({ phase: 'goes-on', kind: 'node-fenced', text: 'Node FENCED: ovh2' }));
  await world.oscar.reads('Node FENCED: ovh2');
  await take(back());
  await world.oscar.reads('Resolved: ovh2 is back');
  expect(world.slack.messages(OPS).filter(({ threadTs }) => threadTs === undefined)).toHaveLength(2);
  expect((await world.store.incidents({}))[0]).toMatchObject({ state: 'resolved', severity: 'critical' });
});

test('the same news again say nothing, neither at once nor after a restart', async () => {
  const { world, take, tick, lost } = await open();
  const one = lost();
  await take(one, one);
  await take(one);
  const before = JSON.stringify(world.slack.messages(OPS));
  await world.restart();
  await take(one);
  await tick();
  expect(JSON.stringify(world.slack.messages(OPS))).toBe(before);
});

test('what is fine stays out of the channel', async () => {
  const { take, cards } = await open();
  await take(
    news({ kind: 'backup-succeeded', severity: 'info', phase: 'note', text: 'Backup OK: 11 guests on ovh1' }),
    news({
      kind: 'planned-migration',
      severity: 'info',
      phase: 'note',
      incident: 'ha/ct:103',
      text: '103 robotoff moved from ovh2 to ovh3',
    }),
    news({ kind: 'node-maintenance', severity: 'notice', incident: 'node/ovh1', text: 'Node in maintenance: ovh1' }),
  );
  expect(cards()).toEqual([]);
});
