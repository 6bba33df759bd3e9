import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { findKeptDisks } from '../../../src/core/old-disks/find-kept.ts';
import { isGuestOf } from '../../../src/core/old-disks/read.ts';
import { isSameVolume } from '../../../src/core/pve/volume-use.ts';
import { readSetAside } from '../../../src/core/store/set-aside.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { findNewerData } from '../../replication/safeguards/newer-data.ts';

/** After a recovery, the returned node has the changes that the guest has lost: on kept disks, or on an unrenewed replica. */

type Sources = Pick<ReadContext, 'reader' | 'kept'>;

export interface OldDisksOnNode {
  readonly node: string;
  /** The guest ran on them until then, in epoch seconds. It is 0 if that is unknown. */
  readonly until: number;
  /** Whether `from:NODE:live` reads that volume there. */
  has(volid: string): boolean;
}

/** Lists the other nodes that are up and have old disks of the guest. A node that is off is not asked. */
export async function findOldDisksElsewhere(
  guest: Guest,
  { reader, kept }: Sources,
): Promise<readonly OldDisksOnNode[]> {
  const others = (await reader.nodes()).filter(({ name, online }) => online && name !== guest.node);
  const isUp = (node: string) => others.some(({ name }) => name === node);
  const [keptDisks, newer] = await Promise.all([
    readKeptDisks(guest, isUp, { reader, kept }),
    attempt(() => findNewerData(guest, reader)),
  ]);
  const ofJobs = (answerOf(newer) ?? [])
    .filter(({ node }) => isUp(node))
    // While the guest's own node is down, an ordinary replica has no known state either.
    .filter(({ job, sign }) => sign !== 'untold' || job.disabled)
    .map(({ node }) => ({ node, until: 0, has: () => true }));
  return [...keptDisks.filter(({ isOwn }) => isOwn), ...ofJobs];
}

/** Refuses a volume that an earlier guest with this number has left on that node. Its files may be somebody else's. */
export async function assertNotOfEarlierGuest(
  guest: Guest,
  { node, volid }: { readonly node: string; readonly volid: string },
  sources: Sources,
): Promise<void> {
  const keptDisks = await readKeptDisks(guest, (name) => name === node, sources);
  if (keptDisks.every(({ has, isOwn }) => isOwn || !has(volid))) return;
  throwRefusal('conflict', {
    why: `On ${node}, ${volid} is the old disk of an earlier guest with the number ${guest.vmid}`,
    next: cardText`choose a version of this guest: ${commandText('file versions', { vmid: guest.vmid })}`,
  });
}

/** Once the guest has moved home, `from:NODE:live` is its present disk, and no longer the old one beside it. */
export async function assertNoOldDisksMeant(guest: Guest, sources: Sources): Promise<void> {
  const { node, vmid } = guest;
  if (!(await readKeptDisks(guest, (name) => name === node, sources)).some(({ isOwn }) => isOwn)) return;
  throwRefusal('conflict', {
    why: `The guest is back on ${node}, so from:${node}:live no longer reads its old disks. They are still kept`,
    next: cardText`let root copy the file on ${node}, or move the guest to another node and ask again: ${commandText('migrate', { vmid })}`,
  });
}

/** Lists what these nodes keep under the guest's number. An earlier guest with that number may have left it. */
async function readKeptDisks(guest: Guest, isAsked: (node: string) => boolean, { reader, kept }: Sources) {
  const all = await readSetAside(kept, reader.name);
  const found = await findKeptDisks(
    all.filter(({ vmid, node }) => vmid === guest.vmid && isAsked(node)),
    reader,
  );
  return mapWithLimit(
    found.filter(({ volids }) => volids.length > 0),
    async ({ aside, volids }) => ({
      node: aside.node,
      until: aside.until,
      has: (volid: string) => volids.some((one) => isSameVolume(one, volid)),
      isOwn: await isGuestOf(aside, guest, reader),
    }),
  );
}
