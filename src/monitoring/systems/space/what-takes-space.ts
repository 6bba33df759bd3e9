import { z } from 'zod';
import type { DetectorWorld, Observation } from '../../../core/alerts/news.ts';
import { HOUR } from '../../../core/basics/time-units.ts';
import type { CardText } from '../../../core/chat/card.ts';
import { formatBytes } from '../../../core/text/format.ts';
import { guestsPart, quoted, vmidAndName } from '../../../core/text/parts.ts';
import { quoteForShell } from '../../../core/text/shell-word.ts';

/**
 * Says what takes the space, as the program on a node reports it. Of folders it knows only a fixed list, such as
 * /var/log.
 */

const bytes = z.number().nonnegative();
const namedSizes = z.array(z.object({ name: z.string().max(200), bytes })).max(40);

/** What the node could not measure is null. */
const holdersAnswer = z.object({
  pools: z
    .array(
      z.object({
        name: z.string(),
        snapshots: bytes,
        guests: z.array(z.object({ vmid: z.int(), bytes })),
        sets: namedSizes,
      }),
    )
    .nullable(),
  root: namedSizes.nullable(),
  containers: z.array(
    z.object({
      vmid: z.int(),
      folders: namedSizes.nullable(),
      /** Programs before 1.5.0 measure only the root disk. */
      mounts: z.array(z.object({ volume: z.string(), folders: namedSizes.nullable() })).optional(),
    }),
  ),
});

/** It has no facts where the node could not say. */
export type SpaceHolders = { readonly at: number } & Partial<z.output<typeof holdersAnswer>>;

export function readSpaceHolders({ at, status, data }: Observation): SpaceHolders {
  if (status !== 200) return { at };
  return { at, ...holdersAnswer.safeParse(data).data };
}

/** What was measured half a day ago no longer says what takes the space. */
export function recentSpaceHolders(
  byNode: Record<string, SpaceHolders>,
  node: string | undefined,
  at: number,
): SpaceHolders | undefined {
  const holders = node === undefined ? undefined : byNode[node];
  if (holders && at - holders.at < 12 * HOUR) return holders;
  return undefined;
}

const MAX_NAMED = 3;
/** What takes less than this part of the used space explains nothing. */
const WORTH_NAMING = 0.05;

function largestLine(label: string, all: z.output<typeof namedSizes>, used: number): string[] {
  const large = all.filter((item) => item.bytes >= WORTH_NAMING * used).sort((a, b) => b.bytes - a.bytes);
  const names = large.slice(0, MAX_NAMED).map((item) => `${item.name} (${formatBytes(item.bytes)})`);
  if (names.length === 0) return [];
  return [`${label}: ${names.join(', ')}.`];
}

/** The guests have a line of their own, which is left out for people who may not see one of them. */
export function poolHolderLines(holders: SpaceHolders | undefined, pool: string, world: DetectorWorld): CardText[] {
  if (holders?.pools === null) return ['The node could not measure what takes the space in the pool.'];
  const found = holders?.pools?.find(({ name }) => name === pool);
  if (!found) return [];
  const guests = found.guests.map(({ vmid, bytes }) => ({ name: vmidAndName(world.guests[vmid] ?? { vmid }), bytes }));
  const used = [...guests, ...found.sets].reduce((sum, item) => sum + item.bytes, 0);
  const named = found.guests.toSorted((a, b) => b.bytes - a.bytes).slice(0, MAX_NAMED);
  const lines: CardText[] = [
    ...largestLine('Largest guests', guests, used).map((line) => [guestsPart(named, line)]),
    ...largestLine('Largest data sets that belong to no guest', found.sets, used).map((line) => [quoted(line)]),
  ];
  if (found.snapshots > WORTH_NAMING * used) lines.push(`Snapshots hold ${formatBytes(found.snapshots)}.`);
  return lines;
}

export function rootHolderLines(holders: SpaceHolders | undefined, used: number): string[] {
  if (holders?.root === null) return ['The node could not measure its folders.'];
  return largestLine('Large folders', holders?.root ?? [], used);
}

/** What a card says of it, and the line with which a person finds out more. */
export interface DiskHolders {
  readonly lines: readonly string[];
  readonly commands: readonly string[];
}

interface GuestDisk {
  readonly guest: { readonly vmid: number; readonly type?: 'lxc' | 'qemu' | undefined; readonly node?: string };
  /** For a container it is `rootfs` or `mp0`. */
  readonly id: string;
  readonly gauge: { readonly used: number; readonly path?: string };
}

/** Where the measured folders hold less than this part of the used space, a person has to check. */
const EXPLAINED = 0.5;

export function describeDiskHolders(holders: SpaceHolders | undefined, disk: GuestDisk): DiskHolders {
  const { guest, id, gauge } = disk;
  // Only the right to run programs as root in every VM would show their folders.
  if (guest.type === 'qemu')
    return { lines: ['The bot cannot see what takes the space inside a VM.'], commands: duCommands(disk) };
  const container = holders?.containers?.find(({ vmid }) => vmid === guest.vmid);
  const measured = id === 'rootfs' ? container : container?.mounts?.find(({ volume }) => volume === id);
  const folders = measured?.folders ?? [];
  const lines = largestLine('Large folders', folders, gauge.used);
  if (folders.reduce((sum, item) => sum + item.bytes, 0) >= EXPLAINED * gauge.used) return { lines, commands: [] };
  const unexplained = lines.length > 0 ? 'the rest' : 'the space';
  return { lines: [...lines, `The bot does not know what takes ${unexplained}.`], commands: duCommands(disk) };
}

/** A guest may choose its paths, and root pastes the line: any other path gets none. Nor does a drive of Windows. */
const PLAIN_PATH = /^\/[\w ./@+-]*$/;

function duCommands({ guest: { vmid, type, node }, gauge: { path = '/' } }: GuestDisk): string[] {
  if (!PLAIN_PATH.test(path)) return [];
  const line = `du -xh -d 2 ${quoteForShell(path)} | sort -h | tail`;
  if (type === 'qemu') return [`${line}  # in VM ${vmid}`];
  return [`pct exec ${vmid} -- ${line}  # on ${node ?? 'its node'}`];
}
