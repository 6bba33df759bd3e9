import type { ApiCall } from '../effects.ts';
import type { Probe } from '../probe.ts';
import { parsePropertyString, parseVolume } from '../pve/guest-config.ts';
import type { PlanChange } from './change.ts';
import { WITH_ANOTHER_DISK } from './common-changes.ts';
import { disruptive, routine } from './guest-actions.ts';

/** The size and the path of a new disk are read from the call itself: `local-zfs:50,mp=/srv/data,backup=1`. */
export function newDiskChange(
  { key, storage, vmid }: Extract<Probe, { readonly kind: 'disk-added' }>,
  params: ApiCall['params'],
): PlanChange {
  const { '': volume = '', mp: path, replicate } = parsePropertyString(String(params[key]));
  const bytes = Number(volume.split(':')[1]) * 1024 ** 3;
  return {
    kind: 'add-disk',
    vmid,
    disk: key,
    storage,
    bytes,
    path,
    replicate: replicate !== '0',
    does: ['adds-size'],
    may: WITH_ANOTHER_DISK,
    // A site that limits how guests grow means new disks too.
    countsAs: [routine('{guest}.resize')],
  };
}

export function attachedDiskChange(
  { from, key, replaces, vmid, volid }: Extract<Probe, { readonly kind: 'disk-attached' }>,
  params: ApiCall['params'],
): PlanChange {
  const { storage = '', mountpoint: path, replicate } = parseVolume(key, String(params[key]));
  return {
    kind: 'attach-disk',
    vmid,
    disk: key,
    volid,
    storage,
    from,
    replaces,
    path,
    replicate,
    does: ['adds-size'],
    may: WITH_ANOTHER_DISK,
    countsAs: [replaces === undefined ? routine('disk.add') : disruptive('disk.move')],
  };
}
