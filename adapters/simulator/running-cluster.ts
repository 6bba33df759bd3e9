import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { BackupScheduler } from './api/backup-scheduler.ts';
import type { ApiListener, SeenRequest } from './api-listener.ts';
import type { ClusterCertificates } from './certificate.ts';
import type { EffectLog, Faults } from './cluster/faults.ts';
import { REPORT_ROUND_MS } from './cluster/guest-reports.ts';
import { CRM_ROUND_MS, SimulatedHaManager } from './cluster/ha.ts';
import { ReplicationScheduler } from './cluster/replication.ts';
import { stopNodeGuests } from './cluster/shutdown.ts';
import type { LrmMode, NodeState } from './cluster/state.ts';
import type { SimulatedTasks } from './cluster/tasks.ts';
import type { SimulatedPveVersion } from './cluster/types.ts';
import type { World } from './cluster/world.ts';
import type { SimulatedDisks } from './disks/index.ts';
import type { SimulatedGithub } from './github.ts';
import type { SimulatedNodeProgram } from './node-program/index.ts';
import type { Simulation } from './simulation.ts';
import type { SshNodes } from './ssh-nodes.ts';
import type { SeenSshCall, SshAddress, SshListener } from './ssh-server.ts';
import type { PortOutage } from './switchable-port.ts';
import { packagesOf } from './systems/packages.ts';

/** This part of the simulator runs: it keeps the rounds of HA and replication going, and each node's ports open or dark. */
export class RunningCluster {
  readonly pve: SimulatedPveVersion;
  readonly world: World;
  readonly tasks: SimulatedTasks;
  readonly faults: Faults;
  readonly effects: EffectLog;
  /** Every request that came in, oldest first. */
  readonly requests: SeenRequest[];
  readonly #certificates: ClusterCertificates;
  readonly #listeners: Map<string, ApiListener>;
  readonly #sim: Simulation;
  readonly #ha: SimulatedHaManager;
  readonly #scheduler: ReplicationScheduler;
  /** `round()` starts the backup jobs that have become due; nothing else does. */
  readonly backupJobs: BackupScheduler;
  readonly #cancelRounds: (() => void)[] = [];
  /** The files of the containers. */
  readonly disks: SimulatedDisks;
  readonly #ssh: SshNodes | undefined;
  readonly #github: SimulatedGithub | undefined;
  #outageMode: PortOutage = 'refuse';

