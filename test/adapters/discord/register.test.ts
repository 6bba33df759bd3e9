import { afterEach, beforeEach, expect, test } from 'vitest';
import { describeCommandChanges, type RegisterOptions, registerCommands } from '../../../adapters/discord/index.ts';
import type { MenuEntry, MenuOption } from '../../../src/core/chat/chat.ts';
import { menu } from '../../contract/scripted-receiver.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';

const entry = (name: string, options: MenuOption[] = [], summary = `What ${name} does`): MenuEntry => ({
  name,
  summary,
  examples: [name],
  private: false,
  risk: 'read',
  options,
});
type Json = Record<string, unknown>;

let discord: FakeDiscord;
let options: RegisterOptions;
beforeEach(async () => {
  discord = await startDiscord();
  options = { botToken: discord.token, guildId: discord.guildId, apiUrl: discord.apiUrl };
});
afterEach(() => discord.stop());
const puts = () => discord.calls('put-commands').length;

test('the bot registers all commands at once, and says so', async () => {
  const outcome = await registerCommands(options, menu);
  expect(outcome).toMatchObject({ changed: true, added: ['ct', 'quorum', 'whoami'], altered: [], removed: [] });
  expect(describeCommandChanges(outcome)).toEqual(['added: /ct /quorum /whoami']);
  expect(discord.world.commands.guild.map((one) => one.name).sort()).toEqual(['ct', 'quorum', 'whoami']);
});

test('the bot leaves Discord alone when nothing changed', async () => {
  await registerCommands(options, menu);
  const outcome = await registerCommands({ ...options, applicationId: discord.applicationId }, [...menu]);
  expect(outcome.changed).toBe(false);
  expect(describeCommandChanges(outcome)).toEqual(['Discord already has these commands. Nothing was changed.']);
  expect(puts()).toBe(1);
});

test('the bot does not mistake what Discord adds to a command for a change', async () => {
  await registerCommands(options, menu);
  const filledIn = (part: Json): Json => ({
    ...part,
    name_localizations: null,
    ...(part.type === 3 && { required: part.required ?? false, autocomplete: part.autocomplete ?? false }),
    ...(part.options ? { options: (part.options as Json[]).map(filledIn) } : {}),
  });
  discord.world.commands.guild = discord.world.commands.guild.map((one) => ({
    ...filledIn(one),
    default_member_permissions: null,
    contexts: null,
  }));
  expect((await registerCommands(options, menu)).changed).toBe(false);
});

test('the bot says which commands came, changed and went', async () => {
  await registerCommands(options, menu);
  const changed = [
    entry('ct list'),
    entry('quorum', menu[1]!.options as MenuOption[], menu[1]!.summary),
    entry('node list'),
  ];
  const outcome = await registerCommands(options, changed);
  expect(outcome).toMatchObject({ changed: true, added: ['node'], altered: ['ct'], removed: ['whoami'] });
  expect(describeCommandChanges(outcome)).toEqual(['added: /node', 'changed: /ct', 'removed: /whoami']);
});

test('a wrong token, server or id is told without the token', async () => {
  const wrong = { ...options, botToken: 'MTIzNDU2Nzg5MDEyMzQ1Njc4.secret.secret' };
  const failed = await failureOf(registerCommands(wrong, menu));
  expect(failed).toMatchObject({ next: expect.stringContaining('bot token'), status: 401 });
  expect(JSON.stringify(failed)).not.toContain('secret');
  expect(await failureOf(registerCommands({ ...options, guildId: '100000000000000001' }, menu))).toMatchObject({
    status: 403,
    next: expect.stringContaining('invite it again'),
  });
  expect(await failureOf(registerCommands({ ...options, guildId: '../../users' }, menu))).toMatchObject({
    kind: 'bad-input',
  });
  expect(puts()).toBe(0);
});
