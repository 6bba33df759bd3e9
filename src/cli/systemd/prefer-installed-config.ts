import { existsSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isatty } from 'node:tty';
import { envFileOf, isForbidden, parseEnvFile, readEnvText } from '../../config/env-file.ts';
import { fillSecrets } from '../../config/fill-secrets.ts';
import { CHAT_SERVICES } from '../../core/chat/platforms.ts';
import { fail } from '../../core/failure.ts';
import { howToRestartService } from '../how-to-call.ts';
import { findInstalledService, type InstalledService } from './installed.ts';
import { retiredNameOf, SERVICE_NAME } from './places.ts';
import { assertNoPlantedLinks } from './planted-links.ts';
import { sudoLine } from './program.ts';
import { readLoosely, storeFileIn } from './secret-files.ts';

/** On a machine with the service, every verb works on the service's config, unless another bot is meant. */

export interface ConfigWish {
  readonly verb: string;
  /** The config that the verb would use on a machine without the service. */
  readonly config: string;
  /** It was given with `--config` or `BASCULE_CONFIG`. */
  readonly isNamed: boolean;
}

/** These verbs cannot do their work without the store. */
const STORE_VERBS = /^(init|restart|upgrade|uninstall|doctor|selftest|enrol|backup|restore|audit .*)$/;

/** Returns the config to use. For that of the service, it sets the service's variables and names the store. */
export function chooseConfig(wish: ConfigWish): string {
  const service = findInstalledService();
  if (!service) return wish.config;
  if (!isServiceMeant(wish, service)) {
    if (existsSync(wish.config)) nameInstallation('NOT the service', resolve(wish.config));
    return wish.config;
  }
  if (wish.verb === 'start') return configForStart(wish, service);
  if (isForbidden(service.config)) return refuseWithoutRoot(service.config);
  for (const [name, value] of Object.entries(variablesOf(service))) process.env[name] ??= value;
  const store = storeFileIn(service.config);
  if (store !== undefined && STORE_VERBS.test(wish.verb) && isForbidden(store)) return refuseWithoutRoot(store);
  if (STORE_VERBS.test(wish.verb)) assertNoPlantedLinks();
  nameInstallation(`Service ${SERVICE_NAME}`, service.config);
  return service.config;
}

/** It goes to standard error, since the output of many verbs is piped on. */
function nameInstallation(which: string, config: string): void {
  process.stderr.write(`${which}: config ${config}, store ${storeFileIn(config) ?? 'in PostgreSQL'}\n`);
}

function isServiceMeant({ verb, config, isNamed }: ConfigWish, service: InstalledService): boolean {
  if (isSameFile(config, service.config)) return true;
  if (!existsSync(config)) return !isNamed || existsSync(retiredNameOf(config));
  // A second unit may start a standby from its own folder.
  if (isNamed || (verb === 'start' && isStartedByUnit())) return false;
  return isSameBot(config, service);
}

/** A unit may name its folder by a link, such as /opt/bascule for the current version. */
function isSameFile(one: string, other: string): boolean {
  if (resolve(one) === other) return true;
  return existsSync(one) && existsSync(other) && realpathSync(one) === realpathSync(other);
}

/** npm or a shell may stand between systemd and the bot. The terminals of a desktop have an invocation too. */
const isStartedByUnit = (): boolean => process.ppid === 1 || (process.env['INVOCATION_ID'] !== undefined && !isatty(0));

/** A unit that a person wrote comes here too. In the folders of ours, root would leave files that the service cannot open. */
function configForStart({ config }: ConfigWish, service: InstalledService): string {
  const isByRoot = process.getuid?.() === 0;
  if (isSameFile(config, service.config) && !(service.isWrittenByInit && isByRoot)) return config;
  return fail('conflict', {
    what: 'No second bot was started',
    why: `this bot is installed as a service, with the config ${service.config}`,
    next: `${howToRestartService()}; its log: sudo journalctl -u ${SERVICE_NAME}`,
  });
}

/**
 * Whoever made the service by hand copied the config, and left the first one behind with its store. A config with
 * other clusters or other chat tokens is that of another bot, such as one for trying things out.
 */
function isSameBot(file: string, service: InstalledService): boolean {
  const here = identityOf(file, process.env);
  const there = identityOf(service.config, variablesOf(service));
  const overlap = (ours: readonly string[], theirs: readonly string[]) => ours.some((one) => theirs.includes(one));
  if (here.tokens.length > 0 && there.tokens.length > 0) return overlap(here.tokens, there.tokens);
  return overlap(here.urls, there.urls);
}

function identityOf(file: string, env: NodeJS.ProcessEnv): { urls: string[]; tokens: string[] } {
  const config = readLoosely(file);
  const variables = { ...env, ...readVariables(envFileOf(file)) };
  const tokens = CHAT_SERVICES.flatMap((chat) => {
    const written = config[chat]?.['botToken'];
    if (typeof written !== 'string') return [];
    const context = {
      setting: 'botToken',
      folder: dirname(file),
      env: variables,
      secrets: [],
      mayBeUnavailable: false,
    };
    try {
      return [fillSecrets(written, { ...context, remark: () => undefined })];
    } catch {
      // This account may not read the token, so the addresses of the clusters decide.
      return [];
    }
  });
  const clusters = Object.values(config['clusters'] ?? {}) as ({ urls?: string[] } | null)[];
  return { urls: clusters.flatMap((cluster) => cluster?.urls ?? []), tokens };
}

function variablesOf({ environment, environmentFiles }: InstalledService): Record<string, string> {
  const { BASCULE_SERVICE: _onlyForTheService, ...variables } = environment;
  return Object.assign(variables, ...environmentFiles.map(readVariables));
}

function readVariables(file: string): Record<string, string> {
  if (!existsSync(file) || isForbidden(file)) return {};
  return Object.fromEntries(parseEnvFile(readEnvText(file)));
}

function refuseWithoutRoot(path: string): never {
  return fail('forbidden', {
    what: 'Nothing was done',
    why: `the bot runs as a service, and this account may not read ${path}`,
    next: sudoLine(process.argv.slice(2)),
  });
}
