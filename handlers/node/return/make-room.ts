import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { mayOfferDeletion } from '../../../src/core/old-disks/judge.ts';
import { type JudgedKeptDisks, mayFreeKeptDisks } from '../../../src/core/old-disks/read.ts';
import { freeKeptDiskLines } from '../../../src/core/old-disks/root-lines.ts';
import { storageOfVolume } from '../../../src/core/operations/lookups.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';

/** The old disks whose deletion would make room for the guests that stay away. An only copy is never among them. */
export type RoomToMake = {
  readonly node: string;
  readonly guests: readonly { readonly vmid: number; readonly name: string }[];
  /** What root types, where the node does not let the bot delete them. */
  readonly rootLines?: readonly string[];
};

/** `withoutRoom` has the full storage of each guest that stays. Their own old disks come first. */
export async function findRoomToMake(
  node: string,
  kept: readonly JudgedKeptDisks[],
  withoutRoom: ReadonlyMap<number, string>,
  { nodes, zone }: Pick<PlanContext, 'nodes' | 'zone'>,
): Promise<RoomToMake | undefined> {
  const full = new Set(withoutRoom.values());
  const deletable = kept
    .filter(({ volids }) => volids.some((volid) => full.has(storageOfVolume(volid))))
    .filter(({ disks }) => mayOfferDeletion(disks));
  const ofStaying = deletable.filter(({ aside }) => withoutRoom.has(aside.vmid));
  const chosen = ofStaying.length > 0 ? ofStaying : deletable;
  if (chosen.length === 0) return undefined;
  const guests = [...new Map(chosen.map(({ aside: { vmid, name } }) => [vmid, { vmid, name }])).values()];
  if (await mayFreeKeptDisks(node, nodes)) return { node, guests };
  return { node, guests, rootLines: chosen.flatMap((one) => freeKeptDiskLines(one, one.disks, zone)) };
}

const MAX_BUTTONS = 3;

export function wordRoomToMake(room: RoomToMake | undefined): {
  readonly lines: readonly CardText[];
  readonly code?: readonly string[];
  readonly offers?: readonly CommandOffer[];
} {
  if (!room) return { lines: [] };
  const { node, guests, rootLines } = room;
  const again = commandText('node return', { node });
  const intro = 'To make room, delete old disks whose changes nobody needs';
  if (rootLines)
    return { lines: [cardText`${intro}, as root on ${node}. Then: ${again}`], code: [rootLines.join('\n')] };
  const offers = guests.map(({ vmid }) => ({
    label: `Delete old disks of ${vmid}`,
    command: 'disk remove',
    options: { vmid: String(vmid), node },
  }));
  const first = commandText('disk remove', offers[0]?.options);
  const others =
    guests.length > 1
      ? `, and likewise for ${guests
          .slice(1)
          .map(({ vmid }) => vmid)
          .join(', ')}`
      : '';
  return { lines: [cardText`${intro}: ${first}${others}. Then: ${again}`], offers: offers.slice(0, MAX_BUTTONS) };
}