  constructor(parts: {
    sim: Simulation;
    listeners: Map<string, ApiListener>;
    requests: SeenRequest[];
    certificates: ClusterCertificates;
    taskMs: number;
    speed: number;
    ssh?: SshNodes;
    github?: SimulatedGithub;
  }) {
    this.#sim = parts.sim;
    this.#listeners = parts.listeners;
    this.pve = [...parts.sim.world.nodes.values()][0]?.pve ?? parts.sim.world.pve;
    this.world = parts.sim.world;
    this.tasks = parts.sim.tasks;
    this.faults = parts.sim.faults;
    this.effects = parts.sim.effects;
    this.requests = parts.requests;
    this.#certificates = parts.certificates;
    this.#ha = new SimulatedHaManager(this.world, this.tasks, this.effects, parts.speed || 10);
    this.#scheduler = new ReplicationScheduler(this.world, {
      runMs: parts.taskMs,
      faults: this.faults,
      copiesOf: (job) => this.disks.copiesOfJob(job),
    });
    // Where tasks take milliseconds, nobody wants to wait seconds for the list.
    this.world.reports.roundMs = Math.min(REPORT_ROUND_MS / (parts.speed || 10), 10 * Math.max(1, parts.taskMs));
    this.backupJobs = new BackupScheduler(parts.sim);
    this.disks = parts.sim.disks;
    this.#ssh = parts.ssh;
    this.#github = parts.github;
    this.world.onPowerLoss.push((node) => this.#logFailure(this.#goDark(node.name, this.#outageMode)));
    this.world.onPowerUp.push((node) => this.#logFailure(this.#comeBack(node.name)));
    this.world.onPowerCommand.push((node, command) =>
      this.#logFailure(this.#runPowerCommand(node, command, parts.taskMs)),
    );
    if (parts.speed > 0) {
      this.#every(CRM_ROUND_MS / parts.speed, () => this.#ha.round());
      this.#every(toMs(MINUTE) / parts.speed, () => this.#scheduler.round());
    }
  }

  /**
   * Nothing awaits a listener's switch when a node loses or regains power, so a failure (the port was taken meanwhile)
   * is logged.
   */
  #logFailure(work: Promise<void>): void {
    work.catch((error: unknown) => console.error('the simulator could not switch a listener:', error));
  }

  /** HA's shutdown policy does not apply to a node in maintenance. A boot takes as long as five tasks. */
  async #runPowerCommand(node: NodeState, command: 'reboot' | 'shutdown', taskMs: number): Promise<void> {
    const pause = (ms: number) => new Promise<void>((resolve) => this.world.clock.after(ms, resolve));
    await pause(taskMs);
    const mode = command === 'reboot' ? 'restart' : 'shutdown';
    await this.shutDown(node.name, node.lrmMode === 'maintenance' ? 'maintenance' : mode);
    if (command === 'shutdown') return;
    await pause(5 * taskMs);
    const { rebootFault } = packagesOf(this.world, node.name);
    if (rebootFault === 'stays-off') return;
    if (rebootFault === 'no-network') node.side = -node.nodeid - 1;
    await this.plug(node.name);
    if (rebootFault === 'no-network') await this.#goDark(node.name, 'refuse');
  }

  /** Brings a node back that has stayed off after a reboot, or has come up without its network. */
  mendFailedBoot(node: string): void {
    this.world.node(node).side = 0;
    this.world.plug(node);
    this.world.node(node).lost = undefined;
    this.world.recount();
    this.#logFailure(this.#comeBack(node));
  }

  #every(ms: number, run: () => void): void {
    const index = this.#cancelRounds.length;
    const again = () => {
      run();
      this.#cancelRounds[index] = this.world.clock.after(ms, again);
    };
    this.#cancelRounds.push(this.world.clock.after(ms, again));
  }

  /** Runs one round of HA now. */
  haRound(): void {
    this.#ha.round();
  }

  /** Runs one round of every node's replication scheduler now. */
  replicationRound(): void {
    this.#scheduler.round();
  }

  /** The fingerprint of the certificate that all nodes present. */
  get fingerprint(): string {
    return this.#certificates.node.fingerprint;
  }

  /** The certificate of the authority that signs the nodes' one, in PEM. */
  get authority(): string {
    return this.#certificates.authority;
  }

  /** Renews as Proxmox does two weeks before expiry: the names stay, and the fingerprint changes. */
  renewCertificates(): void {
    this.#certificates.renew();
    for (const listener of this.#listeners.values()) listener.show(this.#certificates.node);
  }

  /** Base URL of a node's listener, `https://127.0.0.1:40001`. */
  url(node: string): string {
    return this.#listener(node).url;
  }

  /** All base URLs, in the order of the world's nodes. */
  get urls(): string[] {
    return [...this.#listeners.values()].map((listener) => listener.url);
  }

  get nodes(): string[] {
    return [...this.#listeners.keys()];
  }

  /** The listener behind a base URL, if it is one of this cluster. */
  listenerAt(url: string): ApiListener | undefined {
    return this.#listeners.values().find((listener) => listener.url === url);
  }

  #listener(node: string): ApiListener {
    const listener = this.#listeners.get(node);
    if (!listener) throw new Error(`this world has no node ${node}`);
    return listener;
  }

  async #goDark(node: string, how: PortOutage): Promise<void> {
    await Promise.all([this.#listener(node).goDark(how), this.#ssh?.of(node).goDark(how)]);
  }

  async #comeBack(node: string): Promise<void> {
    await Promise.all([this.#listener(node).comeBack(), this.#ssh?.of(node).comeBack()]);
  }

  #requireSsh(): SshNodes {
    if (!this.#ssh) throw new Error('this simulator was started without ssh');
    return this.#ssh;
  }

  /** The GitHub beside the cluster: `apiUrl`, `keys`, `setKeys`. */
  get github(): SimulatedGithub {
    if (!this.#github) throw new Error('this simulator was started without github');
    return this.#github;
  }

  /** Where a node's sshd is: host, port, fingerprint of its host key. */
  ssh(node: string): SshAddress {
    return this.#requireSsh().address(node);
  }

  /** The private key with which `sshUser` may log in on every node. */
  get sshKey(): string {
    return this.#requireSsh().key;
  }

  readonly sshUser = 'bascule';

  /** Every request over SSH, oldest first. */
  get sshCalls(): SeenSshCall[] {
    return this.#requireSsh().calls;
  }

  /**
   * The stand-in of bascule-node on a node. Tests use its `config`, `sha256`, `helper`, `passwd`, `jumpKeys` and
   * `log`.
   */
  nodeProgram(node: string): SimulatedNodeProgram {
    return this.#requireSsh().of(node).program;
  }

  /** The released name of `nodeProgram`. */
  agent(node: string): SimulatedNodeProgram {
    return this.nodeProgram(node);
  }

  /** A node's sshd, which tests break with `changeHostKey`, `refuseSessions` and `cut`. */
  sshd(node: string): SshListener {
    return this.#requireSsh().of(node);
  }

  /** Pulls a node's plug: guests stop, tasks die, its address refuses connections or (`hang`) never answers. */
  async unplug(node: string, how: PortOutage = 'refuse'): Promise<void> {
    this.#outageMode = how;
    this.world.unplug(node);
    await this.#goDark(node, how);
  }

  /**
   * Somebody chose Shutdown or Reboot: its guests are stopped first, or moved away where the cluster's `shutdown_policy`
   * is `migrate` (mode `maintenance`). `plug` brings it back.
   */
  async shutDown(node: string, mode: LrmMode = 'shutdown'): Promise<void> {
    const { world, tasks, effects } = this;
    await stopNodeGuests({ world, tasks, effects }, node, mode);
    await this.unplug(node);
  }

  async plug(node: string): Promise<void> {
    this.world.plug(node);
    await this.#comeBack(node);
  }

  /**
   * The API stops answering although the node runs (its pveproxy is down or stuck). Other nodes get 595 or 596 for it.
   */
  async silence(node: string, how: 'refuse' | 'hang' = 'refuse'): Promise<void> {
    if (how === 'refuse') this.#sim.proxyTrouble.set(node, { status: 595, reason: 'Connection refused' });
    else this.#sim.proxyTrouble.set(node, { status: 596, reason: 'Connection timed out' });
    await this.#goDark(node, how);
  }

  async unsilence(node: string): Promise<void> {
    this.#sim.proxyTrouble.delete(node);
    await this.#comeBack(node);
  }

  /** The line to the whole site goes down, or is back. The nodes still reach each other. */
  async switchLine(on: boolean): Promise<void> {
    const running = this.nodes.filter((node) => this.world.node(node).powered);
    await Promise.all(running.map((node) => (on ? this.#comeBack(node) : this.#goDark(node, 'reset'))));
  }

  async close(): Promise<void> {
    for (const cancel of this.#cancelRounds) cancel();
    this.#scheduler.stop();
    this.tasks.stop();
    await Promise.all([
      ...[...this.#listeners.values()].map((listener) => listener.close()),
      this.#ssh?.close(),
      this.#github?.close(),
    ]);
    this.disks.close();
  }
}
