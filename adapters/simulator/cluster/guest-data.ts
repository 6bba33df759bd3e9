import { DAY, toSeconds } from '../../../src/core/basics/time-units.ts';
import { parseVolume } from '../../../src/core/pve/guest-config.ts';
import { isCdOrCloudInit } from '../../../src/core/pve/volumes.ts';
import { nowInSeconds } from './clock.ts';
import { joinMarks, type Marks, marksUntil, withMark } from './marks.ts';
import { originOfBackup } from './shared-backups.ts';
import type { ClusterState, SimulatedGuest, SimulatedVolume } from './state.ts';
import type { SimulatorClock } from './types.ts';

interface Contents {
  readonly serial: number;
  marks: Marks;
  /** Those of Proxmox, by name. */
  snapshots: Map<string, Marks>;
  /** Its data came out of a backup, and no guest has written to it since. */
  isAsRestored?: boolean;
  /** A backup holds these, by the key of each disk. */
  archived?: ReadonlyMap<string, Marks>;
}

/** A backup may be restored in another cluster, so all worlds share this. */
const contentsByVolume = new WeakMap<SimulatedVolume, Contents>();
let volumeCount = 0;

function contentsOf(seen: SimulatedVolume): Contents {
  const volume = originOfBackup(seen)?.volume ?? seen;
  let contents = contentsByVolume.get(volume);
  if (!contents) {
    contents = { serial: ++volumeCount, marks: [], snapshots: new Map() };
    contentsByVolume.set(volume, contents);
  }
  return contents;
}

const ATTACHED_DISK = /^(rootfs|(mp|ide|sata|scsi|virtio|efidisk|tpmstate)\d+)$/;
/** The guests of a new world have run for so long. */
const AGE_OF_GUESTS = 60 * DAY;

const diskSettingsOf = (config: SimulatedGuest['config']) =>
  Object.entries(config)
    .filter(([key]) => ATTACHED_DISK.test(key))
    .map(([key, line]) => parseVolume(key, String(line)))
    .filter(({ volid }) => !isCdOrCloudInit(volid));

export interface AttachedDisk {
  readonly key: string;
  readonly volume: SimulatedVolume;
  readonly isBackedUp: boolean;
}

interface WorldParts {
  readonly clock: SimulatorClock;
  readonly state: ClusterState;
  readonly volumes: readonly SimulatedVolume[];
  volumeOn(node: string, volid: string): SimulatedVolume | undefined;
}

/**
 * Knows which data exists, and where. A running guest writes to all its disks all the time. That costs nothing until it
 * stops, or its disks are changed, copied or looked at: only then does it get the marks of the time since.
 */
export class GuestData {
  readonly #world: WorldParts;
  readonly #began: number;
  readonly #writtenUntil = new WeakMap<SimulatedGuest, number>();
  /** By the serial number of a volume, all that was ever written to it. */
  readonly #written = new Map<number, Marks>();

  constructor(world: WorldParts) {
    this.#world = world;
    this.#began = nowInSeconds(world.clock);
    const byVolid = Map.groupBy(world.volumes, ({ volid }) => volid);
    for (const guest of world.state.guests.values())
      for (const { key, volid } of diskSettingsOf(guest.config)) this.#addPast(guest, key, byVolid.get(volid) ?? []);
  }

