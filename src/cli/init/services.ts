import { newBot } from '../../../adapters/discord/new-bot.ts';
import { DISCORD_API } from '../../../adapters/discord/rest.ts';
import { slackPeople } from '../../../adapters/slack/directory.ts';
import { CHAT_SERVICES, type ChatService } from '../../core/platforms.ts';
import type { Named } from './by-name.ts';
import { discord, discordAccess } from './discord.ts';
import type { Draft, Spoken, Talk } from './parts.ts';
import { SLACK_API, slack, slackAccess } from './slack.ts';

/** What `bascule init` does differently for each chat service. */
interface ServiceSetup {
  /** Asks for the tokens, the channel for alerts and, if wanted, the first admin. */
  setUp(talk: Talk, draft: Draft, asksPerson: boolean): Promise<Spoken>;
  askForTokens(talk: Talk, draft: Draft): Promise<unknown>;
  /** The setting of its section that is there once the service is set up. */
  readonly requiredSetting: string;
  findPeople(draft: Draft, typed: string): Promise<readonly Named[]>;
  /** Where people read the name of a colleague. */
  readonly showsNamesIn: string;
}

export const SERVICE_SETUPS: Record<ChatService, ServiceSetup> = {
  slack: {
    setUp: slack,
    askForTokens: slackAccess,
    requiredSetting: 'botToken',
    findPeople(draft) {
      const setting = (key: string) => draft.reveal(draft.get(['slack', key]));
      return slackPeople(setting('botToken') ?? '', setting('apiUrl') ?? SLACK_API);
    },
    showsNamesIn: 'the profile in Slack',
  },
  discord: {
    setUp: discord,
    askForTokens: discordAccess,
    requiredSetting: 'guild',
    findPeople(draft, typed) {
      const setting = (key: string) => draft.reveal(draft.get(['discord', key]));
      const bot = newBot(setting('botToken') ?? '', setting('apiUrl') ?? DISCORD_API);
      return bot.members(setting('guild') ?? '', typed.trim().replace(/^@/, '')).finally(() => bot.close());
    },
    showsNamesIn: 'the Discord server',
  },
};

export const isSetUp = (draft: Draft, service: ChatService): boolean =>
  draft.get([service, SERVICE_SETUPS[service].requiredSetting]) !== undefined;

/** The first service that the config has, ready to be used. */
export const serviceOf = (draft: Draft): ChatService | undefined =>
  CHAT_SERVICES.find((service) => isSetUp(draft, service));
