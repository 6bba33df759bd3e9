import type { ZfsSnapshot } from '../../../src/core/nodes.ts';
import type { DiskSnapshot } from '../disks/index.ts';
import { badInput, fault, visibleBytes } from './answer.ts';
import { bindPlace, mustNotBeRaw } from './bind-mounts.ts';
import { type AgentCall, isBefore150, type RestoreRecord } from './call.ts';
import { type LocalGuestConfig, localConfig, requireLocalConfig } from './guest.ts';
import { mustBeInReach, namesVzdumpFile, volumeOnOtherStorage } from './other-storages.ts';
import type { PathPlace } from './place.ts';
import { placeInVm } from './vm-files.ts';
import { diskSettings, parsedVolume, requireVolume, snapshotsOf } from './volumes.ts';

/** This finds where a path of a container lies, and the snapshots of that place. */

/** Recognises the names that proxmox-autosnap, replication and vzdump give. Any other snapshot counts as manual. */
function snapshotClass(name: string): ZfsSnapshot['class'] {
  if (/^__replicate_[0-9]+-[0-9]+_[0-9]+__$/.test(name)) return 'replication';
  if (/^auto(?:hourly|daily|weekly|monthly)[0-9]{12}$/.test(name)) return 'autosnap';
  if (name === 'vzdump') return 'vzdump';
  if (name === '__base__') return 'base';
  return 'manual';
}

/** Returns the fields of an answer that describe a snapshot, apart from its data set. */
export function snapshotFacts(config: LocalGuestConfig | undefined, snapshot: DiskSnapshot) {
  return {
    name: snapshot.name,
    class: snapshotClass(snapshot.name),
    hidden: !namesVzdumpFile(snapshot.name) && !config?.sections.has(snapshot.name),
    taken: snapshot.at,
    guid: snapshot.guid,
  };
}

export type { PathPlace };

export interface PathArgs {
  readonly vmid: number;
  readonly path?: string;
  readonly pathBase64?: string;
  readonly volume?: string;
}

const NOTHING_DONE = 'nothing was done';

/** Maps each mount point of a config to its key: `/srv/data` → `mp0`. */
export function mountPoints({ now }: LocalGuestConfig): Map<string, string> {
  const keyByPoint = new Map([['/', 'rootfs']]);
  const keys = Object.keys(now).filter((key) => /^mp[0-9]{1,3}$/.test(key));
  for (const key of keys.sort((a, b) => Number(a.slice(2)) - Number(b.slice(2)))) {
    const parts = diskSettings(now[key])['mp']?.match(/[^/\0]+/g);
    if (!parts) continue;
    const point = `/${parts.join('/')}`;
    // Proxmox mounts them in the order of their numbers, so a later one covers what is below it.
    for (const below of keyByPoint.keys()) if (below.startsWith(`${point}/`)) keyByPoint.delete(below);
    keyByPoint.set(point, key);
  }
  return keyByPoint;
}

/** Finds the longest mount point of the config that contains a path. */
function mountOf(config: LocalGuestConfig, path: string) {
  let [point, key] = ['', 'rootfs'];
  for (const [candidate, candidateKey] of mountPoints(config)) {
    const containsPath = `${path}/`.startsWith(`${candidate}/`);
    if (candidate !== '/' && containsPath && candidate.length > point.length) [point, key] = [candidate, candidateKey];
  }
  return { key, settings: diskSettings(config.now[key]), point, relative: path.slice(point.length + 1) };
}

function pathOf({ path, pathBase64 }: PathArgs): string {
  if (path !== undefined && pathBase64 === undefined) return path;
  if (path === undefined && pathBase64 !== undefined) return pathBase64;
  return badInput('give either path or pathBase64');
}

