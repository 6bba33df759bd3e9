import type { Defaults } from '../core/defaults.ts';
import type { Config } from './schema.ts';
import { readSiteTemplate } from './site-template.ts';
import { readTextFile, type TextFile } from './text-file.ts';

/** What the program on a node takes, bytes; it counts characters (adapters/ssh/agent/parts/20-fields.pl). */
const LARGEST_SCRIPT = 65_000;

/** Throws Error with the reason in words when it cannot be what runs in a container. */
export const readScript = (path: string): TextFile => readTextFile(path, 'script', LARGEST_SCRIPT);

/**
 * The rules of every cluster, its scripts read once: what runs is what the file held when the bot started, and its
 * SHA-256 is what people approve.
 */
export function readDefaults(config: Pick<Config, 'clusters'>): ReadonlyMap<string, Defaults> {
  return new Map(
    Object.entries(config.clusters).map(([name, { house, shell }]) => {
      const { proxy, ...rules } = house;
      const scripts = Object.entries(house.scripts).map(([script, path]) => [script, readScript(path)] as const);
      const web = proxy && { proxy: { ...proxy, template: readSiteTemplate(proxy.template) } };
      const jump = shell?.jump && { botJumpHost: shell.jump.host };
      return [name, { ...rules, ...web, ...jump, scripts: Object.fromEntries(scripts) }];
    }),
  );
}
