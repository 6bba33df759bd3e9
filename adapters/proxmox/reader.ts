import { askAnyOf, asNeeded } from '../../src/core/bystanders.ts';
import { cachePerObject } from '../../src/core/cache-per-object.ts';
import type { CephSummary } from '../../src/core/ceph.ts';
import type { Clock } from '../../src/core/clock.ts';
import type {
  BackupJob,
  ClusterReader,
  Guest,
  GuestDetail,
  HaManager,
  HaPlacement,
  HaService,
  HaSetup,
  Membership,
  MigrationObstacles,
  NodeDetail,
  PveVersion,
  ReplicationJob,
  ReplicationState,
  RunningBackup,
  Snapshots,
  Volume,
} from '../../src/core/cluster.ts';
import { Failed } from '../../src/core/failure.ts';
import type { GuestSettings } from '../../src/core/guest-settings.ts';
import type { GuestSetup } from '../../src/core/guests.ts';
import type { HistoryPeriod, LoadSample } from '../../src/core/load-history.ts';
import type { ContainerInterface, DnsSettings, NodeInterface, Subnet, VmInterface } from '../../src/core/networks.ts';
import { unlessNotFound } from '../../src/core/operations/lookups.ts';
import * as schema from '../../src/core/pve/answers/for-commands.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import { parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import { isGuestResource } from '../../src/core/pve/guest-status.ts';
import { replicationJobFrom, replicationStateFrom } from '../../src/core/pve/replication-jobs.ts';
import { readUpid } from '../../src/core/pve/upid.ts';
import type { NodeTasks, TaskFilter, TaskWithLog } from '../../src/core/tasks.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import { toMs } from '../../src/core/time-units.ts';
import { backupJobsFrom, runningBackupsFrom } from './backup-jobs.ts';
import { cephFrom } from './ceph.ts';
import type { ReadOnlyClient } from './client.ts';
import {
  guestDetailFrom,
  guestDetailFromConfig,
  guestsFrom,
  guestTemplatesFrom,
  hasPendingChanges,
  moveObjectionsFrom,
} from './guests.ts';
import { haHomesFrom, haManagerFrom, haSetupFrom } from './ha.ts';
import { historySamplesFrom } from './history.ts';
import { readMembership } from './membership.ts';
import { privilegesByPathFrom } from './missing-privileges.ts';
import { ContainerInterfacesAnswer, nodeInterfaceFrom, SubnetsAnswer, VmInterfacesAnswer } from './networks.ts';
import { guestSettingsFrom } from './settings.ts';
import { snapshotsFrom } from './snapshots.ts';
import { nodeStillAnswers } from './still-answers.ts';
import { StorageReader } from './storage-reader.ts';
import { fetchNodeTasks, fetchTaskWithLog } from './task-history.ts';
import { listGuestTasks } from './tasks.ts';
import { findFreeVmid } from './vmids.ts';

type GuestAddress = Pick<Guest, 'vmid' | 'node' | 'type'>;

/**
 * Proxmox reads one address of each family, and keeps other lines as they are: `post-up ip addr add 10.1.0.1/24 dev
 * vmbr1`.
 */
const FURTHER_ADDRESS = /(?:^address|\bip (?:-[46] )?a(?:ddr(?:ess)?)? add) +([\da-f.:]+)/i;

/** Commands ask everything about a cluster through this reader. */
export class ProxmoxReader extends StorageReader implements ClusterReader {
  /** This map outlives the reader, and keeps the names of guests whose node is unreachable. */
  readonly #guestNames: Map<number, string>;

  constructor(client: ReadOnlyClient, clock: Clock, names: Map<number, string>) {
    super(client, clock);
    this.#guestNames = names;
  }

  get tokenId(): string {
    return this.client.tokenId;
  }

  readAhead(): void {
    // Whoever needs one of these asks again, and meets its failure there.
    void Promise.allSettled([
      this.resources(),
      this.membership(),
      this.permissions(),
      this.replicationJobs(),
      this.haServices(),
      this.haPlacements(),
      this.backupJobs(),
      this.backupStorages(),
      this.maxWorkers(),
    ]);
  }

