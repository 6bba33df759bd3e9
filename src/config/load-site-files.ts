import type { Defaults, ProxyRules } from '../core/site/house-rules.ts';
import { OWN_TAG } from '../core/site/house-rules.ts';
import type { ClusterConfig, Config } from './schema.ts';
import { DEFAULT_TAGS } from './schema-cluster.ts';
import { readSiteTemplate } from './site-template.ts';
import { readTextFile, type TextFile } from './text-file.ts';

/** The node program takes this much. It counts characters, while bytes are counted here (Bascule::Fields). */
const MAX_SCRIPT_BYTES = 65_000;

/** Throws an Error whose message is meant for people if the file cannot be run in a container. */
export const readScript = (path: string): TextFile => readTextFile(path, 'script', MAX_SCRIPT_BYTES);

/**
 * Reads the house rules of every cluster, with their scripts. Each script is read only once: what runs is what the file
 * held when the bot started, and its SHA-256 is what people approve.
 */
export function readDefaults(
  config: Pick<Config, 'clusters'> & Partial<Pick<Config, 'pagers'>>,
): ReadonlyMap<string, Defaults> {
  return new Map(
    Object.entries(config.clusters).map(([name, { house, shell, alerts, systems, admin, watch }]) => {
      const { proxy, ...rules } = house;
      const scripts = Object.entries(house.scripts).map(([script, path]) => [script, readScript(path)] as const);
      const proxyRule = proxy && { proxy: readProxyRules(proxy) };
      const jumpHost = shell?.jump && { botJumpHost: shell.jump.host };
      const login = admin?.login ? { adminLogin: admin.login } : {};
      const pagers = Object.values(config.pagers ?? {}).filter(
        ({ clusters }) => clusters.length === 0 || clusters.includes(name),
      );
      const alertChoices = {
        byTag: systems.byTag,
        serviceTags: systems.services.flatMap(({ tags }) => tags),
        routes: [...alerts, ...pagers].map(({ tags, pools }) => ({ tags, pools })),
      };
      const ownTag = findOwnTag({
        'house.ct.tags': house.ct.tags === DEFAULT_TAGS ? [] : house.ct.tags,
        'house.snapshots': house.snapshots.flatMap(({ tags }) => tags),
        'systems.byTag': Object.keys(systems.byTag),
        'systems.services': alertChoices.serviceTags,
        alerts: alerts.flatMap(({ tags }) => tags),
        pagers: pagers.flatMap(({ tags }) => tags),
      });
      return [
        name,
        {
          ...rules,
          ...proxyRule,
          ...jumpHost,
          ...login,
          ...ownTag,
          alertChoices,
          storageFull: watch.storageFull / 100,
          scripts: Object.fromEntries(scripts),
        },
      ];
    }),
  );
}

function readProxyRules(proxy: NonNullable<ClusterConfig['house']['proxy']>): ProxyRules {
  const templates = Object.entries(proxy.templates).map(([name, path]) => [name, readSiteTemplate(path)] as const);
  return { ...proxy, template: readSiteTemplate(proxy.template), templates: Object.fromEntries(templates) };
}

function findOwnTag(tagsBySetting: Readonly<Record<string, readonly string[]>>): Pick<Defaults, 'ownTagNamedIn'> {
  const found = Object.entries(tagsBySetting).find(([, tags]) => tags.some((tag) => tag.toLowerCase() === OWN_TAG));
  return found ? { ownTagNamedIn: found[0] } : {};
}
