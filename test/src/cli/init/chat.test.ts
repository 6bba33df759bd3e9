import { expect, test } from 'vitest';
import { chatStep } from '../../../../src/cli/init/chat.ts';
import { openSlackConversation } from './slack-conversation.ts';

test('tokens that nobody has any more are asked for, and all else stays', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  await terminal.runs(chatStep, answers());
  const draft = terminal.draft();
  draft.set(['slack', 'botToken'], '${env:OUR_BOT}');
  draft.set(['slack', 'appToken'], '${env:OUR_APP}');
  draft.save();
  const before = terminal.config();
  expect(chatStep.isDone(draft)).toBe(false);
  // What is still in the environment under the usual names is not theirs.
  const shown = await terminal.runs(chatStep, { 'slack-app-token': slack.appToken, 'slack-bot-token': slack.botToken });
  expect(shown).toContain('Open https://api.slack.com/apps and choose its app.');
  expect(terminal.config()).toBe(before);
  expect(terminal.secrets()).toContain(`OUR_BOT=${slack.botToken}\nOUR_APP=${slack.appToken}\n`);
  expect(chatStep.isDone(terminal.draft())).toBe(true);
});

test('a config that has its people gets only what it lacks, and nobody becomes an admin', async () => {
  const { terminal, answers } = await openSlackConversation();
  const draft = terminal.draft();
  draft.set(['people', 'bob'], { slack: 'U000BOB', roles: ['viewer'] });
  draft.save();
  const shown = await terminal.runs(chatStep, answers({ 'slack-person': [] }));
  expect(shown).toContain('Alerts go to #servers.');
  expect(terminal.draft().get(['clusters', 'home', 'alerts'])).toMatchObject([{ mentionAdmins: true }]);
  expect(terminal.draft().get(['people'])).toEqual({ bob: { slack: 'U000BOB', roles: ['viewer'] } });
});
