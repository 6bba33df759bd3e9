import { allowancesOfNode, type WantedAllowances } from '../../src/core/node-allowances.ts';
import { MINUTE, toMs } from '../../src/core/time-units.ts';
import { BackupScheduler } from './api/backup-scheduler.ts';
import type { ApiListener, SeenRequest } from './api-listener.ts';
import type { ClusterCertificates } from './certificate.ts';
import { nowInSeconds } from './cluster/clock.ts';
import type {
  EffectLog,
  Faults,
  RequestFault,
  RequestMatch,
  SshFault,
  SshMatch,
  TaskFault,
  TaskMatch,
} from './cluster/faults.ts';
import { REPORT_ROUND_MS } from './cluster/guest-reports.ts';
import { CRM_ROUND_MS, SimulatedHaManager } from './cluster/ha.ts';
import { ReplicationScheduler } from './cluster/replication.ts';
import { stopNodeGuests } from './cluster/shutdown.ts';
import type { LrmMode, NodeState, SimulatedGuest } from './cluster/state.ts';
import type { SimulatedTasks } from './cluster/tasks.ts';
import type { SimulatedPveVersion } from './cluster/types.ts';
import type { World } from './cluster/world.ts';
import type { SimulatedDisks } from './disks/index.ts';
import type { SimulatedGithub } from './github.ts';
import type { NodeAgent } from './node-agent/index.ts';
import { notificationBody, type PveNotification, postNotification } from './notifications/index.ts';
import type { Simulation } from './simulation.ts';
import type { SshNodes } from './ssh-nodes.ts';
import type { SeenSshCall, SshAddress, SshListener } from './ssh-server.ts';
import type { PortOutage } from './switchable-port.ts';
import { packagesOf } from './systems/packages.ts';

/** A running simulated cluster, with the controls through which tests and the demo inspect and break it. */
export class Simulator {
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
    this.pve = parts.sim.world.pve;
    this.world = parts.sim.world;
    this.tasks = parts.sim.tasks;
    this.faults = parts.sim.faults;
    this.effects = parts.sim.effects;
    this.requests = parts.requests;
    this.#certificates = parts.certificates;
    this.#ha = new SimulatedHaManager(this.world, this.tasks, this.effects, parts.speed || 10);
    this.#scheduler = new ReplicationScheduler(this.world, { runMs: parts.taskMs });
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

  /** Token id to `id=secret`, ready for `PVEAPIToken=`. */
  get tokens(): Record<string, string> {
    return Object.fromEntries(
      [...this.world.state.tokens.values()].map((token) => [token.id, `${token.id}=${token.secret}`]),
    );
  }

