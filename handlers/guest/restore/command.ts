import type { Guest } from '../../../src/core/cluster/cluster.ts';
import {
  type ChangeCommand,
  defineCommand,
  type PlanBody,
  type PlanContext,
} from '../../../src/core/commands/command.ts';
import { findGuestOrDestroyed } from '../../../src/core/commands/guest-selection.ts';
import { fail } from '../../../src/core/failure.ts';
import { POWER_GUEST } from '../../../src/core/operations/guest/power.ts';
import { RESTORE_GUEST } from '../../../src/core/operations/guest/restore.ts';
import { PRIVILEGES_IF_REPLICATED } from '../../../src/core/operations/privileges.ts';
import type { GuestType } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import * as options from '../../options/index.ts';
import { withMissingJob, withMissingJobLine } from './backup-jobs.ts';
import { restoredCopyPreview, restoredCopyResult } from './copy-cards.ts';
import { overwriteProgress, restoredButNotStartedCard } from './early-ends.ts';
import { restoreInPlacePreview, restoreInPlaceResult } from './in-place-cards.ts';
import { type GuestRestoreIntent, isCopyIntent } from './intent.ts';
import { findSkippedBackups } from './pick-backup.ts';
import { planRestoreAsCopy, type RestoreRequest } from './plan-copy.ts';
import { planRestoreInPlace } from './plan-in-place.ts';
import { withOldDisksKept } from './set-aside.ts';
import { assertMayBeInList, withRoomForAll } from './several-guests.ts';
import { mayHaveCurrentData } from './twin-backups.ts';

/** Defines `ct restore` and `vm restore`. A copy is planned in `plan-copy.ts`, and `overwrite:yes` in `plan-in-place.ts`. */

const RESTORE_OPTIONS = {
  from: options.optional(options.backupOption),
  hostname: options.optional(
    options.hostnameOption,
    'Name of the copy; default: the old one and the day of the backup',
  ),
  node: options.optional(options.destinationOption, 'Node to restore it on; default: where the guest is'),
  storage: options.optional(options.storageOption, 'Storage for its disks; default: that of the guest'),
  start: options.optional(
    options.yesNoOption('start', 'Start it afterwards; default: only if it overwrites a running guest'),
  ),
  network: options.optional(options.yesNoOption('network', 'Connect the copy to the network; default: no')),
  overwrite: options.optional({
    ...options.yesNoOption('overwrite', 'In place of the guest itself, which is shut down first; default: no'),
    formerly: 'replace',
  }),
  confirm: options.optional(options.confirmOption),
};

const BY_TYPE = {
  lxc: { noun: 'ct', label: 'container', vmid: options.ctOption, example: '103' },
  qemu: { noun: 'vm', label: 'VM', vmid: options.vmOption, example: '200' },
} as const;

/** Proxmox warns of the raw lines that it leaves out, and lists them. */
const SKIPPED_LINES = /^(?:skipping custom lxc options|lxc\.)/;

/** Notes the request for a twin's newer backup. One that arrives while this request waits asks for no new approval. */
async function withTwinRestore(
  plan: PlanBody<GuestRestoreIntent>,
  guest: Guest,
  { vmid: _, confirm: __, from, ...asked }: RestoreRequest & { readonly confirm?: number | undefined },
  context: PlanContext<GuestRestoreIntent>,
): Promise<PlanBody<GuestRestoreIntent>> {
  const { intent } = plan;
  let twinRestore = context.previous?.intent.twinRestore;
  if (!context.previous) {
    const picked = { vmid: guest.vmid, at: intent.at, volid: intent.backup };
    const skipped = await findSkippedBackups(picked, intent.node, from, context);
    const newer = skipped.find((backup) => mayHaveCurrentData(backup, context.reader.name));
    const typed = Object.entries(asked).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, asTyped(value)]],
    );
    if (newer) twinRestore = { ...Object.fromEntries(typed), vmid: String(guest.vmid), from: newer.volid };
  }
  return twinRestore ? { ...plan, intent: { ...intent, twinRestore } } : plan;
}

function asTyped(value: string | boolean): string {
  if (typeof value === 'string') return value;
  return value ? 'yes' : 'no';
}

export function restoreCommand(type: GuestType, aliases: NonNullable<ChangeCommand['aliases']>) {
  const { noun, label, vmid, example } = BY_TYPE[type];
  return defineCommand({
    name: `${noun} restore`,
    summary: `Restore a ${label} from a backup as a copy beside it, stopped and without network`,
    examples: [
      `${noun} restore ${example}`,
      `${noun} restore ${example} yesterday`,
      `${noun} restore vmid:${example} from:"2026-12-01 02:30" start:yes`,
      `${noun} restore vmid:${example} from:yesterday overwrite:yes`,
    ],
    options: { vmid, ...RESTORE_OPTIONS },
    positional: ['vmid', 'from'],
    aliases,
    action: `${noun}.restore`,
    byHand: RESTORE_GUEST.byHand,
    privileges: [...RESTORE_GUEST.privileges, ...POWER_GUEST.privileges, ...PRIVILEGES_IF_REPLICATED],
    findsDestroyed: true,
    screensRefusals: true,
    severalGuests: true,
    atSetTime: false,
    // A restore that replaces the guest is destructive, by `countsAs` in src/core/operations/guest/restore.ts.
    risk: 'disruptive',
    version: 1,
    plan: async (wanted, context: PlanContext<GuestRestoreIntent>): Promise<PlanBody<GuestRestoreIntent>> => {
      const { guest, gone } = await findGuestOrDestroyed(context, wanted.vmid, type, wanted.node);
      const { confirm, overwrite } = wanted;
      if (confirm !== undefined && confirm !== guest.vmid)
        fail('bad-input', {
          what: `${guestLabel(guest)} was not restored`,
          why: `confirm:${confirm} is not its number`,
          next: `type its number again: confirm:${guest.vmid}`,
        });
      if (context.joint) assertMayBeInList(guest, gone, overwrite);
      const request = { ...wanted, gone };
      const finish = async (plan: PlanBody<GuestRestoreIntent>) =>
        withMissingJob(await withTwinRestore(plan, guest, wanted, context), context);
      if (!overwrite) return finish(await planRestoreAsCopy(guest, request, context));
      let plan = await planRestoreInPlace(guest, request, context);
      if (gone) plan = await withOldDisksKept(await withRoomForAll(plan, guest, context), guest, context);
      return finish(plan);
    },
    preview: ({ intent, ...plan }) => {
      const card = isCopyIntent(intent)
        ? restoredCopyPreview({ ...plan, intent })
        : restoreInPlacePreview({ ...plan, intent });
      if (!intent.twinRestore) return card;
      const offer = {
        label: 'Restore the newer backup instead',
        command: `${noun} restore`,
        options: intent.twinRestore,
      };
      return { ...card, offers: [offer, ...(card.offers ?? [])] };
    },
    result: ({ intent, ...plan }, run) => {
      if (isCopyIntent(intent))
        return withMissingJobLine(restoredCopyResult({ ...plan, intent }, run), plan, intent.vmid);
      return withMissingJobLine(restoreInPlaceResult({ ...plan, intent }, run), plan, intent.vmid);
    },
    progress: ({ intent, ...plan }, run) =>
      isCopyIntent(intent) ? undefined : overwriteProgress({ ...plan, intent }, run),
    failedResult: ({ intent, ...plan }, run) =>
      isCopyIntent(intent) ? undefined : restoredButNotStartedCard({ ...plan, intent }, run),
    explainsWarning: ({ intent }, warning) => intent.rawLines !== undefined && SKIPPED_LINES.test(warning),
  });
}
