import { existsSync, readFileSync } from 'node:fs';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';

/** Node trusts only the list that it was built with. A site adds its own certificate authority (CA) to the machine. */

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

let areLoaded = false;

export const areMachineCasTrusted = (): boolean => areLoaded;

/**
 * From now on the machine's CAs count too, wherever no `ca` is given. Reading them takes time and memory, so call this
 * as late as possible.
 */
export function trustMachineCas(): void {
  if (areLoaded) return;
  areLoaded = true;
  const all = new Set([...getCACertificates('default'), ...getCACertificates('system'), ...readExtraCas()]);
  setDefaultCACertificates([...all]);
}

/** Node reads this variable only as it starts, which is before `bascule.env` is read. `doctor` names a missing file. */
function readExtraCas(): readonly string[] {
  const file = process.env['NODE_EXTRA_CA_CERTS'];
  if (!file || !existsSync(file)) return [];
  return readFileSync(file, 'utf8').match(PEM_CERTIFICATE) ?? [];
}
