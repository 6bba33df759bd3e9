import type { CardText, Fact } from '../../../src/core/chat/card.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { CardWithOffers, PlanPreview } from '../../../src/core/commands/command.ts';
import { keysPendingAfter, type SizeSettings } from '../../../src/core/operations/guest/settings.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import type { CurrentDiskSize } from '../../../src/core/pve/disk-size.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { capitalize, countOf, formatBytes, formatMiB } from '../../../src/core/text/format.ts';
import { dangersOf, previewCard, resultCard } from '../../cards/change-cards.ts';
import { guestName } from '../name.ts';
import type { DiskResize } from './disk.ts';
import type { ResizeIntent } from './intent.ts';
import { type RequestedSizes, type SizeKey, sizeKeysOf } from './sizes.ts';

function formatSize(key: SizeKey, value = 0): string {
  if (key === 'cores') return countOf(value, 'core');
  return value === 0 ? 'none' : formatMiB(value);
}

/** Gives words such as `4 cores` and `memory 8 GiB`. */
function describeSizes(sizes: RequestedSizes, keys: readonly SizeKey[]): readonly string[] {
  return keys.map((key) => {
    const amount = formatSize(key, sizes[key]);
    return key === 'cores' ? amount : `${key} ${amount}`;
  });
}

/** A guest has these sizes where none was ever set (pve-container 6.1, qemu-server 9.2, source). */
function describeDefault({ type }: GuestDetail, key: SizeKey): string {
  if (key !== 'cores') return formatMiB(512);
  return type === 'lxc' ? 'all cores of the node' : countOf(1, 'core');
}

export function describeNewSizes(sizes: RequestedSizes, disk: DiskResize | undefined): readonly string[] {
  const words = [...describeSizes(sizes, sizeKeysOf(sizes))];
  if (disk) words.push(`${disk.disk.key} ${formatBytes(disk.to)}`);
  return words;
}

export function resizeFacts(
  guest: GuestDetail,
  sizes: RequestedSizes,
  before: SizeSettings,
  disk: DiskResize | undefined,
): readonly Fact[] {
  const rows: Fact[] = [{ label: 'State', value: guest.status }];
  for (const key of sizeKeysOf(sizes)) {
    const old = typeof before[key] === 'number' ? formatSize(key, before[key]) : describeDefault(guest, key);
    let value = `${old} → ${formatSize(key, sizes[key])}`;
    if (key === 'memory' && guest.status !== 'stopped' && guest.memoryUsed)
      value += `, ${formatBytes(guest.memoryUsed)} in use`;
    rows.push({ label: capitalize(key), value, stands: 'in-summary' });
  }
  if (disk) rows.push(diskFact(disk));
  return rows;
}

function diskFact({ disk, from, storage, to }: DiskResize): Fact {
  let label = `Disk ${disk.key}`;
  if (disk.mountpoint) label += ` (${disk.mountpoint})`;
  return { label, value: `${sizeBefore(from)} → ${formatBytes(to)} on ${storage.id}`, stands: 'in-summary' };
}

function sizeBefore(from: CurrentDiskSize): string {
  if (from === 'unlimited') return 'no limit';
  return from === 'unknown' ? 'size unknown' : formatBytes(from);
}

const isVm = ({ command }: Plan<ResizeIntent>): boolean => command.startsWith('vm ');

export function resizePreview(plan: Plan<ResizeIntent>): PlanPreview {
  const { intent, target } = plan;
  const details: CardText[] = [...roundedLines(intent), ...partitionLines(plan)];
  if (intent.waits.length > 0)
    details.unshift(
      cardText`For the new ${intent.waits.join(' and ')}, run ${asCode(`{root}vm reboot vmid:${target.id}`)} afterwards. A reboot from inside the VM is not enough.`,
    );
  if (intent.disk !== undefined && intent.smaller && !intent.capped)
    details.push(`Shrinking ${intent.disk} deletes nothing, and it can grow again.`);
  return previewCard(plan, timingLines(guestName(target), intent), {
    dangers: dangersOf('no-undo', lastingDiskLines(plan)),
    details,
    states: { memory: intent.memory, swap: intent.swap },
  });
}

function timingLines(name: string, { running, waits }: ResizeIntent): readonly string[] {
  if (waits.length > 0) return [`${name} gets the new ${waits.join(' and ')} only with a full stop and start.`];
  if (running === undefined) return [];
  if (running) return [`${name} keeps running, and gets the new sizes immediately.`];
  return [`${name} stays off, and gets the new sizes when it starts.`];
}

function roundedLines({ memory, roundedFrom }: ResizeIntent): readonly string[] {
  if (memory === undefined || roundedFrom === undefined) return [];
  return [`${roundedFrom} MiB are rounded up to ${memory} MiB: with memory hotplug, Proxmox gives whole modules only.`];
}

function lastingDiskLines({ intent: { capped, disk, smaller }, isReversible }: Plan<ResizeIntent>): readonly string[] {
  if (disk === undefined) return [];
  if (capped) return [`Only root can remove the limit from ${disk} again, on its node.`];
  return smaller || isReversible ? [] : [`Growing ${disk} cannot be undone.`];
}

function partitionLines(plan: Plan<ResizeIntent>): readonly string[] {
  if (!plan.intent.disk || !isVm(plan)) return [];
  return ['Inside the VM, somebody must then grow the partition and its file system.'];
}

function insideVmLines(plan: Plan<ResizeIntent>): readonly string[] {
  const lines = partitionLines(plan);
  if (lines.length === 0) return [];
  if (plan.intent.isWindows) return [...lines, 'Windows: Disk Management → Extend Volume.'];
  return [
    ...lines,
    'Linux: find it with lsblk, then growpart, then resize2fs (ext4) or xfs_growfs; with LVM, pvresize and lvextend -r.',
  ];
}

/** The pending sizes are those that Proxmox reported after the change, not those that the plan expected. */
function pendingKeys(plan: Plan<ResizeIntent>, run: RunRecord): readonly SizeKey[] {
  const keys = keysPendingAfter(plan, run) ?? plan.intent.waits;
  return sizeKeysOf(plan.intent).filter((key) => keys.includes(key));
}

export function resizeResult(plan: Plan<ResizeIntent>, run: RunRecord): CardWithOffers {
  const { intent, target } = plan;
  const waits = pendingKeys(plan, run);
  const atOnce = sizeKeysOf(intent).filter((key) => !waits.includes(key));
  const applied = [...describeSizes(intent, atOnce)];
  if (intent.bytes !== undefined) applied.push(`${intent.disk ?? 'disk'} ${formatBytes(intent.bytes)}`);
  const done = applied.join(', ');
  const label = guestLabel({ type: isVm(plan) ? 'qemu' : 'lxc', vmid: Number(target.id), name: target.name });
  if (waits.length === 0) return resultCard(`Resized: ${label} has ${done}`, run, insideVmLines(plan));
  const lines = [
    'Until then the VM runs as before. A reboot from inside the VM is not enough.',
    cardText`Next: ${commandText('vm reboot', { vmid: target.id })}`,
    ...insideVmLines(plan),
  ];
  if (done) lines.unshift(`The VM has ${done} already.`);
  return {
    ...resultCard(
      `Restart needed: ${label} gets ${describeSizes(intent, waits).join(', ')} at its next start`,
      run,
      lines,
    ),
    tone: 'warning',
    offers: [{ label: `Restart ${target.id}`, command: 'vm reboot', options: { vmid: target.id } }],
  };
}
