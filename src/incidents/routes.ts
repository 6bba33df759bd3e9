import type { Config } from '../config/schema.ts';
import type { Incident } from '../core/alerts/incident.ts';
import { guestsWithProblem } from '../core/alerts/members.ts';
import type { Severity } from '../core/alerts/news.ts';
import { kindWithAliases, kindWithFormerName } from '../core/alerts/news-kinds.ts';
import type { Card } from '../core/chat/card.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { ChatService, Platform } from '../core/chat/platforms.ts';
import type { GuestType } from '../core/cluster/guests.ts';
import { coversAllGuests, coversGuest, noticePlaces, placeKey, placeOfChannelSetting } from '../messages/places.ts';
import { hasSeverityAtLeast } from './kinds.ts';
import type { QuietHours } from './quiet-hours.ts';

/** A route is one entry of a cluster's `alerts:` in the config. It says which incidents go to which place. */
export interface AlertRoute {
  readonly place: ChatPlace;
  /** An incident must have at least this severity. */
  readonly severity: Severity;
  /** Patterns such as `backup-failed` or `backup-*`. An empty list accepts every kind. */
  readonly kinds: readonly string[];
  readonly tags: readonly string[];
  readonly pools: readonly string[];
  /** Ids of the platform, as in {@link Card.mentions}. */
  readonly mentions: readonly string[];
  readonly mentionAdmins?: boolean;
  readonly quiet?: QuietHours;
  /** Whether the place gets the daily report. */
  readonly digest: boolean;
}

export interface GuestRoutingFacts {
  readonly name?: string;
  readonly tags: readonly string[];
  readonly pool?: string;
  readonly node?: string;
  readonly type?: GuestType;
  readonly lock?: string;
}

type RouteFilters = Pick<AlertRoute, 'severity' | 'kinds' | 'tags' | 'pools'>;
type GuestLookup = (vmid: number) => GuestRoutingFacts | undefined;

const DEFAULT_RULES = { severity: 'warning', kinds: [], tags: [], pools: [], mentions: [], digest: true } as const;

export function clusterAlertRoutes(
  config: Pick<Config, 'clusters' | ChatService>,
  cluster: string,
): readonly AlertRoute[] {
  const { alerts = [] } = config.clusters[cluster] ?? {};
  if (alerts.length === 0) return noticePlaces(config, cluster).map((place) => ({ place, ...DEFAULT_RULES }));
  return alerts.map((alert) => {
    const { severity, kinds, tags, pools, mentions, mentionAdmins, quiet, digest } = alert;
    return {
      place: placeOfChannelSetting(alert),
      severity,
      kinds,
      tags,
      pools,
      mentions,
      mentionAdmins,
      digest,
      quiet,
    };
  });
}

/** An error or critical alert that matches no channel goes to the first that may name its guests, or else to the first. */
export function routesForIncident(
  routes: readonly AlertRoute[],
  incident: Incident,
  findGuest: GuestLookup,
): readonly AlertRoute[] {
  const accepting = mergeByPlace(routes.filter((route) => whyRouteRejects(route, incident, findGuest) === undefined));
  if (accepting.length > 0 || !hasSeverityAtLeast(incident.severity, 'error')) return accepting;
  return [...routes.filter(coversAllGuests), ...routes].slice(0, 1);
}

export const oneRoutePerPlace = (routes: readonly AlertRoute[]): readonly AlertRoute[] => [
  ...new Map(routes.map((route) => [placeKey(route.place), route])).values(),
];

/** Two routes to one channel make one message. If one of them has no quiet hours, the message has none. */
function mergeByPlace(routes: readonly AlertRoute[]): readonly AlertRoute[] {
  const byPlace = new Map<string, AlertRoute>();
  for (const route of routes) {
    const key = placeKey(route.place);
    byPlace.set(key, joinRoutes(byPlace.get(key) ?? route, route));
  }
  return [...byPlace.values()];
}

export function joinRoutes(earlier: AlertRoute, route: AlertRoute): AlertRoute {
  const mentions = [...new Set([...earlier.mentions, ...route.mentions])];
  const mentionAdmins = earlier.mentionAdmins || route.mentionAdmins;
  return { ...earlier, mentions, mentionAdmins, quiet: route.quiet ? earlier.quiet : undefined };
}

/** Whether `one` mentions everybody whom `other` mentions. */
export const reachesSamePeople = (one: AlertRoute, other: AlertRoute): boolean =>
  other.mentions.every((id) => one.mentions.includes(id)) && (one.mentionAdmins === true || !other.mentionAdmins);

export function whyRouteRejects(route: RouteFilters, incident: Incident, findGuest: GuestLookup): string | undefined {
  if (!hasSeverityAtLeast(incident.severity, route.severity)) {
    return `${incident.severity} is below the severity of this channel, ${route.severity}`;
  }
  if (!acceptsGuests(route, incident, findGuest)) return 'no guest of it has the tags or pools of this channel';
  if (!acceptsKinds(route, incident)) return 'the kinds of this channel do not name it';
  return undefined;
}

function acceptsKinds(route: RouteFilters, incident: Incident): boolean {
  if (route.kinds.length === 0) return true;
  const kinds = [incident.kind, ...incident.news.map(({ kind }) => kind)]
    .flatMap(kindWithFormerName)
    .flatMap(kindWithAliases);
  return kinds.some((kind) => route.kinds.some((pattern) => matchesKindPattern(pattern, kind)));
}

function acceptsGuests(route: RouteFilters, incident: Incident, findGuest: GuestLookup): boolean {
  if (coversAllGuests(route)) return true;
  return incident.news.flatMap(guestsWithProblem).some(({ vmid }) => {
    const guest = findGuest(vmid);
    // For a guest that cannot be looked up just now, this route may be the right one: better twice than never.
    return guest === undefined || coversGuest(route, guest);
  });
}

export function matchesKindPattern(pattern: string, kind: string): boolean {
  if (pattern.endsWith('*')) return kind.startsWith(pattern.slice(0, -1));
  return pattern === kind;
}

/** Lists the accounts and groups by which the admins are mentioned on a platform. */
export type AdminLookup = (platform: Platform) => readonly string[];

export function withRouteMentions(
  card: Card,
  route: AlertRoute,
  severity: Severity,
  adminsOn: AdminLookup = () => [],
): Card {
  const admins = route.mentionAdmins && severity === 'critical' ? adminsOn(route.place.platform) : [];
  const mentions = [...new Set([...route.mentions, ...admins])];
  return mentions.length > 0 ? { ...card, mentions } : card;
}
