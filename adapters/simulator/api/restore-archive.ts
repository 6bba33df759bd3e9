import type { SimulatedGuest, SimulatedVolume } from '../cluster/state.ts';
import { hasPrivilege, type RouteCall, requirePrivileges, serverError } from './call.ts';
import { archivedConfigText } from './file-restore.ts';
import { diskSizeToBytes } from './guest-rows.ts';
import { requireBridgeUse } from './networks.ts';

/** Finding and reading the backup that a guest is restored from, for containers and VMs alike. */

/** A caller may read an archive who may back up its guest, or who manages the storage. */
export function requireArchiveAccess(call: RouteCall, volid: string): void {
  const storage = volid.split(':')[0] ?? '';
  if (!call.state.storages.has(storage)) throw serverError(`storage '${storage}' does not exist`);
  if (hasPrivilege(call, `/storage/${storage}`, 'Datastore.Allocate')) return;
  requirePrivileges(call, `/storage/${storage}`, 'Datastore.AllocateSpace');
  const owner = /(?:-(?:lxc|qemu)-|\/(?:ct|vm)\/)(\d+)/.exec(volid)?.[1];
  if (owner !== undefined) requirePrivileges(call, `/vms/${owner}`, 'VM.Backup');
}

/** The raw lines of a container are one text, under `lxc`. */
function parseConfig(file: string): Record<string, string> {
  const settings = [...file.matchAll(/^([a-z][\w-]*): (.*)$/gm)].map(([, key = '', value = '']) => [key, value]);
  const config: Record<string, string> = Object.fromEntries(settings);
  const rawLines = file.match(/^lxc\..*$/gm);
  if (rawLines) config.lxc = rawLines.join('\n');
  const notes = file.match(/(?<=^#)(?!qmdump#).*\n/gm);
  if (notes) config.description = decodeURIComponent(notes.join(''));
  return config;
}

/** Checks the rights for every network card that the guest will have: those given, and the others of the backup. */
export function requireRestoredBridges(call: RouteCall, archived: Record<string, string>): void {
  for (const [key, card] of Object.entries({ ...archived, ...call.params }))
    if (/^net\d+$/.test(key)) requireBridgeUse(call, card);
}

/** For a VM, Proxmox looks for the archive before there is a task. For a container it looks inside the task. */
export function findArchive({ world }: RouteCall, archive: string, nodeName: string): SimulatedVolume {
  const backup = world.volumesOn(nodeName, archive.split(':')[0] ?? '').find(({ volid }) => volid === archive);
  if (!backup) throw serverError(`volume '${archive}' does not exist`);
  return backup;
}

/** The backup as the guest's node sees it, and the configuration that it holds. */
export function openArchive(
  call: RouteCall,
  guest: SimulatedGuest,
  archive: string,
): { readonly backup: SimulatedVolume; readonly config: Record<string, string> } {
  const backup = findArchive(call, archive, guest.node);
  return { backup, config: parseConfig(archivedConfigText(call, backup)) };
}

/** The bytes of a disk, as its options in the configuration state them. */
export const diskBytesInOptions = (options: readonly string[]): number =>
  diskSizeToBytes(options.find((each) => each.startsWith('size='))?.slice(5) ?? '4G');