  #addPast(guest: SimulatedGuest, key: string, copies: readonly SimulatedVolume[]): void {
    const volume = copies.find(({ node }) => (node ?? guest.node) === guest.node);
    if (!volume) return;
    const until = guest.shutDownAt ?? this.#began;
    this.#mark(guest, { key, volume }, until - AGE_OF_GUESTS, until);
    for (const replica of copies)
      if (replica.sent !== undefined) contentsOf(replica).marks = marksUntil(this.marksOn(volume), replica.sent);
  }

  #mark({ vmid }: SimulatedGuest, { key, volume }: Omit<AttachedDisk, 'isBackedUp'>, from: number, until: number) {
    const contents = contentsOf(volume);
    const mark = { vmid, disk: key, writtenTo: contents.serial, from, until };
    contents.marks = withMark(contents.marks, mark);
    contents.isAsRestored = false;
    this.#written.set(contents.serial, withMark(this.#written.get(contents.serial) ?? [], mark));
  }

  /** The disks of a config that exist on its node. */
  disksOf({ config, node }: Pick<SimulatedGuest, 'config' | 'node'>): AttachedDisk[] {
    return diskSettingsOf(config).flatMap(({ key, volid, notBackedUp }) => {
      const volume = this.#world.volumeOn(node, volid);
      return volume ? { key, volume, isBackedUp: !notBackedUp } : [];
    });
  }

  /** Adds what the guest has written since the last call. */
  flush(guest: SimulatedGuest): void {
    if (!guest.running) return;
    const now = nowInSeconds(this.#world.clock);
    const from = Math.max(this.#writtenUntil.get(guest) ?? this.#began, Math.floor(toSeconds(guest.startedAt ?? 0)));
    this.#writtenUntil.set(guest, now);
    if (from < now) for (const disk of this.disksOf(guest)) this.#mark(guest, disk, from, now);
  }

  flushAll(): void {
    for (const guest of this.#world.state.guests.values()) this.flush(guest);
  }

  /** All that was ever written in this cluster, whether it still exists or not. */
  get written(): Marks {
    return [...this.#written.values()].flat();
  }

  /** What a guest finds on this volume. */
  marksOn(volume: SimulatedVolume): Marks {
    return contentsOf(volume).marks;
  }

  /** All that can be got out of a volume: also from its snapshots, or from the disks in a backup. */
  marksHeldBy(volume: SimulatedVolume): Marks {
    const { marks, snapshots, archived } = contentsOf(volume);
    return joinMarks([marks, ...snapshots.values(), ...(archived?.values() ?? [])]);
  }

  isAsRestored(volume: SimulatedVolume): boolean {
    return contentsOf(volume).isAsRestored ?? false;
  }

  /** `at` is the time of a backup that is added afterwards. */
  backUp(guest: SimulatedGuest, backup: SimulatedVolume, at = Infinity): void {
    this.flush(guest);
    const saved = this.disksOf(guest).filter(({ isBackedUp }) => isBackedUp);
    contentsOf(backup).archived = new Map(saved.map(({ key, volume }) => [key, marksUntil(this.marksOn(volume), at)]));
  }

  /** A disk that the backup leaves out is empty. */
  restore(backup: SimulatedVolume, guest: SimulatedGuest): void {
    const { archived } = contentsOf(backup);
    for (const { key, volume } of this.disksOf(guest))
      Object.assign(contentsOf(volume), { marks: archived?.get(key) ?? [], isAsRestored: true });
  }

  /** Copies the present data, as the move of a disk does. */
  copy(source: SimulatedVolume, target: SimulatedVolume): void {
    const owner = this.#world.state.guests.get(source.vmid ?? 0);
    if (owner) this.flush(owner);
    const { isAsRestored, marks } = contentsOf(source);
    Object.assign(contentsOf(target), { isAsRestored, marks });
  }

  /** Acts like `zfs send` with `zfs receive -F`: the target loses all that the source lacks, and gets its snapshots. */
  send(source: SimulatedVolume, target: SimulatedVolume): void {
    this.copy(source, target);
    contentsOf(target).snapshots = new Map(contentsOf(source).snapshots);
  }

  /** `copy` may still be on the original's node. */
  clone(original: SimulatedGuest, copy: SimulatedGuest, snapshot?: string): void {
    this.flush(original);
    const { config } = original.snapshots.find(({ name }) => name === snapshot) ?? original;
    const sources = this.disksOf({ config, node: original.node });
    for (const { key, volume } of this.disksOf(copy)) {
      const source = sources.find((disk) => disk.key === key)?.volume;
      if (source) contentsOf(volume).marks = this.#marksAt(original, source, snapshot);
    }
  }

  takeSnapshot(guest: SimulatedGuest, name: string): void {
    this.flush(guest);
    for (const { volume } of this.disksOf(guest)) contentsOf(volume).snapshots.set(name, this.marksOn(volume));
  }

  deleteSnapshot({ node }: SimulatedGuest, { name, config }: SimulatedGuest['snapshots'][number]): void {
    for (const { volume } of this.disksOf({ config, node })) contentsOf(volume).snapshots.delete(name);
  }

  rollBack(guest: SimulatedGuest, name: string): void {
    for (const { volume } of this.disksOf(guest)) contentsOf(volume).marks = this.#marksAt(guest, volume, name);
  }

  /** A snapshot that a test has put into the config holds what was written until its time. */
  #marksAt(guest: SimulatedGuest, volume: SimulatedVolume, name: string | undefined): Marks {
    const { marks, snapshots } = contentsOf(volume);
    const snapshot = guest.snapshots.find((one) => one.name === name);
    return snapshot ? (snapshots.get(snapshot.name) ?? marksUntil(marks, snapshot.snaptime)) : marks;
  }
}
