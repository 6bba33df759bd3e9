import { accessSync, constants, existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { Failed, fail } from '../core/failure.ts';
import { describeFileError } from '../core/text/file-problem.ts';
import { writtenValuesIn } from './outline.ts';
import type { Config } from './schema.ts';
import { isPublicPagerText } from './schema-pagers.ts';

/** Refuses a config, and the files that it names, if other users can change them or read a file with secrets. */

/** Docker, Podman and Kubernetes put secrets here and make them readable for all, but "all" is one container there. */
const CONTAINER_SECRETS_FOLDER = /^(?:\/var)?\/run\/secrets\//;

/** Values of the variable `container`. Podman sets it in every container, and our image sets it for the other runtimes. */
const CONTAINER_RUNTIMES: readonly (string | undefined)[] = ['docker', 'oci', 'podman'];

/** Matches `${env:NAME}` and `${file:/path}` in the config, and captures the source of the secret and its name there. */
export const SECRET_REFERENCE = /\$\{\s*(env|file)\s*:\s*([^}]+?)\s*\}/gi;

// The permission bits for other accounts.
const READ = 0o4;
const WRITE = 0o2;
const ENTER = 0o1;
/** In such a folder, like /tmp, all may add files, but change only their own. */
const STICKY = 0o1000;

/**
 * The path that lets every account of this machine read or write a file: the file itself, or a folder in which they could
 * replace it. Returns undefined if there is none, or if they cannot get there through the folders above.
 */
function pathOpenToAll(
  path: string,
  access: typeof READ | typeof WRITE,
  env: NodeJS.ProcessEnv = {},
): string | undefined {
  // Windows has no permission bits.
  if (process.getuid === undefined || CONTAINER_SECRETS_FOLDER.test(path)) return undefined;
  const file = realpathSync(path);
  let openPath: string | undefined;
  if ((statSync(file).mode & access) !== 0 && !onlyLooksOpen(file, env)) openPath = file;
  for (let folder = dirname(file); ; folder = dirname(folder)) {
    const { mode } = statSync(folder);
    const allowsReplacing = (mode & (WRITE | STICKY)) === WRITE;
    if ((mode & ENTER) === 0) openPath = undefined;
    else if (access === WRITE && allowsReplacing && !onlyLooksOpen(folder, env)) openPath ??= folder;
    if (folder === dirname(folder)) return openPath;
  }
}

/**
 * Some folders only look open to all: a volume in a container, where there is nobody else, or a read-only mount such as
 * a ConfigMap of Kubernetes.
 */
function onlyLooksOpen(path: string, env: NodeJS.ProcessEnv): boolean {
  if (!statSync(path).isDirectory()) return false;
  if (CONTAINER_RUNTIMES.includes(env['container'])) return true;
  try {
    accessSync(path, constants.W_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EROFS';
  }
}

export function whySecretFileIsUnsafe(path: string): string | undefined {
  if (!pathOpenToAll(path, READ)) return undefined;
  return `every account of this machine can read ${path}: chmod 600 it`;
}

/** Reads the certificate of a CA that the config names. Throws Failed if the file holds none. */
export function readCaCertificate(path: string): string {
  const refuse = (why: string) =>
    fail('bad-input', {
      what: 'The CA certificate was not read',
      why: `ca: ${why}`,
      next: 'copy it there, or correct its path in the config',
    });
  try {
    const text = readFileSync(path, 'utf8');
    if (!text.includes('-----BEGIN CERTIFICATE-----')) return refuse(`${path} holds no certificate`);
    return text;
  } catch (error) {
    if (error instanceof Failed) throw error;
    return refuse(describeFileError(path, error));
  }
}

/** Throws Failed when others on this machine could learn the secrets of the config or make themselves admins in it. */
export function assertConfigFileProtected(file: string, text: string, env: NodeJS.ProcessEnv): void {
  const refuse = (why: string, remedy = `chmod 600 ${file}`) =>
    fail('bad-input', { what: 'The config was refused', why, next: remedy });
  const writable = pathOpenToAll(file, WRITE, env);
  if (writable)
    refuse(`every account of this machine can write ${writable}, and so become admin`, `chmod o-w ${writable}`);
  if (!pathOpenToAll(file, READ)) return;
  const [setting] = settingsWithInlineSecrets(parse(text, { logLevel: 'silent' }));
  if (setting) refuse(`every account of this machine can read ${file}, and ${setting} is written in it`);
}

/** Throws Failed when others on this machine could change the scripts, templates, policies or CAs that the config names. */
export function assertNamedFilesProtected(config: Config, env: NodeJS.ProcessEnv): void {
  const writable = new Set<string>();
  for (const path of pathsNamedIn(config)) {
    if (!existsSync(path)) continue;
    const openPath = pathOpenToAll(path, WRITE, env);
    if (openPath) writable.add(openPath);
  }
  if (writable.size === 0) return;
  const paths = [...writable];
  fail('bad-input', {
    what: 'The config was refused',
    why: paths.map((path) => `every account of this machine can write ${path}`).join('\n'),
    next: `chmod o-w ${paths.join(' ')}`,
  });
}

function pathsNamedIn({ clusters, github, pagers, pbs, policy, scripts }: Config): readonly string[] {
  const { directory } = policy;
  const paths = [
    ...Object.values(clusters).flatMap(({ ca, house }) => [ca, house.proxy?.template, ...Object.values(house.scripts)]),
    ...Object.values(clusters).flatMap(({ house }) => Object.values(house.proxy?.templates ?? {})),
    ...Object.values(clusters).map(({ systems }) => systems.kubernetes?.ca),
    ...[...Object.values(pbs), ...Object.values(pagers), github].map(({ ca }) => ca),
    ...Object.values(scripts).map(({ file }) => file),
    directory,
  ];
  if (directory !== undefined && existsSync(directory)) {
    const policyFiles = readdirSync(directory).filter((name) => name.endsWith('.cedar'));
    paths.push(...policyFiles.map((name) => join(directory, name)));
  }
  return paths.filter((path) => path !== undefined);
}

/** The settings whose secret stands in the file itself, instead of `${env:…}` or `${file:…}`. */
export const settingsWithInlineSecrets = (config: unknown): string[] =>
  writtenValuesIn(config)
    .filter(({ value, setting }) => setting.writeOnly && typeof value === 'string')
    .map(({ path, value }) => ({ path, literal: String(value).replace(SECRET_REFERENCE, '') }))
    .filter(({ path, literal }) => literal !== '' && !isPublicPagerText(path, literal))
    .map(({ path }) => path.join('.'));
