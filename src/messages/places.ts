import type { Config } from '../config/schema.ts';
import type { ChatPlace, Platform, PostedMessage } from '../core/chat/chat.ts';
import {
  type ChatService,
  configuredServices,
  PLATFORM_IDS,
  PLATFORMS,
  platformOfChannel,
} from '../core/chat/platforms.ts';
import { type GuestVisibility, SEES_ALL } from '../core/people/guest-visibility.ts';
import type { RequestRecord } from '../core/plans/request.ts';

/** Works out from the config in which channels a notice or a request is shown, and which guests they may name. */

type ChannelConfig = Pick<Config, 'clusters' | ChatService>;
type Request = Pick<RequestRecord, 'cluster' | 'place' | 'plan'>;
/** The config writes a channel as `PLATFORM: ID`. */
type ChannelSetting = Readonly<Partial<Record<Platform, string>>>;
type AlertRule = Config['clusters'][string]['alerts'][number];
type GuestFilter = Readonly<Record<'pools' | 'tags', readonly string[]>>;

/**
 * Where the bot posts about a cluster by itself: in its alert channels, or else in its first channel. A notice has no
 * kind, tag or pool, so it goes to the alert channels without a filter or, if all have one, to those that `fits` accepts.
 */
export function noticePlaces(
  config: ChannelConfig,
  cluster: string,
  fits: (rule: AlertRule) => boolean = () => true,
): readonly ChatPlace[] {
  const { alerts = [], channels = [] } = config.clusters[cluster] ?? {};
  if (alerts.length === 0) return channels.slice(0, 1).map((channel) => channelPlace(channel, config));
  const unfiltered = alerts.filter(({ kinds, tags, pools }) => kinds.length + tags.length + pools.length === 0);
  const places = (unfiltered.length > 0 ? unfiltered : alerts.filter(fits)).map(placeOfChannelSetting);
  // Several entries may name one channel, as for different severities.
  return [...new Map(places.map((place) => [placeKey(place), place])).values()];
}

/** Where the requests of a cluster's schedules are made. Without a channel that is a place in which nothing is shown. */
export const schedulePlace = (config: ChannelConfig, cluster: string): ChatPlace =>
  noticePlaces(config, cluster)[0] ?? { platform: configuredServices(config)[0] ?? 'slack', channel: '' };

export const isNowhere = ({ channel }: ChatPlace): boolean => channel === '';

/** Every channel that gets some of a cluster's alerts. */
export function alertPlaces(config: ChannelConfig, cluster: string): readonly ChatPlace[] {
  const { alerts = [] } = config.clusters[cluster] ?? {};
  return alerts.length > 0 ? alerts.map(placeOfChannelSetting) : noticePlaces(config, cluster);
}

/** A channel that filters by tag or pool gets no weekly lists and no recovery plan, since they name every guest. */
export const coversAllGuests = ({ pools, tags }: GuestFilter): boolean => pools.length + tags.length === 0;

export const coversGuest = (filter: GuestFilter, { pool = '', tags }: { pool?: string; tags?: readonly string[] }) =>
  filter.pools.includes(pool) || (tags ?? []).some((tag) => filter.tags.includes(tag.toLowerCase()));

/** A channel that gets the alerts of only some guests is not shown what is requested for others. */
function placesAboutTarget(config: ChannelConfig, { cluster, plan: { target } }: Request): readonly ChatPlace[] {
  return noticePlaces(config, cluster, (rule) => coversAllGuests(rule) || coversGuest(rule, target));
}

/** Whether the place is a conversation with the bot, which only one person sees. */
export const isDirectMessage = ({ platform, channel }: ChatPlace): boolean =>
  PLATFORMS[platform].isDirectChannel(channel);

/** Where a request is shown beside where it was made, so that every approver sees it on their platform. */
export function approvalPlaces(config: ChannelConfig, request: Request): readonly ChatPlace[] {
  const { place: origin, cluster } = request;
  const isOnSamePlatform = ({ platform }: ChatPlace) => platform === origin.platform;
  const isElsewhere = (place: ChatPlace) => placeKey(place) !== placeKey(origin);

  const defaults = defaultApprovalPlaces(config, request);
  const configured = config.clusters[cluster]?.approvals.shownIn?.map(placeOfChannelSetting);
  if (!configured) return defaults.filter(isElsewhere);
  // Without a channel on its own platform, nobody else there would see a request from a direct message.
  if (!configured.some(isOnSamePlatform)) configured.push(...defaults.filter(isOnSamePlatform));
  return configured.filter(isElsewhere);
}

