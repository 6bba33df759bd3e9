import type { ClusterConfig } from '../../config/schema.ts';
import { DAY, toMs } from '../../core/basics/time-units.ts';
import { systemClock } from '../../core/clock.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { readClusterIdentity } from '../init/discover-cluster.ts';
import {
  fetchCertificates,
  findCertificateNames,
  type ServerCertificate,
  sameFingerprint,
} from '../init/probe-address.ts';
import { warningFinding } from './run-and-print.ts';

/** Proxmox renews a certificate two weeks before its end, and one of ACME 30 days before it (PVE 9.2, source). */
const RENEWAL_WARNING_MS = toMs(60 * DAY);

type Server = Pick<ClusterConfig, 'urls' | 'ca' | 'certificateNames' | 'fingerprints' | 'viaProxy'>;

/** A fingerprint in the config is wrong from the next renewal on. Without `cluster`, the server is a Backup Server. */
export async function renewalFindings(
  name: string,
  server: Server,
  cluster?: ClusterConnection,
): Promise<DoctorFinding[]> {
  const { urls, ca, fingerprints } = server;
  if (!fingerprints || ca) return [];
  const shown = await fetchCertificates(server);
  const pinned = shown.filter(({ fingerprint }) => fingerprints.some((pin) => sameFingerprint(pin, fingerprint)));
  const end = Math.min(...pinned.map(({ until }) => until));
  // A public certificate is renewed every few weeks, and doctor may not run again before that.
  const isPublic = pinned.some(({ isKnown, otherNames }) => isKnown || otherNames.length > 0);
  if (!isPublic && end - systemClock.now() > RENEWAL_WARNING_MS) return [];
  const says = `a pinned certificate expires on ${new Date(end).toISOString().slice(0, 10)}. Once it is renewed, its fingerprint changes and the bot no longer connects there`;
  const unchecked = urls.filter((url) => !pinned.some((one) => one.url === url)).join(', ');
  const caveat = unchecked && `. Not checked: ${unchecked}. Run bascule init when every node answers`;
  return [warningFinding(`${name}: certificates`, says, `${await findRemedy(pinned, server, cluster)}${caveat}`)];
}

/** One setting applies to all addresses, so it is advised only after it has verified the certificate of each. */
async function findRemedy(pinned: readonly ServerCertificate[], server: Server, cluster?: ClusterConnection) {
  const verified = await findCertificateNames(pinned, server);
  if (verified) {
    const pairs = Object.entries(verified.certificateNames ?? {}).map(([host, name]) => `'${host}': '${name}'`);
    const setting = pairs.length > 0 ? `write certificateNames: { ${pairs.join(', ')} } and ` : '';
    const storages = cluster ? '' : '. Its storages in Proxmox must use the same address or name';
    return `${setting}remove fingerprints:${storages}`;
  }
  const authority = cluster && (await readClusterIdentity(cluster))?.authority;
  const signed = authority ? (await fetchCertificates(server, authority)).filter(({ isKnown }) => isKnown) : [];
  if (pinned.every(({ url }) => signed.some((one) => one.url === url)))
    return 'copy /etc/pve/pve-root-ca.pem of any node beside the config, and write ca: pve-root-ca.pem instead of fingerprints:';
  return 'run bascule init after each renewal. To avoid that, this machine must trust the CA of every certificate. Then run bascule doctor again for the last step';
}
