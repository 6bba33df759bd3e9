import { beforeEach, expect, test } from 'vitest';
import { chatStep } from '../../../../src/cli/init/chat.ts';
import { openDiscord } from '../../../support/fakes/local-servers.ts';
import type { FakeDiscord } from '../../../support/platforms/discord.ts';
import { openConversation, type Typed } from './conversation.ts';

let discord: FakeDiscord;
let terminal: ReturnType<typeof openConversation>;

beforeEach(async () => {
  discord = await openDiscord();
  terminal = openConversation();
  const draft = terminal.draft();
  draft.set(['discord', 'apiUrl'], discord.apiUrl);
  draft.set(['clusters', 'home'], { urls: ['https://192.0.2.11:8006'], token: 'a@b!c=d' });
  draft.save();
  discord.user('alice');
});

const registered = () => discord.world.commands.guild.map(({ name }) => name);
const answers = (more: Typed = {}): Typed => ({
  chat: 'Discord',
  'discord-bot-token': [discord.token],
  'discord-channel': ['ops'],
  'discord-person': ['alice'],
  wake: false,
  ...more,
});

test('init connects to Discord with one token and two names, and sets shortMenu for a new server', async () => {
  const shown = await terminal.runs(chatStep, answers());
  expect(shown).toContain('Alerts go to #ops, and alice is an admin of the bot.');
  const draft = terminal.draft();
  expect(draft.get(['discord'])).toEqual({
    apiUrl: discord.apiUrl,
    botToken: '${env:DISCORD_BOT_TOKEN}',
    guild: discord.guildId,
    shortMenu: true,
  });
  expect(draft.get(['clusters', 'home', 'alerts'])).toEqual([{ discord: discord.channel('ops'), mentionAdmins: true }]);
  expect(draft.get(['clusters', 'home', 'approvals'])).toEqual({ remind: '0min' });
  expect(registered()).toContain('quorum');
  expect(registered()).not.toContain('factor');
  expect(terminal.config() + shown).not.toContain(discord.token);
  expect(chatStep.isDone(draft)).toBe(true);
});

test('a server that the config already names keeps every command', async () => {
  const draft = terminal.draft();
  draft.set(['discord', 'guild'], discord.guildId);
  await terminal.runs(chatStep, answers(), draft);
  expect(terminal.draft().get(['discord', 'shortMenu'])).toBeUndefined();
  expect(registered()).toContain('factor');
});

test('init prints the invitation link for a bot on no Discord server yet, and then finds the server', async () => {
  discord.world.invited = false;
  const authorized = () => {
    discord.world.invited = true;
    return 'yes';
  };
  const shown = await terminal.runs(chatStep, answers({ 'discord-invited': ['yes', authorized] }));
  expect(shown).toContain(
    `https://discord.com/oauth2/authorize?client_id=${discord.applicationId}&scope=bot+applications.commands&permissions=`,
  );
  expect(shown).toContain('Not yet. Open the link above');
  expect(terminal.draft().get(['discord', 'guild'])).toBe(discord.guildId);
});

test('what is copied instead of the token is told as what it is', async () => {
  const wrong = [discord.applicationId, 'a'.repeat(64), 'b'.repeat(32), `${'x'.repeat(24)}.old.${'y'.repeat(27)}`];
  const shown = await terminal.runs(chatStep, answers({ 'discord-bot-token': [...wrong, discord.token] }));
  for (const kind of ['the application id', 'the public key', 'the client secret'])
    expect(shown).toContain(`This is ${kind}. The bot token has three parts`);
  expect(shown).toMatch(/Unauthorized/);
});

test('a channel where the bot may not post is refused with what is missing', async () => {
  discord.channel('quiet');
  discord.deny('quiet', 'SendMessages');
  const shown = await terminal.runs(chatStep, answers({ 'discord-channel': ['quiet', 'nowhere', 'ops'] }));
  expect(shown).toContain('the bot lacks Send Messages in #quiet. Next: Edit Channel, Permissions');
  expect(shown).toContain('There is no #nowhere. Type the name of a text channel of the server.');
});

test('a private channel is not mistaken for a public one with a longer name, and is found once the bot is added', async () => {
  discord.channel('devops');
  discord.deny('ops', 'ViewChannel');
  const added = () => {
    discord.deny('ops');
    return '#ops';
  };
  const typed = { 'discord-channel': ['#ops', added], 'discord-person': ['ali', 'yes'] };
  const shown = await terminal.runs(chatStep, answers(typed));
  expect(shown).toMatch(
    /There is no #ops\. .* If it is private, first add the bot there.*\nIf you mean #devops, type yes/,
  );
  expect(shown).toContain('If you mean alice (@alice), type yes.');
  expect(shown).toContain('Alerts go to #ops, and alice is an admin of the bot.');
});
