import { GIB } from '../../src/core/basics/byte-units.ts';
import { toMs } from '../../src/core/basics/time-units.ts';
import { vmidsOfBackupJob } from './api/backup.ts';
import { configFileText } from './api/file-restore.ts';
import { firstFreeSecond, nameArchive } from './api/vzdump.ts';
import { listedSize, openingError, readingError } from './cluster/backups.ts';
import { nowInSeconds } from './cluster/clock.ts';
import type { SimulatedGuest, SimulatedVolume } from './cluster/state.ts';
import { configuredGuestName, type World } from './cluster/world.ts';
import type { SimulatedDisks } from './disks/index.ts';

interface NewBackup
  extends Pick<
    SimulatedVolume,
    'unfinished' | 'isUploading' | 'brokenFile' | 'keyTrouble' | 'split' | 'skipped' | 'keyFingerprint'
  > {
  /** Default `pbs`. */
  readonly storage?: string;
  /** Epoch seconds. Default: now. */
  readonly at?: number;
}

/** Adds backups to a cluster and breaks them. Paths in a guest have no leading slash. */
export class BackupControls {
  readonly #world: World;
  readonly #disks: SimulatedDisks;

  constructor(world: World, disks: SimulatedDisks) {
    this.#world = world;
    this.#disks = disks;
  }

  /** Adds a backup of the guest as it is now, without a task. */
  add(vmid: number, { storage: storageId = 'pbs', at, ...traits }: NewBackup = {}): SimulatedVolume {
    const world = this.#world;
    const guest = this.#guest(vmid);
    const storage = world.state.storages.get(storageId);
    if (!storage) throw new Error(`this world has no storage ${storageId}`);
    const ctime = firstFreeSecond(world, guest, at ?? nowInSeconds(world.clock));
    const { volid, format } = nameArchive(world, storage, guest, toMs(ctime), 'zstd');
    const contents = {
      size: listedSize(guest, format, GIB),
      used: GIB / 64,
      notes: configuredGuestName(guest),
      config: configFileText(guest),
      firewall: world.state.firewalls.get(vmid),
    };
    const backup: SimulatedVolume = {
      volid,
      storage: storageId,
      vmid,
      content: 'backup',
      format,
      ctime,
      ...contents,
      ...traits,
    };
    if (storage.place?.['encryption-key']) backup.keyFingerprint ??= storage.place['encryption-key'];
    if (!storage.shared) backup.node = guest.node;
    world.volumes.push(backup);
    world.data.backUp(guest, backup, ctime);
    this.#disks.backUp(guest, backup);
    return backup;
  }

  /** Every enabled job has made its backups at that time, in epoch seconds. Default: now. */
  addRunOfEachJob(at?: number): void {
    const { state } = this.#world;
    for (const job of state.backupJobs.values().filter(({ enabled }) => enabled))
      for (const vmid of vmidsOfBackupJob(job, state)) this.add(vmid, { storage: job.storage, at });
  }

  /** The guest's backups on every storage, oldest first. */
  of(vmid: number): SimulatedVolume[] {
    return this.#world.backups.filter((volume) => volume.vmid === vmid).sort((a, b) => a.ctime - b.ctime);
  }

  finish(volid: string): void {
    delete this.#backup(volid).unfinished;
    delete this.#backup(volid).isUploading;
  }

  /** No list shows the damage until a job of the Backup Server finds it. Earlier damage stays. */
  damage(volid: string, damage: Partial<NonNullable<SimulatedVolume['damage']>[number]> = {}): void {
    const backup = this.#backup(volid);
    backup.damage = [...(backup.damage ?? []), { chunk: 'corrupt', ...damage }];
  }

  canRestore(volid: string): boolean {
    return this.#world.backups.some(
      (volume) => volume.volid === volid && !openingError(volume) && !readingError(volume),
    );
  }

  /** The Backup Server crashes during the guest's next backup, which fails and stays behind unfinished. */
  crashNext(vmid: number): void {
    this.#guest(vmid).nextUploadCrashes = true;
  }

  /** From now on the Backup Server's client may not read these folders. It leaves them out and succeeds. */
  skipFolders(vmid: number, paths: readonly string[]): void {
    this.#guest(vmid).unreadableFolders = paths;
  }

  #guest(vmid: number): SimulatedGuest {
    const guest = this.#world.guest(vmid);
    if (!guest) throw new Error(`this world has no guest ${vmid}`);
    return guest;
  }

  #backup(volid: string): SimulatedVolume {
    const backup = this.#world.backups.find((volume) => volume.volid === volid);
    if (!backup) throw new Error(`this world has no backup ${volid}`);
    return backup;
  }
}