/** The first shared channel on each platform. */
function defaultApprovalPlaces(config: ChannelConfig, request: Request): readonly ChatPlace[] {
  const { channels = [] } = config.clusters[request.cluster] ?? {};
  const candidates = channels.map((channel) => channelPlace(channel, config));
  if (isDirectMessage(request.place)) candidates.push(...placesAboutTarget(config, request));
  else candidates.unshift(request.place);
  const firstByPlatform = new Map<Platform, ChatPlace>();
  for (const place of candidates) if (!firstByPlatform.has(place.platform)) firstByPlatform.set(place.platform, place);
  return [...firstByPlatform.values()];
}

/** The channels that the team reads: where alerts go, or else where requests are shown. */
export function sharedPlaces(
  config: ChannelConfig,
  cluster: string,
  alerts = noticePlaces(config, cluster),
): readonly ChatPlace[] {
  if (alerts.length > 0) return alerts;
  return (config.clusters[cluster]?.approvals.shownIn ?? []).map(placeOfChannelSetting);
}

/** The channels that the team reads, or else the channel of the request. Empty where only the requester would see it. */
export function announcementPlaces(
  config: ChannelConfig,
  { cluster, place }: Pick<Request, 'cluster' | 'place'>,
  alerts = noticePlaces(config, cluster),
): readonly ChatPlace[] {
  const shared = sharedPlaces(config, cluster, alerts);
  if (shared.length > 0 || isDirectMessage(place)) return shared;
  return [{ platform: place.platform, channel: place.channel }];
}

/** Where a request is shown again when nobody has answered it. */
export const escalationPlaces = (config: ChannelConfig, request: Request): readonly ChatPlace[] =>
  announcementPlaces(config, request, placesAboutTarget(config, request));

/** Of the ids that the config lists to be mentioned, those that belong to the platform. */
export const mentionsOnPlatform = (ids: readonly string[], platform: Platform): readonly string[] =>
  ids.filter((id) => PLATFORMS[platform].mentionId.test(id));

export function placeOfChannelSetting(setting: ChannelSetting): ChatPlace {
  for (const platform of PLATFORM_IDS) {
    const channel = setting[platform];
    if (channel !== undefined) return { platform, channel };
  }
  throw new Error('a channel of the config names no platform');
}

export const placeKey = ({ platform, channel }: ChatPlace): string => `${platform}:${channel}`;

export function channelPlace(channel: string, config: ChannelConfig): ChatPlace {
  return { platform: platformOfChannel(channel, config), channel };
}

export interface SightParts {
  readonly config: Pick<Config, 'clusters'>;
  readonly marks?: (cluster: string, vmid: number) => Parameters<typeof coversGuest>[1] | undefined;
  readonly guests?: (cluster: string) => readonly { readonly vmid: number; readonly name?: string }[];
}

/** The guests that a channel or pager with these filters may be told of. One whose pool and tags are unknown is hidden. */
export function sightOf(parts: SightParts, cluster: string, filters: readonly GuestFilter[]): GuestVisibility {
  if (filters.length === 0 || filters.some(coversAllGuests)) return SEES_ALL;
  const hides = (vmid: number) => !filters.some((filter) => coversGuest(filter, parts.marks?.(cluster, vmid) ?? {}));
  const hidden = parts.guests?.(cluster).filter(({ vmid }) => hides(vmid));
  return { isLimited: true, hides, hidden: new Map(hidden?.map(({ vmid, name = '' }) => [vmid, name])) };
}

export function sightAt(parts: SightParts, cluster: string, place: ChatPlace): GuestVisibility {
  const { alerts = [] } = parts.config.clusters[cluster] ?? {};
  const filters = alerts.filter((rule) => placeKey(placeOfChannelSetting(rule)) === placeKey(place));
  return sightOf(parts, cluster, filters);
}

export const threadOf = ({ platform, channel, message, thread }: PostedMessage): ChatPlace => ({
  platform,
  channel,
  thread: thread ?? message,
});
