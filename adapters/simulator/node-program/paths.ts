import type { ZfsSnapshot } from '../../../src/core/node-program/nodes.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import type { DiskSnapshot } from '../disks/snapshots.ts';
import { badInput, fault, refuse, utf8Bytes, visibleBytes } from './answer.ts';
import { bindPlace, mustNotBeRaw } from './bind-mounts.ts';
import type { ProgramCall } from './call.ts';
import { type LocalGuestConfig, localConfig, requireLocalConfig } from './guest.ts';
import { namesVzdumpFile, volumeOnOtherStorage, whyOutOfReach } from './other-storages.ts';
import type { PathPlace } from './place.ts';
import { placeInVm } from './vm-files.ts';
import { diskSettings, guestDatasets, parsedVolume } from './volumes.ts';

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

/** With `volume` the path is relative to that volume's root, which is how replicas of guests on other nodes are read. */
export function placeOfPath(args: Omit<VerbArgs<'file.versions'>, 'from'>, call: ProgramCall): PathPlace {
  const { vmid, volume, pathBase64 = '' } = args;
  const path = args.path === undefined ? Buffer.from(pathBase64, 'base64').toString('latin1') : utf8Bytes(args.path);
  // It names a file on this machine, below the folder of a volume.
  if (!path.startsWith('/') || /\/\.\.?\/|\0/.test(`${path}/`)) badInput('path is not a plain absolute path');
  if (call.vm || volume === undefined) return placeOfBytes(vmid, path, call);
  if (parsedVolume(volume)?.owner !== vmid) badInput(`volume does not belong to guest ${vmid}`);
  const config = localConfig(call, vmid);
  return volumePlace({ vmid, config, path, point: '', relative: path.slice(1), settings: { volume } }, call);
}

export function placeOfBytes(vmid: number, path: string, call: ProgramCall): PathPlace {
  if (call.vm) return placeInVm(call.vm, path, call);
  const config = requireLocalConfig(call, vmid);
  const { key, ...mount } = mountOf(config, path);
  const pathInContainer = { vmid, config, path, ...mount };
  mustNotBeRaw(vmid, config, path);
  const isBindMount = /^\/(?!dev\/)/.test(mount.settings.volume);
  if (isBindMount) return bindPlace(pathInContainer, key, call);
  const other = volumeOnOtherStorage(vmid, mount.settings.volume, call);
  return other ? { ...pathInContainer, ...other } : volumePlace(pathInContainer, call);
}

function volumePlace(
  asked: Omit<PathPlace, 'dataset' | 'storage' | 'disk' | 'snapshots'>,
  call: ProgramCall,
): PathPlace {
  const volid = asked.settings['volume'] ?? '';
  const wanted = parsedVolume(volid) ?? refuse('unavailable', `it is on ${volid}, which is not a ZFS volume`);
  const [found, namesake] = guestDatasets(call, asked.vmid, wanted.storage).filter(
    ({ disk }) => disk.name === wanted.volume,
  );
  if (!found) return refuse('not-found', `${volid} is not a ZFS volume of guest ${asked.vmid} on this node`);
  if (namesake) refuse('conflict', `${volid} is on several storages`);
  const { dataset, storage, disk } = found;
  if (disk.volume.unmounted) refuse('unavailable', `${dataset} is not mounted on this node`);
  return { ...asked, dataset, storage, disk, snapshots: disk.snapshots };
}

/** `live` means the current files, so a snapshot that is itself called `live` is written `@live`. */
export const versionName = ({ name }: DiskSnapshot): string => (name === 'live' ? '@live' : name);

export function requireSnapshot(place: PathPlace, from: string, guid?: string): DiskSnapshot {
  if (from === 'live') badInput('from is live, and a snapshot is needed');
  const snapshot =
    place.snapshots.find((candidate) => versionName(candidate) === from) ??
    fault('not-found', NOTHING_DONE, `${place.dataset} has no snapshot ${from}`, 'file.versions lists them');
  const why = `the snapshot ${from} is another one now (guid ${snapshot.guid})`;
  if (guid !== undefined && snapshot.guid !== guid) fault('changed', NOTHING_DONE, why, 'list the versions again');
  return snapshot;
}

/** Returns the folder on this machine that holds the current files or a snapshot. */
export function versionRoot(place: PathPlace, from: string): string {
  if (from !== 'live') return place.disk.version(requireSnapshot(place, from));
  const why = whyOutOfReach(place);
  if (why !== undefined) fault('conflict', NOTHING_DONE, why, 'start it, then try again');
  return place.disk.live();
}

export const visiblePathInContainer = (place: PathPlace, relative: string): string =>
  visibleBytes(`${place.point}/${relative}`, 4200);
