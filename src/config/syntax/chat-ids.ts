import { z } from 'zod';
import { CHAT_SERVICES, PLATFORM_IDS, PLATFORMS, type Platform } from '../../core/chat/platforms.ts';

/** Schemas for channels and mentions. They follow from the table of platforms, so that a new one is in all of them. */

/** A channel is written as `PLATFORM: ID`. */
const CHANNEL_SETTINGS = {
  slack: { slack: z.string().describe('Slack channel id (C…).') },
  discord: { discord: z.string().describe('Discord channel id.') },
  web: { web: z.string().describe('Channel of the demo’s web chat.') },
} satisfies { [P in Platform]: Record<P, z.ZodString> };

type ChannelForm<P extends Platform, More extends z.ZodRawShape> = {
  [One in P]: z.ZodObject<(typeof CHANNEL_SETTINGS)[One] & More, z.core.$strict>;
}[P];

function channelOn<P extends Platform, More extends z.ZodRawShape>(platforms: readonly P[], more: More) {
  const forms = platforms.map((platform) => z.strictObject({ ...CHANNEL_SETTINGS[platform], ...more }));
  // The compiler does not see that `map` gives one form for each platform.
  return z.union(forms as unknown as ChannelForm<P, More>[]);
}

/** A channel of any platform, with more settings beside its id. */
export const channelSchemaWith = <More extends z.ZodRawShape>(more: More) => channelOn(PLATFORM_IDS, more);

/** A channel that outlives the bot, which one of the demo's page does not. */
export const serviceChannelSchema = channelOn(CHAT_SERVICES, {});

/** The table has each pattern as `^…$` or `^(…)$`. */
const withoutAnchors = ({ source }: RegExp): string => source.slice(1, -1).replace(/^\(([^()]*)\)$/, '$1');

const mentionPatterns = new Set(PLATFORM_IDS.map((platform) => withoutAnchors(PLATFORMS[platform].mentionId)));

export const mentionIdsSchema = z.array(
  z.string().regex(new RegExp(`^(${[...mentionPatterns].join('|')})$`), 'must be a platform id'),
);
