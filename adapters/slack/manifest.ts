import type { MenuEntry } from '../../src/core/chat/chat.ts';
import { truncate } from '../../src/core/text/untrusted.ts';
import { SHORTCUTS } from './shortcuts.ts';

/** How Slack reaches the bot: over Socket Mode, or at a public address ending in `/slack/events`. */
export type SlackConnectionMode = { readonly socket: true } | { readonly url: string };

/**
 * `chat:write.public` is left out on purpose: a channel the app may write to but not read could not be searched for a message whose
 * answer was lost, so the app has to be invited.
 */
export const REQUIRED_SCOPES: readonly string[] = [
  'app_mentions:read', // commands inside threads, where Slack runs no slash commands
  'channels:history', // finding our own message by its key after a lost answer
  'chat:write',
  'commands',
  'groups:history',
  'im:history', // commands in a direct message
  'mpim:history',
  'usergroups:read', // roles held by Slack user groups
];

/** The bot works without these, and `doctor` notices less. */
export const OPTIONAL_SCOPES: readonly string[] = [
  'channels:read', // whether a channel is archived, and its name
  'groups:read', // the same of private ones, and their new id when they are shared
  'files:write', // plans that are too long for a card, the recovery plan as a page to print, and pictures
  'users:read', // what people are called whose roles come from a user group
];

/** With this, `bascule init` needs no invitation to a public channel. The running bot does not use it. */
export const SETUP_SCOPES: readonly string[] = ['channels:join'];

/** The app manifest that `bascule setup slack` prints, to be pasted at api.slack.com/apps. */
export function slackManifest(menu: readonly MenuEntry[], root: string, mode: SlackConnectionMode): SlackManifest {
  // In Socket Mode there is no address, and the manifest's JSON leaves its fields out.
  const url = 'url' in mode ? mode.url : undefined;
  const commands = menu.filter(({ shortFor }) => !shortFor);
  const nouns = [...new Set(commands.map(({ name }) => name.split(' ')[0]))].join(', ');
  return {
    display_information: {
      name: 'Bascule',
      description: 'Chat-ops for Proxmox VE: commands, approvals and failover news',
      background_color: '#1f2937',
    },
    features: {
      app_home: { home_tab_enabled: true, messages_tab_enabled: true, messages_tab_read_only_enabled: false },
      bot_user: { display_name: 'bascule', always_online: true },
      shortcuts: SHORTCUTS,
      slash_commands: [
        {
          command: root,
          description: truncate(`Proxmox VE: ${nouns}`, 2000),
          usage_hint: 'help',
          should_escape: true,
          url,
        },
      ],
    },
    oauth_config: { scopes: { bot: [...REQUIRED_SCOPES, ...OPTIONAL_SCOPES, ...SETUP_SCOPES] } },
    settings: {
      event_subscriptions: {
        request_url: url,
        bot_events: ['app_home_opened', 'app_mention', 'channel_id_changed', 'message.im'],
      },
      interactivity: {
        is_enabled: true,
        request_url: url,
        message_menu_options_url: url,
      },
      org_deploy_enabled: false,
      socket_mode_enabled: url === undefined,
      token_rotation_enabled: false,
    },
  };
}

export interface SlackManifest {
  readonly display_information: Readonly<Record<string, string>>;
  readonly features: Readonly<Record<string, unknown>>;
  readonly oauth_config: { readonly scopes: { readonly bot: readonly string[] } };
  readonly settings: Readonly<Record<string, unknown>>;
}

/** Some proxies refuse longer addresses. */
const LONGEST_LINK = 8000;

/**
 * The link opens Slack's page for new apps with the manifest filled in; undefined where it would be too long for a
 * link.
 */
export function newAppLink(manifest: SlackManifest): string | undefined {
  const link = `https://api.slack.com/apps?new_app=1&manifest_json=${encodeURIComponent(JSON.stringify(manifest))}`;
  return link.length > LONGEST_LINK ? undefined : link;
}
