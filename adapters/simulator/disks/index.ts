import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DAY } from '../../../src/core/basics/time-units.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import { originOfBackup } from '../cluster/shared-backups.ts';
import type { SimulatedGuest, SimulatedReplicationJob, SimulatedVolume } from '../cluster/state.ts';
import { configuredGuestName, type World } from '../cluster/world.ts';
import { lastSeedChangeAt, type SeedFacts, type SeedPerson, writeDataSeed, writeSeed } from './seed.ts';
import { type DiskSnapshot, type GuestSnapshot, guestSnapshots } from './snapshots.ts';
import { copyTree } from './tree.ts';

/** The files of one volume on one node. Until something changes them they are the seed, and written only when looked at. */
export class SimulatedDisk {
  readonly volume: SimulatedVolume;
  readonly #disks: SimulatedDisks;
  #snapshots: DiskSnapshot[] = [];
  /** The guest's snapshots when the disk last followed them. It need not have them all. */
  #followed = new Set<string>();
  #live: string | undefined;
  #changed = false;

  constructor(volume: SimulatedVolume, disks: SimulatedDisks) {
    this.volume = volume;
    this.#disks = disks;
  }

  /** It reads like `subvol-103-disk-0`, and a migration may change it. */
  get name(): string {
    return this.volume.volid.replace(/.*[:/]/s, '');
  }

  get vmid(): number {
    return this.volume.vmid ?? 0;
  }

  /** Oldest first. */
  get snapshots(): readonly DiskSnapshot[] {
    return this.#snapshots;
  }

  snapshot(name: string): DiskSnapshot | undefined {
    return this.#snapshots.find((snapshot) => snapshot.name === name);
  }

  hasSnapshotOfJob(job: string): boolean {
    return this.#snapshots.some(({ name }) => name.startsWith(`__replicate_${job}_`));
  }

  /** The folder with the current files. Callers must only read it. */
  live(): string {
    this.#live ??= this.#disks.seeded(this, Number.POSITIVE_INFINITY);
    return this.#live;
  }

  /** The folder with the current files, for a caller that will change them. */
  change(): string {
    const folder = this.live();
    this.#changed = true;
    return folder;
  }

  /** The folder with a snapshot's files. Callers must only read it, since snapshots may share a folder. */
  version(snapshot: DiskSnapshot): string {
    snapshot.folder ??= this.#disks.shared(this, snapshot.at);
    return snapshot.folder;
  }

  /** Makes an empty folder beside those of the disks. */
  scratch(): string {
    return this.#disks.newFolder();
  }

  add(name: string, at: number, by: DiskSnapshot['by']): void {
    const guid = createHash('sha256')
      .update(`${this.volume.vmid} ${this.name} ${name} ${at}`)
      .digest()
      .readBigUInt64BE();
    const folder = this.#changed ? this.#disks.copied(this.live()) : undefined;
    const after = this.#snapshots.findIndex((snapshot) => snapshot.at > at);
    const made: DiskSnapshot = { name, at, guid: String(guid), by, folder };
    this.#snapshots.splice(after < 0 ? this.#snapshots.length : after, 0, made);
  }

