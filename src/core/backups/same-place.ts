import type { RemoteStorage } from './backups.ts';
import { pbsOriginOf } from './pbs.ts';

/** The id of a storage says nothing, since each cluster chooses its own. */
export function isSameBackupPlace(one: RemoteStorage, other: RemoteStorage): boolean {
  const settingOf = ({ settings }: RemoteStorage, key: string) => (settings[key] ?? '').replace(/\/+$/, '');
  const agreeOn = (key: string) => settingOf(one, key) === settingOf(other, key);
  const haveSame = (key: string) =>
    settingOf(one, key) !== '' && settingOf(one, key).toLowerCase() === settingOf(other, key).toLowerCase();
  if (one.type !== other.type) return false;
  if (one.type !== 'pbs') return haveSame('server') && agreeOn('export') && agreeOn('share');
  // Two sites may each have a server of their own at the same private address.
  const haveFingerprints = Boolean(one.settings['fingerprint'] && other.settings['fingerprint']);
  const isSameServer = haveFingerprints ? haveSame('fingerprint') : pbsOriginOf(one) === pbsOriginOf(other);
  return isSameServer && agreeOn('datastore') && agreeOn('namespace');
}
