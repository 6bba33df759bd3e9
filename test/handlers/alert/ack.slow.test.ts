import { expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { HOUR, MINUTE, open } from '../../src/incidents/news-world.ts';
import { OPS } from '../../support/fakes/bot-world.ts';

test('Acknowledge stops the reminders of an alert, and its card says who pressed it', async () => {
  const { world, take, tick, lost, firstOpenAlert } = await open();
  await take(lost());
  await tick(16 * MINUTE);
  await world.oscar.reads('STILL OPEN after 16 min', 'Nobody has acknowledged it', 'Details: alert ');
  const posted = world.slack.messages(OPS).map(({ blocks, ts }) => ({ text: JSON.stringify(blocks), ts }));
  const reminder = posted.find(({ text }) => text.includes('STILL OPEN'))!;
  const alert = posted.find(({ text }) => text.includes(NODE_UNREACHABLE) && text !== reminder.text)!;
  expect(reminder.text).toMatch(
    new RegExp(`"type":"link","url":"[^"]*/archives/${OPS}/p${alert.ts.replace('.', '')}"`),
  );
  await world.vera.clicks('Acknowledge', 'STILL OPEN');
  await world.vera.seesRefusalOf('alert ack');
  await world.oscar.clicks('Acknowledge', 'STILL OPEN');
  await world.oscar.reads('Acknowledged: you take care of');
  await world.nina.seesAlert('node-lost', 'ovh2', 'Acknowledged by oscar');
  await tick(5 * HOUR);
  expect((await firstOpenAlert()).reminders).toBe(1);
  expect(world.nina.sees().join()).not.toContain('you take care of');
  const { id } = await firstOpenAlert();
  expect((await world.store.auditOf(id)).map(({ kind, who }) => `${kind} ${who}`)).toEqual([
    'refused vera',
    'control oscar',
  ]);
  await world.nina.says(`alert ack ${id}`);
  await world.nina.reads('Alert not acknowledged', 'oscar did so already');
});
