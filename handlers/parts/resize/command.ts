import type { GuestDetail } from '../../../src/core/cluster.ts';
import { type ChangeCommand, defineCommand, type PlanBody, type PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { GuestType, Risk } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { growDiskStep, sizesStep } from '../../../src/core/pve/size-operations.ts';
import { guestTarget } from '../cards.ts';
import { reachable } from '../checks.ts';
import { ct, type DiskSize, diskSize, memory, newCores, optional, swap, vm, volume } from '../options.ts';
import { diskSpace, onGuests } from '../privileges.ts';
import { facts, preview, result, sizeWords } from './cards.ts';
import { chooseDisk, type NewDisk, newDisk, roomToGrow } from './disk.ts';
import { shrinkStep } from './shrink.ts';
import { coresFit, memoryFits, memoryRisks, newSizes, type SizeWish } from './sizes.ts';

/** `ct resize` and `vm resize`. */

interface Wish extends SizeWish {
  readonly vmid: string;
  readonly disk?: DiskSize;
  readonly volume?: string;
}

const OPTIONS = {
  cores: optional(newCores),
  memory: optional(memory, 'New memory in MiB, or with G for GiB'),
  disk: optional(diskSize),
  volume: optional(volume),
};

const set = (tool: string, keys: readonly string[]): readonly string[] =>
  keys.flatMap((key) => [`${tool} set {vmid} --${key} {${key}}`, `${tool} set {vmid} -${key} {${key}}`]);

const SHARED = {
  positional: ['vmid'],
  privileges: [onGuests('VM.Config.CPU', 'VM.Config.Memory', 'VM.Config.Disk'), diskSpace],
  risk: 'routine',
  version: 1,
  preview,
  result,
} as const;

export const resizeContainer: ChangeCommand = defineCommand({
  ...SHARED,
  name: 'ct resize',
  summary: 'Change cores, memory, swap or the size of a disk of a container, while it runs',
  examples: ['ct resize 103 memory:4096', 'ct resize 103 cores:4 disk:+10G'],
  options: { vmid: ct, ...OPTIONS, swap: optional(swap) },
  aliases: ['pct resize {vmid} {volume} "{disk}"', ...set('pct', ['cores', 'memory', 'swap'])],
  action: 'ct.resize',
  plan: (wish, context) => plan('lxc', wish, context),
});

export const resizeMachine: ChangeCommand = defineCommand({
  ...SHARED,
  name: 'vm resize',
  summary: 'Change cores, memory or the size of a disk of a VM; some changes need a vm reboot',
  examples: ['vm resize 200 memory:8G', 'vm resize 200 disk:+20G'],
  options: { vmid: vm, ...OPTIONS },
  aliases: [
    'qm resize {vmid} {volume} "{disk}"',
    'qm disk resize {vmid} {volume} "{disk}"',
    ...set('qm', ['cores', 'memory']),
  ],
  action: 'vm.resize',
  plan: (wish, context) => plan('qemu', wish, context),
});

async function plan(type: GuestType, wish: Wish, context: PlanContext): Promise<PlanBody> {
  const { reader } = context;
  const found = await reader.findGuest(wish.vmid, type);
  const what = `${guestLabel(found)} was not resized`;
  namesSomething(found.vmid, type, wish, what);
  await reachable(found, context, what);
  const guest = await reader.guestDetail(found);
  const [settings, node] = await Promise.all([reader.settings(guest), reader.node(guest.node)]);
  const { sizes, before, waits } = newSizes(guest, wished(wish), settings);
  if (typeof sizes['cores'] === 'number') coresFit(guest, sizes['cores'], settings, node, what);
  if (typeof sizes['memory'] === 'number') memoryFits(guest, sizes['memory'], settings, node, what);
  const disk = await diskOf(guest, wish, context, what);
  const changesDisk = disk !== undefined && disk.to !== disk.from;
  if (Object.keys(sizes).length === 0 && !changesDisk)
    fail('conflict', { what, why: 'It has these sizes already', next: 'nothing to do' });
  const smaller = changesDisk && disk.to < disk.from ? await shrinkStep(guest, disk, context, what) : undefined;
  const room = changesDisk && !smaller ? await roomToGrow(guest, disk, context, what) : [];
  const words = sizeWords(sizes, changesDisk ? disk : undefined);
  return {
    refusal: what,
    target: guestTarget(guest, { ...(guest.mac ? { identity: guest.mac } : {}), protected: guest.protection }),
    title: `Resize ${guestLabel(guest)}: ${words.join(', ')}`,
    intent: {
      node: guest.node,
      ...sizes,
      waits,
      ...(changesDisk
        ? { disk: disk.disk.key, volume: disk.disk.volid, bytes: disk.to, smaller: smaller !== undefined }
        : {}),
    },
    guards: room,
    observations: facts(guest, sizes, before, changesDisk ? disk : undefined),
    risks: risksOf(guest, sizes['memory'], node),
    steps: [
      ...(Object.keys(sizes).length > 0 ? [sizesStep(guest, sizes, before)] : []),
      // Last, since nothing takes back a larger one.
      ...(changesDisk ? [smaller ?? growDiskStep(guest, disk.disk.key, disk.disk.volid, disk.to)] : []),
    ],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
}

const wished = ({ cores, memory: mib, swap: swapped }: Wish): SizeWish => ({
  ...(cores === undefined ? {} : { cores }),
  ...(mib === undefined ? {} : { memory: mib }),
  ...(swapped === undefined ? {} : { swap: swapped }),
});

function namesSomething(vmid: number, type: GuestType, wish: Wish, what: string): void {
  if (Object.keys(wished(wish)).length > 0 || wish.disk) return;
  fail('bad-input', {
    what,
    why: 'No new size was given',
    next: `for example: {root}${type === 'lxc' ? 'ct' : 'vm'} resize vmid:${vmid} memory:4096, or disk:+10G`,
  });
}

const risksOf = (
  guest: GuestDetail,
  mib: number | null | undefined,
  node: Parameters<typeof memoryRisks>[2],
): readonly Risk[] => (typeof mib === 'number' ? memoryRisks(guest, mib, node) : []);

async function diskOf(
  guest: GuestDetail,
  wish: Wish,
  context: PlanContext,
  what: string,
): Promise<NewDisk | undefined> {
  if (!wish.disk) return undefined;
  return newDisk(guest, chooseDisk(guest, wish.volume, what), wish.disk, context, what);
}
