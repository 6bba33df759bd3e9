import { type ChangeCommand, defineCommand, type PlanBody, type PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { GuestType } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { findOrGone } from '../guests.ts';
import * as options from '../options.ts';
import { replicateIfReplicated, restoreCopy } from '../privileges.ts';
import { planBeside } from './beside.ts';
import { besidePreview, besideResult } from './cards.ts';
import { isCopy, type RestoreIntent } from './intent.ts';
import { planReplace } from './replace.ts';
import { replacePreview, replaceResult } from './replace-cards.ts';

/** This file defines `ct restore` and `vm restore`, which differ in little. */

const RESTORE_OPTIONS = {
  from: options.optional(options.backup),
  hostname: options.optional(options.hostname, 'Name of the copy; default: the old one and the day of the backup'),
  node: options.optional(options.node, 'Node to restore it on; default: where the guest is'),
  storage: options.optional(options.storage, 'Storage for its disks; default: that of the guest'),
  start: options.optional(options.yesNo('start', 'Start the copy; default: no')),
  network: options.optional(options.yesNo('network', 'Connect the copy to the network; default: no')),
  replace: options.optional(
    options.yesNo('replace', 'In place of the guest itself, which must be stopped; default: no'),
  ),
  confirm: options.optional(options.confirm),
};

const BY_TYPE = {
  lxc: { noun: 'ct', label: 'container', vmid: options.ct, example: '103' },
  qemu: { noun: 'vm', label: 'VM', vmid: options.vm, example: '200' },
} as const;

/** Proxmox warns of the raw lines that it leaves out, and lists them. */
const SKIPPED_LINES = /^(?:skipping custom lxc options|lxc\.)/;

export function restoreCommand(type: GuestType, aliases: NonNullable<ChangeCommand['aliases']>) {
  const { noun, label, vmid, example } = BY_TYPE[type];
  return defineCommand({
    name: `${noun} restore`,
    summary: `Restore a ${label} from a backup as a copy beside it, stopped and without network`,
    examples: [
      `${noun} restore ${example}`,
      `${noun} restore ${example} yesterday`,
      `${noun} restore vmid:${example} from:"2026-12-01 02:30" start:yes`,
      `${noun} restore vmid:${example} from:yesterday replace:yes`,
    ],
    options: { vmid, ...RESTORE_OPTIONS },
    positional: ['vmid', 'from'],
    aliases,
    action: `${noun}.restore`,
    privileges: [...restoreCopy, ...replicateIfReplicated],
    risk: 'disruptive',
    version: 1,
    plan: async (wanted, context: PlanContext<RestoreIntent>): Promise<PlanBody<RestoreIntent>> => {
      const { guest, gone } = await findOrGone(context, wanted.vmid, type, wanted.node);
      const { confirm, replace } = wanted;
      if (confirm !== undefined && confirm !== guest.vmid)
        fail('bad-input', {
          what: `${guestLabel(guest)} was not restored`,
          why: `confirm:${confirm} is not its number`,
          next: `type its number again: confirm:${guest.vmid}`,
        });
      if (replace) return planReplace(guest, { ...wanted, gone }, context);
      return planBeside(guest, { ...wanted, gone }, context);
    },
    preview: ({ intent, ...plan }) => {
      if (isCopy(intent)) return besidePreview({ ...plan, intent });
      return replacePreview({ ...plan, intent });
    },
    result: ({ intent, ...plan }, run) => {
      if (isCopy(intent)) return besideResult({ ...plan, intent }, run);
      return replaceResult({ ...plan, intent }, run);
    },
    tellsItself: ({ intent }, warning) => intent.rawLines !== undefined && SKIPPED_LINES.test(warning),
  });
}
