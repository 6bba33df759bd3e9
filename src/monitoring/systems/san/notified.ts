import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import { listFirstNames } from '../../../core/text/format.ts';
import type { ProxmoxNotification } from '../../detectors/notification-text.ts';
import { hasLeftCluster } from '../readings.ts';
import type { SystemContext } from '../system.ts';
import type { SanTrouble } from './paths.ts';

/** Keeps what Proxmox VE 9.3 notifies of multipath. It covers nodes without SSH, and NVMe. */

export interface NotifiedVolume {
  readonly node: string;
  /** It is empty where a custom template lists no volumes. */
  readonly wwid: string;
  readonly name: string;
  readonly matter: 'cut-off' | 'paths' | 'restored';
  /** How many paths it should have, or 0 if that is not known. */
  readonly of: number;
  readonly at: number;
}

/** `- mpatha (3600a…): degraded, 1/2 paths active (4 expected); storage: san` */
const VOLUME_LINE = /^- (\S{1,99})(?: \((\S+)\))?: ([a-z ]+)(?:, \d+\/(\d+) paths active)?(?: \((\d+) expected)?/gm;

/** Returns the member that a multipath notification is about. Any other notification is left to its own detector. */
export const multipathNode = ({ type, hostname }: ProxmoxNotification, world: SystemContext['world']) =>
  type === 'multipath' && hostname && !hasLeftCluster(hostname, world) ? hostname : undefined;

/** Proxmox also clears an alert of a volume that is gone or has fewer paths. That proves no recovery, so it is dropped. */
export function withNotice(known: readonly NotifiedVolume[], node: string, notice: ProxmoxNotification, at: number) {
  const { severity, message, title } = notice;
  const rows: string[][] = [...message.matchAll(VOLUME_LINE)];
  const isWholeNode = rows.length === 0;
  if (isWholeNode) rows.push(['', 'the SAN', '', severity === 'error' ? 'failed' : title]);
  if (isWholeNode && severity === 'info')
    for (const one of known) if (one.node === node) rows.push(['', one.name, one.wwid, title]);
  let volumes = [...known];
  for (const [, name = '', wwid = name, state = '', total = 0, expected = 0] of rows) {
    volumes = volumes.filter((one) => one.node !== node || one.wwid !== wwid);
    const volume = { node, wwid, name, of: Math.max(Number(total), Number(expected)), at };
    if (severity !== 'info') volumes.push({ ...volume, matter: state === 'failed' ? 'cut-off' : 'paths' });
    else if (/restored|recovered/.test(state) && !/cleared/.test(state))
      volumes.push({ ...volume, matter: 'restored' });
  }
  return volumes;
}

/** These have the keys of the troubles that polling finds, so a fault is one alert whichever sees it first. */
export function notifiedTroubles(volumes: readonly NotifiedVolume[], polled: readonly SanTrouble[]): SanTrouble[] {
  const ailing = volumes.filter(({ matter }) => matter !== 'restored');
  return [...Map.groupBy(ailing, ALERT_KEYS.ofSanNode.of)].flatMap(([key, lost]) => {
    if (!lost[0] || polled.some((trouble) => trouble.key === key)) return [];
    const { node, matter } = lost[0];
    const names = lost.map(({ name }) => name);
    const isCutOff = matter === 'cut-off';
    const brief = isCutOff ? 'CUT OFF' : 'paths DOWN';
    return {
      key,
      brief,
      severity: isCutOff ? 'critical' : 'warning',
      nature: isCutOff ? 'data' : 'wire',
      title: `SAN ${brief}: ${node} has ${isCutOff ? 'no path' : 'lost paths'} to ${listFirstNames(names, 3)}`,
      means: [`Proxmox reports this. Guests on ${node} with disks there stop when no path is left.`],
      next: { id: isCutOff ? 'check-san' : 'check-cable', says: `check the SAN, its switches and cables of ${node}.` },
      nodes: [node],
      parts: isCutOff ? names : ['lost path 1'],
      about: lost.flatMap(({ wwid, name }) => (wwid ? name : [])),
      after: 0,
      subject: isCutOff ? `SAN at ${node}` : `SAN paths of ${node}`,
      over: isCutOff ? `${node} is no longer cut off from the SAN` : `No SAN path of ${node} is down any more`,
    };
  });
}
