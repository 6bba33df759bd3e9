import type { ClusterConfig } from '../../config/schema.ts';
import { DAY, toMs } from '../../core/basics/time-units.ts';
import { systemClock } from '../../core/clock.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { fetchServerCertificate } from '../init/probe-address.ts';

/** Proxmox renews a certificate two weeks before its end, and one of ACME 30 days before it (PVE 9.2, source). */
const RENEWAL_WARNING_MS = toMs(60 * DAY);

/** A fingerprint in the config is wrong from the next renewal on, and the bot no longer asks that node. */
export async function renewalFindings(
  name: string,
  url: string,
  { ca, fingerprints, viaProxy }: ClusterConfig,
): Promise<DoctorFinding[]> {
  if (!fingerprints || ca) return [];
  const { until } = await fetchServerCertificate(url, undefined, viaProxy);
  if (until - systemClock.now() > RENEWAL_WARNING_MS) return [];
  return [
    {
      about: `${name}: ${url}`,
      state: 'warning',
      says: `its certificate ends on ${new Date(until).toISOString().slice(0, 10)} and is renewed before. Then its fingerprint is another one, and the bot no longer asks this node`,
      remedy:
        'copy /etc/pve/pve-root-ca.pem of any node beside the config, and write ca: pve-root-ca.pem instead of fingerprints:',
    },
  ];
}
