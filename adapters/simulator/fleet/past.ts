import { GIB } from '../../../src/core/basics/byte-units.ts';
import { DAY, HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import { listedSize } from '../cluster/backups.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import type { SimulatedGuest, SimulatedVolume } from '../cluster/state.ts';
import { configuredGuestName, type World } from '../cluster/world.ts';

/** The backups and snapshots that the guests of a large site have when the simulation begins. Times are epoch seconds. */

const HOURLY_SNAPSHOTS = 36;

const isoTime = (at: number): string => new Date(toMs(at)).toISOString().slice(0, 19);

/** Each job has run in so many nights, and keeps as many. `delay` tells apart the backups of clusters with equal vmids. */
export function addPastBackups(world: World, nights: number, delay: number): void {
  const now = nowInSeconds(world.clock);
  for (const job of world.state.backupJobs.values()) {
    job.pruneBackups = { 'keep-last': String(nights) };
    const begins = Number.parseInt(job.schedule, 10) * HOUR + delay;
    const lastRun = now - ((now - begins) % DAY);
    for (const guest of world.state.guests.values())
      for (let night = nights - 1; night >= 0; night--)
        world.volumes.push(backupOf(guest, job.storage, lastRun - night * DAY));
  }
}

function backupOf(guest: SimulatedGuest, storage: string, ctime: number): SimulatedVolume {
  const { kind, vmid } = guest;
  const type = kind === 'lxc' ? 'ct' : 'vm';
  const archive = kind === 'lxc' ? 'tar.zst' : 'vma.zst';
  const stamp = isoTime(ctime).replace(/[-:]/g, '_').replace('T', '-');
  const isOnServer = storage === 'pbs';
  const file = isOnServer ? `${type}/${vmid}/${isoTime(ctime)}Z` : `vzdump-${kind}-${vmid}-${stamp}.${archive}`;
  const format = isOnServer ? `pbs-${type}` : archive;
  return {
    volid: `${storage}:backup/${file}`,
    storage,
    vmid,
    content: 'backup',
    format,
    size: listedSize(guest, format, GIB),
    used: 0,
    ctime,
    notes: configuredGuestName(guest),
  };
}

/** Each container has so many snapshots: hourly ones, and daily ones before those. */
export function addPastSnapshots(world: World, count: number): void {
  const now = nowInSeconds(world.clock);
  for (const guest of world.state.guests.values()) {
    if (guest.kind !== 'lxc') continue;
    for (let age = count; age > 0; age--) {
      const isHourly = age <= HOURLY_SNAPSHOTS;
      const snaptime = now - (isHourly ? age * HOUR : (age - HOURLY_SNAPSHOTS + 1) * DAY);
      const name = `auto${isHourly ? 'hourly' : 'daily'}${isoTime(snaptime).replace(/\D/g, '').slice(2)}`;
      guest.snapshots.push({ name, description: 'autosnap', snaptime, parent: guest.parent, config: guest.config });
      guest.parent = name;
    }
  }
}
