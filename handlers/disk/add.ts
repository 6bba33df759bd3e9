import type { GuestDetail } from '../../src/core/cluster.ts';
import {
  type CardWithOffers,
  defineCommand,
  type ParsedOptions,
  type PlanBody,
  type PlanContext,
} from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { GuestType, Plan, PlanRisk } from '../../src/core/plan.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { isCdOrCloudInit } from '../../src/core/pve/volumes.ts';
import type { RunRecord } from '../../src/core/request.ts';
import { POWER_UNCHANGED_LINE, previewCard, resultCard } from '../cards/change-cards.ts';
import { diskByHand } from '../operations/by-hand/disks.ts';
import { addDiskStep } from '../operations/disk-steps.ts';
import { DISK_SPACE_PRIVILEGE, guestPrivileges } from '../operations/privileges.ts';
import { withProtectionLifted } from '../operations/protection-steps.ts';
import { mountPointOption, newDiskSizeOption } from '../options/disks.ts';
import { guestOption, optional, storageOption, yesNoOption } from '../options/index.ts';
import { findGuestWithDisks, isUnusedDisk, LIFTS_PROTECTION_LINE, requireDiskStorage } from './changes/guest.ts';

const options = {
  vmid: guestOption,
  size: newDiskSizeOption,
  path: optional(mountPointOption),
  storage: optional(storageOption, 'Storage of the new disk; default: that of its first disk'),
  backup: optional(yesNoOption('backup', 'Whether backups of the guest hold it; default: yes')),
  replicate: optional(yesNoOption('replicate', 'Whether it is replicated where the guest is; default: yes')),
};

type DiskAddIntent = {
  readonly type: GuestType;
  readonly key: string;
  readonly storage: string;
  readonly gib: number;
  readonly path?: string | undefined;
  readonly backup: boolean;
  readonly replicate: boolean;
};

export const diskAdd = defineCommand({
  name: 'disk add',
  summary: 'Give a container or VM another disk, while it runs; it is backed up and replicated with the guest',
  examples: ['disk add 103 size:50 path:/srv/data', 'disk add 200 size:100 storage:local-zfs'],
  options,
  positional: ['vmid', 'size', 'path'],
  action: 'disk.add',
  byHand: diskByHand('add a disk', 'Add'),
  privileges: [guestPrivileges('VM.Config.Disk', 'VM.Config.Options'), DISK_SPACE_PRIVILEGE],
  risk: 'routine',
  version: 1,
  plan,
  preview(plan) {
    const { backup, path, type } = plan.intent;
    const lines = [type === 'lxc' ? `It is mounted at ${path ?? 'its path'}, and is empty.` : INSIDE_VM_LINE];
    if (backup) lines.push('Backups of the guest hold it from now on.');
    if (plan.steps.length > 1) lines.push(LIFTS_PROTECTION_LINE);
    return previewCard(plan, [...lines, POWER_UNCHANGED_LINE]);
  },
  result,
});

const INSIDE_VM_LINE = 'Inside the VM, somebody must then format and mount it.';

async function plan(
  wanted: ParsedOptions<typeof options>,
  context: PlanContext<DiskAddIntent>,
): Promise<PlanBody<DiskAddIntent>> {
  const { guest, what, planBasics } = await findGuestWithDisks(wanted.vmid, 'No disk was added to', context);
  const { backup = true, path, replicate = true, size: gib } = wanted;
  assertPathFitsGuest(guest, path, gib, what);
  const disks = guest.volumes.filter((disk) => disk.storage && !isUnusedDisk(disk) && !isCdOrCloudInit(disk.volid));
  const first = disks.find(({ key }) => /^(rootfs|scsi|virtio|sata|ide)/.test(key));
  const storages = await context.reader.storages(guest.node);
  const storage = requireDiskStorage(guest, storages, wanted.storage ?? first?.storage, what).id;
  const disk = { key: chooseFreeKey(guest, first?.key, what), storage, gib, path, backup, replicate };
  const step = addDiskStep(guest, disk);
  const risks: PlanRisk[] = [];
  if (!backup) risks.push({ code: 'not-backed-up', says: 'NO backup will hold what is on this disk.' });
  return {
    ...planBasics,
    title: `Add a disk to ${guestLabel(guest)}: ${disk.key}, ${gib} GiB on ${storage}`,
    intent: { type: guest.type, ...disk },
    observations: [{ label: 'State', value: guest.status }],
    risks,
    // The protection of a VM forbids only to remove disks (qemu-server 8.4 and 9.2, source).
    steps: guest.type === 'lxc' ? withProtectionLifted(guest, step) : [step],
  };
}

function assertPathFitsGuest({ type, vmid }: GuestDetail, path: string | undefined, gib: number, what: string): void {
  const command = `{root}disk add vmid:${vmid} size:${gib}`;
  if (type === 'lxc' && path === undefined)
    fail('bad-input', { what, why: 'A container needs a mount point for it', next: `${command} path:/srv/data` });
  if (type === 'qemu' && path !== undefined)
    fail('bad-input', { what, why: 'A VM mounts its disks itself, so it takes no path', next: command });
}

const PLACES_ON_BUS = { mp: 256, scsi: 31, virtio: 16, sata: 6 } as const;

/** A VM is known to have a driver only for the bus of its first disk. One that boots from IDE gets SATA. */
function busFor(type: GuestType, firstKey = 'scsi'): keyof typeof PLACES_ON_BUS {
  if (type === 'lxc') return 'mp';
  if (firstKey.startsWith('scsi')) return 'scsi';
  return firstKey.startsWith('virtio') ? 'virtio' : 'sata';
}

/** Proxmox would replace a disk that has the key, also one that waits for the next start. */
function chooseFreeKey({ next, type, volumes }: GuestDetail, firstKey: string | undefined, what: string): string {
  const bus = busFor(type, firstKey);
  const taken = new Set([...volumes, ...(next?.volumes ?? [])].map(({ key }) => key));
  for (let place = 0; place < PLACES_ON_BUS[bus]; place++) if (!taken.has(`${bus}${place}`)) return `${bus}${place}`;
  return fail('conflict', {
    what,
    why: `All its ${PLACES_ON_BUS[bus]} places for ${bus} disks are taken`,
    next: 'make one of its disks larger instead',
  });
}

function result({ intent, target }: Plan<DiskAddIntent>, run: RunRecord): CardWithOffers {
  const { gib, key, path, storage, type } = intent;
  const label = guestLabel({ type, vmid: Number(target.id), name: target.name });
  const title = `Disk added: ${label} has ${key}, ${gib} GiB on ${storage}`;
  if (path !== undefined) return resultCard(title, run, [`It is mounted at ${path}, and belongs to root.`]);
  const inside = 'inside the VM, find the empty disk with lsblk, format it, and mount it by its UUID in /etc/fstab.';
  const isPending = run.steps.some(({ name, result }) => name === 'add' && result === 'pending');
  if (!isPending) return resultCard(title, run, [`Next: ${inside}`]);
  const lines = [
    'The VM cannot take it while it runs. A reboot from inside the VM is not enough.',
    `Next: {root}vm reboot vmid:${target.id}`,
    `Then, ${inside}`,
  ];
  return {
    ...resultCard(`Restart needed: ${label} gets ${key} at its next start`, run, lines),
    tone: 'warning',
    offers: [{ label: `Restart ${target.id}`, command: 'vm reboot', options: { vmid: target.id } }],
  };
}
