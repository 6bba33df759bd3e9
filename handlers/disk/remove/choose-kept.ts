import { throwRefusal } from '../../../src/core/failure.ts';
import { mayOfferDeletion, type OldDisk } from '../../../src/core/old-disks/judge.ts';
import type { JudgedKeptDisks } from '../../../src/core/old-disks/read.ts';
import { isSameVolume, volumeName } from '../../../src/core/pve/volume-use.ts';

export interface WantedKeptDisks {
  readonly volume?: string | undefined;
  readonly node?: string | undefined;
}

/** The disks of one record that are to go. */
export interface ChosenKeptDisks {
  readonly kept: JudgedKeptDisks;
  readonly disks: readonly OldDisk[];
}

/** People type a volume with or without its storage. */
export const isVolumeTyped = (volid: string, typed: string): boolean =>
  typed.includes(':') ? isSameVolume(volid, typed) : volumeName(volid) === typed;

/**
 * Chooses among the kept disks of a guest, all on one node. It is empty if none fits. Without a volume, it takes those
 * that a card may offer, and so never an only copy.
 */
export function chooseKeptDisks(
  all: readonly JudgedKeptDisks[],
  { volume, node }: WantedKeptDisks,
  describe: (disks: readonly OldDisk[]) => string,
): readonly ChosenKeptDisks[] {
  const fitting = all
    .filter(({ aside }) => node === undefined || aside.node === node)
    .map((kept) => ({ kept, disks: kept.disks.filter(({ volid }) => !volume || isVolumeTyped(volid, volume)) }))
    .filter(({ disks }) => disks.length > 0);
  const nodes = [...new Set(fitting.map(({ kept }) => kept.aside.node))];
  if (nodes.length > 1)
    throwRefusal('bad-input', {
      why: `${nodes.join(' and ')} keep such disks`,
      next: `say which: ${nodes.map((name) => `node:${name}`).join(' or ')}`,
    });
  const unread = fitting.find(({ kept }) => kept.isUnchecked)?.kept.aside.node;
  if (unread !== undefined)
    throwRefusal('unavailable', {
      why: `The old disks on ${unread} cannot be listed, since that node or their storage does not answer`,
      next: `ask again once ${unread} and its storages are up`,
    });
  if (volume !== undefined) {
    const volids = fitting.flatMap(({ disks }) => disks.map(({ volid }) => volid));
    if (volids.length > 1)
      throwRefusal('bad-input', { why: `${volids.join(' and ')} have that name`, next: 'name one with its storage' });
    return fitting;
  }
  const offered = fitting.filter(({ disks }) => mayOfferDeletion(disks));
  if (offered.length > 0 || fitting.length === 0) return offered;
  return throwRefusal('conflict', {
    why: fitting.map(({ disks }) => describe(disks)).join('\n'),
    next: 'if nobody needs such a disk, ask again with its name after volume:',
  });
}
