import { type BackupNights, backupNightOf } from '../../../src/core/backups/backup-nights.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { DAY, HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import { configFileText } from '../api/file-restore.ts';
import type { SeedPerson } from '../disks/seed.ts';
import type { SimulatedGithub } from '../github.ts';
import { listedSize } from './backups.ts';
import { nowInSeconds } from './clock.ts';
import type { SimulatedGuest, SimulatedVolume } from './state.ts';
import { configuredGuestName, type World } from './world.ts';

/** This file gives the demo world a history to explore. It is added only on request, because tests count things. */

const stamp = (at: number): string => new Date(toMs(at)).toISOString().replace(/\D/g, '').slice(2, 14);

/** Snapshots made on the nodes with zfs, which no API shows: six hours, four days, and one of an admin's. */
export function addHiddenSnapshots(world: World): void {
  const now = nowInSeconds(world.clock);
  const lastHour = now - (now % HOUR) + 21;
  const midnight = now - (now % DAY) + 21;
  const hourly = [0, 1, 2, 3, 4, 5].map((back) => ({ kind: 'hourly', at: lastHour - back * HOUR }));
  const daily = [0, 1, 2, 3].map((back) => ({ kind: 'daily', at: midnight - back * DAY }));
  const automatic = [...hourly, ...daily]
    .filter(({ at }) => at < now)
    .map(({ kind, at }) => ({ name: `auto${kind}${stamp(at)}`, at }));
  for (const guest of world.state.guests.values()) {
    if (guest.kind !== 'lxc') continue;
    const byHand = { name: 'manual-by-admin', at: now - 30 * HOUR };
    guest.onDisk = [...automatic, byHand].sort((a, b) => a.at - b.at);
  }
}

/** No private key belongs to this one: its curve point is a hash. */
const LOST_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEWdQeIz98dLdWIqVnnApR/o33Ndt0/zPxHIgQg2CJeJ';

/**
 * Accounts that somebody made by hand before there was a bot: alice in CT 102 with a key she has on GitHub, oscar in
 * CT 110 with one that he has and one that he lost, and a robot in CT 102 that nobody knows.
 */
export function handMadeAccounts(vmid: number, github: SimulatedGithub | undefined): readonly SeedPerson[] {
  const keys = (login: string) => (github?.keys(login) ?? []).slice(0, 1).map((key) => `${key} ${login}@laptop`);
  if (vmid === 102)
    return [
      { name: 'alice', about: 'Alice,,,', sudo: true, keys: keys('alice') },
      { name: 'deploy', about: '', keys: [`from="10.1.0.0/24" ${LOST_KEY} deploy@ci`] },
    ];
  if (vmid === 110)
    return [{ name: 'oscar', about: 'Oscar,,,', keys: [...keys('oscar'), `${LOST_KEY} oscar@old-laptop`] }];
  return [];
}

/** A Proxmox Backup Server with the backups of two nights, of every container in the first backup job. */
export function addPbs(world: World): void {
  world.state.storages.set('pbs', {
    id: 'pbs',
    type: 'pbs',
    content: ['backup'],
    shared: true,
    total: 16_000 * GIB,
    used: 5_200 * GIB,
    place: { server: '10.0.0.8', datastore: 'main', username: 'pve@pbs', 'encryption-key': '1' },
  });
  const covered = new Set([...world.state.backupJobs.values()].flatMap(({ vmid }) => vmid.split(',').map(Number)));
  for (const guest of world.state.guests.values())
    if (guest.kind === 'lxc' && covered.has(guest.vmid)) addPbsBackups(world, guest);
}

/** When the newest past backups were made, in epoch seconds. */
export function lastNightOf({ clock }: World): number {
  const now = nowInSeconds(clock);
  return now - ((now - HOUR) % DAY);
}

/** Puts a guest's backups of the last two nights on that server. */
export function addPbsBackups(world: World, guest: SimulatedGuest): void {
  const nightly = lastNightOf(world);
  const type = guest.kind === 'lxc' ? 'ct' : 'vm';
  for (const night of [1, 0]) {
    const at = nightly - night * DAY + (guest.vmid % 60);
    const time = new Date(toMs(at)).toISOString().replace('.000', '');
    const size = (1 + (guest.vmid % 7)) * GIB;
    const volume: SimulatedVolume = {
      volid: `pbs:backup/${type}/${guest.vmid}/${time}`,
      storage: 'pbs',
      vmid: guest.vmid,
      content: 'backup',
      format: `pbs-${type}`,
      size: listedSize(guest, `pbs-${type}`, size),
      // Deduplicated: what a night adds is little.
      used: size / 64,
      ctime: at,
      notes: configuredGuestName(guest),
    };
    world.volumes.push(volume);
  }
}

/** A backup without a config of its own shows that of its guest, and so none once the guest is set aside or destroyed. */
export function storeConfigsInBackups(world: World): void {
  for (const backup of world.backups) {
    const guest = world.guest(backup.vmid ?? 0);
    if (guest) backup.config ??= configFileText(guest);
  }
}

const PAST_NIGHTS = 30;

/** Nights ago, and what went wrong then: the storage was full, a container stayed locked, and one changed while it was read. */
const BAD_NIGHTS = [
  { ago: [19], result: 'x' },
  { ago: [8, 7, 6], result: 'x', vmid: 117 },
  { ago: [24, 12, 4], result: 'w', vmid: 104 },
] as const;

/**
 * Makes up the backup results of the last month. Nothing else has them, since Proxmox forgets tasks and storages prune
 * archives.
 */
export function pastBackupNights({ clock, state }: World, zone: string): BackupNights {
  const covered = new Set([...state.backupJobs.values()].flatMap(({ vmid }) => vmid.split(',')));
  const resultOf = (vmid: number, ago: number) => {
    if (!covered.has('all') && !covered.has(`${vmid}`)) return '-';
    return BAD_NIGHTS.find(
      (badNight) => badNight.ago.some((n) => n === ago) && (!('vmid' in badNight) || badNight.vmid === vmid),
    )?.result;
  };
  const nights = (vmid: number) =>
    Array.from({ length: PAST_NIGHTS }, (_, n) => resultOf(vmid, PAST_NIGHTS - n) ?? 'f').join('');
  return {
    last: backupNightOf(clock.now(), zone),
    // The newest night is left blank, because the cluster itself reports it.
    guests: Object.fromEntries([...state.guests.keys()].map((vmid) => [vmid, `${nights(vmid)} `])),
  };
}
