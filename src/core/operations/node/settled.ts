import type { ClusterReader, ProbeAnswer } from '../../cluster/cluster.ts';
import type { ProbeOfKind } from '../../plans/probe.ts';
import { reasonsClusterIsUnsettled } from '../../pve/cluster-settled.ts';
import { type CephDaemonCounts, describeMissingCephDaemons } from '../../systems/ceph.ts';
import { mapWithLimit } from '../../waiting/slices.ts';
import { probeAnswer } from '../lookups.ts';
import type { Condition, ProbedCluster } from '../operation.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /** There is quorum, these nodes are online, HA and Ceph are at rest, and none of these replication jobs fails. */
    'cluster-settled': {
      readonly nodes: readonly string[];
      readonly jobs: readonly string[];
      /** The cluster had Ceph when the plan was made. */
      readonly hasCeph?: true;
      /** So many were up then. */
      readonly cephDaemons?: CephDaemonCounts;
    };
    /** The node has rebooted, and all that is named here is up again. */
    'node-back': {
      readonly node: string;
      readonly interfaces?: readonly string[];
      readonly storages?: readonly string[];
      readonly cephDaemons?: CephDaemonCounts;
      /** It runs this kernel. Where that is not required, another one is only warned of. */
      readonly kernel?: { readonly release: string; readonly isRequired: boolean };
    };
  }
}

export const CLUSTER_SETTLED = { onlyWaits: true, probe: probeClusterSettled } satisfies Condition<'cluster-settled'>;

export const NODE_BACK = { onlyWaits: true, probe: probeNodeBack } satisfies Condition<'node-back'>;

async function probeClusterSettled(
  cluster: ProbedCluster,
  { nodes, jobs, hasCeph, cephDaemons = {} }: ProbeOfKind<'cluster-settled'>,
): Promise<ProbeAnswer> {
  const reader = cluster.freshReader();
  const reasons = await reasonsClusterIsUnsettled(nodes, reader);
  if (reasons.length > 0) return probeAnswer('absent', reasons.join('; '));
  const ceph = await reader.ceph();
  // Packages can be installed without any manager. Before a node goes off, the check `ceph-doubts` waits for one.
  const wanted = ceph?.doubts?.includes('MGR_DOWN') ? { ...cephDaemons, mgr: undefined } : cephDaemons;
  const ofCeph = hasCeph ? describeMissingCephDaemons(wanted, ceph) : [];
  if (ofCeph.length > 0) return probeAnswer('absent', ofCeph.join('; '));
  const failing = await failingJobs(jobs, reader);
  if (failing.length > 0) return probeAnswer('absent', `Replication fails: ${failing.join(', ')}`);
  return probeAnswer('done', 'there is nothing to wait for');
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
async function probeNodeBack(
  cluster: ProbedCluster,
  { node, interfaces = [], storages = [], cephDaemons, kernel }: ProbeOfKind<'node-back'>,
): Promise<ProbeAnswer> {
  const reader = cluster.freshReader();
  const [interfacesNow, storagesNow] = await Promise.all([
    interfaces.length > 0 ? reader.nodeInterfaces(node) : [],
    storages.length > 0 ? reader.storages(node, storages) : [],
  ]);
  const down = interfaces.filter((wanted) => !interfacesNow.some(({ name, active }) => name === wanted && active));
  const away = storages.filter((wanted) => !storagesNow.some(({ id, active }) => id === wanted && active));
  const missing = [...down.map((name) => `network ${name}`), ...away.map((id) => `storage ${id}`)];
  if (missing.length > 0) return probeAnswer('absent', `${node} is up, but without ${missing.join(', ')}`);
  const ofCeph = cephDaemons ? describeMissingCephDaemons(cephDaemons, await reader.ceph()) : [];
  if (ofCeph.length > 0) return probeAnswer('absent', ofCeph.join('; '));
  const back = probeAnswer('done', `all is up again on ${node}`);
  if (!kernel) return back;
  const { kernel: running } = await reader.node(node);
  if (running === undefined) return probeAnswer('absent', `${node} does not say which kernel it runs`);
  // Without `current-kernel`, Proxmox names the release among other words.
  if (running.split(' ').includes(kernel.release)) return back;
  const evidence = `${node} runs kernel ${running}, not the planned ${kernel.release}`;
  return kernel.isRequired ? { ...probeAnswer('absent', evidence), gaveUp: evidence } : { ...back, warning: evidence };
}
