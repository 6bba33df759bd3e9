import { expect, test } from 'vitest';
import { card, openWorkspace } from './workspace-with-bot.ts';

test('a channel with a new id is followed both ways, by the event or by what a refusal says', async () => {
  const { driver, desk } = await openWorkspace();
  const { slack } = driver;
  slack.channel('C000NEW');
  slack.world.channels.delete('C000OPS');
  const event = { type: 'channel_id_changed', old_channel_id: 'C000OPS', new_channel_id: 'C000NEW' };
  const payload = { type: 'event_callback', event_id: 'EvMoved', team_id: slack.teamId, event };
  await slack.again({ kind: 'events_api', payload } as never).done;
  await driver.until(() => driver.log.some(({ says }) => says.includes('new id')));
  await driver.chat.post(driver.place, card('after the event'), 'event', false);
  slack.user('U000ALICE').says('/pve ct list', { channel: 'C000NEW' });
  await driver.until(() => desk.asks.length === 1);
  expect(desk.asks[0]!.place.channel).toBe('C000OPS');

  slack.world.rules.set('C000DEV', { movedTo: 'C000DEV2' });
  slack.channel('C000DEV2');
  await driver.chat.post(driver.elsewhere, card('after a refusal'), 'refusal', false);
  const texts = ['C000NEW', 'C000DEV2'].map((id) => slack.messages(id).map(slack.visibleText).join());
  expect(texts[0]).toContain('after the event');
  expect(texts[1]).toBe('after a refusal');
});
