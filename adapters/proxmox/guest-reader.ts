import { cachePerObject } from '../../src/core/basics/cache-per-object.ts';
import { toMs } from '../../src/core/basics/time-units.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { Guest, GuestDetail, RecallGuest, Snapshots, Volume } from '../../src/core/cluster/cluster.ts';
import type { GuestSettings } from '../../src/core/cluster/guest-settings.ts';
import type { GuestLabels, GuestSetup } from '../../src/core/cluster/guests.ts';
import type { HistoryPeriod, LoadSample } from '../../src/core/cluster/load-history.ts';
import type { ContainerInterface, VmInterface } from '../../src/core/cluster/networks.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import * as schema from '../../src/core/pve/answers/for-commands.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import { hasNameOfBlankGuest } from '../../src/core/pve/blank-guest.ts';
import { parseGuestSetup, parseSnapshotVolumes, parseTags } from '../../src/core/pve/guest-config.ts';
import { isGuestResource } from '../../src/core/pve/guest-status.ts';
import { brokenNextIdRule } from '../../src/core/pve/next-id.ts';
import { readUpid } from '../../src/core/pve/upid.ts';
import type { ReadOnlyClient } from './client.ts';
import { guestDetailFrom, guestDetailFromConfig, guestsFrom, guestTemplatesFrom, hasPendingChanges } from './guests.ts';
import { historySamplesFrom } from './history.ts';
import { ContainerInterfacesAnswer, VmInterfacesOrRefusal } from './networks.ts';
import { guestSettingsFrom } from './settings.ts';
import { snapshotsFrom } from './snapshots.ts';
import { StorageReader } from './storage-reader.ts';
import { listGuestTasks } from './tasks.ts';
import { findFreeVmid } from './vmids.ts';

export type GuestLocator = Pick<Guest, 'vmid' | 'node' | 'type'>;

/** This part of the reader asks about guests: which there are, their settings and snapshots, and free vmids. */
export class GuestReader extends StorageReader {
  readonly #recallGuest: RecallGuest | undefined;

  constructor(client: ReadOnlyClient, clock: Clock, recallGuest?: RecallGuest) {
    super(client, clock);
    this.#recallGuest = recallGuest;
  }

  async guestHistory({ node, type, vmid }: GuestLocator, period: HistoryPeriod): Promise<readonly LoadSample[]> {
    return historySamplesFrom(await this.get(apiReads.guestHistory(node, type, vmid, period), schema.RrdAnswer));
  }

