import { kubernetesTopic } from '../core/kubernetes.ts';
import type { Observation } from '../core/news.ts';
import { STORE_BACKED_UP } from '../core/systems.ts';
import { addressName } from '../core/web.ts';
import { HOST_BACKUPS, STORE_BACKUP } from './detectors/systems/backups/memory.ts';
import { hostBackups } from './host-backups.ts';
import type { PollerParts } from './parts.ts';

/** Asks those that are neither Proxmox VE nor a node: Kubernetes, the backup servers, web sites, the bot's store. None: there is nobody to ask. */
export async function lookOutside(endpoint: string, cluster: string, parts: PollerParts): Promise<Observation[]> {
  const answer = await answerOf(endpoint, cluster, parts);
  return answer ? [{ cluster, at: parts.clock.now() / 1000, via: endpoint, endpoint, ...answer }] : [];
}

async function answerOf(endpoint: string, cluster: string, parts: PollerParts) {
  const { config, pbs, store, kubernetes } = parts;
  const address = addressName(endpoint);
  if (address !== undefined) return ofAddress(address, cluster, parts);
  if (endpoint === HOST_BACKUPS)
    return hostBackups([...pbs.values()].filter(({ name }) => config.pbs[name]?.cluster === cluster));
  if (endpoint === STORE_BACKUP) {
    const at = await store.setting(STORE_BACKED_UP);
    return { status: 200, data: at === undefined ? {} : { newest: Number(at) / 1000 } };
  }
  const topic = kubernetesTopic(endpoint);
  return topic && kubernetes?.get(cluster)?.read(topic);
}

/** The answer names the guest, so that a recording needs no config. */
async function ofAddress(name: string, cluster: string, { config, askAddress }: PollerParts) {
  const entry = config.clusters[cluster]?.systems.web[name];
  if (entry === undefined || !askAddress) return undefined;
  const { address, guest } = typeof entry === 'string' ? { address: entry, guest: undefined } : entry;
  return { status: 200, data: { ...(await askAddress(address)), guest } };
}
