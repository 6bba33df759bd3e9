import type { ArchivedGuest, Backup } from '../../../src/core/backups/backups.ts';
import {
  describeFillLimit,
  judgeRestoreRoom,
  leastDataOf,
  needOfRestore,
  type RestoreNeed,
  type RoomVerdict,
  roomForRestores,
  sumOfNeeds,
} from '../../../src/core/backups/restore-room.ts';
import { chooseSureOnesFirst } from '../../../src/core/changes/joint-plan.ts';
import type { Guest, Node, Storage } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import type { GuestType, PlanDanger } from '../../../src/core/plans/plan.ts';
import { isArm } from '../../../src/core/pve/processors.ts';
import { diskContentType } from '../../../src/core/pve/volumes.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { scoreBackupHarm } from '../../backup/losses/harm-by-node.ts';
import { readEmptiedNodes } from '../../node/drain/emptied-nodes.ts';
import { freeMemoryOf } from '../placement/hardware.ts';
import { obstacleKind } from '../placement/verdict.ts';
import { disksOnStorages } from '../restore/copy-parameters.ts';
import { checkCanBeRecoveredOn, memoryOfLostGuest } from './guest-config.ts';
import type { RestoreSource } from './restore-source.ts';

/** This file chooses the node and the storages of a restore. The guests of one request are counted together. */

/** What a guest of the request takes of its new node. A replica takes no room. */
export interface ClaimOnNode {
  readonly node: string;
  readonly memory: number;
  readonly disks: readonly DiskClaim[];
}

export interface DiskClaim extends RestoreNeed {
  readonly key: string;
  readonly storage: Storage;
}

export interface PossiblePlace extends ClaimOnNode {
  readonly freeMemory: number | undefined;
  /** Why the guest cannot go there, whatever the others do. */
  readonly obstacle: string | undefined;
  /** The lower the better, and the first that differs decides. */
  readonly drawbacks: readonly number[];
  readonly backupHarm: number;
}

/** Nothing says how much a compressed archive holds. This usual ratio for zstd serves only to estimate the time. */
const UNPACKED_PER_BYTE = 2;

export function unpackedSize({ size, volid }: Backup, archived: ArchivedGuest): number {
  const unpacked = /\.(zst|gz|lzo)$/.test(volid) ? size * UNPACKED_PER_BYTE : size;
  const disks = disksOnStorages(archived);
  const limit = disks.reduce((sum, disk) => sum + (disk.size || Infinity), 0);
  return Math.min(unpacked, limit);
}

/**
 * Each disk returns to its own storage where the node has that. A VM's restore takes only one other storage, for all its
 * disks. The list is empty if no storage takes such a guest.
 */
export function claimDisks(
  type: GuestType,
  { archived, backup }: Pick<RestoreSource, 'archived' | 'backup'>,
  storages: readonly Storage[],
): readonly DiskClaim[] {
  const usable = storages.filter(({ active, content }) => active && content.includes(diskContentType(type)));
  const disks = disksOnStorages(archived);
  const own = disks.map((disk) => usable.find(({ id }) => id === disk.storage));
  const other = own.find(Boolean) ?? usable.toSorted((a, b) => (b.free ?? 0) - (a.free ?? 0))[0];
  if (!other) return [];
  const keepsOwn = type === 'lxc' || own.every(Boolean);
  const total = disks.reduce((sum, { size }) => sum + size, 0);
  const targets = disks.map((_, index) => (keepsOwn && own[index]) || other);
  // The size of an archive cannot be divided among storages.
  const leastData = new Set(targets).size > 1 ? 0 : leastDataOf(backup);
  return disks.map(({ key, size }, index) => {
    const storage = targets[index] ?? other;
    const share = total > 0 ? size / total : 1 / disks.length;
    return { key, storage, ...needOfRestore(storage, size || unpackedSize(backup, archived), share * leastData) };
  });
}

export async function readPossiblePlaces(
  guest: Guest,
  source: RestoreSource,
  context: PlanContext,
): Promise<readonly PossiblePlace[]> {
  const { everything } = context;
  const [all, verdicts, emptied, harm] = await Promise.all([
    everything.nodes(),
    checkCanBeRecoveredOn(source.nodes, guest, source.lost, everything),
    readEmptiedNodes(context),
    source.nodes.length > 1 ? scoreBackupHarm([guest], context) : undefined,
  ]);
  const memory = memoryOfLostGuest(guest, source.lost);
  const readPlace = async (node: string): Promise<PossiblePlace> => {
    const disks = claimDisks(guest.type, source, await everything.storages(node));
    // The plan empties a CD drive, and memory is counted for all guests.
    const against = verdicts.get(node)?.against.filter((one) => !['medium', 'memory'].includes(obstacleKind(one)));
    const noStorage = disks.length === 0 ? `No active storage of ${node} takes its disks` : undefined;
    const listed: Node | undefined = all.find(({ name, memoryTotal }) => name === node && memoryTotal);
    return {
      ...{ node, memory, disks, freeMemory: listed && freeMemoryOf(listed) },
      obstacle: noStorage,
      drawbacks: [against?.length ?? 0, Number(isArm(all, node)), Number(emptied.has(node))],
      backupHarm: harm?.get(guest.vmid)?.get(node) ?? 0,
    };
  };
  return Promise.all(source.nodes.map(readPlace));
}

