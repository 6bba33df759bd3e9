import { test } from 'vitest';
import { PEOPLE } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('an admin whose Slack account is deactivated is reported until it is back', async () => {
  const { bot, slack, oscar } = await openTestWorld({ watch: true, automations: [] });
  const account = slack.world.users.get(PEOPLE.alice.slack)!;
  account.deleted = true;
  await bot.selfMonitor.pass();
  await oscar.reads('No longer in Slack: alice still has a role', 'delete people.alice from the config');
  account.deleted = false;
  await bot.selfMonitor.pass();
  await oscar.reads('alice is back');
});
