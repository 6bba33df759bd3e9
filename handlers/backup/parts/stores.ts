import type { Backup, BackupJob, ClusterReader, Guest } from '../../../src/core/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Keep } from '../../../src/core/pve/retention.ts';
import { attempt } from '../../parts/guests.ts';
import { lacksRight } from './rights.ts';

export const storageOf = ({ storage = 'local' }: BackupJob): string => storage;

/** What backup jobs find on their storages. A shared storage is listed once, however many nodes write to it. */
export class Stores {
  readonly #reader: ClusterReader;
  readonly #online: ReadonlySet<string>;
  readonly #shared: ReadonlySet<string>;
  readonly #lists = new Map<string, Promise<ReadonlyMap<number, readonly Backup[]>>>();

  static async open(reader: ClusterReader): Promise<Stores> {
    const [nodes, places] = await Promise.all([reader.nodes(), attempt(() => reader.backupPlaces())]);
    const online = nodes.filter((node) => node.online).map(({ name }) => name);
    const shared = 'value' in places ? places.value.filter((place) => place.shared).map(({ id }) => id) : [];
    return new Stores(reader, new Set(online), new Set(shared));
  }

  private constructor(reader: ClusterReader, online: ReadonlySet<string>, shared: ReadonlySet<string>) {
    this.#reader = reader;
    this.#online = online;
    this.#shared = shared;
  }

  isShared(storage: string): boolean {
    return this.#shared.has(storage);
  }

  /** A job without a rule of its own prunes by that of its storage, or else by vzdump.conf of the node. */
  async ruleOf(job: BackupJob, node: string): Promise<Keep> {
    if (job.neverPrunes) return 'all';
    return job.keep ?? this.#reader.backupRule(this.#answering(node), storageOf(job));
  }

  /** By vmid. A job counts only what it sees from the guest's node, not what lies on the local storage of another. */
  backups(storage: string, node: string): Promise<ReadonlyMap<number, readonly Backup[]>> {
    const isShared = this.isShared(storage);
    const key = isShared ? storage : `${node}/${storage}`;
    if (!this.#lists.has(key)) this.#lists.set(key, this.#list(storage, isShared ? this.#answering(node) : node));
    return this.#lists.get(key)!;
  }

  /** Those that a job prunes when it backs this guest up, protected ones included. The oldest comes first. */
  async backupsOf({ vmid, type, node }: Guest, storage: string): Promise<readonly Backup[]> {
    const all = (await this.backups(storage, node)).get(vmid) ?? [];
    return all.filter(({ volid }) => USUAL_NAME[type].test(volid)).sort((a, b) => a.at - b.at);
  }

  /** A destroyed guest may have had the number before. Its backups name another network card, or else another name. */
  async isOf({ volid }: Backup, guest: Guest): Promise<boolean> {
    const reader = this.#reader;
    const living = (await reader.guests()).find(({ vmid }) => vmid === guest.vmid);
    if (!living || !this.#online.has(living.node)) return false;
    const read = await attempt(() =>
      Promise.all([reader.backupGuest(this.#answering(guest.node), volid), reader.guestDetail(living)]),
    );
    if ('failed' in read) return false;
    const [then, now] = read.value;
    return now.mac ? then.mac?.toLowerCase() === now.mac.toLowerCase() : !then.mac && then.name === now.name;
  }

  async #list(storage: string, node: string): Promise<ReadonlyMap<number, readonly Backup[]>> {
    const what = `The backups on ${storage} were not listed`;
    if (!this.#online.has(node))
      fail('unavailable', { what, why: `${node} is offline`, next: 'wait until it is back' });
    const all = await this.#reader.storedBackups(node, storage);
    if (all.length === 0 && (await lacksRight(this.#reader)))
      fail('no-privilege', {
        what,
        why: "the bot's token may not see backups",
        next: 'an admin runs bascule setup pve',
      });
    return Map.groupBy(all, ({ vmid }) => vmid);
  }

  #answering(node: string): string {
    return this.#online.has(node) ? node : ([...this.#online][0] ?? node);
  }
}

/** Proxmox leaves renamed files alone, and those of another kind of guest that had the number (pve-storage 9, source). */
const USUAL_NAME = {
  lxc: /[:/](?:vzdump-lxc-\d+-\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d\.|backup\/ct\/|ct\/)/,
  qemu: /[:/](?:vzdump-qemu-\d+-\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d\.|backup\/vm\/|vm\/)/,
} as const;
