import { sharedOptions } from '../../../handlers/options/index.ts';
import { People } from '../../access/people.ts';
import { loadCommands } from '../../app.ts';
import { makeRegistry } from '../../commands/registry.ts';
import type { Config } from '../../config/schema.ts';
import {
  CHAT_SERVICES,
  type ChatService,
  configuredServices,
  groupsOfRole,
  PLATFORMS,
} from '../../core/chat/platforms.ts';
import { rolesGiving } from '../../core/people/roles.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { mentionsOnPlatform, placeOfChannelSetting, sharedPlaces } from '../../messages/places.ts';
import { missingAlertChannelFindings } from '../missing-alert-channels.ts';
import { type DoctorCheck, failedFinding, okFinding } from './run-and-print.ts';

function configuredChannels(config: Config): readonly string[] {
  const clusters = Object.values(config.clusters);
  const { chat } = config.audit.anchor;
  const places = clusters.flatMap(({ alerts, approvals }) => [...alerts, ...(approvals.shownIn ?? [])]);
  if (chat) places.push(chat);
  return [
    ...clusters.flatMap((cluster) => cluster.channels),
    ...places.map((place) => placeOfChannelSetting(place).channel),
  ];
}

export function configuredChannelsOn(service: ChatService, config: Config): readonly string[] {
  return unique(configuredChannels(config).filter((channel) => PLATFORMS[service].channelId.test(channel)));
}

/** Lists the groups of that service which give a role or are mentioned. */
function groupsOn(service: ChatService, config: Config): readonly string[] {
  const ofRoles = Object.values(config.roles).flatMap((role) =>
    CHAT_SERVICES.flatMap((owner) => role[PLATFORMS[owner].groupsSetting].map(PLATFORMS[owner].mentionOfGroup)),
  );
  const mentioned = Object.values(config.clusters).flatMap(({ alerts, approvals }) => [
    ...alerts.flatMap(({ mentions }) => mentions),
    ...approvals.escalateTo,
  ]);
  return unique([...ofRoles, ...mentioned]).flatMap((mention) => PLATFORMS[service].groupOfMention(mention) ?? []);
}

const SERVICE_EXAMINERS: Record<ChatService, (config: Config) => Promise<readonly DoctorFinding[]>> = {
  async slack(config) {
    if (!config.slack) return [];
    const { examineSlack } = await import('../../../adapters/slack/doctor.ts');
    const channels = configuredChannelsOn('slack', config).filter(
      (channel) => !PLATFORMS.slack.isDirectChannel(channel),
    );
    return examineSlack({ ...config.slack, channels, groups: groupsOn('slack', config) });
  },
  async discord(config) {
    if (!config.discord) return [];
    const { examineDiscord } = await import('../../../adapters/discord/doctor.ts');
    const { menu } = makeRegistry(await loadCommands(config), Object.keys(config.clusters), sharedOptions);
    const named = { channels: configuredChannelsOn('discord', config), roles: groupsOn('discord', config) };
    return examineDiscord({ ...config.discord, guildId: config.discord.guild, ...named }, menu);
  },
};

const isChannelId = (text: string): boolean => CHAT_SERVICES.some((service) => PLATFORMS[service].channelId.test(text));

export function chatChecks(config: Config): DoctorCheck[] {
  const services = configuredServices(config);
  const hasService = services.length > 0;
  const clusters = Object.values(config.clusters);
  const malformed = unique(configuredChannels(config).filter((channel) => !isChannelId(channel)));
  const checks: DoctorCheck[] = malformed.map((channel) => ({
    about: `channel ${channel}`,
    look: async () => [
      failedFinding(
        `channel ${channel}`,
        'this is not the id of a channel',
        'copy the id: in Slack at the end of the channel details, in Discord with Copy Channel ID',
      ),
    ],
  }));
  if (hasService) checks.push({ about: 'alerts', look: async () => missingAlertChannelFindings(config) });
  for (const [name, { readonly }] of Object.entries(config.clusters))
    if (hasService && !readonly && !config.readonly && sharedPlaces(config, name).length > 0)
      checks.push({ about: `${name}: calls`, look: async () => [mentionFinding(config, name)] });
  if (hasService && !config.readonly && clusters.some(({ readonly }) => !readonly))
    checks.push({ about: 'approvals', look: async () => loneApproverFindings(config) });
  for (const service of services)
    checks.push({ about: `${PLATFORMS[service].name}: bot token`, look: () => SERVICE_EXAMINERS[service](config) });
  return checks;
}

/** Nobody approves their own request, so one person by themselves waits for ever. Policies of one's own may say otherwise. */
function loneApproverFindings({ people, policy, roles }: Config): DoctorFinding[] {
  const [only, ...others] = Object.entries(people);
  const hasRolesFromGroups = Object.values(roles).some((role) => groupsOfRole(role).length > 0);
  if (!only || others.length > 0 || hasRolesFromGroups || policy.preset === 'solo' || policy.directory) return [];
  const [id, { name = id, roles: held }] = only;
  if (policy.preset === 'lead' && held.some((role) => rolesGiving('admin', { roles }).has(role))) return [];
  return [
    {
      about: 'approvals',
      state: 'warning',
      says: `${name} is the only person in the config, so nobody can approve what ${name} asks for`,
      remedy: 'add a colleague with roles: [operator] under people:. If you work alone, write policy: { preset: solo }',
    },
  ];
}

/** Whoever is on call must be mentioned on a platform that they read. */
function mentionFinding(config: Config, cluster: string): DoctorFinding {
  const about = `${cluster}: calls`;
  const platforms = [...new Set(sharedPlaces(config, cluster).map(({ platform }) => platform))];
  const purpose = 'for an approval or an emergency override';
  const people = new People(config, []);
  const named = config.clusters[cluster]?.approvals.escalateTo ?? [];
  const isAnyoneMentioned = platforms.some(
    (platform) =>
      mentionsOnPlatform(named, platform).length + people.mentionsForRole('operator', platform, []).length > 0,
  );
  if (isAnyoneMentioned) return okFinding(about, `somebody is mentioned ${purpose}`);
  const remedy = `add operators with these accounts under people:, or set clusters.${cluster}.approvals.escalateTo`;
  return { about, state: 'warning', says: `nobody on ${platforms.join(' and ')} is mentioned ${purpose}`, remedy };
}

const unique = (ids: readonly string[]): readonly string[] => [...new Set(ids)];
