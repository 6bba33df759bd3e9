import type { Config } from '../config/schema.ts';
import type { Place, Platform } from '../core/chat.ts';
import { type ChatService, PLATFORM_IDS, PLATFORMS, platformOfChannel } from '../core/platforms.ts';
import type { RequestRecord } from '../core/request.ts';

type Spoken = Pick<Config, 'clusters' | ChatService>;
type Asked = Pick<RequestRecord, 'cluster' | 'place' | 'plan'>;
/** As the config names one. */
type Channel = Readonly<Partial<Record<Platform, string>>>;

type Alert = Config['clusters'][string]['alerts'][number];

/**
 * Where the bot speaks of a cluster of its own accord: its alerts, or else its first channel; empty: nowhere. Notices have
 * no kind, tag or pool: they go where no rule asks for one, or else everywhere that `fits`.
 */
export function places(
  config: Spoken,
  cluster: string,
  fits: (alert: Alert) => boolean = () => true,
): readonly Place[] {
  const { alerts = [], channels: [first] = [] } = config.clusters[cluster] ?? {};
  if (alerts.length === 0) return first === undefined ? [] : [channelPlace(first, config)];
  const open = alerts.filter(({ kinds, tags, pools }) => kinds.length + tags.length + pools.length === 0);
  return (open.length > 0 ? open : alerts.filter(fits)).map(alertPlace);
}

/** Whether a channel is told of every guest. */
export const tellsOfAll = ({ pools, tags }: Alert): boolean => pools.length + tags.length === 0;

/** The same for a request: who is only told of some guests is not shown what is asked for others. */
function placesAbout(config: Spoken, { cluster, plan: { target } }: Asked): readonly Place[] {
  return places(config, cluster, (alert) => {
    const { pools, tags } = alert;
    if (tellsOfAll(alert)) return true;
    return pools.includes(target.pool ?? '') || (target.tags ?? []).some((tag) => tags.includes(tag.toLowerCase()));
  });
}

/** A conversation with the bot, which only one person sees. Elsewhere than in Slack commands come from channels alone. */
export const isDirect = ({ platform, channel }: Place): boolean => PLATFORMS[platform].isDirectChannel(channel);

/** Where a request is shown beside where it was made, so that whoever may approve it sees it on their platform. */
export function approvalPlaces(config: Spoken, request: Asked): readonly Place[] {
  const { place: own, cluster } = request;
  const { approvals, channels = [] } = config.clusters[cluster] ?? {};
  const known = channels.map((channel) => channelPlace(channel, config));
  const seen = isDirect(own) ? [...known, ...placesAbout(config, request)] : [own, ...known];
  const first = seen.filter((place, n) => seen.findIndex(({ platform }) => platform === place.platform) === n);
  const named = approvals?.shownIn?.map(alertPlace);
  // Of those who are on the platform of a direct message nobody else would see it.
  const here = named?.some(({ platform }) => platform === own.platform)
    ? []
    : first.filter(({ platform }) => platform === own.platform);
  return (named ? [...named, ...here] : first).filter((place) => placeKey(place) !== placeKey(own));
}

/** Where others than who asks look, by the config: where alerts go, or else where requests are shown. */
export function sharedPlaces(config: Spoken, cluster: string, alerts = places(config, cluster)): readonly Place[] {
  return alerts.length > 0 ? alerts : (config.clusters[cluster]?.approvals.shownIn ?? []).map(alertPlace);
}

/** Where everybody looks, or else where it was asked; empty: where only who asked would see it. */
export function loudPlaces(
  config: Spoken,
  { cluster, place }: Pick<Asked, 'cluster' | 'place'>,
  alerts = places(config, cluster),
): readonly Place[] {
  const shared = sharedPlaces(config, cluster, alerts);
  if (shared.length > 0 || isDirect(place)) return shared;
  return [{ platform: place.platform, channel: place.channel }];
}

/** Where a request comes again that nobody answered. */
export const calledPlaces = (config: Spoken, request: Asked): readonly Place[] =>
  loudPlaces(config, request, placesAbout(config, request));

/** Those of the ids to be called that belong to a platform. */
export const onPlatform = (ids: readonly string[], platform: Platform): readonly string[] =>
  ids.filter((id) => PLATFORMS[platform].mentionId.test(id));

export function alertPlace(alert: Channel): Place {
  for (const platform of PLATFORM_IDS) {
    const channel = alert[platform];
    if (channel !== undefined) return { platform, channel };
  }
  throw new Error('a channel of the config names no platform');
}

export const placeKey = ({ platform, channel }: Place): string => `${platform}:${channel}`;

const channelPlace = (channel: string, config: Spoken): Place => ({
  platform: platformOfChannel(channel, config),
  channel,
});
