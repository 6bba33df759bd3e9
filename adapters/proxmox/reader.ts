import type { Ceph } from '../../src/core/ceph.ts';
import type { Clock } from '../../src/core/clock.ts';
import type {
  BackupJob,
  ClusterReader,
  Guest,
  GuestDetail,
  HaHome,
  HaManager,
  HaService,
  HaSetup,
  Membership,
  MoveObjections,
  NodeDetail,
  PveVersion,
  ReplicationJob,
  ReplicationState,
  RunningBackup,
  Snapshots,
  Volume,
} from '../../src/core/cluster.ts';
import { Failed } from '../../src/core/failure.ts';
import type { Settings } from '../../src/core/guest-settings.ts';
import type { GuestSetup } from '../../src/core/guests.ts';
import type { Period, Sample } from '../../src/core/history.ts';
import { perObject } from '../../src/core/per-object.ts';
import { fromConfig, tagsOf } from '../../src/core/pve/guest-config.ts';
import { readUpid } from '../../src/core/pve/upid.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import { toMs } from '../../src/core/time-units.ts';
import { backupJobsFrom, runningBackupsFrom } from './backup-jobs.ts';
import { cephFrom } from './ceph.ts';
import type { Asker } from './client.ts';
import { reads } from './endpoints.ts';
import { detailFrom, guestsFrom, guestTemplatesFrom, isGuestResource, objectionsFrom } from './guests.ts';
import { homesFrom, managerFrom, setupFrom } from './ha-homes.ts';
import { samplesFrom } from './history.ts';
import { membership } from './membership.ts';
import { heldOf } from './missing-privileges.ts';
import { unlessMissing } from './probes/lookups.ts';
import { jobFrom, stateFrom } from './replication.ts';
import * as schema from './schema.ts';
import { settingsFrom } from './settings.ts';
import { snapshotsFrom } from './snapshots.ts';
import { stillAnswers } from './still-answers.ts';
import { StorageReader } from './storage-reader.ts';
import { tasksOf } from './tasks.ts';
import { nextVmid } from './vmids.ts';

type GuestAddress = Pick<Guest, 'vmid' | 'node' | 'type'>;

/**
 * Proxmox reads one address of each family, and keeps other lines as they are: `post-up ip addr add 10.1.0.1/24 dev
 * vmbr1`.
 */
const FURTHER_ADDRESS = /(?:^address|\bip (?:-[46] )?a(?:ddr(?:ess)?)? add) +([\da-f.:]+)/i;

/** Commands ask everything about a cluster through this reader. */
export class View extends StorageReader implements ClusterReader {
  /** This map outlives the reader, and keeps the names of guests whose node is unreachable. */
  readonly #guestNames: Map<number, string>;

