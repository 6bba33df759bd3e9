import type { ClusterState, SimulatedStorage, SimulatedVolume } from './state.ts';

/** A backup that one storage has written, as another storage with the same datastore and namespace shows it. */

export interface BackupOrigin {
  /** The cluster that has made it. */
  readonly world: { readonly state: ClusterState; dropVolume(volid: string): void };
  readonly volume: SimulatedVolume;
}

const origins = new WeakMap<SimulatedVolume, BackupOrigin>();

/** It is undefined for a backup that its own storage has written. */
export const originOfBackup = (backup: SimulatedVolume): BackupOrigin | undefined => origins.get(backup);

/** Only its volume id and the fit of the key differ. A change to it, such as its protection, changes the original. */
export function backupAsSeenOn(storage: SimulatedStorage, origin: BackupOrigin): SimulatedVolume {
  const { volume } = origin;
  const differences = {
    storage: storage.id,
    volid: volume.volid.replace(/^[^:]*/, storage.id),
    keyTrouble: keyTroubleOn(storage, volume),
  };
  const view = new Proxy(volume, {
    get: (target, key) => Reflect.get(Object.hasOwn(differences, key) ? differences : target, key),
  });
  origins.set(view, origin);
  return view;
}

function keyTroubleOn({ place }: SimulatedStorage, { keyFingerprint }: SimulatedVolume): SimulatedVolume['keyTrouble'] {
  const key = place?.['encryption-key'];
  if (keyFingerprint === undefined || keyFingerprint === key) return undefined;
  return key === undefined ? 'missing' : 'wrong';
}