/** What these guests put on one storage of a node. */
function needsOn(claims: readonly ClaimOnNode[], node: string, { id, shared }: Storage): readonly RestoreNeed[] {
  const disks = claims.filter((claim) => shared || claim.node === node).flatMap((claim) => claim.disks);
  return disks.filter((disk) => disk.storage.id === id);
}

function findStorageWhere(
  verdict: RoomVerdict,
  place: ClaimOnNode,
  earlier: readonly ClaimOnNode[],
): Storage | undefined {
  const verdictOf = (storage: Storage) => judgeRestoreRoom(storage, needsOn([...earlier, place], place.node, storage));
  return place.disks.find(({ storage }) => verdictOf(storage) === verdict)?.storage;
}

function whyNoRoom(place: ClaimOnNode, earlier: readonly ClaimOnNode[]): string | undefined {
  const storage = findStorageWhere('does-not-fit', place, earlier);
  if (!storage) return undefined;
  const { free = 0, id } = storage;
  const own = sumOfNeeds(needsOn([place], place.node, storage));
  const ofOthers = sumOfNeeds(needsOn(earlier, place.node, storage)).least;
  const atLeast = own.least < own.most ? 'at least ' : '';
  const needs = own.least > 0 ? `${atLeast}${formatBytes(own.least)}` : 'room';
  const beside = ofOthers ? `, of which the other guests take ${formatBytes(ofOthers)}` : '';
  const reserve = own.least + ofOthers <= free ? '. The rest is too little for the guests that run there' : '';
  return `It needs ${needs}, and ${id} of ${place.node} has ${formatBytes(free)} free${beside}${reserve}`;
}

/** By how much the disks may outgrow their storages. It is 0 where they surely fit. */
function possibleShortfall(place: ClaimOnNode, earlier: readonly ClaimOnNode[]): number {
  const shortfalls = place.disks.map(({ storage }) => {
    const { most } = sumOfNeeds(needsOn([...earlier, place], place.node, storage));
    return most - (roomForRestores(storage) ?? most);
  });
  return Math.max(0, ...shortfalls);
}

const memoryLeft = ({ freeMemory = Infinity, node }: PossiblePlace, earlier: readonly ClaimOnNode[]): number =>
  earlier.reduce((left, claim) => left - (claim.node === node ? claim.memory : 0), freeMemory);

/** The memory of a container is only a limit, so the checks warn of it. A VM takes its memory from those that run. */
function whyNoMemory(type: GuestType, place: PossiblePlace, earlier: readonly ClaimOnNode[]): string | undefined {
  const left = memoryLeft(place, earlier);
  if (type === 'lxc' || place.memory <= left) return undefined;
  return `It needs ${formatBytes(place.memory)} of memory, and ${place.node} has ${formatBytes(Math.max(0, left))} left`;
}

/**
 * Chooses among the places that fit beside the `earlier` guests, in this order: fewest drawbacks, the approved node, memory
 * left, most room, least harm to its backups, and fewest restores, since those of one node wait for each other.
 */
export function choosePlace(
  type: GuestType,
  places: readonly PossiblePlace[],
  earlier: readonly ClaimOnNode[],
  approved?: string,
): PossiblePlace {
  const whyNot = (place: PossiblePlace) =>
    place.obstacle ?? whyNoRoom(place, earlier) ?? whyNoMemory(type, place, earlier);
  const ranksOf = (place: PossiblePlace) => [
    ...place.drawbacks,
    Number(place.node !== approved),
    Number(place.memory > memoryLeft(place, earlier)),
    possibleShortfall(place, earlier),
    place.backupHarm,
    earlier.filter(({ node, disks }) => node === place.node && disks.length > 0).length,
  ];
  const compare = (a: readonly number[], b: readonly number[]) =>
    a.map((rank, index) => rank - (b[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
  const [best] = places.filter((place) => !whyNot(place)).sort((a, b) => compare(ranksOf(a), ranksOf(b)));
  return best ?? throwRefusal('conflict', { why: places.map(whyNot).join('. '), next: 'make room, then ask again' });
}

export function growthDangers(place: ClaimOnNode, earlier: readonly ClaimOnNode[]): readonly PlanDanger[] {
  const storage = findStorageWhere('may-not-fit', place, earlier);
  if (!storage) return [];
  const says = `The restored disks may outgrow the ${formatBytes(storage.free ?? 0)} that ${storage.id} of ${place.node} has free.`;
  return [{ code: 'may-not-fit', says: `${says} ${describeFillLimit(storage)}` }];
}

/** Chooses the place of one restore. Of several, those that surely fit get their room first. */
export async function placeRestore(
  type: GuestType,
  places: readonly PossiblePlace[],
  { approved, ofReplicas }: { readonly approved: string | undefined; readonly ofReplicas: readonly ClaimOnNode[] },
  joint: PlanContext['joint'],
): Promise<{ readonly place: ClaimOnNode; readonly risks: readonly PlanDanger[] }> {
  let risks: readonly PlanDanger[] = [];
  const choose = (ofRestores: readonly ClaimOnNode[]) => {
    const earlier = [...ofReplicas, ...ofRestores];
    const choice = choosePlace(type, places, earlier, approved);
    risks = growthDangers(choice, earlier);
    return { choice, isSure: risks.length === 0 };
  };
  const { choice } = joint ? await chooseSureOnesFirst<ClaimOnNode>(joint, choose) : choose([]);
  return { place: choice, risks };
}
