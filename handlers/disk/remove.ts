import type { GuestDetail, Volume } from '../../src/core/cluster.ts';
import { defineCommand, type ParsedOptions, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { formatBytes } from '../../src/core/text/format.ts';
import { POWER_UNCHANGED_LINE, previewCard, resultCard } from '../cards/change-cards.ts';
import { readDiskSize } from '../guest/resize/disk.ts';
import { diskByHand } from '../operations/by-hand/disks.ts';
import { removeDiskStep } from '../operations/disk-steps.ts';
import { DISK_SPACE_PRIVILEGE, guestPrivileges } from '../operations/privileges.ts';
import { withProtectionLifted } from '../operations/protection-steps.ts';
import { defineOption, guestOption, optional, patternReader } from '../options/index.ts';
import {
  describeDiskChoices,
  findDisk,
  findGuestWithDisks,
  isUnusedDisk,
  LIFTS_PROTECTION_LINE,
} from './changes/guest.ts';

const unusedDiskOption = defineOption({
  summary: 'Which unused disk, if it has several: unused0, or its volume id',
  example: 'volume:unused0',
  read: patternReader(/^[\w/][\w.:/@+-]{0,200}$/, 'the name of a disk'),
});

const options = { vmid: guestOption, volume: optional(unusedDiskOption) };

type DiskRemoveIntent = { readonly key: string; readonly volid: string };

export const diskRemove = defineCommand({
  name: 'disk remove',
  summary: 'Delete an unused disk of a container or VM, such as the old one after a move',
  examples: ['disk remove 103', 'disk remove 200 volume:unused1'],
  options,
  positional: ['vmid', 'volume'],
  action: 'disk.remove',
  byHand: diskByHand('delete an unused disk', 'Remove'),
  privileges: [guestPrivileges('VM.Config.Disk', 'VM.Config.Options'), DISK_SPACE_PRIVILEGE],
  risk: 'destructive',
  version: 1,
  plan,
  preview(plan) {
    const lines = [
      'Deletes all data on it, with its ZFS snapshots. This CANNOT be undone: backups leave out unused disks.',
    ];
    if (plan.steps.length > 1) lines.push(LIFTS_PROTECTION_LINE);
    return previewCard(plan, [...lines, POWER_UNCHANGED_LINE]);
  },
  result: ({ intent, target }, run) => resultCard(`Disk deleted: ${intent.volid} of ${target.id} ${target.name}`, run),
});

async function plan(
  wanted: ParsedOptions<typeof options>,
  context: PlanContext<DiskRemoveIntent>,
): Promise<PlanBody<DiskRemoveIntent>> {
  const { guest, what, planBasics } = await findGuestWithDisks(wanted.vmid, 'No disk was deleted from', context);
  const disk = chooseUnusedDisk(guest, wanted.volume, what);
  const { key, volid } = disk;
  // Proxmox would only drop the entry, and keep the data (pve-container 6.1, qemu-server 9.2, source).
  if (disk.owner !== undefined && disk.owner !== guest.vmid)
    fail('conflict', {
      what,
      why: `Its ${key} has another number in its name (${volid}), and Proxmox deletes only a guest’s own disks`,
      next: 'check in Proxmox whose disk it is',
    });
  const size = await readDiskSize(guest, disk, context.reader);
  return {
    ...planBasics,
    title: `Delete unused disk ${volid} of ${guestLabel(guest)}`,
    intent: { key, volid },
    observations: [{ label: `Size of ${key}`, value: typeof size === 'number' ? formatBytes(size) : size }],
    risks: [],
    steps: withProtectionLifted(guest, removeDiskStep(guest, disk)),
  };
}

function chooseUnusedDisk(guest: GuestDetail, wanted: string | undefined, what: string): Volume {
  const unused = guest.volumes.filter(isUnusedDisk);
  const [only] = unused.length === 1 ? unused : [];
  const disk = wanted === undefined ? only : (findDisk(guest, wanted) ?? findDisk(guest, wanted.toLowerCase()));
  if (!disk && unused.length === 0) fail('not-found', { what, why: 'It has no unused disk', next: 'nothing to do' });
  if (!disk) {
    const why = wanted === undefined ? `It has ${unused.length} unused disks` : `It has no disk ${wanted}`;
    return fail('bad-input', { what, why, next: `say which one: ${describeDiskChoices(unused)}` });
  }
  const attached = [...guest.volumes, ...(guest.next?.volumes ?? [])].filter((volume) => !isUnusedDisk(volume));
  const use = attached.find(({ volid }) => volid === disk.volid);
  if (!use) return disk;
  return fail('conflict', {
    what,
    why: `${disk.volid} is in use as ${use.key}, and only unused disks are deleted from chat`,
    next: 'if you are sure, detach it in Proxmox first',
  });
}
