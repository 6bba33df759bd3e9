import type { ArchivedGuest, Backup } from '../../../src/core/backups/backups.ts';
import type { Guest, Node, Storage } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import type { GuestType, PlanDanger } from '../../../src/core/plans/plan.ts';
import { isArm } from '../../../src/core/pve/processors.ts';
import { hasTrait } from '../../../src/core/pve/storage-types.ts';
import { diskContentType, isCloudInitDrive } from '../../../src/core/pve/volumes.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { scoreBackupHarm } from '../../backup/losses/harm-by-node.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { readEmptiedNodes } from '../../node/drain/emptied-nodes.ts';
import { freeMemoryOf } from '../placement/hardware.ts';
import { obstacleKind } from '../placement/verdict.ts';
import { disksOnStorages } from '../restore/copy-parameters.ts';
import { leavesTooLittleRoom } from '../restore/storage.ts';
import { checkCanBeRecoveredOn, memoryOfLostGuest } from './guest-config.ts';
import type { RestoreSource } from './restore-source.ts';

/** This file chooses the node and the storages of a restore. The guests of one request are counted together. */

/** What a guest of the request takes of its new node. A replica takes no room. */
export interface Claim {
  readonly node: string;
  readonly memory: number;
  readonly disks: readonly DiskClaim[];
}

export interface DiskClaim {
  readonly key: string;
  readonly storage: Storage;
  /** What the restore writes, and what the disk may grow to. */
  readonly needs: number;
  readonly size: number;
}

export interface PossiblePlace extends Claim {
  readonly freeMemory: number | undefined;
  /** Why the guest cannot go there, whatever the others do. */
  readonly obstacle: string | undefined;
  /** The lower the better, and the first that differs decides. */
  readonly drawbacks: readonly number[];
  readonly backupHarm: number;
}

/** Nothing says how much a compressed archive holds. This is a usual ratio for zstd. */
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
  return disks.map(({ key, size }, index) => {
    const storage = (keepsOwn && own[index]) || other;
    const share = total > 0 ? size / total : 1 / disks.length;
    return {
      key,
      storage,
      size,
      needs: hasTrait(storage.type, 'thick') ? size : share * unpackedSize(backup, archived),
    };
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
      obstacle: noStorage ?? (await whyDriveCollides(guest, node, source, disks, context)),
      drawbacks: [against?.length ?? 0, Number(isArm(all, node)), Number(emptied.has(node))],
      backupHarm: harm?.get(guest.vmid)?.get(node) ?? 0,
    };
  };
  return Promise.all(source.nodes.map(readPlace));
}

/** A cloud-init drive has a fixed name, so one that a replication or an earlier restore has left makes the restore fail. */
async function whyDriveCollides(
  guest: Guest,
  node: string,
  { archived }: RestoreSource,
  disks: readonly DiskClaim[],
  { everything }: PlanContext,
): Promise<string | undefined> {
  const own = archived.setup.volumes.find(({ volid }) => isCloudInitDrive(volid));
  if (!own) return undefined;
  const storages = [...new Set([own.storage ?? [], ...disks.map(({ storage }) => storage.id)].flat())];
  const left = answerOf(await attempt(() => everything.disksOf({ ...guest, node }, storages)))?.find(isCloudInitDrive);
  return left && `${node} has an old cloud-init drive of it, which root removes with: pvesm free ${left}`;
}

/** Sums up what these guests put on one storage of a node. */
function sumOn(claims: readonly Claim[], node: string, { id, shared }: Storage, what: 'needs' | 'size'): number {
  const disks = claims.filter((claim) => shared || claim.node === node).flatMap((claim) => claim.disks);
  return disks.reduce((sum, disk) => sum + (disk.storage.id === id ? disk[what] : 0), 0);
}

/** A thin storage that fills up stops the guests that have survived too. */
function whyNoRoom(place: Claim, earlier: readonly Claim[]): string | undefined {
  for (const { storage } of place.disks) {
    const { free, id, type } = storage;
    const [own, ofOthers] = [[place], earlier].map((claims) => sumOn(claims, place.node, storage, 'needs'));
    const needs = (own ?? 0) + (ofOthers ?? 0);
    if (free === undefined || (hasTrait(type, 'thick') ? needs <= free : !leavesTooLittleRoom(storage, needs)))
      continue;
    const reserve = needs <= free ? '. The rest is too little for the guests that run there' : '';
    const beside = ofOthers ? `, of which the other guests take ${formatBytes(ofOthers)}` : '';
    return `It needs ${formatBytes(own ?? 0)}, and ${id} of ${place.node} has ${formatBytes(free)} free${beside}${reserve}`;
  }
  return undefined;
}

const memoryLeft = ({ freeMemory = Infinity, node }: PossiblePlace, earlier: readonly Claim[]): number =>
  earlier.reduce((left, claim) => left - (claim.node === node ? claim.memory : 0), freeMemory);

/** The memory of a container is only a limit, so the checks warn of it. A VM takes its memory from those that run. */
function whyNoMemory(type: GuestType, place: PossiblePlace, earlier: readonly Claim[]): string | undefined {
  const left = memoryLeft(place, earlier);
  if (type === 'lxc' || place.memory <= left) return undefined;
  return `It needs ${formatBytes(place.memory)} of memory, and ${place.node} has ${formatBytes(Math.max(0, left))} left`;
}

/**
 * Chooses among the places that fit beside the `earlier` guests, in this order: fewest drawbacks, the approved node, memory
 * left, least harm to its backups, and fewest restores, since those of one node wait for each other.
 */
export function choosePlace(
  type: GuestType,
  places: readonly PossiblePlace[],
  earlier: readonly Claim[],
  approved?: string,
): PossiblePlace {
  const whyNot = (place: PossiblePlace) =>
    place.obstacle ?? whyNoRoom(place, earlier) ?? whyNoMemory(type, place, earlier);
  const ranksOf = (place: PossiblePlace) => [
    ...place.drawbacks,
    Number(place.node !== approved),
    Number(place.memory > memoryLeft(place, earlier)),
    place.backupHarm,
    earlier.filter(({ node, disks }) => node === place.node && disks.length > 0).length,
  ];
  const compare = (a: readonly number[], b: readonly number[]) =>
    a.map((rank, index) => rank - (b[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
  const [best] = places.filter((place) => !whyNot(place)).sort((a, b) => compare(ranksOf(a), ranksOf(b)));
  return best ?? throwRefusal('conflict', { why: places.map(whyNot).join('. '), next: 'make room, then ask again' });
}

export function growthDangers(place: Claim, earlier: readonly Claim[]): readonly PlanDanger[] {
  const { node } = place;
  const full = place.disks.find(
    ({ storage }) => sumOn([...earlier, place], node, storage, 'size') > (storage.free ?? Infinity),
  );
  if (!full) return [];
  const { free = 0, id } = full.storage;
  return [
    {
      code: 'may-not-fit',
      says: `The restored disks may outgrow the ${formatBytes(free)} that ${id} of ${node} has free.`,
    },
  ];
}