  async version(): Promise<PveVersion> {
    const { version: text } = await this.get(apiReads.version(), schema.VersionAnswer);
    const [major, minor] = text.split(/[.-]/).map(Number);
    return { major: major || 0, minor: minor || 0, text };
  }

  membership(): Promise<Membership> {
    return this.withinDeadline({}, () => this.askOnce('membership', () => readMembership(this.client, this.clock)));
  }

  async stillAnswers(name: string): Promise<boolean> {
    const { members } = await this.membership();
    return nodeStillAnswers(this.client, name, members);
  }

  async node(name: string): Promise<NodeDetail> {
    const node = await this.findNode(name);
    const status = await this.get(apiReads.nodeStatus(node.name), schema.NodeStatusAnswer);
    return {
      ...node,
      pveVersion: status.pveversion?.split('/')[1] ?? status.pveversion,
      kernel: status['current-kernel']?.release ?? status.kversion,
      load: status.loadavg,
      rootUsed: status.rootfs?.used,
      rootTotal: status.rootfs?.total,
      cpuModel: status.cpuinfo?.model,
    };
  }

  async nodeHistory(name: string, period: HistoryPeriod): Promise<readonly LoadSample[]> {
    const node = await this.findNode(name);
    return historySamplesFrom(await this.get(apiReads.nodeHistory(node.name, period), schema.RrdAnswer));
  }

  async guestHistory({ node, type, vmid }: GuestAddress, period: HistoryPeriod): Promise<readonly LoadSample[]> {
    return historySamplesFrom(await this.get(apiReads.guestHistory(node, type, vmid, period), schema.RrdAnswer));
  }

  async canMigrateConntrack(node: string): Promise<boolean> {
    if ((await this.version()).major < 9) return false;
    const { name } = await this.findNode(node);
    return (await this.get(apiReads.migrationAbilities(name), schema.MigrationAbilitiesAnswer))['has-dbus-vmstate'];
  }

  async tasks(node: string, filter: TaskFilter): Promise<NodeTasks> {
    const { name } = await this.findNode(node);
    return this.withinDeadline({ node: name }, () => fetchNodeTasks(this.client, name, filter));
  }

  taskWithLog(upid: string): Promise<TaskWithLog> {
    return fetchTaskWithLog(this.client, upid);
  }

  async maxWorkers(): Promise<number> {
    return (await this.get(apiReads.options(), schema.DatacenterOptionsAnswer)).max_workers;
  }

