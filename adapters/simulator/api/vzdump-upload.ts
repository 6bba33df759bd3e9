import { posix } from 'node:path';
import { lacksManifest } from '../cluster/backups.ts';
import type { SimulatedGuest, SimulatedStorage, SimulatedVolume } from '../cluster/state.ts';
import type { Progress, TaskRun } from '../cluster/tasks.ts';
import type { RouteCall } from './call.ts';

/**
 * A Backup Server lists a backup from the moment its upload begins. It removes the fragment when the client fails, but
 * not after a crash of its own.
 */
export async function uploadToBackupServer(
  { world }: RouteCall,
  guest: SimulatedGuest,
  storage: SimulatedStorage,
  backup: SimulatedVolume,
  run: TaskRun,
  progress: Progress | undefined,
): Promise<void> {
  const clientError = (reason: string): Error => {
    if (guest.kind === 'qemu') return new Error(`backup write data failed: command error: ${reason}`);
    run.log(`INFO: Error: ${reason}`);
    return new Error(`command '/usr/bin/proxmox-backup-client backup ...' failed: exit code 255`);
  };
  if (storage.writeError) throw clientError(storage.writeError);
  world.requireGroupOwner(backup.volid);
  const fragment: SimulatedVolume = { ...backup, used: 0, unfinished: true, isUploading: true };
  world.volumes.push(fragment);
  const dropFragment = () => {
    if (world.volumes.includes(fragment)) world.dropVolume(fragment.volid);
  };
  run.whenKilled(dropFragment);
  try {
    await run.pass(0.6, 'writing', progress);
  } finally {
    dropFragment();
  }
  if (guest.nextUploadCrashes) {
    delete guest.nextUploadCrashes;
    world.volumes.push({ ...fragment, isUploading: false });
    throw clientError('connection reset');
  }
  if (world.available(guest.node, storage) < backup.used) throw clientError('No space left on device (os error 28)');
  // The client does not send what the previous backup has, unless that one has failed its verification.
  const previous = world.volumes
    .filter((volume) => volume.storage === storage.id && volume.vmid === guest.vmid && !lacksManifest(volume))
    .sort((a, b) => a.ctime - b.ctime)
    .at(-1);
  if (previous?.damage && previous.verification?.state !== 'failed') backup.damage = previous.damage;
  if (!guest.unreadableFolders) return;
  backup.skipped = guest.unreadableFolders;
  for (const path of backup.skipped) run.log(`INFO: failed to open file: "${posix.basename(path)}": access denied`);
}
