import { accessSync, constants, existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { Failed, fail } from '../core/failure.ts';
import { fileProblem } from '../core/text/file-problem.ts';
import { valuesIn } from './outline.ts';
import type { Config } from './schema.ts';

/** Where Docker, Podman and Kubernetes put secrets, readable for all: "all" is one container there. */
const FOR_ONE_CONTAINER = /^(?:\/var)?\/run\/secrets\//;

/** What Podman sets for every container, and our image for the others. */
const CONTAINERS: readonly (string | undefined)[] = ['docker', 'oci', 'podman'];

/** What stands for a secret in the config: where it comes from, and its name there. */
export const REFERENCE = /\$\{\s*(env|file)\s*:\s*([^}]+?)\s*\}/gi;

const READ = 0o4;
const WRITE = 0o2;
const ENTER = 0o1;
/** In such a folder, like /tmp, all may add files, but change only their own. */
const STICKY = 0o1000;

/**
 * Where every account of this machine may do that to a file: the file itself, or a folder where they could put another
 * in its place. Undefined too when they cannot get there through the folders above.
 */
function openAt(path: string, to: typeof READ | typeof WRITE, env: NodeJS.ProcessEnv = {}): string | undefined {
  // Windows has no such bits.
  if (process.getuid === undefined || FOR_ONE_CONTAINER.test(path)) return undefined;
  const file = realpathSync(path);
  let open = (statSync(file).mode & to) === 0 || isClosed(file, env) ? undefined : file;
  for (let folder = dirname(file); ; folder = dirname(folder)) {
    const { mode } = statSync(folder);
    if ((mode & ENTER) === 0) open = undefined;
    else if (to === WRITE && (mode & (WRITE | STICKY)) === WRITE && !isClosed(folder, env)) open ??= folder;
    if (folder === dirname(folder)) return open;
  }
}

/**
 * A folder that only looks open to all: a volume in a container, where there is nobody else, or a read-only mount such as
 * a ConfigMap of Kubernetes.
 */
function isClosed(path: string, env: NodeJS.ProcessEnv): boolean {
  if (!statSync(path).isDirectory()) return false;
  if (CONTAINERS.includes(env['container'])) return true;
  try {
    accessSync(path, constants.W_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EROFS';
  }
}

/** Why a file must not be used for a secret, or undefined. */
export function openSecret(path: string): string | undefined {
  return openAt(path, READ) ? `every account of this machine can read ${path}: chmod 600 it` : undefined;
}

/** A certificate authority of the config. Throws Failed for what is none. */
export function readAuthority(path: string): string {
  const refuse = (why: string) =>
    fail('bad-input', {
      what: 'The CA certificate was not read',
      why: `ca: ${why}`,
      next: 'copy it there, or correct its path in the config',
    });
  try {
    const text = readFileSync(path, 'utf8');
    return text.includes('-----BEGIN CERTIFICATE-----') ? text : refuse(`${path} holds no certificate`);
  } catch (error) {
    if (error instanceof Failed) throw error;
    return refuse(fileProblem(path, error));
  }
}

/** Throws Failed when others on this machine could learn the secrets of the config or make themselves admins in it. */
export function refuseOpen(file: string, text: string, env: NodeJS.ProcessEnv): void {
  const refuse = (why: string, remedy = `chmod 600 ${file}`) =>
    fail('bad-input', { what: 'The config was refused', why, next: remedy });
  const open = openAt(file, WRITE, env);
  if (open) refuse(`every account of this machine can write ${open}, and so become admin`, `chmod o-w ${open}`);
  if (!openAt(file, READ)) return;
  const [first] = written(parse(text, { logLevel: 'silent' }));
  if (first) refuse(`every account of this machine can read ${file}, and ${first} is written in it`);
}

/** The same for the files it names: what runs in containers, what permits, and whom the bot takes for a node. */
export function refuseOpenParts({ clusters, github, pbs, policy }: Config, env: NodeJS.ProcessEnv): void {
  const { directory } = policy;
  const rules = directory !== undefined && existsSync(directory) ? readdirSync(directory) : [];
  const parts = [
    ...Object.values(clusters).flatMap(({ ca, house }) => [ca, house.proxy?.template, ...Object.values(house.scripts)]),
    ...Object.values(clusters).map(({ systems }) => systems.kubernetes?.ca),
    ...[...Object.values(pbs), github].map(({ ca }) => ca),
    directory,
    ...rules.filter((name) => name.endsWith('.cedar')).map((name) => join(directory ?? '', name)),
  ];
  const open = parts.flatMap((path) => (path !== undefined && existsSync(path) && openAt(path, WRITE, env)) || []);
  if (open.length === 0) return;
  const paths = [...new Set(open)];
  fail('bad-input', {
    what: 'The config was refused',
    why: paths.map((path) => `every account of this machine can write ${path}`).join('\n'),
    next: `chmod o-w ${paths.join(' ')}`,
  });
}

/** Names of the secrets that stand in the file itself instead of `${env:…}` or `${file:…}`. */
const written = (config: unknown): string[] =>
  valuesIn(config)
    .filter(({ value, setting }) => setting.writeOnly && typeof value === 'string')
    .filter(({ value }) => String(value).replace(REFERENCE, '') !== '')
    .map(({ path }) => path.join('.'));
