import { GIB } from '../../../src/core/basics/byte-units.ts';
import { backupAsSeenOn } from '../cluster/shared-backups.ts';
import type { SimulatedStorage, SimulatedVolume } from '../cluster/state.ts';
import type { World } from '../cluster/world.ts';

export interface StoredBackup {
  readonly world: World;
  readonly volume: SimulatedVolume;
  readonly ns: string;
  /** `ct/101` */
  readonly group: string;
  /** `ct/101/2026-12-29T07:00:36Z` */
  readonly name: string;
  /** Its folder in the datastore: `ns/off/ct/101/2026-12-29T07:00:36Z`. */
  readonly folder: string;
}

interface Client {
  readonly world: World;
  readonly storage: SimulatedStorage;
}

const namespaceOf = ({ storage }: Client): string => storage.place?.['namespace'] ?? '';
const userOf = ({ storage }: Client): string => storage.place?.['username'] ?? 'pve@pbs';
const volumesOf = ({ world, storage }: Client) => world.volumes.filter((volume) => volume.storage === storage.id);

/** A datastore holds what clusters put on the storages that point to it, and those storages share its troubles. */
export class SimulatedDatastore {
  readonly name: string;
  /** Bytes. */
  total = 4000 * GIB;
  /** ext4 keeps this share for root, and the server cannot use it. On ZFS it is 0. */
  reservedShare = 0.05;
  gcSchedule: string | undefined;
  /** The last garbage collection that ran to its end. */
  collected: { readonly upid: string; readonly stillBad: number } | undefined;
  /** The digests of the corrupt chunks that a verification has renamed. They stay so when its backup is deleted. */
  setAside = new Set<string>();
  mountStatus: 'nonremovable' | 'mounted' | 'notmounted' = 'nonremovable';
  /** Backup Server 4.2 sends this as `backend-type`. */
  backend: 's3' | undefined;
  /** These users have Datastore.Read. Any other sees only the groups that it owns. */
  readonly readers = new Set<string>();
  #usedShare = 1 / 3;
  #maintenance: { readonly mode: 'offline' | 'read-only'; readonly message: string } | undefined;
  #isDiskMissing = false;
  readonly #clients: Client[] = [];

  constructor(name: string) {
    this.name = name;
  }

  get path(): string {
    return `/mnt/datastore/${this.name}`;
  }

  /** From now on the storage also has the backups of the others that use its namespace. */
  serve(client: Client): void {
    this.#clients.push(client);
    client.world.foreignVolumes.set(client.storage.id, () =>
      this.#othersBeside(client)
        .filter((other) => userOf(other) === userOf(client) || this.readers.has(userOf(client)))
        .flatMap((other) => volumesOf(other).map((volume) => ({ world: other.world, volume })))
        .map((origin) => backupAsSeenOn(client.storage, origin)),
    );
    client.world.otherGroupOwners.set(client.storage.id, (group) =>
      this.#othersBeside(client)
        .filter((other) => volumesOf(other).some(({ volid }) => volid.includes(`:backup/${group}/`)))
        .map(userOf)
        .find((owner) => owner !== userOf(client)),
    );
  }

  #othersBeside(client: Client): Client[] {
    return this.#clients.filter((other) => other !== client && namespaceOf(other) === namespaceOf(client));
  }

  get namespaces(): string[] {
    return [...new Set(['', ...this.#clients.map(namespaceOf)])];
  }

  backupsIn(ns: string): StoredBackup[] {
    const prefix = ns && `ns/${ns.replaceAll('/', '/ns/')}/`;
    return this.#clients
      .filter((client) => namespaceOf(client) === ns)
      .flatMap((client) =>
        volumesOf(client).map((volume) => {
          const name = volume.volid.replace(/^.*:backup\//, '');
          const group = name.slice(0, name.lastIndexOf('/'));
          return { world: client.world, volume, ns, group, name, folder: `${prefix}${name}` };
        }),
      );
  }

  backupsAtOrBelow(top = '', depth = Infinity): StoredBackup[] {
    const levels = (ns: string) => ns.split('/').filter(Boolean).length;
    return this.namespaces
      .filter((ns) => top === '' || `${ns}/`.startsWith(`${top}/`))
      .filter((ns) => levels(ns) - levels(top) <= depth)
      .flatMap((ns) => this.backupsIn(ns));
  }

  get space(): { total: number; used: number; avail: number } {
    const usable = Math.round(this.total * (1 - this.reservedShare));
    const used = Math.round(usable * this.#usedShare);
    return { total: this.total, used, avail: usable - used };
  }

  /** This share of the usable space is in use. At 1 nothing is available, and backups fail. */
  fill(share: number): void {
    this.#usedShare = share;
    for (const { storage } of this.#clients) {
      storage.reserved = Math.round(storage.total * this.reservedShare);
      storage.used = Math.round((storage.total - storage.reserved) * share);
    }
  }

  setMaintenance(mode: 'offline' | 'read-only' | undefined, message = ''): void {
    this.#maintenance = mode && { mode, message };
    this.#updateClients();
  }

  /** From then on the datastore is a removable one. */
  setMounted(isMounted: boolean): void {
    this.mountStatus = isMounted ? 'mounted' : 'notmounted';
    this.#updateClients();
  }

  setDiskMissing(isMissing: boolean): void {
    this.#isDiskMissing = isMissing;
    this.#updateClients();
  }

  /** The maintenance mode as the server's configuration spells it. */
  get maintenance(): string | undefined {
    if (!this.#maintenance) return undefined;
    const { mode, message } = this.#maintenance;
    return message ? `${mode},message="${message}"` : mode;
  }

  /** The server's error if the datastore cannot be opened for that. */
  obstacleTo(operation: 'read' | 'write'): string | undefined {
    const { mode, message } = this.#maintenance ?? {};
    if (mode === 'offline' || (mode === 'read-only' && operation === 'write'))
      return `datastore '${this.name}' is unavailable: ${mode} maintenance mode: ${message}`;
    if (this.mountStatus === 'notmounted') return `datastore '${this.name}' is not mounted`;
    if (this.#isDiskMissing)
      return `unable to open chunk store at "${this.path}/.chunks" - No such file or directory (os error 2)`;
    return undefined;
  }

  #updateClients(): void {
    for (const { world, storage } of this.#clients) {
      storage.offline = this.obstacleTo('read') !== undefined;
      storage.offlineSince = storage.offline ? (storage.offlineSince ?? world.clock.now()) : undefined;
      storage.writeError = this.obstacleTo('write');
    }
  }
}
