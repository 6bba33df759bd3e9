import { resolve } from 'node:path';
import type { ClusterConfig, Config } from './schema.ts';

/** Relative paths start at the folder of the config. */
export function withPaths(config: Config, folder: string): Config {
  const path = (p: string) => resolve(folder, p);
  const { anchor } = config.audit;
  return {
    ...config,
    github: { ...config.github, ...(config.github.ca ? { ca: path(config.github.ca) } : {}) },
    policy: { ...config.policy, ...(config.policy.directory ? { directory: path(config.policy.directory) } : {}) },
    store: 'file' in config.store ? { file: path(config.store.file) } : config.store,
    keys: path(config.keys),
    audit: { anchor: { ...anchor, ...(anchor.file ? { file: path(anchor.file) } : {}) } },
    pbs: Object.fromEntries(
      Object.entries(config.pbs).map(([name, entry]) => [
        name,
        { ...entry, ...(entry.ca ? { ca: path(entry.ca) } : {}) },
      ]),
    ),
    clusters: Object.fromEntries(
      Object.entries(config.clusters).map(([name, entry]) => [
        name,
        {
          ...entry,
          ...(entry.ca ? { ca: path(entry.ca) } : {}),
          systems: withAuthority(entry.systems, folder),
          house: {
            ...entry.house,
            ...(entry.house.proxy
              ? { proxy: { ...entry.house.proxy, template: path(entry.house.proxy.template) } }
              : {}),
            scripts: Object.fromEntries(Object.entries(entry.house.scripts).map(([key, file]) => [key, path(file)])),
          },
        },
      ]),
    ),
  };
}

function withAuthority(systems: ClusterConfig['systems'], folder: string): ClusterConfig['systems'] {
  const { kubernetes } = systems;
  return kubernetes?.ca ? { ...systems, kubernetes: { ...kubernetes, ca: resolve(folder, kubernetes.ca) } } : systems;
}
