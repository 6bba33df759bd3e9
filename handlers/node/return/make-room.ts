import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { mayOfferDeletion } from '../../../src/core/old-disks/judge.ts';
import { deleteOffer } from '../../../src/core/old-disks/offers.ts';
import { type JudgedKeptDisks, mayFreeKeptDisks } from '../../../src/core/old-disks/read.ts';
import { freeKeptDiskBlock } from '../../../src/core/old-disks/root-lines.ts';
import { storageOfVolume } from '../../../src/core/operations/lookups.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { codeBlock } from '../../../src/core/text/folded.ts';
import { guestPart } from '../../../src/core/text/parts.ts';

/** The old disks whose deletion would make room for the guests that stay away. An only copy is never among them. */
export type RoomToMake = {
  readonly node: string;
  /** `rootBlock` is what root types, where the node does not let the bot delete them. */
  readonly guests: readonly { readonly vmid: number; readonly name: string; readonly rootBlock?: readonly string[] }[];
  /** Plans of 0.16.0 have root's lines for all guests here. */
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
  const blockOf = (vmid: number) =>
    chosen.filter(({ aside }) => aside.vmid === vmid).flatMap((one) => freeKeptDiskBlock(one, zone));
  return { node, guests: guests.map((guest) => ({ ...guest, rootBlock: blockOf(guest.vmid) })) };
}

const MAX_BUTTONS = 3;

/** Each of root's blocks deletes the disks of one guest. */
export function wordRoomToMake(room: RoomToMake | undefined): {
  readonly lines: readonly CardText[];
  readonly offers?: readonly CommandOffer[];
} {
  if (!room) return { lines: [] };
  const { node, guests, rootLines = [] } = room;
  const intro = 'To make room, delete old disks whose changes nobody needs';
  const blocks = [
    ...guests.flatMap(({ rootBlock, ...guest }) =>
      rootBlock ? [codeBlock([guestPart(guest, rootBlock.join('\n'))])] : [],
    ),
    ...rootLines.map((line) => codeBlock(line)),
  ];
  if (blocks.length > 0)
    return { lines: [cardText`${intro}, as root on ${node}, and ask for the return again.`, ...blocks] };
  const offers = guests.map(({ vmid }) => deleteOffer({ vmid, node }));
  const first = commandText('disk remove', offers[0]?.options);
  const later = guests.slice(1).map(({ vmid }) => vmid);
  const others = later.length > 0 ? `, and likewise for ${later.join(', ')}` : '';
  return {
    lines: [cardText`${intro}: ${first}${others}. Ask for the return again afterwards.`],
    offers: offers.slice(0, MAX_BUTTONS),
  };
}
