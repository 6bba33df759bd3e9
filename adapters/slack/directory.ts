import { visibleLine } from '../../src/core/text/untrusted.ts';
import { type SlackApi, slackErrorCode } from './api.ts';
import { withSlack } from './token-checks.ts';

/** Finds channels and people by name for `bascule init`, so that nobody has to look for an id. */

export interface SlackChannel {
  readonly id: string;
  readonly name: string;
  readonly isMember: boolean;
}

export interface SlackPerson {
  readonly id: string;
  /** What people mention: `alice`. */
  readonly handle: string;
  readonly name: string;
}

/** Slack gives at most 999, and fewer as it likes. */
const PAGE_SIZE = 999;

async function fetchAllPages<T>(api: SlackApi, method: string, args: object): Promise<T[]> {
  const pages: T[] = [];
  let cursor: string | undefined;
  do {
    const page = await api.callWithRateLimit<T & { response_metadata?: { next_cursor?: string } }>(method, {
      ...args,
      limit: PAGE_SIZE,
      cursor,
    });
    pages.push(page);
    cursor = page.response_metadata?.next_cursor;
  } while (cursor);
  return pages;
}

interface ChannelPage {
  readonly channels?: readonly { id: string; name?: string; is_member?: boolean }[];
}

/** Lists the public channels, and the private ones that the bot is in. */
export const slackChannels = (token: string, apiUrl: string): Promise<readonly SlackChannel[]> =>
  withSlack(token, apiUrl, async (api) => {
    const filter = { types: 'public_channel,private_channel', exclude_archived: true };
    const pages = await fetchAllPages<ChannelPage>(api, 'conversations.list', filter);
    const channels = pages.flatMap((page) => page.channels ?? []);
    return channels.map(({ id, name = id, is_member }) => ({
      id,
      name: visibleLine(name),
      isMember: is_member === true,
    }));
  });

export const slackChannelName = (token: string, apiUrl: string, channel: string): Promise<string | undefined> =>
  withSlack(token, apiUrl, async (api) => {
    const found = await api.callWithRateLimit<{ channel?: { name?: string } }>('conversations.info', { channel });
    return found.channel?.name === undefined ? undefined : visibleLine(found.channel.name);
  });

interface Member {
  readonly id: string;
  readonly name: string;
  readonly deleted?: boolean;
  readonly is_bot?: boolean;
  readonly profile?: { readonly real_name?: string };
}

/** Lists the people of the workspace, without bots and those who have left. */
export const slackPeople = (token: string, apiUrl: string): Promise<readonly SlackPerson[]> =>
  withSlack(token, apiUrl, async (api) => {
    const pages = await fetchAllPages<{ members?: readonly Member[] }>(api, 'users.list', {});
    return pages
      .flatMap((page) => page.members ?? [])
      .filter(({ id, deleted, is_bot }) => !deleted && !is_bot && id !== 'USLACKBOT')
      .map(({ id, name, profile }) => ({
        id,
        handle: visibleLine(name),
        name: visibleLine(profile?.real_name || name),
      }));
  });

/**
 * Returns whether the bot is in the channel now. It can join a public channel by itself, a private one only by
 * invitation.
 */
export const joinChannel = (token: string, apiUrl: string, channel: string): Promise<boolean> =>
  withSlack(token, apiUrl, async (api) => {
    try {
      await api.callWithRateLimit('conversations.join', { channel });
      return true;
    } catch (error) {
      // The scope is missing, or the workspace lets no app join: then somebody has to invite it.
      if (slackErrorCode(error) === undefined) throw error;
      return false;
    }
  });
