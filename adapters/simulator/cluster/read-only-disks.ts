import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { hasTrait } from '../../../src/core/pve/storage-types.ts';
import type { ClusterState, SimulatedGuest, SimulatedStorage } from './state.ts';
import type { SimulatorClock } from './types.ts';

/**
 * The ext4 of a container goes read-only when its storage fails writes: a stopped thin pool, a full directory, a
 * read-only or stale share, or thick LVM whose device is gone (recorded with Linux 7.2). Only a restart undoes that, and no answer of Proxmox shows it.
 */

interface DiskHost {
  readonly clock: SimulatorClock;
  readonly state: ClusterState;
  readonly nodes: ReadonlyMap<string, unknown>;
  readonly thinPools: { isStopped(node: string, storage: SimulatedStorage): boolean };
  used(node: string, storage: SimulatedStorage): number;
}

/** Every simulated container writes this often. The recorded ones took 48 to 75 s, and an idle one stays unharmed. */
const HARMED_AFTER_MS = toMs(MINUTE);
/** A full ext4 shows 99.6 %. */
const FULL_FROM = 0.995;

export class ReadOnlyDisks {
  readonly #world: DiskHost;
  /** By `node/storage`, since when it takes no writes, in epoch milliseconds. */
  readonly #stoppedAt = new Map<string, number>();
  /** The read-only disks of each container, by their keys in its config, and when that run of it began. */
  readonly #harmed = new Map<SimulatedGuest, Map<string, number | undefined>>();

  /** The `node/storage` of SAN volumes whose multipath has stopped queueing. */
  readonly #cutOff = new Set<string>();

  constructor(world: DiskHost) {
    this.#world = world;
  }

  /** Runs something that may make a storage fail writes, or take them again. */
  change(storage: SimulatedStorage, apply: () => void): void {
    for (const guest of this.#world.state.guests.values()) this.#noteHarm(guest);
    apply();
    for (const node of this.#world.nodes.keys()) {
      const key = `${node}/${storage.id}`;
      if (!this.#failsWrites(node, storage)) this.#stoppedAt.delete(key);
      else if (!this.#stoppedAt.has(key)) this.#stoppedAt.set(key, this.#world.clock.now());
    }
  }

  setCutOff(node: string, storage: SimulatedStorage, isCutOff: boolean): void {
    this.change(storage, () => this.#cutOff[isCutOff ? 'add' : 'delete'](`${node}/${storage.id}`));
  }

  /** Does what an error of the file system does, or `mount -o remount`. */
  remount(guest: SimulatedGuest, disk: string, mode: 'ro' | 'rw'): void {
    const disks = this.#harmed.get(guest) ?? new Map();
    this.#harmed.set(guest, disks);
    if (mode === 'ro') disks.set(disk, guest.startedAt);
    else disks.delete(disk);
  }

  /** The keys of its disks that are read-only now, such as `rootfs`. */
  of(guest: SimulatedGuest): string[] {
    this.#noteHarm(guest);
    const disks = [...(this.#harmed.get(guest) ?? [])];
    return disks.filter(([, startedAt]) => guest.running && startedAt === guest.startedAt).map(([disk]) => disk);
  }

  #failsWrites(node: string, storage: SimulatedStorage): boolean {
    if (storage.takesNoWrites || storage.mountState === 'stale' || this.#cutOff.has(`${node}/${storage.id}`))
      return true;
    if (storage.hasThinPool) return this.#world.thinPools.isStopped(node, storage);
    if (hasTrait(storage.type, 'thick')) return storage.offline === true;
    return hasTrait(storage.type, 'image-files') && this.#world.used(node, storage) >= FULL_FROM * storage.total;
  }

  #noteHarm(guest: SimulatedGuest): void {
    if (this.#stoppedAt.size === 0 || guest.kind !== 'lxc' || !guest.running) return;
    for (const [disk, line] of Object.entries(guest.config)) {
      const storage = this.#world.state.storages.get(String(line).replace(/:.*/s, ''));
      const stoppedAt = this.#stoppedAt.get(`${guest.node}/${storage?.id}`);
      if (!storage || stoppedAt === undefined || !/^(rootfs|mp\d+)$/.test(disk)) continue;
      // Room can also come from elsewhere, such as a deleted disk.
      if ((guest.startedAt ?? 0) > stoppedAt && !this.#failsWrites(guest.node, storage)) continue;
      const waitedMs = this.#world.clock.now() - Math.max(stoppedAt, guest.startedAt ?? 0);
      if (waitedMs >= HARMED_AFTER_MS) this.remount(guest, disk, 'ro');
    }
  }
}
