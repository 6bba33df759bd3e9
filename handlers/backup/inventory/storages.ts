import { matchArchive } from '../../../src/core/backups/backup-owner.ts';
import type { ServerPruneJob } from '../../../src/core/backups/backups.ts';
import type { Backup, BackupJob, ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import type { BackupRetention } from '../../../src/core/pve/retention.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { deletesOnStorage, readServerPruning, type ServerPruning } from './server-pruning.ts';
import { tokenCannotSeeBackups } from './token-rights.ts';

export const backupJobStorage = ({ storage = 'local' }: BackupJob): string => storage;

/** This class reads what backup jobs find on their storages. A shared storage is listed once, however many nodes write to it. */
export class BackupStorages {
  readonly #reader: ClusterReader;
  readonly #online: ReadonlySet<string>;
  readonly #shared: ReadonlySet<string>;
  readonly #lists = new Map<string, Promise<ReadonlyMap<number, readonly Backup[]>>>();
  readonly #serverPruning = new Map<string, Promise<ServerPruning | undefined>>();

  static async open(reader: ClusterReader): Promise<BackupStorages> {
    const [nodes, places] = await Promise.all([reader.nodes(), attempt(() => reader.backupStorages())]);
    const online = nodes.filter((node) => node.online).map(({ name }) => name);
    const shared = (answerOf(places) ?? []).filter((place) => place.shared).map(({ id }) => id);
    return new BackupStorages(reader, new Set(online), new Set(shared));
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
  async ruleOf(job: BackupJob, node: string): Promise<BackupRetention> {
    if (job.neverPrunes) return 'all';
    return job.keep ?? this.#reader.storageRetention(this.#onlineNode(node), backupJobStorage(job));
  }

  /** Where the jobs of a Backup Server cannot be read, none is counted with, and the plan says so. */
  async serverJobsOn(storage: string): Promise<readonly ServerPruneJob[]> {
    const pruning = this.#serverPruning.get(storage) ?? readServerPruning(this.#reader, storage);
    this.#serverPruning.set(storage, pruning);
    const read = await pruning;
    if (!read || 'failed' in read) return [];
    return read.value.filter(deletesOnStorage);
  }

  /** The key is the vmid. A job counts only what it sees from the guest's node, not what lies on the local storage of another. */
  backups(storage: string, node: string): Promise<ReadonlyMap<number, readonly Backup[]>> {
    if (this.isShared(storage)) return this.#listOnce(storage, storage, this.#onlineNode(node));
    return this.#listOnce(`${node}/${storage}`, storage, node);
  }

  #listOnce(key: string, storage: string, node: string): Promise<ReadonlyMap<number, readonly Backup[]>> {
    const list = this.#lists.get(key) ?? this.#list(storage, node);
    this.#lists.set(key, list);
    return list;
  }

  /** Lists the backups that a job counts when it backs this guest up, protected ones included. The oldest comes first. */
  async backupsOf({ vmid, type, node }: Guest, storage: string): Promise<readonly Backup[]> {
    const backups = (await this.backups(storage, node)).get(vmid) ?? [];
    return backups.filter(({ volid }) => USUAL_NAME[type].test(volid)).sort((a, b) => a.at - b.at);
  }

  /** A destroyed guest may have had the vmid before. Its backups name another network card, or else another name. */
  async belongsTo({ volid }: Backup, guest: Guest): Promise<boolean> {
    const reader = this.#reader;
    const living = (await reader.guests()).find(({ vmid }) => vmid === guest.vmid);
    if (!living || !this.#online.has(living.node)) return false;
    const read = await attempt(() =>
      Promise.all([reader.backupGuest(this.#onlineNode(guest.node), volid), reader.guestDetail(living)]),
    );
    if ('failed' in read) return false;
    const [archived, current] = read.value;
    const match = matchArchive(archived, current);
    return match === 'same' || (match === 'likely' && !current.mac);
  }

  async #list(storage: string, node: string): Promise<ReadonlyMap<number, readonly Backup[]>> {
    const what = `The backups on ${storage} were not listed`;
    if (!this.#online.has(node))
      fail('unavailable', { what, why: `${node} is offline`, next: 'wait until it is back', nodes: [node] });
    const backups = await this.#reader.storedBackups(node, storage);
    if (backups.length === 0 && (await tokenCannotSeeBackups(this.#reader)))
      fail('no-privilege', {
        what,
        why: "the bot's token may not see backups",
        next: 'an admin runs bascule setup pve',
      });
    return Map.groupBy(backups, ({ vmid }) => vmid);
  }

  #onlineNode(preferred: string): string {
    if (this.#online.has(preferred)) return preferred;
    const [other] = this.#online;
    return other ?? preferred;
  }
}

/** Proxmox leaves renamed files alone, and those of another kind of guest that had the number (pve-storage 9, source). */
const USUAL_NAME = {
  lxc: /[:/](?:vzdump-lxc-\d+-\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d\.|backup\/ct\/|ct\/)/,
  qemu: /[:/](?:vzdump-qemu-\d+-\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d\.|backup\/vm\/|vm\/)/,
} as const;