  #listGuests(): Promise<readonly Guest[]> {
    return this.askOnce('guests', async () => guestsFrom(await this.resources(), this.#guestNames));
  }

  async guests(): Promise<readonly Guest[]> {
    const guests = await this.#listGuests();
    if (guests.length === 0 && !(await this.resources()).some(isGuestResource))
      await this.assertMayList(apiReads.resources(), ['VM.Audit'], ['/vms', '/pool']);
    return guests;
  }

  async guestTemplates(): Promise<readonly Guest[]> {
    return guestTemplatesFrom(await this.resources());
  }

  async guestsOf(node: string): Promise<readonly Guest[]> {
    const [all, containers, machines] = await Promise.all([
      this.guests(),
      this.get(apiReads.nodeGuests(node, 'lxc'), schema.NodeGuestsAnswer),
      this.get(apiReads.nodeGuests(node, 'qemu'), schema.NodeGuestsAnswer),
    ]);
    const runningRows = [...containers, ...machines].filter(({ status }) => status === 'running');
    const runningVmids = new Set(runningRows.map(({ vmid }) => vmid));
    return all
      .filter((guest) => guest.node === node)
      .map((guest): Guest => {
        if (guest.status === 'stopped' && runningVmids.has(guest.vmid)) return { ...guest, status: 'running' };
        return guest;
      });
  }

  async vmidsWithInterfacesOn(node: string): Promise<readonly number[]> {
    const { name } = await this.findNode(node);
    const rows = await this.get(apiReads.guestCards(name), schema.GuestCardsAnswer);
    return [...new Set(rows.map(({ vmid }) => vmid))];
  }

  async guestDetail(guest: GuestAddress): Promise<GuestDetail> {
    const { node, type, vmid } = guest;
    // The list of pending settings would tell both, but lacks the raw lines of a container (PVE 9.2, source).
    const [status, now, next, listed] = await Promise.all([
      this.get(apiReads.guestStatus(node, type, vmid), schema.GuestStatusAnswer),
      this.get(apiReads.currentConfig(node, type, vmid), schema.GuestConfigAnswer),
      this.get(apiReads.guestConfig(node, type, vmid), schema.GuestConfigAnswer),
      this.#listGuests(),
    ]);
    const row = byVmid(listed).get(vmid)?.[0];
    return guestDetailFrom(guest, status, { now, next }, row);
  }

  async guestDetailFromConfig(guest: Guest): Promise<GuestDetail> {
    const { node, type, vmid, status } = guest;
    if (status === 'unknown') return this.guestDetail(guest);
    const config = await this.get(apiReads.currentConfig(node, type, vmid), schema.GuestConfigAnswer);
    return guestDetailFromConfig(guest, config);
  }

  async settings({ node, type, vmid }: GuestAddress): Promise<GuestSettings> {
    return guestSettingsFrom(await this.get(apiReads.guestSettings(node, type, vmid), schema.PendingSettingsAnswer));
  }

  async pendingSettings(guest: GuestAddress): Promise<GuestSettings> {
    const { node, type, vmid } = guest;
    // A plan has mostly read both already, which spares a call for each guest of a node.
    const [now, next] = await Promise.all([
      this.get(apiReads.currentConfig(node, type, vmid), schema.GuestConfigAnswer),
      this.get(apiReads.guestConfig(node, type, vmid), schema.GuestConfigAnswer),
    ]);
    if (!hasPendingChanges(now, next)) return new Map();
    return new Map([...(await this.settings(guest))].filter(([, setting]) => setting.next !== undefined));
  }

  async bridges(node: string): Promise<readonly string[]> {
    const { name } = await this.findNode(node);
    const rows = await this.get(apiReads.bridges(name), schema.InterfacesAnswer);
    return rows
      .filter((row) => row.type === undefined || /bridge|vnet/i.test(row.type))
      .map((row) => row.iface)
      .sort();
  }

  async vnetZones(): Promise<ReadonlyMap<string, string>> {
    return new Map((await this.get(apiReads.vnets(), schema.VnetsAnswer)).map(({ vnet, zone }) => [vnet, zone]));
  }

  async migrationObstacles({ node, type, vmid }: GuestAddress): Promise<MigrationObstacles> {
    if (type === 'lxc' && (await this.version()).major < 9) return { notAlive: [], alive: [], nodes: new Map() };
    const read = type === 'lxc' ? apiReads.containerMove : apiReads.machineMove;
    return moveObjectionsFrom(await this.get(read(node, vmid), schema.MovePreconditionAnswer));
  }

  async nodeAddresses(node: string): Promise<readonly string[]> {
    const { name } = await this.findNode(node);
    const rows = await this.get(apiReads.interfaces(name), schema.InterfacesAnswer);
    return rows.flatMap(({ address, address6, options = [], options6 = [] }) => [
      ...[address, address6].filter((found) => found !== undefined),
      ...[...options, ...options6].flatMap((line) => FURTHER_ADDRESS.exec(line)?.[1] ?? []),
    ]);
  }

  /** Only the list of bridges has the vnets, and only the whole list has the VLAN interfaces. */
  async nodeInterfaces(node: string): Promise<readonly NodeInterface[]> {
    const { name } = await this.findNode(node);
    const lists = await Promise.all([
      this.get(apiReads.bridges(name), schema.InterfacesAnswer),
      this.get(apiReads.interfaces(name), schema.InterfacesAnswer),
    ]);
    return [...new Map(lists.flat().map((row) => [row.iface, nodeInterfaceFrom(row)])).values()];
  }

  vnetSubnets(vnet: string): Promise<readonly Subnet[]> {
    return this.get(apiReads.subnets(vnet), SubnetsAnswer);
  }

  containerInterfaces({ node, vmid }: Pick<Guest, 'node' | 'vmid'>): Promise<readonly ContainerInterface[]> {
    return this.get(apiReads.containerInterfaces(node, vmid), ContainerInterfacesAnswer);
  }

  vmInterfaces({ node, vmid }: Pick<Guest, 'node' | 'vmid'>): Promise<readonly VmInterface[]> {
    return this.get(apiReads.vmInterfaces(node, vmid), VmInterfacesAnswer);
  }

  async nextVmid(skip: ReadonlySet<number>, range?: readonly [number, number]): Promise<number> {
    const taken = new Set((await this.resources()).filter(isGuestResource).map(({ vmid }) => vmid));
    const first = range?.[0] ?? (await this.get(apiReads.nextVmid(), schema.NextVmidAnswer));
    return findFreeVmid({ first, last: range?.[1], unwanted: (vmid) => skip.has(vmid) || taken.has(vmid) }, (vmid) =>
      this.vmidFree(vmid),
    );
  }

  async vmidFree(vmid: number): Promise<boolean> {
    try {
      await this.get(apiReads.vmidFree(vmid), schema.NextVmidAnswer);
      return true;
    } catch (error) {
      if (error instanceof Failed && error.failure.kind === 'conflict') return false;
      throw error;
    }
  }

  async replicationJobs(): Promise<readonly ReplicationJob[]> {
    const read = apiReads.replicationJobs();
    const rows = await this.get(read, schema.ReplicationJobsAnswer);
    if (rows.length === 0) await this.assertMayList(read, ['VM.Audit'], ['/vms', '/pool']);
    return rows.map(replicationJobFrom).sort((a, b) => naturalOrder(a.id, b.id));
  }

  async replicationState(node: string): Promise<readonly ReplicationState[]> {
    const { name } = await this.findNode(node);
    const read = apiReads.replicationState(name);
    const rows = await this.get(read, schema.ReplicationStatesAnswer);
    if (rows.length === 0) await this.assertMayList(read, ['VM.Audit'], ['/vms', '/pool']);
    return rows.map(replicationStateFrom).sort((a, b) => naturalOrder(a.id, b.id));
  }

  async haServices(): Promise<readonly HaService[]> {
    const rows = await this.get(apiReads.haStatus(), schema.HaStatusAnswer);
    const services: HaService[] = [];
    for (const { type, sid, node = '', crm_state, state, request_state } of rows) {
      if (type !== 'service' || sid === undefined) continue;
      services.push({ sid, node, crmState: crm_state, state, requested: request_state });
    }
    return services.sort((a, b) => naturalOrder(a.sid, b.sid));
  }

  async haPlacements(): Promise<readonly HaPlacement[]> {
    const { resources, rules, groups } = await this.#readHaConfig();
    return haHomesFrom(resources, rules, groups);
  }

  async haSetup(): Promise<HaSetup> {
    const { resources, rules, groups, major } = await this.#readHaConfig();
    return haSetupFrom(resources, rules, groups, major);
  }

  async haMaintenanceOrigins(): Promise<ReadonlyMap<string, string>> {
    const services = await this.get(apiReads.haManagerStatus(), schema.HaServiceStatusesAnswer);
    const nodesInMaintenance = new Map<string, string>();
    for (const [sid, { maintenance_node: node }] of Object.entries(services))
      if (node) nodesInMaintenance.set(sid, node);
    return nodesInMaintenance;
  }

  async haManager(): Promise<HaManager> {
    return haManagerFrom(await this.get(apiReads.haStatus(), schema.HaStatusAnswer));
  }

  async #readHaConfig() {
    const [{ major }, resources] = await Promise.all([
      this.version(),
      this.get(apiReads.haResources(), schema.HaResourcesAnswer),
    ]);
    const rules = major >= 9 ? await this.get(apiReads.haRules(), schema.HaRulesAnswer) : [];
    // An upgrade from 8 has both for a while.
    const hasGroups = major < 9 || resources.some(({ group }) => group !== undefined);
    const groups = hasGroups ? await this.get(apiReads.haGroups(), schema.HaGroupsAnswer) : [];
    return { major, resources, rules, groups };
  }

