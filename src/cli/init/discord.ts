import { inviteUrl } from '../../../adapters/discord/invitation.ts';
import { registerCommands } from '../../../adapters/discord/register.ts';
import { DISCORD_API } from '../../../adapters/discord/rest.ts';
import {
  botTokenProblem,
  createDiscordSetupClient,
  type DiscordSelf,
  type DiscordSetupClient,
} from '../../../adapters/discord/setup-client.ts';
import type { Config } from '../../config/schema.ts';
import { fail } from '../../core/failure.ts';
import { commandRegistryFor } from '../setup/registry.ts';
import { askByName } from './ask-by-name.ts';
import { envVariableAt, isSecretMissing } from './missing-secrets.ts';
import { explainInitError } from './proxmox-questions.ts';
import type { ChatSetupResult, ConfigDraft, Prompter } from './types.ts';

/** Sets up the bot, its server and its commands there, the channel for alerts and the first admin. */
export async function setUpDiscordChat(
  prompter: Prompter,
  draft: ConfigDraft,
  asksPerson: boolean,
): Promise<ChatSetupResult> {
  const { token, self, apiUrl } = await obtainDiscordToken(prompter, draft);
  const bot = createDiscordSetupClient(token, apiUrl);
  try {
    const server = await chooseServer(prompter, draft, bot, self);
    draft.set(['discord', 'botToken'], draft.get(['discord', 'botToken']) ?? draft.secret(BOT_TOKEN_VARIABLE, token));
    // People on a server that is already set up are used to the commands that they have.
    const shortMenu = (draft.get(['discord', 'shortMenu']) ?? draft.get(['discord', 'guild']) === undefined) === true;
    draft.set(['discord', 'guild'], server);
    if (shortMenu) draft.set(['discord', 'shortMenu'], true);
    draft.save();
    const clusters = (draft.get(['clusters']) ?? {}) as Config['clusters'];
    const { menu } = commandRegistryFor({ clusters });
    await registerCommands(
      { botToken: token, applicationId: self.application, guildId: server, apiUrl, shortMenu },
      menu,
    );
    prompter.say('The commands are registered. Every member sees them, and the bot decides who may use which.');
    const channelSetup = await askForChannel(prompter, bot, server);
    if (!asksPerson) return channelSetup;
    return { ...channelSetup, person: await askForAdmin(prompter, bot, server, self) };
  } finally {
    bot.close();
  }
}

const BOT_TOKEN_VARIABLE = 'DISCORD_BOT_TOKEN';

/** Takes the configured token if it still works, and else asks for one. */
export async function obtainDiscordToken(
  prompter: Prompter,
  draft: ConfigDraft,
): Promise<{ readonly token: string; readonly self: DiscordSelf; readonly apiUrl: string }> {
  const apiUrl = draft.reveal(draft.get(['discord', 'apiUrl'])) ?? DISCORD_API;
  let self: DiscordSelf | undefined;
  const check = async (typed: string): Promise<string | undefined> => {
    const problem = botTokenProblem(typed);
    if (problem !== undefined) return problem;
    const bot = createDiscordSetupClient(typed, apiUrl);
    try {
      self = await bot.self();
      return undefined;
    } catch (error) {
      return explainInitError(error);
    } finally {
      bot.close();
    }
  };
  const configured = draft.reveal(draft.get(['discord', 'botToken']) ?? `\${env:${BOT_TOKEN_VARIABLE}}`);
  if (configured !== undefined && (await check(configured)) === undefined && self)
    return { token: configured, self, apiUrl };
  const token = await prompter.secret({
    name: 'discord-bot-token',
    asks: 'Bot token',
    help: `
${howToOpenApplication(draft)} Then open its page Bot, press Reset Token, and copy the token.
Leave the privileged intents off: the bot reads no messages.`,
    check,
  });
  if (!self) throw new Error('a token was taken without a look at it');
  draft.secret(envVariableAt(draft, ['discord', 'botToken']) ?? BOT_TOKEN_VARIABLE, token);
  return { token, self, apiUrl };
}

function howToOpenApplication(draft: ConfigDraft): string {
  if (isSecretMissing(draft, ['discord', 'botToken']))
    return 'The token of the bot is missing: open https://discord.com/developers/applications and choose its application.';
  return 'Make the bot: open https://discord.com/developers/applications and press New Application.';
}

/** Takes the server that the config names, or else one that the bot is invited to. */
async function chooseServer(
  prompter: Prompter,
  draft: ConfigDraft,
  bot: DiscordSetupClient,
  { application, name }: DiscordSelf,
): Promise<string> {
  const invite = inviteUrl(application);
  const configured = draft.reveal(draft.get(['discord', 'guild']));
  let servers = await bot.servers();
  if (configured !== undefined && servers.some(({ id }) => id === configured)) return configured;
  if (servers.length === 0) {
    await prompter.text({
      name: 'discord-invited',
      asks: 'Is the bot on your server?',
      initial: 'yes',
      help: `\nInvite ${name} to your server: open this link, choose the server, and press Authorize.\n\n${invite}`,
      check: async () => {
        try {
          servers = await bot.servers();
          if (servers.length > 0) return undefined;
          return 'Not yet. Open the link above and press Authorize, then Enter here.';
        } catch (error) {
          return explainInitError(error);
        }
      },
    });
    if (servers.length === 0)
      return fail('conflict', {
        what: 'The set-up is not finished',
        why: 'the bot is on no Discord server yet',
        next: `invite it: ${invite}`,
      });
  }
  const from = servers.map(({ id, name: label }) => ({ value: id, label }));
  const [first] = from;
  if (first && from.length === 1) return first.value;
  return prompter.choose({ name: 'discord-server', asks: 'Which server?', from, confirmsPart: true });
}

async function askForChannel(prompter: Prompter, bot: DiscordSetupClient, server: string): Promise<ChatSetupResult> {
  const channel = await askByName(prompter, {
    name: 'discord-channel',
    asks: 'Which channel should get the alerts?',
    help: '\nThe bot posts there when a node fails, a backup is missing or somebody asks for approval. The bot cannot see a private channel until you add it there, under Edit Channel, Permissions.',
    example: '#ops',
    sign: '#',
    find: () => bot.channels(server),
    absent:
      'Type the name of a text channel of the server. If it is private, first add the bot there, under Edit Channel, Permissions.',
    fits: ({ id }) => bot.problemIn(server, id),
  });
  return { alert: { discord: channel.id }, channel: `#${channel.name}` };
}

async function askForAdmin(
  prompter: Prompter,
  bot: DiscordSetupClient,
  server: string,
  self: DiscordSelf,
): Promise<ChatSetupResult['person']> {
  const person = await askByName(prompter, {
    name: 'discord-person',
    asks: 'What is your name on Discord?',
    help: '\nYou become the first admin of the bot.',
    example: 'alice',
    initial: self.owner,
    sign: '@',
    find: (typed) => bot.members(server, typed.trim().replace(/^@/, '')),
    absent: 'Type the beginning of your name as the server shows it.',
  });
  return { ...person, account: 'discord' };
}
