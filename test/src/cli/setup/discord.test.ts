import { expect, test } from 'vitest';
import { setupDiscord } from '../../../../src/cli/setup/discord.ts';
import { openDiscord } from '../../../support/fakes/local-servers.ts';
import { outputOf } from '../command-line.ts';

test('setup discord registers the commands once, and prints the invitation', async () => {
  const server = await openDiscord();
  const discord = { botToken: server.token, guild: server.guildId, apiUrl: server.apiUrl };
  expect((await outputOf(setupDiscord, { discord })).said).toMatch(/^added: .*\/ct.*\nTo invite the bot/);
  expect((await outputOf(setupDiscord, { discord })).said).toContain('Nothing was changed');
});
