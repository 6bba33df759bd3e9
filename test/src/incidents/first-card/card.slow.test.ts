import { expect, test } from 'vitest';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { takeWeakGuestOutOfHa } from '../../../support/fakes/weak-guest.ts';
import { visibleText } from '../../../support/platforms/slack-text.ts';
import { runWithAlerts } from '../../monitoring/monitored-world.ts';
import { open, openNewsWorld } from '../news-world.ts';

test('the first look is one card, and nothing on it is told again', async () => {
  const { world, cards } = await open();
  await world.oscar.reads(`${MONITORING_STARTED}: state UNKNOWN on cluster off`, 'only changes are posted');
  expect(cards()).toEqual([]);
});

test('the first message of the bot says what it sees and what to try, and is edited once it knows', async () => {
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
});

test.each([
  [true, '[Add all 5 to a backup job] [Details]'],
  [false, '[This is expected…] [Details]'],
])('the cure of an existing problem is its first button if the bot can do it: %s', async (ssh, buttons) => {
  const world = await openTestWorld({ ssh, watch: true, automations: [] });
  takeWeakGuestOutOfHa(world);
  world.simulator.backups.addRunOfEachJob();
  await world.polls();
  await world.bot.incidents.tick();
  await world.oscar.reads('1 existing problem');
  const drawn = visibleText(world.oscar.screen('1 existing problem'));
  expect(drawn).toContain(buttons);
  expect(drawn.includes('Next:')).toBe(!ssh);
  if (!ssh) return;
  await world.oscar.clicks('Add all 5 to a backup job');
  await world.becomes('waiting', 'backup cover');
});

test('a job that is added in the first minutes, and only waits for its first run, does not join the card', async () => {
  const world = await openTestWorld({ watch: true, automations: [] });
  takeWeakGuestOutOfHa(world);
  world.simulator.backups.addRunOfEachJob();
  await world.polls();
  await world.bot.incidents.tick();
  await world.oscar.reads('1 existing problem');

  await world.oscar.says('replication add 102 ovh3');
  await world.oscar.runsIt('102');
  await runWithAlerts(world, 120, 60);

  await world.oscar.says('cluster status');
  await world.oscar.reads('Replica of 102', 'waiting for');
  expect(await world.oscar.reads('1 existing problem')).not.toContain('Replica of 102');
});
