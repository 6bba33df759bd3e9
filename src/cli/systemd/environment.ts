import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { envFileOf, readEnvFileOf } from '../../config/env-file.ts';
import { networkVariablesOf } from '../../config/network-variables.ts';
import { writeSecret } from '../init/write-config.ts';
import { servicePlaces } from './places.ts';

/** A service has none of the variables of a shell, so those for a proxy and for CAs go into its `bascule.env`. */

const EXTRA_CAS = 'NODE_EXTRA_CA_CERTS';

/** Lists those that this process has, by the names that it has them under. */
export function siteVariablesSet(): readonly string[] {
  const names = [...networkVariablesOf(process.env).keys()].flatMap((name) => [name, name.toLowerCase()]);
  return [...names, 'SSL_CERT_FILE'].filter((name) => process.env[name]);
}

/** Returns the names of the variables that went along. */
export function carrySiteVariables(carryFile: (path: string) => string): readonly string[] {
  const { config, configFolder } = servicePlaces();
  const variables = new Map(networkVariablesOf(process.env));
  const cas = variables.get(EXTRA_CAS) ?? process.env['SSL_CERT_FILE'];
  if (cas && existsSync(cas)) variables.set(EXTRA_CAS, resolve(configFolder, carryFile(resolve(cas))));
  const written = readEnvFileOf(config);
  for (const [name, value] of variables) {
    // A name in lower case wins over the other, so it must not keep an old value.
    const spelling = name.toLowerCase() in written ? name.toLowerCase() : name;
    if (written[spelling] !== value) writeSecret(envFileOf(config), spelling, value.trim());
  }
  return [...variables.keys()];
}