  constructor(client: Asker, clock: Clock, names: Map<number, string>) {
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
      this.haHomes(),
      this.backupJobs(),
      this.backupPlaces(),
      this.workers(),
    ]);
  }

  async version(): Promise<PveVersion> {
    const { version: text } = await this.get(reads.version(), schema.Version);
    const [major, minor] = text.split(/[.-]/).map(Number);
    return { major: major || 0, minor: minor || 0, text };
  }

  membership(): Promise<Membership> {
    return this.askOnce('membership', () => membership(this.client, this.clock));
  }

  async stillAnswers(name: string): Promise<boolean> {
    const { members } = await this.membership();
    return stillAnswers(this.client, name, members.find((member) => member.name === name)?.address);
  }

  async node(name: string): Promise<NodeDetail> {
    const node = await this.findNode(name);
    const status = await this.get(reads.nodeStatus(node.name), schema.NodeStatus);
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

  async nodeHistory(name: string, period: Period): Promise<readonly Sample[]> {
    const node = await this.findNode(name);
    return samplesFrom(await this.get(reads.nodeHistory(node.name, period), schema.History));
  }

  async guestHistory({ node, type, vmid }: GuestAddress, period: Period): Promise<readonly Sample[]> {
    return samplesFrom(await this.get(reads.guestHistory(node, type, vmid, period), schema.History));
  }

  async movesConnections(node: string): Promise<boolean> {
    if ((await this.version()).major < 9) return false;
    const { name } = await this.findNode(node);
    return (await this.get(reads.migrationAbilities(name), schema.MigrationAbilities))['has-dbus-vmstate'];
  }

  async workers(): Promise<number> {
    return (await this.get(reads.options(), schema.Options)).max_workers;
  }

  #listGuests(): Promise<readonly Guest[]> {
    return this.askOnce('guests', async () => guestsFrom(await this.resources(), this.#guestNames));
  }

  async guests(): Promise<readonly Guest[]> {
    const guests = await this.#listGuests();
    if (guests.length === 0 && !(await this.resources()).some(isGuestResource))
      await this.assertMayList(reads.resources(), ['VM.Audit'], ['/vms', '/pool']);
    return guests;
  }

  async guestTemplates(): Promise<readonly Guest[]> {
    return guestTemplatesFrom(await this.resources());
  }

  async guestsOf(node: string): Promise<readonly Guest[]> {
    const [all, containers, machines] = await Promise.all([
      this.guests(),
      this.get(reads.nodeGuests(node, 'lxc'), schema.NodeGuests),
      this.get(reads.nodeGuests(node, 'qemu'), schema.NodeGuests),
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

  async cardsOn(node: string): Promise<readonly number[]> {
    const { name } = await this.findNode(node);
    const rows = await this.get(reads.guestCards(name), schema.GuestCards);
    return [...new Set(rows.map(({ vmid }) => vmid))];
  }

  async guestDetail(guest: GuestAddress): Promise<GuestDetail> {
    const { node, type, vmid } = guest;
    // The list of pending settings would tell both, but lacks the raw lines of a container (PVE 9.2, source).
    const [status, now, next, listed] = await Promise.all([
      this.get(reads.guestStatus(node, type, vmid), schema.GuestStatus),
      this.get(reads.currentConfig(node, type, vmid), schema.GuestConfigAnswer),
      this.get(reads.guestConfig(node, type, vmid), schema.GuestConfigAnswer),
      this.#listGuests(),
    ]);
    const row = byVmid(listed).get(vmid)?.[0];
    return detailFrom(guest, status, { now, next }, row);
  }

  async guestConfigured(guest: Guest): Promise<GuestDetail> {
    const { node, type, vmid, status } = guest;
    if (status === 'unknown') return this.guestDetail(guest);
    const config = await this.get(reads.currentConfig(node, type, vmid), schema.GuestConfigAnswer);
    return { ...guest, tags: tagsOf(config['tags']), lock: config['lock'], ...fromConfig(config) };
  }

  async settings({ node, type, vmid }: GuestAddress): Promise<Settings> {
    return settingsFrom(await this.get(reads.guestSettings(node, type, vmid), schema.Pending));
  }

  async bridges(node: string): Promise<readonly string[]> {
    const { name } = await this.findNode(node);
    const rows = await this.get(reads.bridges(name), schema.Interfaces);
    return rows
      .filter((row) => row.type === undefined || /bridge|vnet/i.test(row.type))
      .map((row) => row.iface)
      .sort();
  }

  async vnetZones(): Promise<ReadonlyMap<string, string>> {
    return new Map((await this.get(reads.vnets(), schema.Vnets)).map(({ vnet, zone }) => [vnet, zone]));
  }

  async moveObjections({ node, type, vmid }: GuestAddress): Promise<MoveObjections> {
    if (type === 'lxc' && (await this.version()).major < 9) return { notAlive: [], alive: [], nodes: new Map() };
    const read = type === 'lxc' ? reads.containerMove : reads.machineMove;
    return objectionsFrom(await this.get(read(node, vmid), schema.MovePrecondition));
  }

  async nodeAddresses(node: string): Promise<readonly string[]> {
    const { name } = await this.findNode(node);
    const rows = await this.get(reads.interfaces(name), schema.Interfaces);
    return rows.flatMap(({ address, address6, options = [], options6 = [] }) => [
      ...[address, address6].filter((found) => found !== undefined),
      ...[...options, ...options6].flatMap((line) => FURTHER_ADDRESS.exec(line)?.[1] ?? []),
    ]);
  }

  async nextVmid(skip: ReadonlySet<number>, range?: readonly [number, number]): Promise<number> {
    const taken = new Set((await this.resources()).filter(isGuestResource).map(({ vmid }) => vmid));
    const first = range?.[0] ?? (await this.get(reads.nextVmid(), schema.NextVmid));
    return nextVmid({ first, last: range?.[1], unwanted: (vmid) => skip.has(vmid) || taken.has(vmid) }, (vmid) =>
      this.vmidFree(vmid),
    );
  }

  async vmidFree(vmid: number): Promise<boolean> {
    try {
      await this.get(reads.vmidFree(vmid), schema.NextVmid);
      return true;
    } catch (error) {
      if (error instanceof Failed && error.failure.kind === 'conflict') return false;
      throw error;
    }
  }

  async replicationJobs(): Promise<readonly ReplicationJob[]> {
    const read = reads.replicationJobs();
    const rows = await this.get(read, schema.ReplicationJobs);
    if (rows.length === 0) await this.assertMayList(read, ['VM.Audit'], ['/vms', '/pool']);
    return rows.map(jobFrom).sort((a, b) => naturalOrder(a.id, b.id));
  }

  async replicationState(node: string): Promise<readonly ReplicationState[]> {
    const { name } = await this.findNode(node);
    const read = reads.replicationState(name);
    const rows = await this.get(read, schema.ReplicationStates);
    if (rows.length === 0) await this.assertMayList(read, ['VM.Audit'], ['/vms', '/pool']);
    return rows.map(stateFrom).sort((a, b) => naturalOrder(a.id, b.id));
  }

  async haServices(): Promise<readonly HaService[]> {
    const rows = await this.get(reads.haStatus(), schema.HaRows);
    const services: HaService[] = [];
    for (const { type, sid, node = '', crm_state, state, request_state } of rows) {
      if (type !== 'service' || sid === undefined) continue;
      services.push({ sid, node, crmState: crm_state, state, requested: request_state });
    }
    return services.sort((a, b) => naturalOrder(a.sid, b.sid));
  }

  async haHomes(): Promise<readonly HaHome[]> {
    const { resources, rules, groups } = await this.#readHaConfig();
    return homesFrom(resources, rules, groups);
  }

  async haSetup(): Promise<HaSetup> {
    const { resources, rules, groups, major } = await this.#readHaConfig();
    return setupFrom(resources, rules, groups, major);
  }

  async haTakenFrom(): Promise<ReadonlyMap<string, string>> {
    const services = await this.get(reads.haManagerStatus(), schema.HaServiceStatuses);
    const nodesInMaintenance = new Map<string, string>();
    for (const [sid, { maintenance_node: node }] of Object.entries(services))
      if (node) nodesInMaintenance.set(sid, node);
    return nodesInMaintenance;
  }

  async haManager(): Promise<HaManager> {
    return managerFrom(await this.get(reads.haStatus(), schema.HaRows));
  }

  async #readHaConfig() {
    const [{ major }, resources] = await Promise.all([
      this.version(),
      this.get(reads.haResources(), schema.HaResources),
    ]);
    const rules = major >= 9 ? await this.get(reads.haRules(), schema.HaRules) : [];
    // An upgrade from 8 has both for a while.
    const hasGroups = major < 9 || resources.some(({ group }) => group !== undefined);
    const groups = hasGroups ? await this.get(reads.haGroups(), schema.HaGroups) : [];
    return { major, resources, rules, groups };
  }

  ceph(): Promise<Ceph | undefined> {
    return this.askOnce('ceph', () => this.#readCeph());
  }

  async #readCeph(): Promise<Ceph | undefined> {
    const nooutFlag = unlessMissing(this.get(reads.cephNoout(), schema.CephFlag));
    // Without Ceph nobody waits for the flag, and its failure says nothing.
    nooutFlag.catch(() => undefined);
    const status = await unlessMissing(this.get(reads.ceph(), schema.CephStatusAnswer));
    if (!status) return undefined;
    const noout = await nooutFlag;
    // Only a node that has Ceph can say the rest; monitors are named after theirs.
    const node = (await this.nodes()).find(({ name, online }) => online && status.quorum_names?.includes(name));
    if (!node) return { ...cephFrom(status, [], ''), noout };
    const [pools, crushMap] = await Promise.all([
      this.get(reads.cephPools(node.name), schema.CephPools),
      this.get(reads.cephMap(node.name), schema.CephMap),
    ]);
    return { ...cephFrom(status, pools, crushMap), noout };
  }

  async backupJobs(): Promise<readonly BackupJob[]> {
    return backupJobsFrom(await this.get(reads.backupJobs(), schema.BackupJobs));
  }

  async runningBackups(node: string): Promise<readonly RunningBackup[]> {
    const { name } = await this.findNode(node);
    return runningBackupsFrom(await this.get(reads.runningBackups(name), schema.Tasks), this.client.tokenId);
  }

  async madeAt({ node, vmid }: Pick<Guest, 'vmid' | 'node'>, since: number): Promise<number | undefined> {
    // The task of a clone has the number of its original.
    const types = ['vzcreate', 'vzrestore', 'qmcreate', 'qmrestore'];
    const [newest] = await tasksOf(this.client, node, vmid, types, toMs(since));
    return readUpid(newest)?.start;
  }

  async snapshots({ node, type, vmid }: GuestAddress): Promise<Snapshots> {
    return snapshotsFrom(await this.get(reads.snapshots(node, type, vmid), schema.SnapshotRows));
  }

  async canSnapshot({ node, type, vmid }: GuestAddress): Promise<boolean> {
    return (await this.get(reads.canSnapshot(node, type, vmid), schema.Feature)).hasFeature;
  }

  async snapshotSetup({ node, type, vmid }: GuestAddress, name: string): Promise<GuestSetup> {
    return fromConfig(await this.get(reads.snapshotConfig(node, type, vmid, name), schema.GuestConfigAnswer));
  }

  async snapshotVolumes(guest: GuestAddress): Promise<readonly Volume[]> {
    const { node, type, vmid } = guest;
    const { all } = await this.snapshots(guest);
    const lists = await Promise.all(
      all.map(async ({ name }) => {
        const config = await this.get(reads.snapshotConfig(node, type, vmid, name), schema.GuestConfigAnswer);
        return fromConfig(config).volumes.map((volume) => ({ ...volume, key: `${volume.key} in snapshot ${name}` }));
      }),
    );
    return lists.flat();
  }

  async clockAhead(node: string): Promise<number> {
    const { name } = await this.findNode(node);
    return this.askOnce(`clock of ${name}`, async () => {
      const { time } = await this.get(reads.nodeTime(name), schema.NodeTime);
      return toMs(time) - this.clock.now();
    });
  }

  async permissions(): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
    return heldOf(await this.get(reads.permissions(), schema.Permissions));
  }
}

const byVmid = perObject((guests: readonly Guest[]) => Map.groupBy(guests, ({ vmid }) => vmid));
