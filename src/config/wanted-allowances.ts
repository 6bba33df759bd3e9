import { createHash } from 'node:crypto';
import { BACKUP_CHECK_SCRIPT } from '../core/backups/backup-test-script.ts';
import type { AllowedArgument, WantedAllowances } from '../core/node-program/node-allowances.ts';
import type { SiteTemplate } from '../core/site/house-rules.ts';
import type { SiteScriptOption } from '../core/site/site-scripts.ts';
import { CLOUD_INIT_WAIT, listedSetupScript } from '../core/site/vm-setup.ts';
import { readDefaults } from './load-site-files.ts';
import type { Config } from './schema.ts';
import { readSiteScripts } from './site-scripts.ts';

const ALL_GUESTS = ['100-999999999'];

/** The entries that the nodes of a cluster need for the scripts and units of the config, and no more. */
export function wantedAllowances(config: Pick<Config, 'scripts' | 'clusters'>, cluster: string): WantedAllowances {
  const entry = config.clusters[cluster];
  const scripts = readSiteScripts(config).filter(({ clusters }) => clusters.includes(cluster));
  const declared = scripts.map(({ name, sha256, guests = [], nodes = [], timeout, options }) => ({
    name,
    sha256,
    guests: guests === 'all' ? ALL_GUESTS : guests.map(String),
    nodes: nodes === 'all' ? Object.keys(entry?.shell?.nodes ?? {}) : nodes,
    seconds: timeout,
    args: options.map(allowedArgumentOf),
  }));
  return {
    siteScripts: [...declared, ...vmSetupEntries(config, cluster)],
    scripts: wantedScriptHashes(config, cluster),
    units: (entry?.house.units ?? []).map(({ guests, restart, log }) => ({ guests: guests.map(String), restart, log })),
  };
}

/** A node cannot tell a new VM from an old one. Without a range, these entries would open every VM to the scripts. */
function vmSetupEntries(config: Pick<Config, 'clusters'>, cluster: string): WantedAllowances['siteScripts'] {
  const { scripts = {}, vm } = readDefaults(config).get(cluster) ?? {};
  const listed = Object.entries(scripts).map(([name, { text }]) => listedSetupScript(name, text));
  if (!vm?.range || listed.length === 0) return [];
  const guests = [vm.range.join('-')];
  return [CLOUD_INIT_WAIT, ...listed].map(({ name, text, seconds }) => {
    const sha256 = createHash('sha256').update(text).digest('hex');
    return { name, sha256, guests, nodes: [], seconds, args: [] };
  });
}

/** The SHA-256 of every text that the bot sends with `ct.script` or `proxy.site`, by its name for people. */
export function wantedScripts(config: Pick<Config, 'clusters'>, cluster: string): Record<string, string> {
  const { scripts = {}, proxy } = readDefaults(config).get(cluster) ?? {};
  const templates: Record<string, SiteTemplate> = proxy ? { default: proxy.template, ...proxy.templates } : {};
  return Object.fromEntries([
    ['the check of backup test', createHash('sha256').update(BACKUP_CHECK_SCRIPT).digest('hex')],
    ...Object.entries(scripts).map(([name, { sha256 }]) => [`setup script ${name}`, sha256]),
    ...Object.entries(templates).map(([name, { sha256 }]) => [`template ${name}`, sha256]),
  ]);
}

export const wantedScriptHashes = (config: Pick<Config, 'clusters'>, cluster: string): string[] => [
  ...new Set(Object.values(wantedScripts(config, cluster))),
];

function allowedArgumentOf(option: SiteScriptOption): AllowedArgument {
  const { name } = option;
  if (option.type === 'choice') return { name, choices: option.choices };
  if (option.type === 'number') return { name, min: option.min, max: option.max };
  return { name, pattern: option.pattern, maxLength: option.maxLength };
}
