import type { Observation } from '../../core/alerts/news.ts';
import { toSeconds } from '../../core/basics/time-units.ts';
import { kubernetesTopic } from '../../core/systems/kubernetes.ts';
import { STORE_BACKUP_SETTING } from '../../core/systems/systems.ts';
import { nameInWebEndpoint } from '../../core/systems/web-probes.ts';
import { HOST_BACKUPS_ENDPOINT, STORE_BACKUP_ENDPOINT } from '../systems/backups/memory.ts';
import { readHostBackups } from './host-backups.ts';
import type { PollerParts } from './poller-types.ts';

/**
 * Asks a system that is neither Proxmox VE nor a node: Kubernetes, the backup servers, a web site or the bot's store. The
 * result is empty if there is nothing to ask.
 */
export async function askOutsideSystem(endpoint: string, cluster: string, parts: PollerParts): Promise<Observation[]> {
  const answer = await askSystem(endpoint, cluster, parts);
  if (!answer) return [];
  return [{ cluster, at: toSeconds(parts.clock.now()), via: endpoint, endpoint, ...answer }];
}

async function askSystem(endpoint: string, cluster: string, parts: PollerParts) {
  const { config, pbs, store, kubernetes } = parts;
  const address = nameInWebEndpoint(endpoint);
  if (address !== undefined) return probeWebAddress(address, cluster, parts);
  if (endpoint === HOST_BACKUPS_ENDPOINT)
    return readHostBackups([...pbs.values()].filter(({ name }) => config.pbs[name]?.cluster === cluster));
  if (endpoint === STORE_BACKUP_ENDPOINT) {
    const backedUpAt = await store.setting(STORE_BACKUP_SETTING);
    if (backedUpAt === undefined) return { status: 200, data: {} };
    return { status: 200, data: { newest: toSeconds(Number(backedUpAt)) } };
  }
  const topic = kubernetesTopic(endpoint);
  return topic && kubernetes?.get(cluster)?.read(topic);
}

/** The answer names the guest, so that a recording needs no config. */
async function probeWebAddress(name: string, cluster: string, { config, askAddress }: PollerParts) {
  const entry = config.clusters[cluster]?.systems.web[name];
  if (entry === undefined || !askAddress) return undefined;
  const { address, guest } = typeof entry === 'string' ? { address: entry, guest: undefined } : entry;
  return { status: 200, data: { ...(await askAddress(address)), guest } };
}
