import type { Card, Fact } from '../../../src/core/card.ts';
import type { GuestDetail } from '../../../src/core/cluster.ts';
import type { Answered } from '../../../src/core/command.ts';
import type { Plan } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import type { Sizes } from '../../../src/core/pve/size-operations.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { count, mebibytes, sentence, size } from '../../../src/core/text/format.ts';
import { previewCard, resultCard } from '../cards.ts';
import type { NewDisk, PresentSize } from './disk.ts';
import type { ResizeIntent } from './intent.ts';
import { keysOf, type SizeKey, type SizeWish } from './sizes.ts';

/** What people read of new sizes before and after. */

function shown(key: SizeKey, value = 0): string {
  if (key === 'cores') return count(value, 'core');
  return value === 0 ? 'none' : mebibytes(value);
}

/** `4 cores`, `memory 8 GiB` */
const inWords = (sizes: SizeWish, keys: readonly SizeKey[]): readonly string[] =>
  keys.map((key) => `${key === 'cores' ? '' : `${key} `}${shown(key, sizes[key])}`);

/** What holds where nothing was ever set (pve-container 6.1, qemu-server 9.2, source). */
function unset({ type }: GuestDetail, key: SizeKey): string {
  if (key !== 'cores') return mebibytes(512);
  return type === 'lxc' ? 'all cores of the node' : count(1, 'core');
}

export const sizeWords = (sizes: SizeWish, disk: NewDisk | undefined): readonly string[] => [
  ...inWords(sizes, keysOf(sizes)),
  ...(disk ? [`${disk.disk.key} ${size(disk.to)}`] : []),
];

export function facts(guest: GuestDetail, sizes: SizeWish, before: Sizes, disk: NewDisk | undefined): readonly Fact[] {
  const used = guest.status === 'stopped' || !guest.memoryUsed ? '' : `, ${size(guest.memoryUsed)} in use`;
  const old = (key: SizeKey) => (typeof before[key] === 'number' ? shown(key, before[key]) : unset(guest, key));
  return [
    { label: 'State', value: guest.status },
    ...keysOf(sizes).map((key) => ({
      label: sentence(key),
      value: `${old(key)} → ${shown(key, sizes[key])}${key === 'memory' ? used : ''}`,
    })),
    ...(disk ? [diskFact(disk)] : []),
  ];
}

const diskFact = ({ disk, from, storage, to }: NewDisk): Fact => ({
  label: `Disk ${disk.key}${disk.mountpoint ? ` (${disk.mountpoint})` : ''}`,
  value: `${sizeBefore(from)} → ${size(to)} on ${storage.id}`,
});

function sizeBefore(from: PresentSize): string {
  if (from === 'unlimited') return 'no limit';
  return from === 'unknown' ? 'size unknown' : size(from);
}

const isMachine = ({ command }: Plan<ResizeIntent>): boolean => command.startsWith('vm ');

export const preview = (plan: Plan<ResizeIntent>): Card =>
  previewCard(plan, [...whenLines(plan), ...roundedLines(plan.intent), ...diskLines(plan.intent), ...partition(plan)]);

function whenLines({ intent: { running, waits }, target }: Plan<ResizeIntent>): readonly string[] {
  if (waits.length > 0)
    return [
      `It goes on running. It gets the new ${waits.join(' and ')} only with a full stop and start.`,
      `For that, run {root}vm reboot vmid:${target.id} afterwards. A reboot from inside the VM is not enough.`,
    ];
  if (running === undefined) return [];
  return [
    running
      ? 'It goes on running, and has the new sizes at once.'
      : 'It stays off, and has the new sizes when it starts.',
  ];
}

function roundedLines({ memory, roundedFrom }: ResizeIntent): readonly string[] {
  if (memory === undefined || roundedFrom === undefined) return [];
  return [`${roundedFrom} MiB are rounded up to ${memory} MiB: with memory hotplug, Proxmox gives whole modules only.`];
}

function diskLines({ capped, disk, smaller }: ResizeIntent): readonly string[] {
  if (disk === undefined) return [];
  if (capped) return [`Only root can take the limit from ${disk} again, on its node.`];
  return [smaller ? `A smaller ${disk} deletes nothing, and can grow again.` : `A larger ${disk} CANNOT be undone.`];
}

const partition = (plan: Plan<ResizeIntent>): readonly string[] =>
  plan.intent.disk && isMachine(plan)
    ? ['Inside the VM, somebody must then grow the partition and its file system.']
    : [];

/** What waits is what Proxmox said after the change, not what the plan expected. */
function waiting({ intent, steps }: Plan<ResizeIntent>, run: RunRecord): readonly SizeKey[] {
  const step = steps.find(({ probe }) => probe.kind === 'guest-settings');
  const told = run.steps.find(({ name }) => name === step?.name)?.result;
  const keys = told && typeof told === 'object' && 'waiting' in told ? told['waiting'] : undefined;
  return Array.isArray(keys) ? keysOf(intent).filter((key) => keys.includes(key)) : intent.waits;
}

export function result(plan: Plan<ResizeIntent>, run: RunRecord): Answered {
  const { intent, target } = plan;
  const waits = waiting(plan, run);
  const atOnce = keysOf(intent).filter((key) => !waits.includes(key));
  const disk = intent.bytes === undefined ? [] : [`${intent.disk ?? 'disk'} ${size(intent.bytes)}`];
  const done = [...inWords(intent, atOnce), ...disk].join(', ');
  const label = guestLabel({ type: isMachine(plan) ? 'qemu' : 'lxc', vmid: Number(target.id), name: target.name });
  if (waits.length === 0) return resultCard(`Resized: ${label} has ${done}`, run, partition(plan));
  return {
    ...resultCard(`Restart needed: ${label} gets ${inWords(intent, waits).join(', ')} at its next start`, run, [
      ...(done ? [`It has ${done} already.`] : []),
      'Until then it runs as before. A reboot from inside the VM is not enough.',
      `Next: {root}vm reboot vmid:${target.id}`,
      ...partition(plan),
    ]),
    tone: 'warning',
    offers: [{ label: `Restart ${target.id}`, command: 'vm reboot', options: { vmid: target.id } }],
  };
}
