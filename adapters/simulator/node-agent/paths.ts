import type { DiskSnapshot } from '../disks/index.ts';
import { badInput, fault, visible } from './answer.ts';
import { bindPlace, mustNotBeRaw } from './binds.ts';
import { type AgentCall, isBefore150, type RestoreRecord } from './call.ts';
import { type GuestConfig, guestConfig, localConfig } from './guest.ts';
import type { Place } from './place.ts';
import { diskSettings, neededVolume, parsedVolume, snapshotsOf } from './volumes.ts';

/** Where a path of a container lies, and the snapshots of that place. */

/** Names of proxmox-autosnap, of replication, of vzdump; the rest is somebody's own. */
function snapshotClass(name: string): string {
  if (/^__replicate_[0-9]+-[0-9]+_[0-9]+__$/.test(name)) return 'replication';
  if (/^auto(?:hourly|daily|weekly|monthly)[0-9]{12}$/.test(name)) return 'autosnap';
  if (name === 'vzdump') return 'vzdump';
  return name === '__base__' ? 'base' : 'manual';
}

/** What the program tells of a snapshot, but for its dataset. */
export function snapshotFacts(config: GuestConfig | undefined, snapshot: DiskSnapshot) {
  return {
    name: snapshot.name,
    class: snapshotClass(snapshot.name),
    hidden: !config?.sections.has(snapshot.name),
    taken: snapshot.at,
    guid: snapshot.guid,
  };
}

export type { Place };

export interface Where {
  readonly vmid: number;
  readonly path?: string;
  readonly pathBase64?: string;
  readonly volume?: string;
}

const nothing = 'nothing was done';

/** Where the config mounts what: `/srv/data` → `mp0`. */
export function mountPoints({ now }: GuestConfig): Map<string, string> {
  const at = new Map([['/', 'rootfs']]);
  const keys = Object.keys(now).filter((key) => /^mp[0-9]{1,3}$/.test(key));
  for (const key of keys.sort((a, b) => Number(a.slice(2)) - Number(b.slice(2)))) {
    const parts = diskSettings(now[key])['mp']?.match(/[^/\0]+/g);
    if (!parts) continue;
    const point = `/${parts.join('/')}`;
    // Proxmox mounts them in the order of their numbers, so a later one covers what is below it.
    for (const below of at.keys()) if (below.startsWith(`${point}/`)) at.delete(below);
    at.set(point, key);
  }
  return at;
}

/** What holds a path: the longest mount point of the config that begins it. */
function mountOf(config: GuestConfig, path: string) {
  const at = mountPoints(config);
  const points = [...at.keys()].sort((a, b) => b.length - a.length);
  const longest = points.find((each) => each === '/' || `${path}/`.startsWith(`${each}/`))!;
  const [key, point] = [at.get(longest)!, longest === '/' ? '' : longest];
  return { key, settings: diskSettings(config.now[key]), point, relative: path.slice(point.length + 1) };
}

export function placeOf(where: Where, call: AgentCall): Place {
  const { vmid, volume } = where;
  if ((where.path === undefined) === (where.pathBase64 === undefined)) badInput('give either path or pathBase64');
  const path = where.path ?? where.pathBase64!;
  if (volume !== undefined) mustBeItsVolume(volume, vmid, call);
  const config = volume === undefined ? guestConfig(call, vmid) : localConfig(call, vmid);
  const { key, settings, point, relative } =
    volume === undefined
      ? mountOf(config!, path)
      : { key: parsedVolume(volume)!.volume, settings: { volume }, point: '', relative: path.slice(1) };
  if (volume === undefined && !isBefore150(call)) {
    mustNotBeRaw(vmid, config!, path);
    if (/^\/(?!dev\/)/.test(settings.volume))
      return bindPlace({ vmid, config, path, point, relative, settings }, key, call);
  }
  const wanted = parsedVolume(settings.volume);
  const isOn = `${visible(path, 300)} is on ${key} of CT ${vmid}`;
  if (wanted && wanted.owner !== vmid) {
    const next = 'only files on its own volumes have versions here';
    fault('refused', nothing, `${isOn}, which belongs to guest ${wanted.owner}`, next);
  }
  const { dataset, storage, disk, isFirstOfItsName } =
    (wanted && /^(?:subvol|basevol)-/.test(wanted.volume) ? neededVolume(call, nothing, wanted) : undefined) ??
    fault('unavailable', nothing, `${isOn}, which is not a ZFS volume`, 'only files on ZFS volumes have versions here');
  if (disk.volume.unmounted)
    fault('unavailable', nothing, `${dataset} is not mounted on this node`, `zfs mount ${dataset}`);
  const snapshots = snapshotsOf(call, disk);
  return { vmid, config, path, point, relative, settings, dataset, storage, disk, snapshots, isFirstOfItsName };
}

function mustBeItsVolume(volume: string, vmid: number, call: AgentCall): void {
  if (isBefore150(call) && volume.includes(':')) badInput('volume is not a volume (subvol-103-disk-0)');
  if (parsedVolume(volume)?.owner !== vmid) badInput(`volume does not belong to guest ${vmid}`);
}

/** Before 1.5.0 a record had only the name, and meant the first data set of that name. */
export const isPlaceOfRecord = (place: Place, { dataset, volume }: RestoreRecord): boolean =>
  volume === place.disk.name && (dataset === undefined ? place.isFirstOfItsName : dataset === place.dataset);

/** As a request names it: a snapshot that is itself called `live` is `@live`. */
export const versionName = ({ name }: DiskSnapshot): string => (name === 'live' ? '@live' : name);

export function neededSnapshot(place: Place, from: string, guid?: string): DiskSnapshot {
  const snapshot =
    place.snapshots.find((each) => versionName(each) === from) ??
    fault('not-found', nothing, `${place.dataset} has no snapshot ${from}`, 'file.versions lists them');
  if (guid !== undefined && snapshot.guid !== guid)
    fault(
      'changed',
      nothing,
      `the snapshot ${from} is another one now (guid ${snapshot.guid})`,
      'list the versions again',
    );
  return snapshot;
}

/** The folder of a version; `live`, or a snapshot that is there. */
export const versionRoot = (place: Place, from: string): string =>
  from === 'live' ? place.disk.live() : place.disk.version(neededSnapshot(place, from));

export const shownPath = (place: Place, relative: string): string => visible(`${place.point}/${relative}`, 4200);
