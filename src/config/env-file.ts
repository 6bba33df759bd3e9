import { accessSync, constants, existsSync } from 'node:fs';
import { fail } from '../core/failure.ts';
import { readSmallFile } from '../core/text/read-small-file.ts';
import { SECRET_REFERENCE, whySecretFileIsUnsafe } from './file-permissions.ts';
import { readVariableValue } from './pasted-secrets.ts';

/** `bascule.env` lies beside `bascule.yaml` and holds the secrets that `bascule init` wrote, one NAME=value a line. */
export const envFileOf = (config: string): string => `${config.replace(/\.ya?ml$/i, '')}.env`;

const ASSIGNMENT = /^\s*(?:export\s+)?([A-Za-z_]\w*)\s*=(.*)$/;

/** Returns the values without their quotes, and tokens without a comment behind them. */
export const parseEnvFile = (text: string): ReadonlyMap<string, string> =>
  new Map([...writtenVariables(text)].map(([name, value]) => [name, readVariableValue(name, value)]));

/** Comments and blank lines are no variables. The last line of a name counts, as in a shell. */
function writtenVariables(text: string): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  for (const line of text.split(/\r?\n/)) {
    const [, name, value] = ASSIGNMENT.exec(line) ?? [];
    if (name !== undefined && value !== undefined) variables.set(name, value.trim());
  }
  return variables;
}

/**
 * The variables of the file beside the config, with their quotes, as Docker would pass them. The file has none for an
 * account that may not read it. Throws Failed.
 */
export function readEnvFileOf(config: string): NodeJS.ProcessEnv {
  const file = envFileOf(config);
  // It may be root's while somebody else is at the terminal. The code that needs a missing variable will name it.
  if (!existsSync(file) || isForbidden(file)) return {};
  return Object.fromEntries(writtenVariables(readEnvText(file)));
}

/** Throws Failed, also if the file is larger than a config may be. */
export function readEnvText(file: string): string {
  const read = readSmallFile(file);
  if ('text' in read) return read.text;
  return fail('bad-input', {
    what: 'The config was not read',
    why: read.problem,
    next: 'correct that file, then try again',
  });
}

export function isForbidden(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

/**
 * Adds to the environment what it lacks from the file beside the config. A service gets its secrets from systemd or
 * Docker and may not be allowed to read that file, so its secrets count only when a variable of the config is missing.
 */
export function withEnvFile(config: string, text: string, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const lacksVariable = [...text.matchAll(SECRET_REFERENCE)].some(
    ([, kind, name]) => kind?.toLowerCase() === 'env' && !env[name ?? ''],
  );
  if (!lacksVariable) return env;
  const variables = readEnvFileOf(config);
  if (Object.keys(variables).length === 0) return env;
  assertEnvFileProtected(config);
  return { ...variables, ...env };
}

export function assertEnvFileProtected(config: string): void {
  const file = envFileOf(config);
  const why = whySecretFileIsUnsafe(file);
  if (why) fail('bad-input', { what: 'The config was not read', why, next: `chmod 600 ${file}, then try again` });
}
