import { GIB } from '../../../src/core/basics/byte-units.ts';
import type { ReadOnlyDisks } from './read-only-disks.ts';
import type { SimulatedGuest, SimulatedStorage, SimulatedVolume } from './state.ts';
import type { SimulatorClock } from './types.ts';

/** The installer's thin pool, as LVM 2.03.31, Linux 7.2 and pve-storage 9.1.7 were recorded to treat it. */

interface PoolHost {
  readonly clock: SimulatorClock;
  readonly readOnlyDisks: ReadOnlyDisks;
  storagesOf(node: string): SimulatedStorage[];
  volumesOn(node: string, storage: string): SimulatedVolume[];
  used(node: string, storage: SimulatedStorage): number;
}

interface PoolState {
  /** A percentage. A pool that works always uses some. */
  metadata: number;
  /** `failed`: its metadata ran out or had I/O errors. `inactive`: it was deactivated, as a repair needs it to be. */
  fault?: 'failed' | 'inactive' | undefined;
}

const METADATA_BYTES = 3.5 * GIB;

export class ThinPools {
  readonly #world: PoolHost;
  readonly #byNode = new Map<string, PoolState>();

  constructor(world: PoolHost) {
    this.#world = world;
  }

  storageOn(node: string): SimulatedStorage | undefined {
    return this.#world.storagesOf(node).find(({ hasThinPool }) => hasThinPool);
  }

  /** Does what `lvextend` does. */
  extend(node: string, bytes: number): void {
    const storage = this.#requireStorage(node);
    this.#world.readOnlyDisks.change(storage, () => {
      storage.total += bytes;
    });
  }

  /** Without a fault, the pool is as after `lvconvert --repair`. */
  setFault(node: string, fault: PoolState['fault']): void {
    const storage = this.#requireStorage(node);
    this.#world.readOnlyDisks.change(storage, () => {
      this.#stateOf(node).fault = fault;
    });
  }

  /** Proxmox tries to activate the pool at each use of its storage on that node. */
  activationError(node: string, id: string): string | undefined {
    if (this.#byNode.get(node)?.fault !== 'inactive' || this.storageOn(node)?.id !== id) return undefined;
    return "activating LV 'pve/data' failed:   Check of pool pve/data failed (status:64). Manual repair required!";
  }

  fillMetadata(node: string, percent: number): void {
    this.#stateOf(node).metadata = percent;
    if (percent >= 100) this.setFault(node, 'failed');
  }

  isStopped(node: string, storage: SimulatedStorage): boolean {
    return this.#stateOf(node).fault !== undefined || this.isFull(node, storage);
  }

  isFull(node: string, storage: SimulatedStorage | undefined): boolean {
    return storage?.hasThinPool === true && this.#world.used(node, storage) >= storage.total;
  }

  /** More room does not mend such a container, but a restart does. No answer of Proxmox shows it. */
  isReadOnly(guest: SimulatedGuest): boolean {
    return this.#world.readOnlyDisks.of(guest).length > 0;
  }

  /** Proxmox goes on calling the storage of a failed pool available, with nothing used. */
  reportedUse(node: string, storage: SimulatedStorage): number {
    return storage.hasThinPool && this.#stateOf(node).fault === 'failed' ? 0 : this.#world.used(node, storage);
  }

  /** LVM makes no snapshot in a full pool. */
  assertRoomForSnapshot({ node, vmid }: SimulatedGuest, name: string): void {
    const storage = this.storageOn(node);
    if (!storage || !this.isFull(node, storage)) return;
    const disk = this.#world.volumesOn(node, storage.id).find((volume) => volume.vmid === vmid);
    const why = 'Cannot create new thin volume, free space in thin pool pve/data reached threshold.';
    if (disk) throw new Error(`lvcreate snapshot 'pve/snap_${disk.volid.replace(/^.*:/, '')}_${name}' error:   ${why}`);
  }

  /** The answer to GET /nodes/N/disks/lvmthin. */
  apiRows(node: string) {
    return this.#figuresOn(node).map(({ size, used = 0, metadata = 0, isActive }) => ({
      vg: 'pve',
      lv: 'data',
      lv_type: 't',
      lv_state: isActive ? 'a' : '-',
      ctime: '1790000000',
      lv_size: size,
      used,
      metadata_size: METADATA_BYTES,
      metadata_used: Math.floor((METADATA_BYTES * metadata) / 100),
    }));
  }

  /** What the node program makes of `vgs` and `lvs`. The installer leaves 16 GiB of the group free. */
  lvmFacts(node: string) {
    const pools = this.#figuresOn(node);
    const group = { name: 'pve', uuid: `${node}-Ab3dEf`, free: 16 * GIB, missing: 0, autoactivated: 0 };
    return {
      groups: pools.map(({ size }) => ({ ...group, size: size + 127 * GIB })),
      thin: pools.map(({ size, used, metadata, health }) => ({
        group: 'pve',
        name: 'data',
        size,
        health,
        ...(used !== undefined && { data: Math.floor((10_000 * used) / size) / 100, metadata }),
      })),
    };
  }

  #figuresOn(node: string): { size: number; isActive: boolean; health: string; used?: number; metadata?: number }[] {
    const storage = this.storageOn(node);
    if (!storage) return [];
    const { fault, metadata } = this.#stateOf(node);
    const size = storage.total;
    if (storage.offline || fault === 'inactive') return [{ size, isActive: false, health: '-' }];
    if (fault) return [{ size, isActive: true, health: 'F' }];
    const health = this.isFull(node, storage) ? 'D' : '-';
    return [{ size, isActive: true, health, used: this.#world.used(node, storage), metadata }];
  }

  #stateOf(node: string): PoolState {
    const state = this.#byNode.get(node) ?? { metadata: 1.6 };
    this.#byNode.set(node, state);
    return state;
  }

  #requireStorage(node: string): SimulatedStorage {
    const storage = this.storageOn(node);
    if (!storage) throw new Error(`${node} has no thin pool`);
    return storage;
  }
}

/** What LVM prints for each new volume of an over-provisioned thin pool. Every simulated one counts as such. */
export function thinPoolAdvice(storage: Pick<SimulatedStorage, 'type'> | undefined, volume: string): string[] {
  if (storage?.type !== 'lvmthin') return [];
  return [
    '  WARNING: You have not turned on protection against thin pools running out of space.',
    '  WARNING: Set activation/thin_pool_autoextend_threshold below 100 to trigger automatic extension of thin pools before they get full.',
    `  Logical volume "${volume.replace(/^.*:/, '')}" created.`,
    '  WARNING: Sum of all thin volume sizes (1.90 TiB) exceeds the size of thin pool pve/data and the amount of free space in volume group (16.00 GiB).',
  ];
}