  drop(shouldDrop: (snapshot: DiskSnapshot) => boolean): void {
    for (const { folder } of this.#snapshots.filter(shouldDrop)) this.#disks.discard(folder);
    this.#snapshots = this.#snapshots.filter((snapshot) => !shouldDrop(snapshot));
  }

  /** Makes and deletes what the guest has made and deleted since the last call. */
  follow(wanted: readonly GuestSnapshot[]): void {
    const isNew = ({ name }: GuestSnapshot) => !this.#followed.has(name);
    const present = wanted.filter((one) => isNew(one) || this.snapshot(one.name));
    this.drop(({ name, at }) => this.#followed.has(name) && !wanted.some((one) => one.name === name && one.at === at));
    for (const { name, at, by } of present) if (!this.snapshot(name)) this.add(name, at, by);
    this.skipTo(wanted);
  }

  /** What the guest has made and deleted up to now never reaches this disk. */
  skipTo(current: readonly GuestSnapshot[]): void {
    this.#followed = new Set(current.map(({ name }) => name));
  }

  /** Rolls the files back to a snapshot, and removes newer replication snapshots. */
  goBack(name: string): void {
    const to = this.snapshot(name);
    if (!to) return;
    const folder = this.#disks.copied(this.version(to));
    this.#disks.discard(this.#live);
    this.#live = folder;
    this.#changed = true;
    this.drop((snapshot) => snapshot.by === 'job' && snapshot.at >= to.at);
  }

  get isChanged(): boolean {
    return this.#changed;
  }

  /** A new disk gets the files of that folder. */
  fill(folder: string): void {
    this.#live = this.#disks.copied(folder);
    this.#changed = true;
  }

  /** Takes over the files and snapshots of another disk, as `zfs receive` does. */
  receive(source: SimulatedDisk): void {
    this.#disks.discard(this.#live);
    this.#live = source.#changed ? this.#disks.copied(source.live()) : undefined;
    this.#changed = source.#changed;
    this.#followed = source.#followed;
    this.drop((mine) => !source.#snapshots.some(({ guid }) => guid === mine.guid));
    this.#snapshots = source.#snapshots.map((snapshot) => {
      const existing = this.#snapshots.find((mine) => mine.guid === snapshot.guid);
      return existing ?? { ...snapshot, folder: snapshot.folder && this.#disks.copied(snapshot.folder) };
    });
  }
}

const disksByWorld = new WeakMap<object, SimulatedDisks>();

/** The files of every volume of a world, in one temporary folder that is made when first needed. */
export class SimulatedDisks {
  readonly #world: World;
  /** When the simulation started, in epoch seconds. */
  readonly #began: number;
  readonly #people: (guest: SimulatedGuest) => readonly SeedPerson[];
  readonly #disks = new Map<SimulatedVolume, SimulatedDisk>();
  /** Volumes of the world as it began: their containers are older than it. */
  readonly #initialVolumes: ReadonlySet<SimulatedVolume>;
  readonly #facts = new Map<number, Omit<SeedFacts, 'at'>>();
  readonly #copies: { node: string; dataset: string; disk: SimulatedDisk }[] = [];
  readonly #backedUpFolders = new Map<SimulatedVolume, string>();
  /** The folders of a backup's mount points, by their keys. */
  readonly #backedUpMounts = new Map<SimulatedVolume, ReadonlyMap<string, string>>();
  readonly #archives = new Map<SimulatedVolume, string>();
  readonly #shared = new Map<string, string>();
  readonly #datasets: { node: string; dataset: string; disk: SimulatedDisk }[] = [];
  #folder: string | undefined;
  #count = 0;

  /** `people` lists the accounts that were made by hand in a container before the simulation started. */
  constructor(world: World, people: (guest: SimulatedGuest) => readonly SeedPerson[] = () => []) {
    this.#world = world;
    disksByWorld.set(world, this);
    this.#began = nowInSeconds(world.clock);
    this.#people = people;
    this.#initialVolumes = new Set(world.volumes);
    world.onRollback.push((guest, name) => {
      for (const disk of this.ofGuest(guest)) disk.goBack(name);
    });
    world.onReassign.push((guest, to) => {
      for (const disk of [...this.ofGuest(guest), ...this.on(to, guest.vmid)])
        disk.skipTo(guestSnapshots(guest, disk.volume));
    });
    world.onReplicated.push((job, volid, source, target, at) => this.#replicate(job, volid, source, target, at));
  }

  /** Volumes of a guest number on a node, replicas too, in the order of their names. */
  on(node: string, vmid: number): SimulatedDisk[] {
    return this.#world.volumes
      .filter((volume) => volume.vmid === vmid && isDisk(volume) && (volume.node ?? node) === node)
      .map((volume) => this.#diskOf(volume, node))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Sends a disk to a data set outside of every storage, as `zfs send | zfs receive rpool/backup/…` does. */
  copy(source: SimulatedDisk, node: string, below: string): SimulatedDisk {
    const disk = new SimulatedDisk({ ...source.volume, node }, this);
    disk.receive(source);
    this.#world.data.send(source.volume, disk.volume);
    this.#copies.push({ node, dataset: `${below}/${disk.name}`, disk });
    return disk;
  }

  copiesOn(node: string, vmid: number): { dataset: string; disk: SimulatedDisk }[] {
    return this.#copies.filter((copy) => copy.node === node && copy.disk.vmid === vmid);
  }

  /** A data set of a node that is no guest's volume, as containers bind them. It is mounted at `/` and its name. */
  addDataset(node: string, dataset: string): SimulatedDisk {
    const storage = [...this.#world.state.storages.values()].find(({ type }) => type === 'zfspool')?.id;
    if (storage === undefined) throw new Error('this world has no ZFS');
    const sizes = { size: 0, used: 0, ctime: this.#began };
    const disk = new SimulatedDisk(
      { volid: dataset, storage, node, content: 'rootdir', format: 'subvol', ...sizes },
      this,
    );
    this.#datasets.push({ node, dataset, disk });
    return disk;
  }

  datasetsOn(node: string): { dataset: string; disk: SimulatedDisk }[] {
    return this.#datasets.filter((entry) => entry.node === node);
  }

  copiesOfJob({ id, guest, target }: SimulatedReplicationJob): string[] {
    const copies = this.on(target, guest).filter((disk) => disk.volume.sent !== undefined || disk.hasSnapshotOfJob(id));
    return copies.filter(({ volume }) => volume.node === target).map(({ volume }) => volume.volid);
  }

  ofGuest(guest: SimulatedGuest): SimulatedDisk[] {
    return this.on(guest.node, guest.vmid);
  }

  /** The volume of a container's `rootfs`, or a VM's first disk. Throws for a guest that has none in this world. */
  root(guest: SimulatedGuest): SimulatedDisk {
    const volid = rootVolid(guest);
    const disk = this.ofGuest(guest).find((candidate) => candidate.volume.volid === volid);
    if (!disk) throw new Error(`guest ${guest.vmid} has no rootfs in this world`);
    return disk;
  }

  #diskOf(volume: SimulatedVolume, node: string): SimulatedDisk {
    let disk = this.#disks.get(volume);
    if (!disk) {
      disk = new SimulatedDisk(volume, this);
      this.#disks.set(volume, disk);
      this.#addPastSnapshots(disk, node);
    }
    this.#syncSnapshots(disk, node);
    return disk;
  }

  /** Adds the snapshots from before the disk was first used. A replica holds those that existed at its last run. */
  #addPastSnapshots(disk: SimulatedDisk, node: string): void {
    const guest = this.#world.guest(disk.vmid);
    if (!guest) return;
    const { nodes, volumes } = this.#world;
    const holders = volumes.filter(({ volid }) => volid === disk.volume.volid).map((volume) => volume.node);
    const isNew = holders.length === 1 && !this.#initialVolumes.has(disk.volume);
    if (isNew || disk.name.includes('-cloudinit')) return;
    for (const job of this.#world.state.jobs.values()) {
      // HA may have taken the guest away from the node that has its disks and ran its jobs.
      const ranOn = holders.includes(guest.node)
        ? guest.node
        : holders.find((name = '') => nodes.get(name)?.replication.get(job.id)?.lastSync);
      const source = ranOn ?? guest.node;
      const state = nodes.get(source)?.replication.get(job.id);
      if (job.guest !== guest.vmid || !state || state.lastSync === 0 || (state.lostBase && node === source)) continue;
      if (node !== source && node !== job.target) continue;
      disk.add(`__replicate_${job.id}_${state.lastSync}__`, state.lastSync, 'job');
      if (node === guest.node) continue;
      disk.follow(guestSnapshots(guest, disk.volume).filter(({ at }) => at <= state.lastSync));
    }
  }

  /**
   * Catches up with the snapshots that Proxmox and the node's root made or deleted, since the state announces neither.
   */
  #syncSnapshots(disk: SimulatedDisk, node: string): void {
    const guest = this.#world.guest(disk.vmid);
    if (guest?.node === node) disk.follow(guestSnapshots(guest, disk.volume));
  }

  #replicate(job: string, volid: string, sourceNode: string, targetNode: string, at: number): void {
    const find = (node: string) => this.#world.volumes.find((volume) => volume.volid === volid && volume.node === node);
    const [from, to] = [find(sourceNode), find(targetNode)];
    if (!from || !to) return;
    const [source, target] = [this.#diskOf(from, sourceNode), this.#diskOf(to, targetNode)];
    source.drop((snapshot) => snapshot.name.startsWith(`__replicate_${job}_`));
    source.add(`__replicate_${job}_${at}__`, at, 'job');
    target.receive(source);
  }

  #factsOf(vmid: number, isInitial: boolean, ctime: number): Omit<SeedFacts, 'at'> {
    const existing = isInitial ? this.#facts.get(vmid) : undefined;
    if (existing) return existing;
    const guest = this.#world.guest(vmid);
    const address = /(?:^|,)ip=([^,/]+)/.exec(String(guest?.config.net0 ?? ''))?.[1] ?? '127.0.1.1';
    const facts = {
      vmid,
      hostname: guest ? configuredGuestName(guest) : `CT${vmid}`,
      address,
      born: isInitial ? this.#began - 60 * DAY : ctime,
      began: this.#began,
      people: guest && isInitial ? this.#people(guest) : [],
      template: isInitial ? undefined : guest?.config.ostype?.toString(),
    };
    if (isInitial) this.#facts.set(vmid, facts);
    return facts;
  }

  /** A new folder with the untouched files as they were at that moment (epoch seconds). */
  seeded(disk: SimulatedDisk, at: number): string {
    const facts = this.#factsOf(disk.vmid, this.#initialVolumes.has(disk.volume), disk.volume.ctime);
    return this.#seed(facts, at, this.#isRoot(disk));
  }

  /** Disks are numbered per storage, so the first mount point on a second storage is a disk-0 too. */
  #isRoot({ vmid, name, volume }: SimulatedDisk): boolean {
    const config = Object.entries(this.#world.guest(vmid)?.config ?? {});
    const isMounted = config.some(
      ([key, value]) => /^mp\d+$/.test(key) && String(value).startsWith(`${volume.volid},`),
    );
    const guest = this.#world.guest(vmid);
    if (guest?.kind === 'qemu') return rootVolid(guest) === volume.volid;
    return /-disk-0(\.raw)?$/.test(name) && !isMounted;
  }

  /** Like `seeded`, but read-only: moments between which no file changed share one folder. */
  shared(disk: SimulatedDisk, at: number): string {
    const facts = this.#factsOf(disk.vmid, this.#initialVolumes.has(disk.volume), disk.volume.ctime);
    const since = lastSeedChangeAt({ ...facts, at: Math.min(at, this.#began) });
    const key = `${disk.vmid} ${disk.volume.volid} ${facts.born} ${since}`;
    let folder = this.#shared.get(key);
    if (folder === undefined) {
      folder = this.seeded(disk, at);
      this.#shared.set(key, folder);
    }
    return folder;
  }

  #seed(facts: Omit<SeedFacts, 'at'>, at: number, root: boolean): string {
    const folder = this.newFolder();
    const moment = { ...facts, at: Math.max(Math.min(at, this.#began), facts.born) };
    if (root) writeSeed(folder, moment);
    else writeDataSeed(folder, moment);
    return folder;
  }

  /** A backup keeps a disk's files once somebody has changed them; until then they are the seed. */
  backUp(guest: SimulatedGuest, backup: SimulatedVolume): void {
    const mounted = new Map<string, string>();
    for (const [key, volume] of this.#volumesByKey(guest)) {
      // Unchanged files are written only if the seed of the world's own guests cannot stand in for them later.
      const disk = this.#disks.get(volume);
      const isNewContainer = guest.kind === 'lxc' && !this.#initialVolumes.has(volume);
      if (!disk?.isChanged && !isNewContainer) continue;
      const folder = this.copied((disk ?? this.#diskOf(volume, guest.node)).live());
      if (volume.volid === rootVolid(guest)) this.#backedUpFolders.set(backup, folder);
      else if (/(^|,)backup=1/.test(String(guest.config[key]))) mounted.set(key, folder);
    }
    this.#backedUpMounts.set(backup, mounted);
    if (!backup.skipped?.length) return;
    const folder = this.archived(backup);
    for (const path of backup.skipped) rmSync(join(folder, path), { recursive: true, force: true });
    this.#backedUpFolders.set(backup, folder);
  }

  /** Gives a container the files of its backup. A mount point that the backup leaves out is empty. */
  restore(backup: SimulatedVolume, guest: SimulatedGuest): void {
    for (const [key, volume] of this.#volumesByKey(guest)) {
      const disk = this.#diskOf(volume, guest.node);
      if (key === 'rootfs') disk.fill(this.archived(backup));
      else if (!/(^|,)backup=1/.test(String(guest.config[key]))) disk.fill(this.newFolder());
      else disk.fill(this.#archivedMount(backup, key));
    }
  }

  #archivedMount(seen: SimulatedVolume, key: string): string {
    const { disks, backup } = this.#holderOf(seen);
    return disks.#backedUpMounts.get(backup)?.get(key) ?? disks.#seedOfBackup(backup, false);
  }

  /** The files of a backup stay with the cluster that has made it. */
  #holderOf(backup: SimulatedVolume): { disks: SimulatedDisks; backup: SimulatedVolume } {
    const origin = originOfBackup(backup);
    return origin ? { disks: disksByWorld.get(origin.world) ?? this, backup: origin.volume } : { disks: this, backup };
  }

  /** The root disk of a guest, and the mount points of a container. */
  #volumesByKey(guest: SimulatedGuest): (readonly [string, SimulatedVolume])[] {
    return Object.entries(guest.config).flatMap(([key, line]) => {
      const [volid] = String(line).split(',');
      if (volid !== rootVolid(guest) && !/^mp\d+$/.test(key)) return [];
      const volume = this.#world.volumes.find((one) => one.volid === volid && (one.node ?? guest.node) === guest.node);
      return volume ? [[key, volume] as const] : [];
    });
  }

  #seedOfBackup({ vmid = 0, ctime }: SimulatedVolume, isRoot: boolean): string {
    return this.#seed(this.#factsOf(vmid, true, ctime), ctime, isRoot);
  }

  /** The files in a container's backup: those that it kept, or else the seed of its time. */
  archived(seen: SimulatedVolume): string {
    const { disks, backup } = this.#holderOf(seen);
    let folder = disks.#backedUpFolders.get(backup) ?? disks.#archives.get(backup);
    if (folder === undefined) {
      folder = disks.#seedOfBackup(backup, true);
      disks.#archives.set(backup, folder);
    }
    return folder;
  }

  copied(from: string): string {
    const folder = this.newFolder();
    rmSync(folder, { recursive: true });
    copyTree(from, '', folder, '');
    return folder;
  }

  /** Deletes a folder that its disk or snapshot needs no more, unless other snapshots may share it. */
  discard(folder: string | undefined): void {
    if (folder && ![...this.#shared.values()].includes(folder)) rmSync(folder, { recursive: true, force: true });
  }

  newFolder(): string {
    this.#folder ??= mkdtempSync(join(tmpdir(), 'bascule-simulator-'));
    this.#count += 1;
    const folder = join(this.#folder, String(this.#count));
    mkdirSync(folder);
    return folder;
  }

  /** The temporary folder of all disks; undefined until the first one had to be written. */
  get folder(): string | undefined {
    return this.#folder;
  }

  /** Deletes the temporary folder. */
  close(): void {
    if (this.#folder) rmSync(this.#folder, { recursive: true, force: true });
    this.#folder = undefined;
  }
}

const rootVolid = ({ config }: SimulatedGuest) =>
  String(config.rootfs ?? config.scsi0 ?? config['virtio0'] ?? '').split(',')[0];

const isDisk = ({ content }: SimulatedVolume): boolean => content === 'rootdir' || content === 'images';
