import { accessRoutes } from './api/access.ts';
import { applianceRoutes } from './api/appliances.ts';
import { backupJobRoutes } from './api/backup.ts';
import type { ApiRoute } from './api/call.ts';
import { cephRoutes } from './api/ceph.ts';
import { clusterRoutes } from './api/cluster.ts';
import { diskRoutes } from './api/disks.ts';
import { downloadUrlRoutes } from './api/download-url.ts';
import { fileRestoreRoutes } from './api/file-restore.ts';
import { guestRoutes } from './api/guest.ts';
import { guestAgentRoutes } from './api/guest-agent.ts';
import { haRoutes } from './api/ha.ts';
import { healthRoutes } from './api/health.ts';
import { containerCreateRoutes } from './api/lxc-restore.ts';
import { migrateRoutes } from './api/migrate.ts';
import { nodeRoutes } from './api/node.ts';
import { poolRoutes } from './api/pool.ts';
import { powerRoutes } from './api/power.ts';
import { qemuRoutes } from './api/qemu-config.ts';
import { cloneRoutes } from './api/qemu-create.ts';
import { qemuRestoreRoutes } from './api/qemu-restore.ts';
import { replicationRoutes } from './api/replication.ts';
import { resizeRoutes } from './api/resize.ts';
import { ApiRouter } from './api/router.ts';
import { historyRoutes } from './api/rrddata.ts';
import { snapshotRoutes } from './api/snapshot.ts';
import { storageRoutes } from './api/storage.ts';
import { taskRoutes } from './api/task.ts';
import { vzdumpRoutes } from './api/vzdump.ts';
import { ApiListener, type SeenRequest } from './api-listener.ts';
import { ClusterCertificates } from './certificate.ts';
import { buildWorld } from './cluster/build-world.ts';
import { realClock } from './cluster/clock.ts';
import { addHiddenSnapshots, addPbs, handMadeAccounts } from './cluster/demo-past.ts';
import { demoWorld } from './cluster/demo-world.ts';
import { EffectLog, Faults } from './cluster/faults.ts';
import { AccessControl } from './cluster/privileges.ts';
import { SimulatedTasks } from './cluster/tasks.ts';
import type { SimulatedPveVersion, SimulatorClock, WorldSpec } from './cluster/types.ts';
import { DEFAULT_PVE } from './cluster/versions.ts';
import { SimulatedDisks } from './disks/index.ts';
import { Simulation } from './simulation.ts';
import { Simulator } from './simulator.ts';
import type { SimulatedSshOptions, SshNodes } from './ssh-nodes.ts';
import { addCeph } from './systems/ceph.ts';
import { addBonds } from './systems/network.ts';
import { addSan } from './systems/san.ts';
import { addShare } from './systems/shares.ts';
import { addSyncoid } from './systems/syncoid.ts';
import { addTunnels } from './systems/vpn.ts';
import { addSites } from './systems/web.ts';

export type { SeenRequest } from './api-listener.ts';
export { ManualClock } from './cluster/clock.ts';
export { DEMO_VM_SETTINGS, withVmImages, withVmSources } from './cluster/cloud-images.ts';
export { basculeRights, demoWorld } from './cluster/demo-world.ts';
export type {
  RequestFault,
  RequestMatch,
  SimulatedEffect,
  SshFault,
  SshMatch,
  TaskFault,
  TaskMatch,
} from './cluster/faults.ts';
export { SITE_WORLDS, type SimulatedSiteName } from './cluster/site-worlds.ts';
export type { SimulatedPveVersion, SimulatorClock, WorldSpec } from './cluster/types.ts';
export { DEFAULT_PVE, runsPve93 } from './cluster/versions.ts';
export type { SimulatedGithub } from './github.ts';
export type { ProgramConfig, ProgramLogLine, SimulatedScriptResult } from './node-program/call.ts';
export type { SimulatedNodeProgram } from './node-program/index.ts';
export { Simulator } from './simulator.ts';
export type { SimulatedSshOptions } from './ssh-nodes.ts';
export type { SeenSshCall, SshAddress } from './ssh-server.ts';

export interface SimulatorOptions {
  /** Default: {@link DEFAULT_PVE}, or 9.2 with `asRecorded`. */
  pve?: SimulatedPveVersion;
  /** Plays 9.2 as it was recorded in August 2026. By default it has the newest known rules, as 9.3 always does. */
  asRecorded?: boolean;
  /** Port of the first node's listener; 0 takes any. The other nodes always take any. */
  port?: number;
  host?: string;
  /** Each node has an address of its own in 127.0.0.0/8 and the same port, as in a real cluster, which also names them. */
  ownAddresses?: boolean;
  /** The cluster to simulate; by default the demo world. */
  world?: WorldSpec;
  /** How long a usual task takes. Default 400. */
  taskMs?: number;
  clock?: SimulatorClock;
  /**
   * HA's and the replication scheduler's time constants are divided by this. Default 10: a round every 6 s, a dead
   * node's guests back after about 15 s. 0 stops both; then only haRound() and replicationRound() move them,
   * with the constants of 10. Monitoring may take so fast a failover for a planned move, so test it with 1.
   * The lag of the list of guests is divided too, and lasts at most as long as ten tasks.
   */
  speed?: number;
  /** How long a refused login is held back. Proxmox: 3000; default 0. */
  authDelayMs?: number;
  /** How long a call passed on to an unreachable node takes. Proxmox: about 3000; default 0. */
  unreachableMs?: number;
  /** Also opens an sshd for every node, with the stand-in of bascule-node behind it. */
  ssh?: SimulatedSshOptions;
  /** Also starts a small GitHub on loopback where alice, oscar and nina have keys. */
  github?: boolean;
  /** A Proxmox Backup Server as storage `pbs`, with container backups that can be looked into. */
  pbs?: boolean;
  /** The containers have a past: snapshots that no API shows, and accounts that somebody made by hand. */
  past?: boolean;
  /** Adds Ceph, bonds, tunnels, a share, a SAN, web sites and syncoid, all healthy. */
  systems?: boolean;
}