  /** `id=secret` of one token, for example `bascule@pve!operate`. */
  token(id: string): string {
    const token = this.world.state.tokens.get(id);
    if (!token) throw new Error(`this world has no token ${id}`);
    return `${id}=${token.secret}`;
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
  agent(node: string): NodeAgent {
    return this.#requireSsh().of(node).agent;
  }

  /** Lists these scripts and units on every node, as root does with `bascule setup node --allow`. */
  allowOnNodes(wanted: WantedAllowances): void {
    for (const node of this.world.nodes.keys()) {
      const agent = this.agent(node);
      if (agent.config) agent.config = { ...agent.config, ...allowancesOfNode(wanted, node) };
    }
  }

  /** Allows SSH access and files in these VMs on every node, as root does with `bascule setup node --vms`. */
  allowVms(...vms: string[]): void {
    for (const node of this.world.nodes.keys()) {
      const agent = this.agent(node);
      if (agent.config) agent.config = { ...agent.config, vms };
    }
  }

  /** From now on notifications go to that webhook: of backups, of failed replication and of fencing. */
  notifyTo(url: string, secret: string): void {
    this.world.onNotice.push((notice) => void this.notify(url, secret, notice));
  }

  /** Presses the Test button of a notification target. */
  pressTest(target: string): void {
    const message = `This is a test of the notification target '${target}'.\n`;
    for (const send of this.world.onNotice)
      send({ type: 'test', severity: 'info', title: 'Test notification ', message, fields: {} });
  }

  /** Sends one notification, and resolves with the answer's HTTP status, or 0 without an answer. */
  notify(url: string, secret: string, notice: PveNotification): Promise<number> {
    const { cluster, clock } = this.world;
    return postNotification(url, secret, notificationBody(cluster ?? '', notice, nowInSeconds(clock)));
  }

  /** A node's sshd, which tests break with `changeHostKey`, `refuseSessions` and `cut`. */
  sshd(node: string): SshListener {
    return this.#requireSsh().of(node);
  }

  /** The folder on this machine with a container's files as they are now, to look at and to change in a test. */
  files(vmid: number): string {
    return this.disks.root(this.#requireGuest(vmid)).change();
  }

  /** The folder on this machine with the files of one snapshot of a container's root disk. */
  snapshotFiles(vmid: number, name: string): string {
    const disk = this.disks.root(this.#requireGuest(vmid));
    const snapshot = disk.snapshot(name);
    if (!snapshot) throw new Error(`CT ${vmid} has no snapshot ${name}`);
    snapshot.folder = this.disks.copied(disk.version(snapshot));
    return snapshot.folder;
  }

  #requireGuest(vmid: number): SimulatedGuest {
    const guest = this.world.guest(vmid);
    if (!guest) throw new Error(`this world has no guest ${vmid}`);
    return guest;
  }

  /** The next matching request over SSH goes wrong. */
  onSsh(match: SshMatch, fault: SshFault): void {
    this.faults.onSsh(match, fault);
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

  /** Cuts the network between groups of nodes; every listener keeps answering. */
  partition(...groups: string[][]): void {
    this.world.partition(groups);
  }

  heal(): void {
    this.world.heal();
  }

  /** Unplugs (or plugs in) one of a node's two corosync links, 0 or 1. With one left its votes still count. */
  switchLink(node: string, link: 0 | 1, on: boolean): void {
    const key = `${this.world.node(node).name}/${link}`;
    if (on) this.world.cutLinks.delete(key);
    else this.world.cutLinks.add(key);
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

  failNext(match: RequestMatch, answer: { status: number; reason: string; body?: unknown }): void {
    this.faults.onRequest(match, { kind: 'answer', ...answer });
  }

  /** The next matching request is executed and its connection closed without an answer. */
  loseAnswer(match: RequestMatch): void {
    this.faults.onRequest(match, { kind: 'lose-answer' });
  }

  /** The next matching request is never answered; with `execute` it is carried out all the same. */
  hang(match: RequestMatch, execute = false): void {
    this.faults.onRequest(match, { kind: 'hang', execute });
  }

  onRequest(match: RequestMatch, fault: RequestFault): void {
    this.faults.onRequest(match, fault);
  }

  /** Makes the next matching task slow, fail, warn or die: see TaskFault. */
  onTask(match: TaskMatch, fault: TaskFault): void {
    this.faults.onTask(match, fault);
  }

  killTask(upid: string): void {
    this.tasks.kill(upid);
  }

  /** Leaves `free` bytes on a node's storage. */
  fillStorage(node: string, storage: string, free = 0): void {
    this.world.fill(node, storage, free);
  }

  /** The server behind a storage goes away, or is back. With `hang`, calls that activate it get no answer. */
  switchStorage(id: string, on: boolean, how: 'refuse' | 'hang' = 'refuse'): void {
    const storage = this.world.state.storages.get(id);
    if (!storage) throw new Error(`this world has no storage ${id}`);
    storage.offline = !on;
    storage.hangs = !on && how === 'hang';
    if (on) delete storage.offlineSince;
    else storage.offlineSince = this.world.clock.now();
  }

  dropTemplate(volid: string, node?: string): void {
    this.world.dropVolume(volid, node);
  }

  expireToken(id: string): void {
    const token = this.world.state.tokens.get(id);
    if (!token) throw new Error(`this world has no token ${id}`);
    token.expire = 1;
  }

  withdrawToken(id: string): void {
    this.world.state.tokens.delete(id);
  }

  /** Takes away every grant of a user or token at a path. */
  revoke(ugid: string, path: string): void {
    this.world.state.acl = this.world.state.acl.filter((entry) => !(entry.ugid === ugid && entry.path === path));
  }

  grant(ugid: string, path: string, role: string, propagate = true): void {
    this.world.state.acl.push({ ugid, path, role, propagate });
  }

  setQdevice(connected: boolean): void {
    if (!this.world.qdevice) throw new Error('this world has no QDevice');
    this.world.qdevice.connected = connected;
    this.world.recount();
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
