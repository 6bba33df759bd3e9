import { type DetectorDriver, gistOf } from '../../detector-driver.ts';
import { StorageDriver } from '../storage-driver.ts';

export const SCRUBBED = 'scrub repaired 0B in 1 days 00:41:07 with 0 errors on Mon Nov  9 01:05:07 2026';
export const resilver = (rest: string) =>
  `resilver in progress since Wed Nov 18 09:57:56 2026 2T / 4T scanned at 1G/s, 1T / 4T issued 1T resilvered, ${rest}`;
export const BY_ID = '/dev/disk/by-id/wwn-0x5000b-part1';
export const pool = (state: string, disk = {}, scan = SCRUBBED, errors = 'No known data errors') => ({
  '/nodes/ovh1/disks/zfs': [{ name: 'tank', health: state }],
  '/nodes/ovh1/disks/zfs/tank': {
    ...{ state, scan, errors },
    children: [{ name: 'mirror-0', state, children: [{ name: BY_ID, state: 'ONLINE', ...disk }] }],
  },
});
export const disks = (id: string, serial: string) => ({
  'ssh:ovh1/disks': { disks: [{ ids: [id], places: ['sdb'], serial, bay: '4' }] },
});
export const driver = (labels: object = disks('wwn-0x5000b', 'ZC11')) =>
  new StorageDriver('ZFS', { ...labels, ...pool('ONLINE') });
export const FAULTED = { state: 'FAULTED' };
export const listsPool = (watch: DetectorDriver, health: string, at: number) =>
  gistOf(watch.sees('/nodes/ovh2/disks/zfs', [{ name: 'data', health }], at));