  ceph(): Promise<CephSummary | undefined> {
    return this.askOnce('ceph', () => asNeeded(() => this.#readCeph()));
  }

  async #readCeph(): Promise<CephSummary | undefined> {
    const nooutFlag = unlessNotFound(this.get(apiReads.cephNoout(), schema.CephFlagAnswer));
    // Without Ceph nobody waits for the flag, and its failure says nothing.
    nooutFlag.catch(() => undefined);
    const status = await unlessNotFound(this.get(apiReads.ceph(), schema.CephStatusAnswer));
    if (!status) return undefined;
    const noout = await nooutFlag;
    // Only a node that has Ceph can say the rest; monitors are named after theirs.
    const monitors = (await this.nodes()).filter(({ name, online }) => online && status.quorum_names?.includes(name));
    if (monitors.length === 0) return { ...cephFrom(status, [], ''), noout };
    const [pools, crushMap] = await askAnyOf(monitors, ({ name }) =>
      Promise.all([
        this.get(apiReads.cephPools(name), schema.CephPoolsAnswer),
        this.get(apiReads.cephMap(name), schema.CrushMapAnswer),
      ]),
    );
    return { ...cephFrom(status, pools, crushMap), noout };
  }

  async backupJobs(): Promise<readonly BackupJob[]> {
    return backupJobsFrom(await this.get(apiReads.backupJobs(), schema.BackupJobsAnswer));
  }

  async runningBackups(node: string): Promise<readonly RunningBackup[]> {
    const { name } = await this.findNode(node);
    return runningBackupsFrom(await this.get(apiReads.runningBackups(name), schema.TasksAnswer), this.client.tokenId);
  }

  async guestCreatedAt({ node, vmid }: Pick<Guest, 'vmid' | 'node'>, since: number): Promise<number | undefined> {
    // The task of a clone has the number of its original.
    const types = ['vzcreate', 'vzrestore', 'qmcreate', 'qmrestore'];
    const [newest] = await this.withinDeadline({ node }, () =>
      listGuestTasks(this.client, node, vmid, types, toMs(since)),
    );
    return readUpid(newest)?.start;
  }

  async snapshots({ node, type, vmid }: GuestAddress): Promise<Snapshots> {
    return snapshotsFrom(await this.get(apiReads.snapshots(node, type, vmid), schema.SnapshotsAnswer));
  }

  async canSnapshot({ node, type, vmid }: GuestAddress): Promise<boolean> {
    return (await this.get(apiReads.canSnapshot(node, type, vmid), schema.FeatureAnswer)).hasFeature;
  }

  async snapshotSetup({ node, type, vmid }: GuestAddress, name: string): Promise<GuestSetup> {
    return parseGuestSetup(await this.get(apiReads.snapshotConfig(node, type, vmid, name), schema.GuestConfigAnswer));
  }

  async snapshotVolumes(guest: GuestAddress): Promise<readonly Volume[]> {
    const { node, type, vmid } = guest;
    const { all } = await this.snapshots(guest);
    const lists = await Promise.all(
      all.map(async ({ name }) => {
        const config = await this.get(apiReads.snapshotConfig(node, type, vmid, name), schema.GuestConfigAnswer);
        return parseGuestSetup(config).volumes.map((volume) => ({
          ...volume,
          key: `${volume.key} in snapshot ${name}`,
        }));
      }),
    );
    return lists.flat();
  }

  async nodeDns(node: string): Promise<DnsSettings> {
    return this.get(apiReads.nodeDns((await this.findNode(node)).name), schema.NodeDnsAnswer);
  }

  async clockAheadMs(node: string): Promise<number> {
    const { name } = await this.findNode(node);
    const { time } = await this.get(apiReads.nodeTime(name), schema.NodeTimeAnswer);
    return this.askOnce(`clock of ${name}`, async () => toMs(time) - this.clock.now());
  }

  async permissions(): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
    return privilegesByPathFrom(await this.get(apiReads.permissions(), schema.PermissionsAnswer));
  }
}

const byVmid = cachePerObject((guests: readonly Guest[]) => Map.groupBy(guests, ({ vmid }) => vmid));
