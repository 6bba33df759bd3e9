import { expect, test } from 'vitest';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { visibleText } from '../../../support/platforms/slack-text.ts';
import { open, openNewsWorld } from '../news-world.ts';

test('the first look is one card, and nothing on it is told again', async () => {
  const { world, cards } = await open();
  await world.oscar.reads(`${MONITORING_STARTED}: state UNKNOWN on cluster off`, 'only changes are posted');
  expect(cards()).toEqual([]);
});

test('the first message of the bot says what it sees and what to try, offers the cure, and is edited once it knows', async () => {
  const { world, tick } = await openNewsWorld();
  await world.bot.poller.poll('off');
  await tick();
  const { simulator, oscar } = world;
  const guests = simulator.world.state.guests.size;
  await oscar.reads(
    MONITORING_STARTED,
    `The bot sees ${simulator.nodes.length} nodes and ${guests} guests.`,
    'Try: /pve quorum, /pve backup list, /pve help',
  );
  expect(oscar.sees().filter((text) => text.includes(MONITORING_STARTED))).toHaveLength(1);

  const drawn = visibleText(await world.slack.shows(OPS, '1 existing problem'));
  expect(drawn).toContain('[Add all 5 to a backup job] [Details]');
  expect(drawn).not.toContain('Next:');
  await oscar.clicks('Add all 5 to a backup job');
  await world.becomes('waiting', 'backup cover');
});
