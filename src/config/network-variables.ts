import { readPastedWord } from '../core/text/pasted-value.ts';
import { assertEnvFileProtected, readEnvFileOf } from './env-file.ts';

const NETWORK_VARIABLES = ['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY', 'NODE_EXTRA_CA_CERTS'];

/** The variables that say how this machine reaches the outside, by their names in upper case. */
export function networkVariablesOf(variables: NodeJS.ProcessEnv): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const name of NETWORK_VARIABLES) {
    const value = readPastedWord(variables[name.toLowerCase()] || variables[name] || '');
    if (value) found.set(name, value);
  }
  return found;
}

/** Copies them from `bascule.env` into the environment, where that does not have them in either case. */
export function adoptNetworkVariables(config: string, env: NodeJS.ProcessEnv = process.env): void {
  const own = networkVariablesOf(env);
  for (const [name, value] of networkVariablesOf(readEnvFileOf(config))) {
    if (own.has(name)) continue;
    // Whoever can write the file could otherwise name a proxy and a CA of their own.
    assertEnvFileProtected(config);
    env[name] = value;
  }
}
