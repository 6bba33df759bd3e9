import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import { describeLostChunks, newestUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import type { Backup, BackupJob, GuestDetail, Storage, Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { Failed, throwRefusal } from '../../../src/core/failure.ts';
import type { PlanGuard } from '../../../src/core/plans/plan.ts';
import { hasTrait } from '../../../src/core/pve/storage-types.ts';
import { hasPrivilegeOnPath } from '../../../src/core/pve/token-privileges.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { whyNotEncrypted } from '../../backup/destination/encryption.ts';
import { assertMayProtect, assertRoomForBackup, listStoredBackups } from '../../backup/destination/storage.ts';
import { readUnfitStorages } from '../../backup/destination/unfit-storages.ts';
import { readGuestBackups } from '../../backup/inventory/guest-backups.ts';
import { buildsOnDoubtfulBackup } from '../../backup/inventory/owners.ts';
import { takesBackups } from '../backups.ts';
import { waysToProve } from './ways-to-prove.ts';

/**
 * Chooses where the safety backup goes. That is normally where the guest's backups are. A spare storage is one that
 * nobody has sized for this guest, so it is taken only for lack of another, and only with plenty of room.
 */

export interface SafetyRequest {
  readonly guest: GuestDetail;
  /** The disks that the backup must hold. */
  readonly disks: readonly Volume[];
  /** The backup to restore. The last backup before a destroy has none. */
  readonly source?: Backup;
  /** What people can do without this backup, if it is not to restore a copy. */
  readonly orElse?: string;
  /** The guest's backup jobs. */
  readonly jobs: readonly BackupJob[];
  /** The storage of the plan that was approved. */
  readonly approved: string | undefined;
}

export interface SafetyStorage {
  readonly id: string;
  readonly guards: readonly PlanGuard[];
  /** The new backup would build on one that may be damaged. */
  readonly isDoubtful: boolean;
  readonly isBackupServer: boolean;
}

const RESTORE_A_COPY = 'restore a copy: leave overwrite: out';
const SPARE_STAYS_FREE = 1 / 5;

export async function chooseSafetyStorage(request: SafetyRequest, context: PlanContext): Promise<SafetyStorage> {
  const { guest, disks, source, jobs, approved, orElse = RESTORE_A_COPY } = request;
  const { everything, reader } = context;
  const [storages, { backups }, withLostChunks = [], harmful] = await Promise.all([
    everything.storages(guest.node),
    readGuestBackups(reader, guest),
    everything.storagesWithLostChunks?.(),
    readUnfitStorages(guest, context),
  ]);
  const enabledFirst = jobs.toSorted((a, b) => Number(b.enabled) - Number(a.enabled));
  const usual = [...enabledFirst, ...(source ? [source] : backups.filter(isOwnBackup))].map(({ storage }) => storage);
  const candidates = [...new Set([approved, ...usual, ...storages.map(({ id }) => id)])]
    .flatMap((id) => storages.filter((storage) => storage.id === id))
    .filter((storage) => storage.active && takesBackups(storage) && !withLostChunks.includes(storage.id));
  const isDoubtful = ({ id }: Storage) => buildsOnDoubtfulBackup(id, backups);
  const soundFirst = candidates.toSorted((a, b) => Number(isDoubtful(a)) - Number(isDoubtful(b)));

  // A new backup takes over the chunks that the datastore already lists, so unnoticed damage in the source is in both.
  const isUnread = source && disks.length > 0 && source.verified !== 'ok' && source.readAt === undefined;
  const unreadOn = storages.find(({ id, type }) => isUnread && id === source.storage && type === 'pbs');

  const unfit = new Map<string, Failed>();
  for (const storage of soundFirst) {
    if (unreadOn && (await mayShareDatastore(storage, unreadOn, context))) continue;
    try {
      const why = harmful.get(storage.id)?.brief ?? (await whyNotEncrypted(storage, { backups, jobs }, context));
      if (why) throwRefusal('conflict', { why, next: orElse });
      if (unreadOn || !usual.includes(storage.id)) await assertIsSpare(storage, request, context);
      return {
        id: storage.id,
        guards: await assertTakesBackup(storage, request, context),
        isDoubtful: isDoubtful(storage),
        isBackupServer: storage.type === 'pbs',
      };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      unfit.set(storage.id, error);
    }
  }
  if (source && unreadOn) refuseUnreadSource(guest, source, [...unfit.values()]);
  const [ofUsual] = usual.flatMap((id) => unfit.get(id ?? '') ?? []);
  if (ofUsual) throw ofUsual;
  if (!source) return refuseWithoutStorage(guest, [...unfit.values()], withLostChunks, orElse);
  return throwRefusal('conflict', {
    why: `${describeLostChunks(source.storage)} So the safety backup would be no way back`,
    next: `${RESTORE_A_COPY}. Or verify all backups there, back up again, and verify once more. Only then delete those that fail, and run garbage collection`,
  });
}

async function assertTakesBackup(
  storage: Storage,
  { guest, orElse = RESTORE_A_COPY }: SafetyRequest,
  context: PlanContext,
) {
  const stored = await listStoredBackups(guest.vmid, guest.node, storage, context);
  await assertMayProtect(guest, stored, storage, context);
  const next = `free space there, or ${orElse}`;
  return assertRoomForBackup(storage, newestUsableBackup(stored), guest.node, next);
}

/** The namespaces of a datastore share its chunks, and a server may have several names. */
async function mayShareDatastore(storage: Storage, other: Storage, { everything }: PlanContext): Promise<boolean> {
  if (storage.type !== 'pbs') return false;
  if (storage.id === other.id) return true;
  const places = await everything.backupStorages();
  const [one, two] = [storage, other].map(({ id }) => places.find((place) => place.id === id)?.settings);
  if (!one || !two) return true;
  const differ = (key: string) => one[key] !== two[key];
  if (differ('datastore')) return false;
  if (!differ('server')) return true;
  if (one['fingerprint'] && two['fingerprint']) return !differ('fingerprint');
  return storage.total === other.total;
}

async function assertIsSpare(
  listed: Storage,
  { guest, disks, orElse = RESTORE_A_COPY }: SafetyRequest,
  context: PlanContext,
) {
  const { everything } = context;
  const { id } = listed;
  const refuse = (why: string) => throwRefusal('conflict', { why, next: orElse });
  if (!hasPrivilegeOnPath(await everything.permissions(), `/storage/${id}`, 'Datastore.AllocateSpace'))
    refuse(`The bot’s token may not write to ${id}`);
  // Only a storage that is named as needed is asked for the space that is really available.
  const storage = (await everything.storages(guest.node, [id])).find((one) => one.id === id);
  if (!storage?.active || storage.free === undefined || !storage.total) return refuse(`The room on ${id} is unknown`);
  if (await mayLieOnRootDisk(storage, guest.node, context))
    refuse(`${id} seems to be on the root disk of ${guest.node}`);
  const unsized = disks.find(({ bytes }) => bytes === undefined);
  if (unsized) refuse(`${unsized.key} has no fixed size, and could fill ${id}`);
  const fullSize = disks.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
  if (storage.free - fullSize < storage.total * SPARE_STAYS_FREE)
    refuse(`${formatBytes(fullSize)} of disks would leave less than a fifth of ${id} free`);
}

/**
 * A node fails when its root disk is full. A folder there reports the size of the root file system, as does the mount
 * point of a disk that is not mounted. On ZFS it reports the same free space.
 */
async function mayLieOnRootDisk(storage: Storage, node: string, { everything }: PlanContext): Promise<boolean> {
  const { id, type, free = 0, total = 0 } = storage;
  if (!hasTrait(type, 'local-folder')) return false;
  if (id === 'local') return true;
  const { rootTotal, rootUsed } = await everything.node(node);
  if (rootTotal === undefined || rootUsed === undefined) return true;
  const isAbout = (bytes: number, ofRoot: number) => Math.abs(bytes - ofRoot) <= rootTotal / 100;
  return isAbout(total, rootTotal) || isAbout(free, rootTotal - rootUsed);
}

/** A storage on which a person has made a backup of the guest is no spare one any more. */
function refuseWithoutStorage(
  guest: GuestDetail,
  unfit: readonly Failed[],
  damaged: readonly string[],
  orElse: string,
) {
  const reasons = [...damaged.map((id) => `${id} has lost chunks`), ...unfit.map(({ why }) => why)];
  const backUp = commandText('backup run', { vmid: guest.vmid, storage: '…' });
  return throwRefusal('conflict', {
    why: `No storage that answers on ${guest.node} can take the backup${reasons.length > 0 ? `: ${reasons.join('; ')}` : ''}`,
    next: cardText`choose one by making a backup there, with ${backUp}, and ask again. Or ${orElse}`,
  });
}

function refuseUnreadSource(guest: GuestDetail, source: Backup, unfit: readonly Failed[]): never {
  const reasons = unfit.map((error) => error.why).join('; ');
  const why = `The backup has passed no verification or test, and a safety backup on ${source.storage} would share its chunks: if one is damaged, neither brings the guest back. No other storage can take the safety backup${reasons ? `: ${reasons}` : ''}`;
  return throwRefusal('conflict', { why, ...waysToProve(guest, source) });
}
