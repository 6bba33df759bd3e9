import { CHAT_SERVICES, PLATFORM_IDS } from '../core/platforms.ts';
import { readSchedule } from '../core/pve/calendar-event.ts';
import { badPattern } from './cron.ts';
import { readScript } from './defaults.ts';
import type { ClusterConfig, Config } from './schema.ts';
import { readSiteTemplate } from './site-template.ts';

/** What no setting shows by itself: two that do not fit together. Each line begins with the path of what it is about. */
export function crossCheck(config: Config): string[] {
  const wrong: string[] = [];
  const roles = new Set(['viewer', 'operator', 'admin', ...Object.keys(config.roles)]);
  for (const [id, { roles: held }] of Object.entries(config.people))
    for (const name of held) if (!roles.has(name)) wrong.push(`people.${id}.roles: there is no role ${name}`);
  for (const [id, { includes }] of Object.entries(config.roles))
    for (const name of includes) if (!roles.has(name)) wrong.push(`roles.${id}.includes: there is no role ${name}`);
  const accounts = new Map<string, string>();
  for (const [id, entry] of Object.entries(config.people)) {
    for (const platform of [...PLATFORM_IDS, 'github'] as const) {
      const account = entry[platform];
      if (account === undefined) continue;
      const other = accounts.get(`${platform}:${account}`);
      if (other) wrong.push(`people.${id}.${platform}: ${account} already belongs to ${other}`);
      accounts.set(`${platform}:${account}`, id);
    }
  }
  const bound = new Map<string, string>();
  for (const [name, entry] of Object.entries(config.clusters)) {
    for (const channel of entry.channels) {
      const other = bound.get(channel);
      if (other) wrong.push(`clusters.${name}.channels: ${channel} is already bound to ${other}`);
      bound.set(channel, name);
    }
  }
  for (const [name, entry] of Object.entries(config.clusters))
    wrong.push(...crossCheckCluster(config, entry).map((line) => `clusters.${name}.${line}`));
  for (const [name, { cluster }] of Object.entries(config.pbs))
    if (!Object.hasOwn(config.clusters, cluster)) wrong.push(`pbs.${name}.cluster: there is no cluster ${cluster}`);
  const { chat } = config.audit.anchor;
  for (const platform of CHAT_SERVICES)
    if (chat && platform in chat && !config[platform])
      wrong.push(`audit.anchor.chat: it needs ${platform}: in the config`);
  if (config.spread && 'file' in config.store) wrong.push('spread: it needs PostgreSQL, as store.url in the config');
  wrong.push(...crossCheckSchedules(config));
  return wrong;
}

function crossCheckCluster(config: Config, { alerts, channels, house, shell }: ClusterConfig): string[] {
  const wrong: string[] = [];
  for (const place of alerts)
    for (const platform of CHAT_SERVICES)
      if (platform in place && !config[platform]) wrong.push(`alerts: it needs ${platform}: in the config`);
  for (const place of alerts) if ('web' in place) wrong.push('alerts: web works only in the demo');
  const { jump } = house.ssh;
  for (const name of Object.keys(shell?.copyHosts ?? {}))
    if (Object.hasOwn(shell?.nodes ?? {}, name))
      wrong.push(`shell.copyHosts: ${name} is in shell.nodes too. Copies on nodes are found without it`);
  if (jump && !Object.hasOwn(shell?.nodes ?? {}, jump.node))
    wrong.push(`house.ssh.jump.node: ${jump.node} is not in shell.nodes, so the bot cannot give anybody access there`);
  const schedule = readSchedule(house.ct.replicateSchedule);
  if ('problem' in schedule) wrong.push(`house.ct.replicateSchedule: ${schedule.problem}`);
  if (house.ssh.lease > house.ssh.longest) wrong.push('house.ssh.lease: it is longer than house.ssh.longest');
  for (const [script, path] of Object.entries(house.scripts)) {
    try {
      readScript(path);
    } catch (error) {
      wrong.push(`house.scripts.${script}: ${(error as Error).message}`);
    }
  }
  if (house.proxy) {
    try {
      readSiteTemplate(house.proxy.template);
    } catch (error) {
      wrong.push(`house.proxy.template: ${(error as Error).message}`);
    }
  }
  for (const [n, rule] of house.snapshots.entries()) {
    if (rule.vmids.length + rule.tags.length === 0)
      wrong.push(`house.snapshots.${n}: it names no guests: add vmids or tags`);
    if (Object.keys(rule.keep).length === 0)
      wrong.push(`house.snapshots.${n}.keep: it is empty: write for example daily: 5d`);
  }
  // Nobody watches a schedule: somebody must hear when it fails.
  if (alerts.length + channels.length === 0) {
    if (house.snapshots.length > 0) wrong.push('house.snapshots: it needs alerts:, where the bot posts when one fails');
    if (house.ssh.removedKeys === 'apply')
      wrong.push('house.ssh.removedKeys: apply needs alerts:, where the bot posts what it removed');
  }
  return wrong;
}

function crossCheckSchedules(config: Config): string[] {
  const zones = Object.values(config.clusters).map(({ zone }) => zone);
  return Object.entries(config.automations).flatMap(([name, { schedule }]) => {
    if (schedule === undefined) return [];
    const why = badPattern(schedule, zones[0] ?? 'UTC');
    return why === undefined ? [] : [`automations.${name}.schedule: ${why}`];
  });
}
