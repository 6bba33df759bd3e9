import { toMs } from '../basics/time-units.ts';
import { GUEST_TOOL } from '../pve/type-words.ts';
import { formatDateAndTime } from '../text/format.ts';
import { quoteForShell } from '../text/shell-word.ts';
import type { KeptDisks } from './find-kept.ts';
import type { OldDisk } from './judge.ts';

/**
 * What root types on their node to delete kept disks. A line stays in the chat after the guest has gone back to that disk,
 * so each first looks at the config on its node. It may be pasted without its card, so it says what it deletes.
 */
export function freeKeptDiskLines(
  { aside: { vmid, type }, unusedKeys }: KeptDisks,
  disks: readonly OldDisk[],
  zone: string,
): readonly string[] {
  const config = `/etc/pve/${type === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}.conf`;
  return disks.map((disk) => {
    const { volid } = disk;
    const key = unusedKeys[volid];
    // Freeing a disk that is listed as unused would leave an entry that points at nothing.
    const line = key
      ? `grep -qxF ${quoteForShell(`${key}: ${volid}`)} ${config} && ${GUEST_TOOL[type]} set ${vmid} --delete ${key}`
      : `grep -qsF ${quoteForShell(volid)} ${config} || pvesm free ${quoteForShell(volid)}`;
    return `${line}   # ${nameLoss(disk, zone)}`;
  });
}

/** The lines of one block, which deletes the disks of one guest and of no other. */
export function freeKeptDiskBlock(kept: KeptDisks & { readonly disks: readonly OldDisk[] }, zone: string): string[] {
  const { vmid, node } = kept.aside;
  return [`# To delete the old disks of ${vmid}, as root on ${node}:`, ...freeKeptDiskLines(kept, kept.disks, zone)];
}

function nameLoss({ holds, isCopied, until }: OldDisk, zone: string): string {
  if (holds.kind === 'only-copy') return 'the only copy';
  if (holds.kind === 'saved') return 'backed up after the shutdown';
  if (holds.kind === 'never-used') return 'the guest never ran on it';
  if (holds.kind === 'older-standby') return 'a standby that is no newer than the restored backup';
  if (holds.kind === 'newest') return 'has the newest data of the guest';
  if (holds.kind !== 'last-hours' || until === undefined) return 'may be the only copy';
  const time = (at: number) => formatDateAndTime(toMs(at), zone);
  return `${isCopied ? '' : 'only '}it has the changes from ${holds.since === undefined ? 'the backup' : time(holds.since)} until ${time(until)}`;
}