  protected override resources(): Promise<readonly schema.ResourceRow[]> {
    return super.resources().then((rows) => this.askOnce('recalled', () => this.#withRecalledGuests(rows)));
  }

  async #withRecalledGuests(listed: readonly schema.ResourceRow[]): Promise<readonly schema.ResourceRow[]> {
    const rows = [...listed];
    const offline = new Set(listed.flatMap((row) => (row.type === 'node' && row.status !== 'online' ? row.node : [])));
    for (const [index, row] of listed.entries()) {
      if (!isGuestResource(row)) continue;
      if (row.name && !(hasNameOfBlankGuest(row) && offline.has(row.node))) continue;
      const known = await this.#recallGuest?.(row.vmid);
      rows[index] = { ...row, name: known?.name ?? row.name, template: known?.template ?? row.template };
    }
    return rows;
  }

  #listGuests(): Promise<readonly Guest[]> {
    return this.askOnce('guests', async () => guestsFrom(await this.resources()));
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
    // Callers conclude from this list that a node is empty.
    for (const row of await this.resources()) {
      if (row.type !== 'other' || row.unknownGuest?.node !== node) continue;
      const why = `${node} has a guest of a type that Bascule does not know (${row.unknownGuest.type})`;
      fail('conflict', { what: `The guests of ${node} could not be listed`, why, next: 'do this in Proxmox' });
    }
    const runningRows = [...containers, ...machines].filter(({ status = 'stopped' }) => status !== 'stopped');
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

  async guestDetail(guest: GuestLocator): Promise<GuestDetail> {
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

  async settings({ node, type, vmid }: GuestLocator): Promise<GuestSettings> {
    return guestSettingsFrom(await this.get(apiReads.guestSettings(node, type, vmid), schema.PendingSettingsAnswer));
  }

  async pendingSettings(guest: GuestLocator): Promise<GuestSettings> {
    const { node, type, vmid } = guest;
    // A plan has mostly read both already, which spares a call for each guest of a node.
    const [now, next] = await Promise.all([
      this.get(apiReads.currentConfig(node, type, vmid), schema.GuestConfigAnswer),
      this.get(apiReads.guestConfig(node, type, vmid), schema.GuestConfigAnswer),
    ]);
    if (!hasPendingChanges(now, next)) return new Map();
    return new Map([...(await this.settings(guest))].filter(([, setting]) => setting.next !== undefined));
  }

  containerInterfaces({ node, vmid }: Pick<Guest, 'node' | 'vmid'>): Promise<readonly ContainerInterface[]> {
    return this.get(apiReads.containerInterfaces(node, vmid), ContainerInterfacesAnswer);
  }

  vmInterfaces({ node, vmid }: Pick<Guest, 'node' | 'vmid'>): Promise<readonly VmInterface[] | 'frozen' | 'forbidden'> {
    return this.get(apiReads.vmInterfaces(node, vmid), VmInterfacesOrRefusal);
  }

  async nextVmid(skip: ReadonlySet<number>, range?: readonly [number, number]): Promise<number> {
    const taken = new Set((await this.resources()).filter(isGuestResource).map(({ vmid }) => vmid));
    const lowest = () => this.get(apiReads.nextVmid(), schema.NextVmidAnswer);
    const unwanted = (vmid: number) => skip.has(vmid) || taken.has(vmid);
    const first = range?.[0] ?? (await lowest());
    return findFreeVmid({ first, last: range?.[1], unwanted, lowest }, (vmid) => this.vmidRefusal(vmid));
  }

  async vmidFree(vmid: number): Promise<boolean> {
    const refusal = await this.vmidRefusal(vmid);
    if (!brokenNextIdRule(refusal)) return refusal === undefined;
    // Proxmox names a guest that has the number before any rule. Only others' reports say so, hence the second look.
    return !(await this.resources()).some((row) => isGuestResource(row) && row.vmid === vmid);
  }

  async vmidRefusal(vmid: number): Promise<string | undefined> {
    try {
      await this.get(apiReads.vmidFree(vmid), schema.NextVmidAnswer);
      return undefined;
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      const { kind, parameters } = error.failure;
      const said = parameters?.['vmid'];
      if (kind === 'conflict' && !brokenNextIdRule(said)) return `The number ${vmid} is taken`;
      if (said === undefined) throw error;
      return `Proxmox gives the number ${vmid} to no new guest: ${said}`;
    }
  }

  async guestCreatedAt({ node, vmid }: Pick<Guest, 'vmid' | 'node'>, since: number): Promise<number | undefined> {
    // The task of a clone has the number of its original.
    const types = ['vzcreate', 'vzrestore', 'qmcreate', 'qmrestore'];
    const [newest] = await this.withinDeadline({ node }, () =>
      listGuestTasks(this.client, node, vmid, types, toMs(since)),
    );
    return readUpid(newest)?.start;
  }

  async snapshots({ node, type, vmid }: GuestLocator): Promise<Snapshots> {
    return snapshotsFrom(await this.get(apiReads.snapshots(node, type, vmid), schema.SnapshotsAnswer));
  }

  async canSnapshot({ node, type, vmid }: GuestLocator): Promise<boolean> {
    return (await this.get(apiReads.canSnapshot(node, type, vmid), schema.FeatureAnswer)).hasFeature;
  }

  async snapshotSetup({ node, type, vmid }: GuestLocator, name: string): Promise<GuestSetup & GuestLabels> {
    const config = await this.get(apiReads.snapshotConfig(node, type, vmid, name), schema.GuestConfigAnswer);
    return { ...parseGuestSetup(config), name: config['hostname'] ?? config['name'], tags: parseTags(config['tags']) };
  }

  async snapshotVolumes(guest: GuestLocator, only?: readonly string[]): Promise<readonly Volume[]> {
    const { node, type, vmid } = guest;
    const names = only ?? (await this.snapshots(guest)).all.map(({ name }) => name);
    const lists = await Promise.all(
      names.map(async (name) => {
        const config = await this.get(apiReads.snapshotConfig(node, type, vmid, name), schema.GuestConfigAnswer);
        return parseSnapshotVolumes(name, config);
      }),
    );
    return lists.flat();
  }
}

const byVmid = cachePerObject((guests: readonly Guest[]) => Map.groupBy(guests, ({ vmid }) => vmid));
