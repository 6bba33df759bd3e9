import { resolve } from 'node:path';
import type { ClusterConfig, Config } from './schema.ts';

/** Makes every path in the config absolute. Relative ones start at the folder of the config. */
export function withAbsolutePaths(config: Config, folder: string): Config {
  return {
    ...config,
    github: resolveSetting(config.github, 'ca', folder),
    policy: resolveSetting(config.policy, 'directory', folder),
    store: 'file' in config.store ? { file: resolve(folder, config.store.file) } : config.store,
    keys: resolve(folder, config.keys),
    audit: { anchor: resolveSetting(config.audit.anchor, 'file', folder) },
    pbs: mapValues(config.pbs, (server) => resolveSetting(server, 'ca', folder)),
    pagers: mapValues(config.pagers, (pager) => resolveSetting(pager, 'ca', folder)),
    scripts: mapValues(config.scripts, (script) => resolveSetting(script, 'file', folder)),
    clusters: mapValues(config.clusters, (cluster) => resolveClusterPaths(cluster, folder)),
  };
}

function resolveClusterPaths(cluster: ClusterConfig, folder: string): ClusterConfig {
  const systems = { ...cluster.systems };
  if (systems.kubernetes) systems.kubernetes = resolveSetting(systems.kubernetes, 'ca', folder);
  const house = { ...cluster.house, scripts: mapValues(cluster.house.scripts, (path) => resolve(folder, path)) };
  if (house.proxy) {
    const templates = mapValues(house.proxy.templates, (path) => resolve(folder, path));
    house.proxy = { ...house.proxy, template: resolve(folder, house.proxy.template), templates };
  }
  return { ...resolveSetting(cluster, 'ca', folder), systems, house };
}

/** An optional path that is not set stays as it is. */
function resolveSetting<Key extends string, Block extends Partial<Record<Key, string>>>(
  block: Block,
  key: Key,
  folder: string,
): Block {
  const path = block[key];
  if (!path) return block;
  return { ...block, [key]: resolve(folder, path) };
}

function mapValues<T>(record: Readonly<Record<string, T>>, change: (value: T) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, change(value)]));
}
