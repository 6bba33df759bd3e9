import { randomBytes } from 'node:crypto';
import { nowInSeconds } from '../cluster/clock.ts';
import type { SimulatedVolume } from '../cluster/state.ts';
import type { SimulatedDisk } from '../disks/index.ts';
import type { Simulator } from '../simulator.ts';
import { addSentVolume, datasetOfVolume, type SentVolume, sentVolumesOf } from '../systems/sent-snapshots.ts';

/** A job such as syncoid, which sends the disks of a host's guests to a spare with `zfs send` and `zfs receive -F`. */

export interface SenderSpec {
  readonly vmids: readonly number[];
  /** The ZFS storage of the spare that takes the copies under the disks' own names, or a data set outside every storage. */
  readonly into: string;
}

const KEPT_SNAPSHOTS = 24;

export class Sender {
  /** Root has switched the job off. */
  isStopped = false;
  readonly #host: Simulator;
  readonly #spare: Simulator;
  readonly #node: string;
  readonly #spec: SenderSpec;

  /** The copies go to the first node of the spare. */
  constructor(host: Simulator, spare: Simulator, spec: SenderSpec) {
    this.#host = host;
    this.#spare = spare;
    this.#node = spare.nodes[0]!;
    this.#spec = spec;
  }

  /** One run of the job, unless it is stopped or a machine is off. Each target loses all that was written to it. */
  run(vmids = this.#spec.vmids): void {
    const { world } = this.#host;
    if (this.isStopped || !this.#spare.world.node(this.#node).powered) return;
    for (const guest of vmids.flatMap((vmid) => world.guest(vmid) ?? [])) {
      if (!world.node(guest.node).powered) continue;
      const disks = world.data
        .disksOf(guest)
        .filter(({ volume }) => world.state.storages.get(volume.storage)?.type === 'zfspool');
      for (const { volume } of disks) this.#send(volume, guest.node);
    }
  }

  /** Root gives the spare a stopped config of the guest that names the copies, as they are in its storage. */
  addStandby(vmid: number): void {
    const original = this.#host.world.guest(vmid)!;
    const config = { ...structuredClone(original.config), onboot: 0 };
    for (const { key, volume } of this.#host.world.data.disksOf(original))
      Object.assign(config, { [key]: String(original.config[key]).replace(volume.storage, this.#spec.into) });
    this.#spare.world.state.guests.set(vmid, {
      ...structuredClone(original),
      config,
      snapshots: [],
      node: this.#node,
      running: false,
      startedAt: undefined,
    });
  }

  #send(volume: SimulatedVolume, node: string): void {
    const at = nowInSeconds(this.#host.world.clock);
    const source =
      sentVolumesOf(this.#host.world).find((one) => one.volume === volume) ??
      track(this.#host, volume, node, datasetOfVolume(volume));
    source.snapshots = [{ guid: newGuid(), at }, ...source.snapshots].slice(0, KEPT_SNAPSHOTS);
    const disk = diskOf(this.#host, volume, node);
    const dataset = `${this.#spec.into}/${disk.name}`;
    const known = sentVolumesOf(this.#spare.world).find((one) => one.dataset === dataset);
    const hasCommonSnapshot = known?.snapshots.some(({ guid }) => source.snapshots.some((one) => one.guid === guid));
    const target = known ?? this.#makeTarget(disk, dataset);
    if (!target || target.isHeld || hasCommonSnapshot === false) return;
    this.#spare.world.data.flushAll();
    diskOf(this.#spare, target.volume, this.#node).receive(disk);
    this.#host.world.data.send(volume, target.volume);
    target.snapshots = source.snapshots;
  }

  /** A first receive fails where another data set has the name. */
  #makeTarget(disk: SimulatedDisk, dataset: string): SentVolume | undefined {
    const { disks, world } = this.#spare;
    const { into } = this.#spec;
    if (!world.state.storages.has(into))
      return track(this.#spare, disks.copy(disk, this.#node, into).volume, this.#node, dataset);
    const volid = `${into}:${disk.name}`;
    if (world.volumeOn(this.#node, volid)) return undefined;
    const volume = { ...disk.volume, volid, storage: into, node: this.#node };
    world.volumes.push(volume);
    return track(this.#spare, volume, this.#node, dataset);
  }
}

const newGuid = (): string => String(randomBytes(8).readBigUInt64BE());

function track({ world }: Simulator, volume: SimulatedVolume, node: string, dataset: string): SentVolume {
  const sent = { volume, node, dataset, id: newGuid(), snapshots: [] };
  addSentVolume(world, sent);
  return sent;
}

function diskOf({ disks }: Simulator, volume: SimulatedVolume, node: string): SimulatedDisk {
  const vmid = volume.vmid ?? 0;
  const all = [...disks.on(node, vmid), ...disks.copiesOn(node, vmid).map(({ disk }) => disk)];
  return all.find((disk) => disk.volume === volume)!;
}