/** With `volume` the path is relative to that volume's root, which is how replicas of guests on other nodes are read. */
export function placeOfPath(where: PathArgs, call: AgentCall): PathPlace {
  const { vmid, volume } = where;
  const path = pathOf(where);
  if (call.vm) return placeInVm(call.vm, path, call);
  if (volume !== undefined) {
    const key = ownVolumeName(volume, vmid, call);
    const config = localConfig(call, vmid);
    return volumePlace({ vmid, config, path, point: '', relative: path.slice(1), settings: { volume } }, key, call);
  }

  const config = requireLocalConfig(call, vmid);
  const { key, ...mount } = mountOf(config, path);
  const pathInContainer = { vmid, config, path, ...mount };
  if (isBefore150(call)) return volumePlace(pathInContainer, key, call);
  mustNotBeRaw(vmid, config, path);
  const isBindMount = /^\/(?!dev\/)/.test(mount.settings.volume);
  if (isBindMount) return bindPlace(pathInContainer, key, call);
  const other = volumeOnOtherStorage(vmid, mount.settings.volume, call);
  if (other) return { ...pathInContainer, ...other };
  return volumePlace(pathInContainer, key, call);
}

type PathOnVolume = Pick<PathPlace, 'vmid' | 'config' | 'path' | 'point' | 'relative'> & {
  readonly settings: { readonly volume: string };
};

function volumePlace(pathOnVolume: PathOnVolume, key: string, call: AgentCall): PathPlace {
  const { vmid, path, settings } = pathOnVolume;
  const wanted = parsedVolume(settings.volume);
  const location = `${visibleBytes(path, 300)} is on ${key} of CT ${vmid}`;
  if (wanted && wanted.owner !== vmid) {
    const next = 'only files on its own volumes have versions here';
    fault('refused', NOTHING_DONE, `${location}, which belongs to guest ${wanted.owner}`, next);
  }
  const isContainerVolume = wanted !== undefined && /^(?:subvol|basevol)-/.test(wanted.volume);
  const found = isContainerVolume ? requireVolume(call, NOTHING_DONE, wanted) : undefined;
  if (!found)
    fault(
      'unavailable',
      NOTHING_DONE,
      `${location}, which is not a ZFS volume`,
      'only files on ZFS volumes have versions here',
    );
  const { dataset, storage, disk, isFirstOfItsName } = found;
  if (disk.volume.unmounted)
    fault('unavailable', NOTHING_DONE, `${dataset} is not mounted on this node`, `zfs mount ${dataset}`);
  const snapshots = snapshotsOf(call, disk);
  return { ...pathOnVolume, dataset, storage, disk, snapshots, isFirstOfItsName };
}

/** Returns the name of a volume without its storage. The call ends unless the volume belongs to this guest. */
function ownVolumeName(volume: string, vmid: number, call: AgentCall): string {
  if (isBefore150(call) && volume.includes(':')) badInput('volume is not a volume (subvol-103-disk-0)');
  const parsed = parsedVolume(volume);
  if (parsed?.owner !== vmid) return badInput(`volume does not belong to guest ${vmid}`);
  return parsed.volume;
}

/** Only a replica's place has no config, and verbs that write cannot name a replica. */
export function configOfPlace({ config, vmid }: PathPlace): LocalGuestConfig {
  if (!config) throw new Error(`CT ${vmid} has no config on this node`);
  return config;
}

/** Before 1.5.0 a record had only the name, and meant the first data set of that name. */
export function isPlaceOfRecord(place: PathPlace, { dataset, volume }: RestoreRecord): boolean {
  if (volume !== place.disk.name) return false;
  if (dataset === undefined) return place.isFirstOfItsName;
  return dataset === place.dataset;
}

/** `live` means the current files, so a snapshot that is itself called `live` is written `@live`. */
export const versionName = ({ name }: DiskSnapshot): string => (name === 'live' ? '@live' : name);

export function requireSnapshot(place: PathPlace, from: string, guid?: string): DiskSnapshot {
  const snapshot =
    place.snapshots.find((candidate) => versionName(candidate) === from) ??
    fault('not-found', NOTHING_DONE, `${place.dataset} has no snapshot ${from}`, 'file.versions lists them');
  if (guid !== undefined && snapshot.guid !== guid)
    fault(
      'changed',
      NOTHING_DONE,
      `the snapshot ${from} is another one now (guid ${snapshot.guid})`,
      'list the versions again',
    );
  return snapshot;
}

/** Returns the folder on this machine that holds the current files or a snapshot. */
export function versionRoot(place: PathPlace, from: string): string {
  if (from !== 'live') return place.disk.version(requireSnapshot(place, from));
  mustBeInReach(place);
  return place.disk.live();
}

export const visiblePathInContainer = (place: PathPlace, relative: string): string =>
  visibleBytes(`${place.point}/${relative}`, 4200);
