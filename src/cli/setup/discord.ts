import { describeCommandChanges, inviteUrl, registerCommands } from '../../../adapters/discord/index.ts';
import { loadCommands } from '../../app.ts';
import { readConfig } from '../../config/read.ts';
import { fail } from '../../core/failure.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { commandRegistryFor } from './registry.ts';

/** `bascule setup discord` registers the slash commands on the server that the config names. */
export async function setupDiscord({ config: file }: OptionValues): Promise<void> {
  const config = readConfig(file);
  if (!config.discord)
    return fail('bad-input', {
      what: 'No commands were registered',
      why: 'the config has no discord:',
      next: 'add discord: with botToken and guild, as bascule.example.yaml shows',
    });
  const { botToken, guild: guildId, apiUrl, shortMenu } = config.discord;
  const { menu } = commandRegistryFor(config, await loadCommands(config));
  const registered = await registerCommands({ botToken, guildId, apiUrl, shortMenu }, menu);
  print(
    [
      ...describeCommandChanges(registered),
      `To invite the bot to your server, with the fewest permissions: ${inviteUrl(registered.application)}`,
    ].join('\n'),
  );
}
