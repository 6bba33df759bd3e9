import type { Marks } from '../../../../adapters/simulator/cluster/marks.ts';
import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';
import { haSidOf } from '../../../../adapters/simulator/cluster/world.ts';
import type { Simulator } from '../../../../adapters/simulator/index.ts';
import type { DataWorld } from './world.ts';

/** A disk or a backup, also on a node that is off or a storage that is disabled. */
export interface Holder {
  readonly volid: string;
  /** As in {@link GuestDisk}. */
  readonly volume?: unknown;
  /** A shared storage has none. */
  readonly node?: string | undefined;
  readonly marks: Marks;
  readonly isBackup?: boolean;
  /** HA has taken its guest away, and so Proxmox replicates over it unless somebody prevents that. */
  readonly isLeftByHa?: boolean;
}

export interface GuestDisk {
  readonly key: string;
  /** Tells this volume from any other, whatever its name. */
  readonly volume: unknown;
  readonly marks: Marks;
  /** The guest has not run on it since its restore. */
  readonly isAsRestored?: boolean;
}

/** A guest, or one of its twins. */
export interface GuestCopy {
  readonly vmid: number;
  readonly cluster: string;
  readonly isRunning: boolean;
  readonly disks: readonly GuestDisk[];
}

/** Where the data of the site's guests is at one moment. It is read from the simulator, and never from the bot. */
export interface DataState {
  /** Epoch seconds. */
  readonly at: number;
  /** All that the guests have ever written. Copies under other numbers do not count. */
  readonly written: Marks;
  readonly holders: readonly Holder[];
  readonly copies: readonly GuestCopy[];
}

export function readDataState(world: DataWorld): DataState {
  const simulators = [...world.clusters.values()];
  for (const simulator of simulators) simulator.world.data.flushAll();
  const copies = world.guests.map(({ cluster, guest, simulator }): GuestCopy => {
    const { data } = simulator.world;
    const disks = data.disksOf(guest).map(({ key, volume }) => ({
      key,
      volume,
      marks: data.marksOn(volume),
      isAsRestored: data.isAsRestored(volume),
    }));
    return { vmid: guest.vmid, cluster, isRunning: guest.running, disks };
  });
  return {
    at: world.now(),
    written: simulators.flatMap(({ world }) => world.data.written).filter(({ vmid }) => world.vmids.includes(vmid)),
    holders: simulators.flatMap((simulator) => holdersIn(simulator, world.vmids)),
    copies,
  };
}

function holdersIn(simulator: Simulator, vmids: readonly number[]): Holder[] {
  const { backups, disks, nodes, world } = simulator;
  const sentByZfs = nodes.flatMap((node) => vmids.flatMap((vmid) => disks.copiesOn(node, vmid)));
  const volumes = [...world.volumes, ...sentByZfs.map(({ disk }) => disk.volume)];
  return volumes
    .filter(({ content, volid }) => content !== 'backup' || backups.canRestore(volid))
    .map((volume) => ({
      volid: volume.volid,
      volume,
      node: volume.node,
      marks: world.data.marksHeldBy(volume),
      isBackup: volume.content === 'backup',
      isLeftByHa: isLeftByHa(volume, simulator),
    }));
}

function isLeftByHa({ node, vmid = 0 }: SimulatedVolume, { effects, world }: Simulator): boolean {
  const guest = world.guest(vmid);
  if (!guest || guest.node === node || effects.count('ha.recover', haSidOf(guest)) === 0) return false;
  const jobs = [...world.state.jobs.values()].filter((job) => job.guest === vmid && !job.disable);
  return jobs.some(({ source, target }) => node === source || node === target);
}
