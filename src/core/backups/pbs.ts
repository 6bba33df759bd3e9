import type { Observation } from '../alerts/news.ts';
import type { BackupStorage } from './backups.ts';
import type { PbsAddress } from './pbs-address.ts';

/** Read-only access to one Proxmox Backup Server. */
export interface PbsConnection {
  readonly name: string;
  /**
   * The raw answers about its newest tasks and how full its datastores are, with `via: 'pbs:<name>'`. It never throws.
   */
  observe(): Promise<readonly Omit<Observation, 'cluster'>[]>;
  /**
   * The raw answer of one more endpoint, such as `/nodes/localhost/tasks/UPID/log?limit=500`. It never throws. With
   * `isSlow` the answer may take two minutes.
   */
  read(endpoint: string, options?: { readonly isSlow: boolean }): Promise<Omit<Observation, 'cluster'>>;
  close(): Promise<void>;
}

const hexDigitsOf = (fingerprint: string): string => fingerprint.replaceAll(':', '').toLowerCase();

/** The name of the datastore proves nothing: a second server that copies it mostly calls it the same. */
export function isServerOf(
  storage: Pick<BackupStorage, 'settings'>,
  { url, fingerprints = [], certificateNames = {} }: PbsAddress,
): boolean {
  const { fingerprint } = storage.settings;
  if (fingerprint && fingerprints.map(hexDigitsOf).includes(hexDigitsOf(fingerprint))) return true;
  const { hostname, port } = new URL(url);
  const hosts = [hostname, ...Object.values(certificateNames)];
  return hosts.some((server) => pbsOriginOf(storage) === pbsOriginOf({ settings: { server, port: port || '443' } }));
}

export function pbsOriginOf({ settings }: Pick<BackupStorage, 'settings'>): string | undefined {
  const { server = '', port = '8007' } = settings;
  const host = server.includes(':') && !server.startsWith('[') ? `[${server}]` : server;
  return URL.parse(`https://${host}:${port}`)?.origin;
}

export const levelsOf = (namespace: string): readonly string[] => namespace.split('/').filter(Boolean);

/** Without a depth a job works on all namespaces below its own, and with 0 none of them. */
export function reachesNamespace(job: { ns?: string; 'max-depth'?: number }, namespace: string) {
  const { ns = '', 'max-depth': depth = Infinity } = job;
  const [ofJob, ofStorage] = [levelsOf(ns), levelsOf(namespace)];
  return ofJob.every((level, index) => ofStorage[index] === level) && ofStorage.length - ofJob.length <= depth;
}
