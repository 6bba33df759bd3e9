import {
  judgeRestoreRoom,
  leastDataOf,
  needOfRestore,
  type RestoreNeed,
  sumOfNeeds,
} from '../../../src/core/backups/restore-room.ts';
import type { Node, Storage } from '../../../src/core/cluster/cluster.ts';
import { haStartsGuestsOn } from '../../../src/core/ha/ha-moves.ts';
import type { PlanDangerCode } from '../../../src/core/plans/danger-codes.ts';
import { diskForDefaults } from '../../../src/core/pve/copied-disks.ts';
import { whyArchitectureDiffers } from '../../../src/core/pve/processors.ts';
import { diskContentType, isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import {
  type Comeback,
  type ComebackFacts,
  type DownServer,
  type Hindrance,
  judgeComeback,
} from '../../../src/core/recovery/judge-comeback.ts';
import { arrivingRestarted } from '../../guest/placement/arrival.ts';
import { checkCanRunOn } from '../../guest/placement/can-run.ts';
import { obstacleKind } from '../../guest/placement/verdict.ts';
import type { FailoverFacts } from '../../ha/survival/ha-forecast.ts';
import type { NewestBackup, RecoveryGuest, RecoveryState } from './cluster-state.ts';

/** This file tells the judge what is known of a guest before a failure, and finds a place for its restore. */

/** What is left after a failure, and what the earlier guests have taken of it. */
export interface AfterFailure {
  /** Its `nodes` are those worth trying. Those that have failed are not online. */
  readonly holdings: FailoverFacts;
  /** The guest's node stays up, and loses this storage. */
  readonly lostStorage?: string | undefined;
  readonly downServers: readonly DownServer[];
  readonly freeMemory: ReadonlyMap<string, number>;
  /** By {@link roomKey}, what the earlier restores write. */
  readonly takenRoom: ReadonlyMap<string, RestoreNeed>;
}

export interface RestorePlace {
  readonly to: string;
  readonly storage: Storage;
  readonly backup: NewestBackup;
  /** What this restore and the earlier ones write there. */
  readonly need: RestoreNeed;
  readonly hindrance: Hindrance | undefined;
}

export const roomKey = (node: string, { id, shared }: Storage): string => (shared ? id : `${node}/${id}`);

/** `start` is what a start without a restore would meet. `to` is the node for that. */
export function forecastComeback(
  member: RecoveryGuest,
  { to, ...start }: Pick<ComebackFacts, 'ha' | 'copy' | 'place'> & { readonly to?: string },
  after: AfterFailure,
  state: RecoveryState,
): { readonly comeback: Comeback; readonly place?: RestorePlace | undefined } {
  const { detail, unread } = member;
  const { holdings, downServers } = after;
  const survivors = holdings.nodes.filter(haStartsGuestsOn);
  const backups = member.backups.filter(
    ({ attachedTo }) => !attachedTo || survivors.some(({ name }) => name === attachedTo),
  );
  const facts: ComebackFacts = {
    ...start,
    guest: detail,
    setup: unread ? undefined : detail,
    sharedStorages: (holdings.storages.get(detail.node) ?? []).filter(({ shared }) => shared).map(({ id }) => id),
    backups,
    areBackupsUnknown: member.isBackupUnknown,
    downServers,
    numberRule: state.numberRule,
    hasNodeProgram: to ? state.hasNodeProgram(to) : survivors.some(({ name }) => state.hasNodeProgram(name)),
    rights: holdings.rights,
  };
  const comeback = judgeComeback(facts);
  const last = lastStepOf(comeback);
  const backup = backups.find((one) => 'source' in last && one === last.source);
  if (!backup) return { comeback };
  const place = findRestorePlace(member, backup, survivors, after);
  if (!place) return { comeback: judgeComeback({ ...facts, place: NO_PLACE }) };
  return { comeback: place.hindrance ? judgeComeback({ ...facts, place: place.hindrance }) : comeback, place };
}

/** How the guest comes back once all that it waits for is there. */
export const lastStepOf = (comeback: Comeback): Comeback =>
  comeback.way === 'after' ? lastStepOf(comeback.afterwards) : comeback;

const NO_PLACE: Hindrance = {
  why: 'No node that is left can read its backup and has a storage for its disks',
  isCertain: true,
};

/** The best node has the fewest hindrances, the guest's own storage, and the most memory left. */
function findRestorePlace(
  member: RecoveryGuest,
  backup: NewestBackup,
  survivors: readonly Node[],
  after: AfterFailure,
) {
  const { detail } = member;
  const { holdings, freeMemory } = after;
  const readsBackup = ({ name }: Node) =>
    (backup.attachedTo ?? name) === name &&
    (holdings.storages.get(name) ?? []).some(({ id, active }) => id === backup.storage && active);
  const places = survivors
    .filter(readsBackup)
    .filter(({ name }) => !whyArchitectureDiffers(holdings.nodes, detail.node, name))
    .flatMap((node) => placeOn(node, member, backup, after) ?? []);
  const rankOf = ({ hindrance }: RestorePlace) => (hindrance ? 1 + Number(hindrance.isCertain) : 0);
  const hasOwnStorage = ({ storage }: RestorePlace) => storage.id === diskForDefaults(detail)?.storage;
  return places.toSorted(
    (a, b) =>
      rankOf(a) - rankOf(b) ||
      Number(hasOwnStorage(b)) - Number(hasOwnStorage(a)) ||
      (freeMemory.get(b.to) ?? 0) - (freeMemory.get(a.to) ?? 0) ||
      a.to.localeCompare(b.to, 'en'),
  )[0];
}

/** A restore empties a CD drive, and root sees to the paths and devices of a node. Memory is counted for all guests. */
const NO_OBSTACLES = ['medium', 'memory', 'mount', 'device', 'storage'];

const UNSEEN_NEEDS: Partial<Record<PlanDangerCode, string>> = {
  snippet: 'its hook script and snippets',
  'bridge-unknown': 'its bridge',
};

function placeOn(node: Node, { detail }: RecoveryGuest, backup: NewestBackup, after: AfterFailure) {
  const { holdings, freeMemory, lostStorage, takenRoom } = after;
  const to = node.name;
  const usable = (holdings.storages.get(to) ?? [])
    .filter(({ active, content }) => active && content.includes(diskContentType(detail.type)))
    .filter(({ id }) => to !== detail.node || id !== lostStorage);
  const own = usable.find(({ id }) => id === diskForDefaults(detail)?.storage);
  const storage = own ?? usable.toSorted((a, b) => (b.free ?? 0) - (a.free ?? 0))[0];
  if (!storage) return undefined;
  const earlier = takenRoom.get(roomKey(to, storage));
  const need = sumOfNeeds([needOn(storage, detail.volumes, backup), ...(earlier ? [earlier] : [])]);
  const { against, risks } = checkCanRunOn(arrivingRestarted(detail, false), node, holdings);
  const obstacle = against.find((one) => !NO_OBSTACLES.includes(obstacleKind(one)));
  const unseen = to === detail.node ? undefined : risks.map(({ code }) => UNSEEN_NEEDS[code]).find(Boolean);
  const mayNotFit = (judgeRestoreRoom(storage, [need]) ?? 'fits') !== 'fits';
  const needsMemory = detail.type === 'qemu' && to !== detail.node;
  let hindrance: Hindrance | undefined;
  if (obstacle) hindrance = { why: obstacle.why, isCertain: true };
  else if (unseen)
    hindrance = {
      why: `It starts only if ${to} has ${unseen}, which the bot cannot see`,
      isCertain: false,
    };
  else if (mayNotFit) hindrance = { why: `Its disks may not fit into ${storage.id} of ${to}`, isCertain: false };
  else if (needsMemory && (detail.memoryTotal ?? 0) > (freeMemory.get(to) ?? Infinity))
    hindrance = { why: `${to} may have too little memory for it`, isCertain: false };
  return { to, storage, backup, need, hindrance } satisfies RestorePlace;
}

function needOn(storage: Storage, volumes: RecoveryGuest['detail']['volumes'], backup: NewestBackup): RestoreNeed {
  const saved = volumes.filter((disk) => isAttachedDisk(disk) && !disk.notBackedUp);
  const size = saved.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
  return needOfRestore(storage, size, leastDataOf(backup));
}
