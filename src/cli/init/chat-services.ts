import { DISCORD_API } from '../../../adapters/discord/rest.ts';
import { createDiscordSetupClient, type DiscordSetupClient } from '../../../adapters/discord/setup-client.ts';
import { slackChannels, slackPeople } from '../../../adapters/slack/directory.ts';
import { CHAT_SERVICES, type ChatService } from '../../core/chat/platforms.ts';
import type { NamedChatEntity } from './ask-by-name.ts';
import { obtainDiscordToken, setUpDiscordChat } from './discord.ts';
import { obtainSlackTokens, SLACK_API, setUpSlackChat } from './slack.ts';
import type { ChatSetupResult, ConfigDraft, Prompter } from './types.ts';

/** What `bascule init` does differently for each chat service. */
interface ServiceSetup {
  /** Asks for the tokens, the channel for alerts and, if wanted, the first admin. */
  setUp(prompter: Prompter, draft: ConfigDraft, asksPerson: boolean): Promise<ChatSetupResult>;
  askForTokens(prompter: Prompter, draft: ConfigDraft): Promise<unknown>;
  /** This setting is in the service's section once the service is set up. */
  readonly requiredSetting: string;
  findPeople(draft: ConfigDraft, typed: string): Promise<readonly NamedChatEntity[]>;
  findChannels(draft: ConfigDraft): Promise<readonly NamedChatEntity[]>;
  /** Where people read the name of a colleague. */
  readonly showsNamesIn: string;
}

export const SERVICE_SETUPS: Record<ChatService, ServiceSetup> = {
  slack: {
    setUp: setUpSlackChat,
    askForTokens: obtainSlackTokens,
    requiredSetting: 'botToken',
    findPeople: (draft) => slackPeople(...slackLogin(draft)),
    findChannels: (draft) => slackChannels(...slackLogin(draft)),
    showsNamesIn: 'the profile in Slack',
  },
  discord: {
    setUp: setUpDiscordChat,
    askForTokens: obtainDiscordToken,
    requiredSetting: 'guild',
    findPeople: (draft, typed) => askDiscord(draft, (bot, guild) => bot.members(guild, typed.trim().replace(/^@/, ''))),
    findChannels: (draft) => askDiscord(draft, (bot, guild) => bot.channels(guild)),
    showsNamesIn: 'the Discord server',
  },
};

function slackLogin(draft: ConfigDraft): [token: string, apiUrl: string] {
  const setting = (key: string) => draft.reveal(draft.get(['slack', key]));
  return [setting('botToken') ?? '', setting('apiUrl') ?? SLACK_API];
}

export function askDiscord<T>(
  draft: ConfigDraft,
  ask: (bot: DiscordSetupClient, guild: string) => Promise<T>,
): Promise<T> {
  const setting = (key: string) => draft.reveal(draft.get(['discord', key]));
  const bot = createDiscordSetupClient(setting('botToken') ?? '', setting('apiUrl') ?? DISCORD_API);
  return ask(bot, setting('guild') ?? '').finally(() => bot.close());
}

export const isServiceSetUp = (draft: ConfigDraft, service: ChatService): boolean =>
  draft.get([service, SERVICE_SETUPS[service].requiredSetting]) !== undefined;

export const firstSetUpService = (draft: ConfigDraft): ChatService | undefined =>
  CHAT_SERVICES.find((service) => isServiceSetUp(draft, service));
