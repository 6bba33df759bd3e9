import { expect, test } from 'vitest';
import { chatStep } from '../../../../src/cli/init/chat.ts';
import { manifestProblems, manifestSchemaPresent } from '../../../support/oracles/manifest.ts';
import { openSlackConversation } from './slack-conversation.ts';

/** The manifest inside the link, as Slack reads it. */
const manifestIn = (text: string) =>
  JSON.parse(new URL(/https:\/\/api\.slack\.com\/apps\?\S+/.exec(text)![0]).searchParams.get('manifest_json')!);

test('init connects to Slack with two tokens and the names of a channel and an admin', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  expect(chatStep.isDone(terminal.draft())).toBe(false);
  const shown = await terminal.runs(chatStep, answers());
  expect(shown).toContain('Connected to Stand-in as @bascule.');
  expect(shown).toContain('Alerts go to #servers, and Alice Martin is an admin of the bot.');
  const draft = terminal.draft();
  expect(draft.get(['slack'])).toEqual({
    apiUrl: slack.apiUrl,
    botToken: '${env:SLACK_BOT_TOKEN}',
    appToken: '${env:SLACK_APP_TOKEN}',
  });
  expect(draft.get(['clusters', 'home', 'alerts'])).toEqual([{ slack: 'C00PUBLIC', mentionAdmins: true }]);
  expect(draft.get(['clusters', 'home', 'approvals'])).toEqual({ remind: '0min' });
  expect(draft.get(['people'])).toEqual({
    'alice.martin': { name: 'Alice Martin', slack: 'U00ALICE', roles: ['admin'] },
  });
  expect(terminal.config() + shown).not.toContain(slack.botToken);
  expect(terminal.secrets()).toContain(`SLACK_BOT_TOKEN=${slack.botToken}`);
  // It went into the public channel by itself.
  expect(slack.world.channels).toContain('C00PUBLIC');
  expect(chatStep.isDone(terminal.draft())).toBe(true);
});

test.skipIf(!manifestSchemaPresent)('the link creates a Slack app with Socket Mode', async () => {
  const { terminal, answers } = await openSlackConversation();
  const manifest = manifestIn(await terminal.runs(chatStep, answers()));
  expect(manifestProblems(manifest)).toEqual([]);
  expect(manifest.settings.socket_mode_enabled).toBe(true);
  expect(manifest.features.slash_commands[0].command).toBe('/pve');
});

test('whoever waits for an admin to approve the app goes on with the second token', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  const waits = terminal.runs(chatStep, answers({ 'slack-bot-token': [] }));
  await expect(waits).rejects.toThrow(/Request to Install, an admin of the workspace must approve it first/);
  // A bot that runs with this config still finds a valid one.
  expect(terminal.draft().get(['slack'])).toEqual({ apiUrl: slack.apiUrl });
  const shown = await terminal.runs(chatStep, answers({ 'slack-app-token': [] }));
  expect(shown).not.toContain('Make the app');
  expect(chatStep.isDone(terminal.draft())).toBe(true);
});

test('a private channel is found once the bot is invited, and a part of a name is taken after a yes', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  const invited = () => {
    slack.channel('C0PRIVATE');
    return 'night';
  };
  const shown = await terminal.runs(
    chatStep,
    answers({ 'slack-channel': ['#night-shift', invited, 'yes'], 'slack-person': ['ali', 'Alicia', 'yes'] }),
  );
  expect(shown).toContain('There is no #night-shift. If it is private, type /invite @bascule there');
  expect(shown).toContain(
    '2 have this name or a part of it: Alice Martin (@alice.martin), Alicia Jones (@alicia.jones).',
  );
  expect(shown).toContain('Alerts go to #night-shift, and Alicia Jones is an admin of the bot.');
});

test('the bot does not join a channel that matches only in part', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  slack.world.listed.set('C000OPS', { name: 'general' }).set('C0DEVOPS', { name: 'devops' });
  const shown = await terminal.runs(chatStep, answers({ 'slack-channel': ['#ops', 'no', 'servers'] }));
  expect(shown).toContain('If you mean #devops, type yes.');
  expect(slack.world.channels).not.toContain('C0DEVOPS');
});

test('the manifest of the link is printed for pasting when somebody asks for it', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  const shown = await terminal.runs(chatStep, answers({ 'slack-app-token': ['manifest', slack.appToken] }));
  expect(shown).toContain('If Slack shows an empty form, type manifest');
  expect(JSON.parse(/^\{$.*^\}$/ms.exec(shown)![0])).toEqual(manifestIn(shown));
});

test('where apps may not join a channel, somebody is told how to invite the bot', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  slack.world.scopes = new Set([...slack.world.scopes].filter((scope) => scope !== 'channels:join'));
  const invited = () => {
    slack.channel('C00PUBLIC');
    return 'servers';
  };
  const shown = await terminal.runs(chatStep, answers({ 'slack-channel': ['servers', invited] }));
  expect(shown).toContain('The bot may not join #servers by itself. Type /invite @bascule there');
});

test('of 5,000 channels the last one is found by its name', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  for (let n = 0; n < 5000; n++) slack.world.listed.set(`C1${n}`, { name: `team-${n}` });
  slack.world.enforceTiers = false;
  await terminal.runs(chatStep, answers({ 'slack-channel': ['team-4999'] }));
  expect(terminal.draft().get(['clusters', 'home', 'alerts'])).toEqual([{ slack: 'C14999', mentionAdmins: true }]);
});

test('a Slack that cannot be reached is a sentence, and the question stays', async () => {
  const { slack, terminal, answers } = await openSlackConversation();
  slack.failNext('apps.connections.open', { kind: 'reset', stored: false });
  const shown = await terminal.runs(chatStep, answers({ 'slack-app-token': [slack.appToken, slack.appToken] }));
  expect(shown).toMatch(/The answer of Slack was lost .* Next: check the network/);
});
