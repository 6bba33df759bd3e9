import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import type { ArchivedGuest, BackupStorage } from '../../../src/core/backups/backups.ts';
import { isSameBackupPlace } from '../../../src/core/backups/same-place.ts';
import { newestUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import type { Backup, GuestDetail, VisibleCluster } from '../../../src/core/cluster/cluster.ts';
import { settingAtNextStart } from '../../../src/core/cluster/guest-settings.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { parseCopiedConfig } from '../../../src/core/pve/archived-guest.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { isOfAcceptedTwin } from '../../../src/core/twins/backup-maker.ts';
import { asOptional } from '../../../src/core/waiting/bystanders.ts';
import { listStoredBackups } from '../../backup/destination/storage.ts';
import { askSpareAboutMove, placeOnSpare } from '../recover/on-spare/move.ts';
import type { ClaimOnNode, PossiblePlace } from '../recover/restore-place.ts';

/** Reads whether other clusters could restore a guest. Only those that the asker may see are asked. */

export type RestoreObstacle =
  | { readonly kind: 'silent' | 'lacks-storage' | 'lacks-key' | 'not-allowed' }
  /** The user of its storage does not own the backups. */
  | { readonly kind: 'sees-no-backup'; readonly user: string | undefined }
  | { readonly kind: 'needs-root' | 'does-not-fit'; readonly why: string };

export interface RestoreRoute {
  readonly cluster: string;
  /** The storage of this cluster through which the guest would go. */
  readonly place: BackupStorage;
  /** The guest's newest backup there. */
  readonly backup: Backup | undefined;
  readonly obstacle: RestoreObstacle | undefined;
  /** Where the guest could go there, if that is in question. */
  readonly places?: readonly PossiblePlace[] | undefined;
}

/** `twinClusters` have a twin under the guest's number. */
export async function readRestoreRoutes(
  guest: GuestDetail,
  twinClusters: readonly string[],
  context: PlanContext,
): Promise<readonly RestoreRoute[]> {
  const others = context.clusters.filter(({ name }) => name !== context.reader.name);
  if (others.length === 0) return [];
  const places = await readSharablePlaces(guest, context);
  if (places.length === 0) return [];
  const present = await readPresentConfig(guest, context);
  const routes = places.flatMap((source) =>
    others.map(async ({ name, reader }): Promise<RestoreRoute> => {
      const hasTwin = twinClusters.includes(name);
      const answer = await unlessFailed(() => asOptional(() => askCluster(guest, present, source, reader, hasTwin)));
      return { cluster: name, ...source, ...(answer ?? { obstacle: { kind: 'silent' } }) };
    }),
  );
  return Promise.all(routes);
}

/** The guests of one request must have room there together. The route gets an obstacle if this one has none left. */
export async function besideOtherGuests(
  guest: Pick<GuestDetail, 'type'>,
  route: RestoreRoute,
  joint: PlanContext['joint'],
): Promise<RestoreRoute> {
  const { cluster, places } = route;
  if (!joint || !places) return route;
  type Turn = { readonly cluster: string; readonly claim?: ClaimOnNode; readonly why?: string };
  const { why } = await joint.inTurn<Turn>(async (earlier) => {
    const claims = earlier.flatMap((turn) => (turn.cluster === cluster && turn.claim) || []);
    const place = placeOnSpare(guest, places, claims);
    return 'why' in place ? { cluster, why: place.why } : { cluster, claim: place };
  });
  return why === undefined ? route : { ...route, obstacle: { kind: 'does-not-fit', why } };
}

/** Its next backup will hold this: a shutdown applies the pending settings. */
async function readPresentConfig(guest: GuestDetail, { everything }: PlanContext): Promise<ArchivedGuest> {
  const settings = await everything.settings(guest);
  const applied = [...settings].flatMap(([key, { now }]) => {
    const value = guest.status === 'stopped' ? now : settingAtNextStart(settings, key);
    return value ? [[key, value]] : [];
  });
  return parseCopiedConfig(Object.fromEntries(applied));
}

type Source = Pick<RestoreRoute, 'place' | 'backup'>;

/** If jobs write to some of the storages on servers, the others may be meant only for reading. */
async function readSharablePlaces(guest: GuestDetail, context: PlanContext): Promise<readonly Source[]> {
  const { everything } = context;
  const [places, storages, jobs = []] = await Promise.all([
    everything.backupStorages(),
    everything.storages(guest.node),
    unlessFailed(() => everything.backupJobs(), 'no-privilege'),
  ]);
  const remote = places.flatMap((place) => {
    const storage = storages.find(({ id, active }) => active && id === place.id);
    return storage && place.settings['server'] ? [{ place, storage }] : [];
  });
  const writtenBy = (some: typeof jobs) => remote.filter(({ place }) => some.some((job) => job.storage === place.id));
  const ofGuest = writtenBy(jobs.filter((job) => backupJobIncludes(job, guest)));
  const chosen = [ofGuest, writtenBy(jobs), remote].find((some) => some.length > 0) ?? [];
  return Promise.all(
    chosen.map(async ({ place, storage }) => {
      const stored = await listStoredBackups(guest.vmid, guest.node, storage, context);
      const isOfGuest = (one: Backup) => isOwnBackup(one) || (one.twin && !isOfAcceptedTwin(one, everything.name));
      return { place, backup: newestUsableBackup(stored.filter(isOfGuest)) };
    }),
  );
}

const withoutStorage = (volid: string): string => volid.slice(volid.indexOf(':'));

async function askCluster(
  guest: GuestDetail,
  present: ArchivedGuest,
  { place, backup }: Source,
  other: VisibleCluster,
  hasTwin: boolean,
): Promise<Pick<RestoreRoute, 'obstacle' | 'places'>> {
  const theirs = (await other.backupStorages()).find((one) => isSameBackupPlace(place, one));
  const nodes = (await other.nodes()).filter(({ name, online }) => online && (theirs?.nodes?.includes(name) ?? true));
  const [node] = nodes;
  if (!theirs || !node) return { obstacle: { kind: 'lacks-storage' } };
  if (place.encrypted && !theirs.encrypted) return { obstacle: { kind: 'lacks-key' } };
  const move = { guest, present, lastBackup: backup, nodes: nodes.map(({ name }) => name), hasTwin };
  const { places, refusal } = await askSpareAboutMove(move, other);
  if (refusal)
    return { obstacle: { kind: refusal.root === 'nothing' ? 'needs-root' : 'does-not-fit', why: refusal.why } };
  const open = { obstacle: undefined, places };
  if (!backup) return open;
  const listed = await other.contents(node.name, theirs.id);
  if (!listed.some(({ volid }) => withoutStorage(volid) === withoutStorage(backup.volid)))
    return { obstacle: { kind: 'sees-no-backup', user: theirs.settings['username'] } };
  if (hasTwin) return open;
  // The restore finds its guest in the same way, which opens a backup and asks the policies.
  const found = await unlessFailed(() => other.findDestroyedGuest(String(guest.vmid), guest.type, node.name));
  return found ? open : { obstacle: { kind: place.encrypted ? 'lacks-key' : 'not-allowed' } };
}
