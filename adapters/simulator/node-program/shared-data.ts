import { datasetOf } from '../cluster/zfs.ts';
import { compareBytes, fault, visibleBytes } from './answer.ts';
import type { ProgramCall } from './call.ts';
import { localConfig, mustNotBeLocked } from './guest.ts';
import { type ContainerMount, isWithin, mountedDatasets, plainPath, rawMounts } from './node-folders.ts';
import { mountPoints, type PathPlace } from './paths.ts';
import { mayTouch } from './vmid-ranges.ts';
import { diskSettings, parsedVolume } from './volumes.ts';

/** Other containers can have the same data: through a bind mount, or by binding one of this container's volumes. */

function sourceOnNode(volid: string, { program }: ProgramCall): string | undefined {
  if (volid.startsWith('/')) return plainPath(volid);
  const parsed = parsedVolume(volid);
  const storage = program.world.state.storages.get(parsed?.storage ?? '');
  if (!parsed || storage?.type !== 'zfspool') return undefined;
  return `/${datasetOf(storage)}/${parsed.volume}`;
}

/** Lists the mounts of each container of this node, sorted by vmid. */
function allMounts(call: ProgramCall): { vmid: number; mounts: ContainerMount[] }[] {
  const vmids = [...call.program.world.state.guests.keys()].sort((a, b) => a - b);
  return vmids.flatMap((vmid) => {
    const config = localConfig(call, vmid);
    if (!config) return [];
    const points = [...mountPoints(config)]
      .sort(([a], [b]) => compareBytes(a, b))
      .map(([point, key]) => ({
        point: plainPath(point),
        source: sourceOnNode(diskSettings(config.now[key]).volume, call),
      }));
    return [{ vmid, mounts: [...rawMounts(config.now['lxc']), ...points] }];
  });
}

const pathOnNode = (place: PathPlace, relative = place.relative): string =>
  plainPath(`${place.source ?? `/${place.dataset}`}/${relative}`);

function sharersOf(place: PathPlace, call: ProgramCall): { vmid: number; path: string }[] {
  const path = pathOnNode(place);
  return allMounts(call).flatMap(({ vmid, mounts }) =>
    mounts.flatMap(({ point, source, isRecursive }) => {
      if (source === undefined) return [];
      const containsPath = isWithin(path, source);
      if (!containsPath && !isWithin(source, path)) return [];
      // A container that binds a whole pool does not get the data sets below it that way.
      if (containsPath && !isRecursive && !isWithin(source, `/${place.dataset}`)) return [];
      const pathInContainer = containsPath ? point + path.slice(source.length) : point;
      const isItself = vmid === place.vmid && (!containsPath || pathInContainer === plainPath(place.path));
      if (isItself) return [];
      return [{ vmid, path: pathInContainer || '/' }];
    }),
  );
}

/** Returns the `sharers` and `bind` of an answer. A guest outside `vmids` is reported without its number. */
export function sharedFacts(place: PathPlace, call: ProgramCall): object {
  if (!place.config) return {};
  const sharers = sharersOf(place, call).map(({ vmid, path }) => {
    const shown = { path: visibleBytes(path, 12_000) };
    if (!mayTouch(call.config, vmid)) return shown;
    return { ...shown, vmid };
  });
  const facts: { sharers?: object[]; bind?: object } = {};
  if (sharers.length > 0) facts.sharers = sharers;
  if (place.bind !== undefined)
    facts.bind = { key: place.bind, dataset: place.dataset, path: visibleBytes(pathOnNode(place) || '/', 12_000) };
  return facts;
}

export function mustBeWritable(place: PathPlace, what: string, call: ProgramCall): void {
  if (place.config) mustNotBeLocked(place.config, what, `CT ${place.vmid}`);
  const mount = `${visibleBytes(place.point || '/', 200)} of CT ${place.vmid}`;
  if (/^(?:1|on|yes|true)$/i.test(place.settings['ro'] ?? ''))
    fault('refused', what, `${mount} is mounted read-only`, 'ask for it in a container that may write there');
  if ((place.bind ?? place.storageType) !== undefined && place.settings['idmap'] !== undefined) {
    const next = `as root on the node, move the files by hand in ${place.dataset}`;
    fault('refused', what, `${mount} has an id map of its own (idmap), so owners would be wrong`, next);
  }
  if (sharersOf(place, call).every(({ vmid }) => mayTouch(call.config, vmid))) return;
  const next = `as root on ${call.program.node}, find it by its mounts in /etc/pve/lxc, and add it to vmids in /etc/bascule-node.json`;
  fault('forbidden', what, 'another container has the same data, and this node does not allow that one', next);
}

/** Moving a folder aside takes along the mounts in it, and it stays the source of mounts that were bound from it. */
export function mustHoldNoMount(
  place: PathPlace,
  relative: string,
  what: string,
  next: string,
  call: ProgramCall,
): void {
  for (const [point, key] of place.config ? mountPoints(place.config) : [])
    if (point.startsWith(`${place.point}/${relative}/`))
      fault('refused', what, `${point} is mounted below it (${key}) and would be moved away with it`, next);
  const path = pathOnNode(place, relative);
  const sources = allMounts(call).flatMap(({ mounts }) => mounts.flatMap(({ source }) => source ?? []));
  const anchors = [...mountedDatasets(call).map(({ point }) => point), ...sources];
  const anchor = anchors.sort().find((candidate) => isWithin(candidate, path));
  if (anchor === undefined) return;
  const pathInContainer = visibleBytes(`${place.point}/${relative}${anchor.slice(path.length)}`, 300);
  const why = `${pathInContainer} is a mount, or the source of one, on the node or in a container, and would be moved away`;
  fault('refused', what, why, next);
}
