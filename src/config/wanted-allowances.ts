import type { AllowedArgument, WantedAllowances } from '../core/node-allowances.ts';
import type { SiteScriptOption } from '../core/site-scripts.ts';
import type { Config } from './schema.ts';
import { readSiteScripts } from './site-scripts.ts';

const ALL_GUESTS = ['100-999999999'];

/** The entries that the nodes of a cluster need for the scripts and units of the config, and no more. */
export function wantedAllowances(config: Pick<Config, 'scripts' | 'clusters'>, cluster: string): WantedAllowances {
  const entry = config.clusters[cluster];
  const scripts = readSiteScripts(config).filter(({ clusters }) => clusters.includes(cluster));
  return {
    siteScripts: scripts.map(({ name, sha256, guests = [], nodes = [], timeout, options }) => ({
      name,
      sha256,
      guests: guests === 'all' ? ALL_GUESTS : guests.map(String),
      nodes: nodes === 'all' ? Object.keys(entry?.shell?.nodes ?? {}) : nodes,
      seconds: timeout,
      args: options.map(allowedArgumentOf),
    })),
    units: (entry?.house.units ?? []).map(({ guests, restart, log }) => ({ guests: guests.map(String), restart, log })),
  };
}

function allowedArgumentOf(option: SiteScriptOption): AllowedArgument {
  const { name } = option;
  if (option.type === 'choice') return { name, choices: option.choices };
  if (option.type === 'number') return { name, min: option.min, max: option.max };
  return { name, pattern: option.pattern, maxLength: option.maxLength };
}
