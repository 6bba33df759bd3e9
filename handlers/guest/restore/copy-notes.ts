import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { RUN_MARKER } from '../../../src/core/plans/plan.ts';
import { type OriginalOfCopy, TEST_COPY_LINE } from '../../../src/core/pve/copy-notes.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { readVmOwnerNote, vmOwnerNote } from '../../vm/create/owner.ts';

/** The first line of a copy's notes names its original, so that plans can warn before both run with the same address. */

export const copyDescription = (original: OriginalOfCopy, asOf: string, asker: string, isTest = false): string =>
  `${guestLabel(original)} as of ${asOf}, restored for ${asker} by Bascule\n${isTest ? `${TEST_COPY_LINE}\n` : ''}${RUN_MARKER}`;

/** The keys of a VM's owner come along, so the line by which `person remove` finds them does too. */
export function cloneDescription(original: GuestDetail, asker: string): string {
  const owner = readVmOwnerNote(original.description);
  return `${guestLabel(original)} cloned for ${asker} by Bascule\n${owner ? `${vmOwnerNote(owner)}\n` : ''}${RUN_MARKER}`;
}

export const withAddressWarning = (description: string): string =>
  `${description}\nDo not start it yet: it still has the addresses of its original.`;

/** Where the original's notes will follow the marker, only a line before it tells an unfinished copy from a finished one. */
export const withAddressWarningBeforeMarker = (description: string): string =>
  `${withAddressWarning(description.slice(0, -`\n${RUN_MARKER}`.length))}\n${RUN_MARKER}`;
