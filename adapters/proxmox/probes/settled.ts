import { describeMissingCephDaemons } from '../../../src/core/ceph.ts';
import type { Clock } from '../../../src/core/clock.ts';
import type { ClusterReader, ProbeAnswer } from '../../../src/core/cluster.ts';
import { reasonsClusterIsUnsettled } from '../../../src/core/pve/cluster-settled.ts';
import { mapWithLimit } from '../../../src/core/slices.ts';
import type { ReadOnlyClient } from '../client.ts';
import { ProxmoxReader } from '../reader.ts';
import type { ProbeOfKind } from './evidence.ts';
import { probeAnswer } from './lookups.ts';

export async function probeClusterSettled(
  client: ReadOnlyClient,
  clock: Clock,
  { nodes, jobs, hasCeph, cephDaemons = {} }: ProbeOfKind<'cluster-settled'>,
): Promise<ProbeAnswer> {
  const reader = new ProxmoxReader(client, clock, new Map());
  const reasons = await reasonsClusterIsUnsettled(nodes, reader);
  if (reasons.length > 0) return probeAnswer('absent', reasons.join('; '));
  const ofCeph = hasCeph ? describeMissingCephDaemons(cephDaemons, await reader.ceph()) : [];
  if (ofCeph.length > 0) return probeAnswer('absent', ofCeph.join('; '));
  const failing = await failingJobs(jobs, reader);
  if (failing.length > 0) return probeAnswer('absent', `Replication fails: ${failing.join(', ')}`);
  return probeAnswer('done', 'quorum, HA, replication and Ceph are OK');
}

/** Only the node on which a guest is knows the state of its jobs. One that was disabled meanwhile is not waited for. */
async function failingJobs(ids: readonly string[], reader: ClusterReader): Promise<readonly string[]> {
  if (ids.length === 0) return [];
  const [configured, guests] = await Promise.all([reader.replicationJobs(), reader.guests()]);
  const jobs = configured.filter(({ id, disabled, removing }) => ids.includes(id) && !disabled && !removing);
  const sources = guests.filter(({ vmid }) => jobs.some(({ guest }) => guest === vmid)).map(({ node }) => node);
  const states = await mapWithLimit([...new Set(sources)], (node) => reader.replicationState(node));
  const failing = states.flat().filter(({ id, failCount }) => failCount > 0 && jobs.some((job) => job.id === id));
  return failing.map(({ id }) => id);
}

/** A new kernel may rename a network card. The node then joins the cluster over another, and its guests reach nobody. */
export async function probeNodeBack(
  client: ReadOnlyClient,
  clock: Clock,
  { node, interfaces = [], storages = [], cephDaemons, kernel }: ProbeOfKind<'node-back'>,
): Promise<ProbeAnswer> {
  const reader = new ProxmoxReader(client, clock, new Map());
  const [interfacesNow, storagesNow] = await Promise.all([
    interfaces.length > 0 ? reader.nodeInterfaces(node) : [],
    storages.length > 0 ? reader.storages(node) : [],
  ]);
  const down = interfaces.filter((wanted) => !interfacesNow.some(({ name, active }) => name === wanted && active));
  const away = storages.filter((wanted) => !storagesNow.some(({ id, active }) => id === wanted && active));
  const missing = [...down.map((name) => `network ${name}`), ...away.map((id) => `storage ${id}`)];
  if (missing.length > 0) return probeAnswer('absent', `${node} is up, but WITHOUT ${missing.join(', ')}`);
  const ofCeph = cephDaemons ? describeMissingCephDaemons(cephDaemons, await reader.ceph()) : [];
  if (ofCeph.length > 0) return probeAnswer('absent', ofCeph.join('; '));
  const back = probeAnswer('done', `all is up again on ${node}`);
  if (!kernel) return back;
  const { kernel: running } = await reader.node(node);
  if (running === undefined) return probeAnswer('absent', `${node} does not say which kernel it runs`);
  // Without `current-kernel`, Proxmox names the release among other words.
  if (running.split(' ').includes(kernel.release)) return back;
  const evidence = `${node} runs kernel ${running}, NOT the planned ${kernel.release}`;
  return kernel.isRequired ? { ...probeAnswer('absent', evidence), gaveUp: evidence } : { ...back, warning: evidence };
}