/** Lists every API route that the simulator serves, for both versions of Proxmox. */
export const simulatorRoutes = (certificates?: ClusterCertificates): ApiRoute[] => [
  ...clusterRoutes,
  ...accessRoutes,
  ...nodeRoutes(() => certificates?.node.fingerprint ?? ''),
  ...storageRoutes,
  ...applianceRoutes,
  ...guestRoutes,
  ...containerCreateRoutes,
  ...powerRoutes,
  ...migrateRoutes,
  ...taskRoutes,
  ...replicationRoutes,
  ...haRoutes,
  ...poolRoutes,
  ...backupJobRoutes,
  ...snapshotRoutes,
  ...historyRoutes,
  ...vzdumpRoutes,
  ...qemuRoutes,
  ...guestAgentRoutes,
  ...resizeRoutes,
  ...diskRoutes,
  ...qemuRestoreRoutes,
  ...cloneRoutes,
  ...downloadUrlRoutes,
  ...fileRestoreRoutes,
  ...cephRoutes,
  ...healthRoutes(() => (certificates ? [certificates.authority, certificates.node.cert] : [])),
];

/** Starts the world and one HTTPS listener per node. */
export async function startSimulator(options: SimulatorOptions = {}): Promise<Simulator> {
  const pve = options.pve ?? (options.asRecorded ? '9.2' : DEFAULT_PVE);
  const clock = options.clock ?? realClock;
  const host = options.host ?? '127.0.0.1';
  const world = buildWorld(options.world ?? demoWorld(pve), pve, clock);
  world.asRecorded = options.asRecorded ?? false;
  const faults = new Faults();
  const effects = new EffectLog();
  if (options.pbs) addPbs(world);
  if (options.world?.ceph) addCeph(world);
  if (options.systems)
    for (const add of [addCeph, addBonds, addTunnels, addShare, addSan, addSites, addSyncoid]) add(world);
  if (options.past) addHiddenSnapshots(world);
  const github = options.github ? await (await import('./github.ts')).startGithub() : undefined;
  const disks = new SimulatedDisks(world, options.past ? ({ vmid }) => handMadeAccounts(vmid, github) : undefined);
  const taskMs = options.taskMs ?? 400;
  const tasks = new SimulatedTasks(world, faults, taskMs);
  const sim = new Simulation({ world, tasks, access: new AccessControl(clock), faults, effects, disks });
  const names = [...world.nodes.keys()];
  const ownAddressAt = (index: number) => (options.ownAddresses ? `127.0.0.${11 + index}` : undefined);
  const addresses = ['127.0.0.1', host, ...names.map((_, index) => ownAddressAt(index) ?? host)];
  const certificates = new ClusterCertificates(
    [...names, 'localhost'],
    [...new Set(addresses)].filter((address) => /^\d+(\.\d+){3}$/.test(address)),
  );
  const router = new ApiRouter(sim, simulatorRoutes(certificates));
  const requests: SeenRequest[] = [];
  const listeners = new Map<string, ApiListener>();
  let port = options.port ?? 0;
  for (const [index, name] of names.entries()) {
    const ownAddress = ownAddressAt(index);
    if (ownAddress) world.node(name).ip = ownAddress;
    const listener = new ApiListener(name, sim, router, {
      host: ownAddress ?? host,
      port: index === 0 || ownAddress ? port : 0,
      certificate: certificates.node,
      seen: requests,
      authDelayMs: options.authDelayMs ?? 0,
      unreachableMs: options.unreachableMs ?? 0,
    });
    await listener.listen();
    port = Number(new URL(listener.url).port);
    listeners.set(name, listener);
  }
  const ssh = options.ssh && (await openSsh(sim, host, options.ssh));
  return new Simulator({
    taskMs,
    speed: options.speed ?? 10,
    sim,
    listeners,
    requests,
    certificates,
    ssh,
    github,
  });
}

/** SSH is loaded only on request, because its library is as large as all of the rest. */
async function openSsh(sim: Simulation, host: string, options: SimulatedSshOptions): Promise<SshNodes> {
  const sshNodes = new (await import('./ssh-nodes.ts')).SshNodes(sim, host, options);
  await sshNodes.listen();
  return sshNodes;
}
