import type { ArchivedGuest } from '../../../src/core/backups/backups.ts';
import type { GuestDetail, Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal, unlessFailed } from '../../../src/core/failure.ts';
import { parseVolume, volidOfLine } from '../../../src/core/pve/guest-config.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import { volumesDeletedWithGuest } from '../own-disks.ts';
import type { InPlaceIntent, KeptDisk } from './intent.ts';

/**
 * Over a VM, Proxmox deletes only the disks whose keys the backup holds. Any other stays on its storage, loses its
 * snapshots, and leaves the config (qemu-server 9.2, source). So one with `backup=0` needs no safety backup.
 */

const holds = ({ disks }: ArchivedGuest, key: string): boolean => disks.some((disk) => disk.key === key && disk.held);

/** The backup may also have a CD drive under that key. */
export const isKeyTaken = (archived: ArchivedGuest, key: string): boolean =>
  holds(archived, key) || archived.setup.volumes.some((one) => one.key === key && !isAttachedDisk(one));

/** The disks that a restore of this backup deletes before it unpacks. */
export function disksDeletedByRestore(guest: GuestDetail, archived: ArchivedGuest): readonly Volume[] {
  const own = volumesDeletedWithGuest(guest);
  return guest.type === 'lxc' ? own : own.filter(({ key }) => holds(archived, key));
}

export const isLeftOutVmDisk = ({ type }: GuestDetail, volume: Volume): boolean =>
  type === 'qemu' && volume.notBackedUp === true && volume.storage !== undefined && isAttachedDisk(volume);

/** The shutdown applies a pending `backup=0`, so the safety backup and the restore meet the VM with it. */
export function withPendingBackupFlags(guest: GuestDetail): GuestDetail {
  if (guest.type !== 'qemu' || !guest.next) return guest;
  const pending = guest.next.volumes;
  const atNextStart = (disk: Volume) => pending.find(({ key, volid }) => key === disk.key && volid === disk.volid);
  return { ...guest, volumes: guest.volumes.map((disk) => atNextStart(disk) ?? disk) };
}

export function assertLeftOutDisksStay(guest: GuestDetail, archived: ArchivedGuest): void {
  const lost = disksDeletedByRestore(guest, archived).filter((disk) => isLeftOutVmDisk(guest, disk));
  if (lost.length === 0) return;
  const keys = lost.map(({ key }) => key).join(', ');
  throwRefusal('conflict', {
    why: `The backup holds an older ${keys}, so Proxmox would delete today’s, which is left out of backups now`,
    next: `choose a backup without it with from:. Or in Proxmox, tick Backup for ${keys}, or detach it`,
  });
}

/** `lostDisks` are in the config, but not on the node. */
export async function findSparedDisks(
  guest: GuestDetail,
  archived: ArchivedGuest,
  lostDisks: readonly Volume[],
  context: PlanContext,
): Promise<readonly KeptDisk[]> {
  if (guest.type !== 'qemu') return [];
  const lines = guest.volumes.some(isAttachedDisk)
    ? await readLeftOutLines(guest, lostDisks, context)
    : await readLinesBeforeFailedRestore(guest, context);
  return lines.map(({ key, line }) => ({ key, line, ...(isKeyTaken(archived, key) && { isKeyTaken: true as const }) }));
}

async function readLeftOutLines(guest: GuestDetail, lostDisks: readonly Volume[], { everything }: PlanContext) {
  const disks = guest.volumes.filter((disk) => isLeftOutVmDisk(guest, disk) && !lostDisks.includes(disk));
  if (disks.length === 0) return [];
  const settings = await everything.settings(guest);
  return disks.map(({ key, volid }) => {
    const { now, next } = settings.get(key) ?? {};
    return { key, line: [next, now].find((line) => line && volidOfLine(line) === volid) ?? `${volid},backup=0` };
  });
}

const MAX_EARLIER_RESTORES = 200;

/** A restore that fails leaves an empty config. The plan of that run still has the lines, and hands them on to the next. */
async function readLinesBeforeFailedRestore({ node, vmid }: GuestDetail, { everything, records }: PlanContext) {
  const filter = { cluster: everything.name, commands: ['vm restore'], limit: MAX_EARLIER_RESTORES };
  const last = (await records.requests(filter)).find(
    ({ plan, startedAt }) => startedAt !== undefined && plan.target.vmid === vmid && 'replaces' in plan.intent,
  );
  if (!last || last.state === 'done') return [];
  const { keptDisks = [] } = last.plan.intent as InPlaceIntent;
  const found = keptDisks.map(async (disk) => {
    const { storage = '', volid } = parseVolume(disk.key, disk.line);
    // A disk that cannot be listed may be there, and the VM must not start without it.
    const listed = await unlessFailed(() => everything.contents(node, storage));
    return (listed?.some((volume) => volume.volid === volid) ?? true) ? [disk] : [];
  });
  return (await Promise.all(found)).flat();
}

export const nameKeptDisks = (disks: readonly KeptDisk[]): string =>
  disks.map(({ key, line }) => `${key} (${volidOfLine(line)})`).join(', ');

/** The VM must not start without a disk that it had. */
export function detachedDisksLines({ keptDisks = [] }: Pick<InPlaceIntent, 'keptDisks'>): readonly string[] {
  const detached = keptDisks.filter((disk) => disk.isKeyTaken);
  if (detached.length === 0) return [];
  return [
    `The backup has another drive in the place of ${nameKeptDisks(detached)}. That disk keeps its data, but is not attached, so the VM is not started.`,
  ];
}
