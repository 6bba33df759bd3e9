import { GIB, MIB } from '../../../src/core/basics/byte-units.ts';
import { HOUR, MINUTE } from '../../../src/core/basics/time-units.ts';
import type { SimulatedGuest, SimulatedStorage } from '../cluster/state.ts';
import type { Progress, TaskRun } from '../cluster/tasks.ts';
import { configuredGuestName } from '../cluster/world.ts';
import { guestKindLabel, type RouteCall } from './call.ts';
import { propertyValue } from './formats.ts';
import { canSnapshot } from './snapshot-tasks.ts';

/** The lines that vzdump logs about how it backs up a guest, and about what (PVE 9.2). */

const ONLINE_AGAIN = 'INFO: guest is online again after <1 seconds';

/** Returns the mode that is really used. For a snapshot vzdump has looked at the disks before, and logs them first. */
export function logModeAndContents(
  call: RouteCall,
  guest: SimulatedGuest,
  storage: SimulatedStorage,
  run: TaskRun,
): string {
  let mode = call.params.mode ?? 'snapshot';
  if (!guest.running) mode = 'stop';
  if (mode === 'snapshot') {
    logContents(guest, run);
    if (guest.kind === 'lxc' && !canSnapshot(call, guest, true)) {
      run.log('INFO: mode failure - some volumes do not support snapshots');
      run.log(`INFO: trying 'suspend' mode instead`);
      mode = 'suspend';
    }
  }
  run.log(`INFO: backup mode: ${mode}`);
  run.log('INFO: ionice priority: 7');
  if (mode !== 'snapshot') logContents(guest, run);
  if (guest.running && mode === 'stop') run.log('INFO: stopping virtual guest');
  if (mode === 'suspend') {
    if (guest.kind === 'lxc' && storage.type === 'nfs' && !call.node.tmpdir) copyToShare(guest, storage, run);
    run.log('INFO: suspending guest');
    run.log('INFO: resuming guest');
    run.log(ONLINE_AGAIN);
  }
  return mode;
}

/** Without a `tmpdir`, vzdump makes its temporary folder beside the archives. The name stands for one with a time. */
export const temporaryFolder = ({ kind, vmid }: SimulatedGuest, { id, path = `/mnt/pve/${id}` }: SimulatedStorage) =>
  `${path}/dump/vzdump-${kind}-${vmid}-2027_01_04-22_26_47.tmp`;

function copyToShare(guest: SimulatedGuest, storage: SimulatedStorage, run: TaskRun): void {
  run.log(
    'INFO: temporary directory is on NFS, disabling xattr and acl support, consider configuring a local tmpdir via /etc/vzdump.conf',
  );
  if (!storage.squashesRoot) return;
  const folder = temporaryFolder(guest, storage);
  run.log(`ERROR: rsync: [generator] chown "${folder}/." failed: Operation not permitted (1)`);
  run.log(
    'ERROR: rsync error: some files/attrs were not transferred (see previous errors) (code 23) at main.c(1394) [sender=3.5.0]',
  );
  throw new Error(
    `command 'rsync --stats -h --numeric-ids -aH --delete /proc/7811/root//./ ${folder}' failed: exit code 23`,
  );
}

/** `rootfs` gets -1, so that it comes before every mount point. */
const mountNumber = (key: string): number => Number(/^mp(\d+)$/.exec(key)?.[1] ?? -1);

const mountsOf = ({ config }: SimulatedGuest) => Object.entries(config).filter(([key]) => /^(rootfs|mp\d+)$/.test(key));

const isBackedUp = (key: string, line: string): boolean => key === 'rootfs' || /(?:^|,)backup=1/.test(line);

function logContents(guest: SimulatedGuest, run: TaskRun): void {
  run.log(`INFO: ${guestKindLabel(guest.kind)} Name: ${configuredGuestName(guest)}`);
  const mounts = mountsOf(guest).sort(([a], [b]) => mountNumber(a) - mountNumber(b));
  for (const [key, line] of mounts) run.log(describeMount(key, String(line)));
}

function describeMount(key: string, line: string): string {
  const path = key === 'rootfs' ? '/' : (propertyValue(line, 'mp') ?? '?');
  if (line.startsWith('/')) return `INFO: excluding bind mount point ${key} ('${path}') from backup (not a volume)`;
  if (isBackedUp(key, line)) return `INFO: including mount point ${key} ('${path}') in backup`;
  return `INFO: excluding volume mount point ${key} ('${path}') from backup (disabled)`;
}

/** A container is suspended for a moment only when several disks must be of the same time. */
export function logFreeze(guest: SimulatedGuest, run: TaskRun): void {
  const disks = mountsOf(guest).filter(([key, line]) => isBackedUp(key, String(line)));
  if (disks.length > 1) run.log('INFO: suspend vm to make snapshot');
  run.log(`INFO: create storage snapshot 'vzdump'`);
  if (disks.length > 1) {
    run.log('INFO: resume vm');
    run.log(ONLINE_AGAIN);
  }
}

/** A container that is written to a file logs nothing meanwhile. */
export function progressOf({ kind }: SimulatedGuest, { type }: SimulatedStorage, bytes: number): Progress | undefined {
  if (kind === 'lxc' && type !== 'pbs') return undefined;
  const gib = (percent: number) => `${((bytes * percent) / 100 / GIB).toFixed(1)} GiB`;
  return (percent, seconds) => {
    const time = `${Math.floor(seconds / HOUR)}h ${Math.floor((seconds % HOUR) / MINUTE)}m ${seconds % MINUTE}s`;
    if (kind === 'lxc') return `INFO: processed ${gib(percent)} in ${time}, uploaded ${gib(percent)}`;
    const speed = `${((bytes * percent) / 100 / MIB / Math.max(1, seconds)).toFixed(1)} MiB/s`;
    return `INFO: ${String(percent).padStart(3)}% (${gib(percent)} of ${gib(100)}) in ${time}, read: ${speed}, write: ${speed}`;
  };
}

/** Writes a length of time as `01:02:54`. */
export function elapsedText(seconds: number): string {
  const parts = [Math.floor(seconds / HOUR), Math.floor((seconds % HOUR) / MINUTE), seconds % MINUTE];
  return parts.map((part) => String(part).padStart(2, '0')).join(':');
}

/** vzdump writes KB and MB without decimals, and GB and TB with two, all in powers of 1024. */
export function backupSizeText(bytes: number): string {
  if (bytes < MIB) return `${Math.round(bytes / 1024)}KB`;
  if (bytes < GIB) return `${Math.round(bytes / MIB)}MB`;
  if (bytes < 1024 ** 4) return `${(bytes / GIB).toFixed(2)}GB`;
  return `${(bytes / 1024 ** 4).toFixed(2)}TB`;
}
