import type { Guest, Volume } from '../cluster/state.ts';
import { broken, type Call, may, need } from './call.ts';
import { configIn } from './file-restore.ts';
import { bytesOf } from './guest-rows.ts';
import { needBridge } from './networks.ts';

/** The backup that a guest is restored from: the same for containers and VMs. */

/** Whoever may back the archive's guest up may read it, and whoever manages the storage. */
export function checkArchive(call: Call, volid: string): void {
  const storage = volid.split(':')[0] ?? '';
  if (!call.state.storages.has(storage)) throw broken(`storage '${storage}' does not exist`);
  if (may(call, `/storage/${storage}`, 'Datastore.Allocate')) return;
  need(call, `/storage/${storage}`, 'Datastore.AllocateSpace');
  const owner = /(?:-(?:lxc|qemu)-|\/(?:ct|vm)\/)(\d+)/.exec(volid)?.[1];
  if (owner !== undefined) need(call, `/vms/${owner}`, 'VM.Backup');
}

/** The raw lines of a container are one text, under `lxc`. */
function readConfig(file: string): Record<string, string> {
  const settings = [...file.matchAll(/^([a-z][\w-]*): (.*)$/gm)].map(([, key = '', value = '']) => [key, value]);
  const raw = file.match(/^lxc\..*$/gm);
  return { ...Object.fromEntries(settings), ...(raw ? { lxc: raw.join('\n') } : {}) };
}

/** The cards that the guest will have: those that were given, and the others of the backup. */
export function needBridges(call: Call, then: Record<string, string>): void {
  for (const [key, card] of Object.entries({ ...then, ...call.params }))
    if (/^net\d+$/.test(key)) needBridge(call, card);
}

/** Of a VM it is looked for before there is a task, of a container within it. */
export function findArchive({ world }: Call, archive: string, on: string): Volume {
  const backup = world.volumes.find(({ volid, node }) => volid === archive && (node ?? on) === on);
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
  return { backup, config: readConfig(configIn(call, backup)) };
}

/** Bytes of a disk, by its options in the configuration. */
export const sizeIn = (options: readonly string[]): number =>
  bytesOf(options.find((each) => each.startsWith('size='))?.slice(5) ?? '4G');
