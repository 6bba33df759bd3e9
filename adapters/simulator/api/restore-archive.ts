import type { Guest, Volume } from '../cluster/state.ts';
import { broken, type Call, may, need } from './call.ts';
import { configIn } from './file-restore.ts';
import { bytesOf } from './guest-rows.ts';
import { needBridge } from './networks.ts';

/** Finding and reading the backup that a guest is restored from, for containers and VMs alike. */

/** A caller may read an archive who may back up its guest, or who manages the storage. */
export function checkArchive(call: Call, volid: string): void {
  const storage = volid.split(':')[0] ?? '';
  if (!call.state.storages.has(storage)) throw broken(`storage '${storage}' does not exist`);
  if (may(call, `/storage/${storage}`, 'Datastore.Allocate')) return;
  need(call, `/storage/${storage}`, 'Datastore.AllocateSpace');
  const owner = /(?:-(?:lxc|qemu)-|\/(?:ct|vm)\/)(\d+)/.exec(volid)?.[1];
  if (owner !== undefined) need(call, `/vms/${owner}`, 'VM.Backup');
}

/** The raw lines of a container are one text, under `lxc`. */
function parseConfig(file: string): Record<string, string> {
  const settings = [...file.matchAll(/^([a-z][\w-]*): (.*)$/gm)].map(([, key = '', value = '']) => [key, value]);
  const config: Record<string, string> = Object.fromEntries(settings);
  const rawLines = file.match(/^lxc\..*$/gm);
  if (rawLines) config.lxc = rawLines.join('\n');
  return config;
}

/** Checks the rights for every network card that the guest will have: those given, and the others of the backup. */
export function needBridges(call: Call, archived: Record<string, string>): void {
  for (const [key, card] of Object.entries({ ...archived, ...call.params }))
    if (/^net\d+$/.test(key)) needBridge(call, card);
}

/** For a VM, Proxmox looks for the archive before there is a task. For a container it looks inside the task. */
export function findArchive({ world }: Call, archive: string, nodeName: string): Volume {
  const backup = world.volumes.find(({ volid, node }) => volid === archive && (node ?? nodeName) === nodeName);
  if (!backup) throw broken(`volume '${archive}' does not exist`);
  return backup;
}

/** The backup as the guest's node sees it, and the configuration that it holds. */
export function openArchive(
  call: Call,
  guest: Guest,
  archive: string,
): { readonly backup: Volume; readonly config: Record<string, string> } {
  const backup = findArchive(call, archive, guest.node);
  return { backup, config: parseConfig(configIn(call, backup)) };
}

/** The bytes of a disk, as its options in the configuration state them. */
export const sizeIn = (options: readonly string[]): number =>
  bytesOf(options.find((each) => each.startsWith('size='))?.slice(5) ?? '4G');
