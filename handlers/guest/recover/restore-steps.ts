import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { contentsBesideBackup, contentsBesideGuest, keptContentsStep } from '../../../src/core/old-disks/contents.ts';
import { reattachDiskStep } from '../../../src/core/operations/disk/reattach.ts';
import { setConfigKey, settingsParams } from '../../../src/core/operations/guest/config.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { restoreStep, withNotesOf } from '../../../src/core/operations/guest/restore.ts';
import { releaseNumberStep, setAsideSteps } from '../../../src/core/operations/guest/set-aside.ts';
import { type ApiCall, type OffNode, type PlannedStep, RUN_MARKER } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import type { SetAside } from '../../../src/core/store/set-aside.ts';
import { formatIsoDateTime } from '../../../src/core/text/format.ts';
import { disksOnStorages, restoredDiskSetting } from '../restore/copy-parameters.ts';
import type { ChosenRestore } from './choose-restore.ts';
import { setupOfLostGuest } from './guest-config.ts';
import { emptyDriveStep } from './start-obstacles.ts';

/**
 * The steps that restore a guest under its own number. Its config is set aside first, so that no node can boot it again,
 * and the restore needs no force.
 */

export interface RestoreStepsFrame {
  readonly aside: SetAside;
  /** The node whose program sets the config aside: that of the restore, unless the guest's own is up. */
  readonly setAsideOn: string;
  readonly whileOff?: OffNode | undefined;
  /** If its start fails, it stays on its new node, since only there can its settings be changed. */
  readonly mayNotStart?: boolean;
  /** HA ignores the guest afterwards. */
  readonly staysIgnored?: boolean | undefined;
  /** A ZFS copy has some of what only the old disks would have otherwise. */
  readonly isCopied?: true | undefined;
  /** The backup is of disks that the guest has left, so it holds none of the present ones. */
  readonly isOfOtherDisks?: boolean;
  /** These steps come right before the start. */
  readonly beforeStart?: readonly PlannedStep[] | undefined;
}

export type StepsChoice = Pick<
  ChosenRestore,
  'archived' | 'backup' | 'drives' | 'lacks' | 'lost' | 'oldDriveRemoval' | 'place' | 'reattached' | 'tags'
>;

/** Only the swap undoes the restore. A destroy would take the guest's pool, permissions, jobs and firewall file along. */
export function recoveryRestoreSteps(
  guest: Guest,
  chosen: StepsChoice,
  {
    aside,
    setAsideOn,
    whileOff,
    beforeStart = [],
    isCopied,
    isOfOtherDisks,
    mayNotStart,
    staysIgnored,
  }: RestoreStepsFrame,
  context: Pick<PlanContext, 'asker' | 'zone'>,
): readonly PlannedStep[] {
  const { archived, backup, drives, lacks, lost, oldDriveRemoval, place, reattached } = chosen;
  const { type, vmid } = guest;
  const restored = { ...guest, node: place.node };
  const [hold, setAside] = setAsideSteps(aside, place.node, { by: setAsideOn, from: guest.node });
  const ifAtHome = { home: { node: aside.node, type, vmid }, elsewhere: place.node };
  const goesWith = setAside.name;
  const { volumes } = setupOfLostGuest(lost);
  const kept = volumes.filter(({ key }) => !reattached.includes(key));
  const lack = lacks.length > 0 && { lacks };
  const contents = keptContentsStep(aside, {
    ...contentsBesideBackup(kept, backup, archived),
    ...(isOfOtherDisks && contentsBesideGuest(kept, [], backup.at)),
    ...lack,
    ...(isCopied && { isCopied }),
    ...(staysIgnored && { isIgnoredByHa: true }),
  });
  const attachments = reattached.map((key) => reattachDiskStep(restored, { key, line: lost.config[key] ?? '' }, true));
  const stays = mayNotStart && {
    sparesRest: `${guestLabel(guest)} stays on ${place.node}, also when ${aside.node} returns.`,
  };
  const start = [...beforeStart, { ...startStep(restored), whileOff, ...stays }];
  return [
    {
      ...hold,
      undo: hold.undo?.map((undo) => ({ ...undo, ifAtHome })),
      stays: `The number of ${guestLabel(guest)} stays reserved for it.`,
    },
    { ...setAside, whileOff },
    ...(oldDriveRemoval ? [{ ...oldDriveRemoval, goesWith }] : []),
    { ...unpackStep(restored, chosen, context), goesWith },
    { ...contents, secures: true, goesWith },
    { ...releaseNumberStep(aside), secures: true },
    ...attachments.map(({ stays: _, ...step }) => ({ ...step, secures: true as const, goesWith })),
    ...drives.map(({ key, volid }) => ({ ...emptyDriveStep(restored, key, volid), goesWith })),
    ...(lacks.length === 0 ? start : []),
  ];
}

function unpackStep(guest: Guest, chosen: StepsChoice, { asker, zone }: Pick<PlanContext, 'asker' | 'zone'>) {
  const { archived, backup, lacks, tags } = chosen;
  const { node, type, vmid } = guest;
  const description = `Restored from its backup of ${formatIsoDateTime(toMs(backup.at), zone).slice(0, 16)} for ${asker.id} by Bascule\n${RUN_MARKER}`;
  // A guest that lacks something must not start at the next boot either.
  const parameters = { ...restoreParameters(type, chosen), ...(lacks.length > 0 && { onboot: 0 }) };
  const plain = restoreStep(guest, backup.volid, { ...parameters, description, start: 0 });
  const {
    undo: _destroy,
    byHand: _lines,
    ...restore
  } = archived.notes ? withNotesOf(backup.volid, node, plain) : plain;
  const step: PlannedStep = { ...restore, probe: { kind: 'guest-restored', node, type, vmid, isRecovery: true } };
  return tags ? { ...step, afterwards: setTagsCall(guest, tags) } : step;
}

/** Sent with the restore, a tag that Proxmox refuses would fail it. */
function setTagsCall(guest: Guest, tags: readonly string[]): PlannedStep['afterwards'] {
  const value = tags.join(';');
  return {
    says: `Setting the tags of ${guestLabel(guest)}`,
    call: setConfigKey(guest, 'tags', value, settingsParams({ tags: value })).call,
    otherwise: `It has the tags of its backup. Before the outage it had: ${tags.join(', ') || 'none'}.`,
  };
}

/** The guest keeps the name, network and protection that it has now. Its other settings are those of the backup. */
export function restoreParameters(
  type: Guest['type'],
  { archived, lost: { config }, place }: Pick<ChosenRestore, 'archived' | 'lost' | 'place'>,
): ApiCall['params'] {
  const params: Record<string, string | number> = {};
  // A card that was removed since must not come back connected. With its MAC address, a card that is sent keeps that.
  for (const { key, rest } of archived.cards) params[key] = `${rest},link_down=1`;
  for (const [key, value] of Object.entries(config))
    if (/^(net\d+|ipconfig\d+|hostname|name)$/.test(key)) params[key] = value;
  for (const key of ['onboot', 'protection'] as const)
    if (archived.setup[key] !== (config[key] === '1')) params[key] = config[key] ?? 0;
  const storageOf = (key: string) => place.disks.find((disk) => disk.key === key)?.storage.id ?? '';
  const disks = disksOnStorages(archived);
  const storage = storageOf(disks[0]?.key ?? '');
  if (type === 'qemu')
    return disks.every((disk) => disk.storage === storageOf(disk.key)) ? params : { ...params, storage };
  for (const disk of disks) params[disk.key] = restoredDiskSetting(disk, storageOf(disk.key));
  return { ...params, storage };
}
