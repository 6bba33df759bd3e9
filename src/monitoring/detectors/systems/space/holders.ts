import { z } from 'zod';
import type { DetectorWorld, Observation } from '../../../../core/news.ts';
import { size } from '../../../../core/text/format.ts';
import { HOUR } from '../../../../core/time-units.ts';
import { guestName } from '../../guest-names.ts';

/** What takes the space, as the program on a node tells it. Of folders it knows only a fixed list, such as /var/log. */

const bytes = z.number().nonnegative();
const named = z.array(z.object({ name: z.string().max(200), bytes })).max(40);

const facts = z.object({
  pools: z.array(
    z.object({ name: z.string(), snapshots: bytes, guests: z.array(z.object({ vmid: z.int(), bytes })), sets: named }),
  ),
  root: named,
  containers: z.array(
    z.object({
      vmid: z.int(),
      folders: named,
      /** Programs before 1.5.0 measure only the root disk. */
      mounts: z.array(z.object({ volume: z.string(), folders: named })).optional(),
    }),
  ),
});

/** It has no facts where the node could not say. */
export type Holders = { readonly at: number } & Partial<z.output<typeof facts>>;

export const holdersOf = ({ at, status, data }: Observation): Holders => ({
  at,
  ...(status === 200 ? facts.safeParse(data).data : {}),
});

/** What was measured half a day ago no longer says what takes the space. */
export function recentHolders(
  byNode: Record<string, Holders>,
  node: string | undefined,
  at: number,
): Holders | undefined {
  const holders = node === undefined ? undefined : byNode[node];
  return holders && at - holders.at < 12 * HOUR ? holders : undefined;
}

const NAMED = 3;
/** What takes less than this part of the used space explains nothing. */
const WORTH_NAMING = 0.05;

function largest(says: string, all: z.output<typeof named>, used: number): string[] {
  const some = all.filter((one) => one.bytes >= WORTH_NAMING * used).sort((a, b) => b.bytes - a.bytes);
  const names = some.slice(0, NAMED).map((one) => `${one.name} (${size(one.bytes)})`);
  return names.length > 0 ? [`${says}: ${names.join(', ')}.`] : [];
}

/** The guests have a line of their own, which is left out for people who may not see one of them. */
export function poolHolders(holders: Holders | undefined, pool: string, world: DetectorWorld): string[] {
  const found = holders?.pools?.find(({ name }) => name === pool);
  if (!found) return [];
  const guests = found.guests.map(({ vmid, bytes }) => ({ name: guestName(world.guests[vmid] ?? { vmid }), bytes }));
  const used = [...guests, ...found.sets].reduce((sum, one) => sum + one.bytes, 0);
  return [
    ...largest('Largest guests', guests, used),
    ...largest('Largest data sets that belong to no guest', found.sets, used),
    ...(found.snapshots > WORTH_NAMING * used ? [`Snapshots hold ${size(found.snapshots)}.`] : []),
  ];
}

export const rootHolders = (holders: Holders | undefined, used: number): string[] =>
  largest('Large folders', holders?.root ?? [], used);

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

/** Where the measured folders hold less than this part of the used space, a person has to look. */
const EXPLAINED = 0.5;

export function diskHolders(holders: Holders | undefined, disk: GuestDisk): DiskHolders {
  const { guest, id, gauge } = disk;
  // Only the right to run programs as root in every VM would show their folders.
  if (guest.type === 'qemu')
    return { lines: ['The bot cannot see what takes the space inside a VM.'], commands: findLargest(disk) };
  const container = holders?.containers?.find(({ vmid }) => vmid === guest.vmid);
  const measured = id === 'rootfs' ? container : container?.mounts?.find(({ volume }) => volume === id);
  const folders = measured?.folders ?? [];
  const lines = largest('Large folders', folders, gauge.used);
  if (folders.reduce((sum, one) => sum + one.bytes, 0) >= EXPLAINED * gauge.used) return { lines, commands: [] };
  const unknown = `The bot does not know what takes ${lines.length > 0 ? 'the rest' : 'the space'}.`;
  return { lines: [...lines, unknown], commands: findLargest(disk) };
}

/** A guest may choose its paths, and root pastes the line: any other path gets none. Nor does a drive of Windows. */
const PLAIN_PATH = /^\/[\w ./@+-]*$/;

function findLargest({ guest: { vmid, type, node }, gauge: { path = '/' } }: GuestDisk): string[] {
  if (!PLAIN_PATH.test(path)) return [];
  const line = `du -xh -d 2 ${path.includes(' ') ? `'${path}'` : path} | sort -h | tail`;
  return [type === 'qemu' ? `${line}  # in VM ${vmid}` : `pct exec ${vmid} -- ${line}  # on ${node ?? 'its node'}`];
}
