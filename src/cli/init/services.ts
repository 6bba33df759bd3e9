import { DISCORD_API } from '../../../adapters/discord/rest.ts';
import { createDiscordSetupClient } from '../../../adapters/discord/setup-client.ts';
import { slackPeople } from '../../../adapters/slack/directory.ts';
import { CHAT_SERVICES, type ChatService } from '../../core/platforms.ts';
import type { NamedChatEntity } from './ask-by-name.ts';
import { obtainDiscordToken, setUpDiscordChat } from './discord.ts';
import { obtainSlackTokens, SLACK_API, setUpSlackChat } from './slack.ts';
import type { ChatSetupResult, ConfigDraft, Prompter } from './types.ts';

/** This holds what `bascule init` does differently for each chat service. */
interface ServiceSetup {
  /** Asks for the tokens, the channel for alerts and, if wanted, the first admin. */
  setUp(prompter: Prompter, draft: ConfigDraft, asksPerson: boolean): Promise<ChatSetupResult>;
  askForTokens(prompter: Prompter, draft: ConfigDraft): Promise<unknown>;
  /** This setting is in the service's section once the service is set up. */
  readonly requiredSetting: string;
  findPeople(draft: ConfigDraft, typed: string): Promise<readonly NamedChatEntity[]>;
  /** This says where people read the name of a colleague. */
  readonly showsNamesIn: string;
}

export const SERVICE_SETUPS: Record<ChatService, ServiceSetup> = {
  slack: {
    setUp: setUpSlackChat,
    askForTokens: obtainSlackTokens,
    requiredSetting: 'botToken',
    findPeople(draft) {
      const setting = (key: string) => draft.reveal(draft.get(['slack', key]));
      return slackPeople(setting('botToken') ?? '', setting('apiUrl') ?? SLACK_API);
    },
    showsNamesIn: 'the profile in Slack',
  },
  discord: {
    setUp: setUpDiscordChat,
    askForTokens: obtainDiscordToken,
    requiredSetting: 'guild',
    findPeople(draft, typed) {
      const setting = (key: string) => draft.reveal(draft.get(['discord', key]));
      const bot = createDiscordSetupClient(setting('botToken') ?? '', setting('apiUrl') ?? DISCORD_API);
      return bot.members(setting('guild') ?? '', typed.trim().replace(/^@/, '')).finally(() => bot.close());
    },
    showsNamesIn: 'the Discord server',
  },
};

export const isServiceSetUp = (draft: ConfigDraft, service: ChatService): boolean =>
  draft.get([service, SERVICE_SETUPS[service].requiredSetting]) !== undefined;

/** Finds the first service that is fully set up in the config. */
export const firstSetUpService = (draft: ConfigDraft): ChatService | undefined =>
  CHAT_SERVICES.find((service) => isServiceSetUp(draft, service));
