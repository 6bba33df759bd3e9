import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import { BACKUP_MODES, type BackupMode } from '../../../src/core/backups/backups.ts';
import { backupClaim, backupClaims, newestUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type {
  Backup,
  BackupJob,
  Guest,
  GuestDetail,
  Storage,
  VisibleCluster,
} from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { refusingAs, throwRefusal, unlessFailed } from '../../../src/core/failure.ts';
import { backupStep, protectedWhileMade } from '../../../src/core/operations/backups.ts';
import { guestLock, nodeBackupLock } from '../../../src/core/plans/lock-names.ts';
import type { ApiCall, PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { describeSchedule } from '../../../src/core/pve/calendar-event.ts';
import { disksOfCopy } from '../../../src/core/pve/copied-disks.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { retentionParameter } from '../../../src/core/pve/retention.ts';
import { hasTrait } from '../../../src/core/pve/storage-types.ts';
import { hasPrivilegeOnPath, type TokenPrivileges } from '../../../src/core/pve/token-privileges.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { stated } from '../../../src/core/text/stated.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { fuseCaution } from '../../cards/fuse.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { disksNotBackedUp, takesBackups } from '../../guest/backups.ts';
import { productionTagDangers, readHaService } from '../../guest/ha-and-tags.ts';
import { guestName } from '../../guest/name.ts';
import { requireGuestReachable } from '../../operations/preconditions.ts';
import {
  assertMayProtect,
  assertNoBackupRuns,
  assertRoomForBackup,
  listStoredBackups,
  mayHitBackupLimit,
  pickBackupStorage,
} from '../destination/storage.ts';
import { readUnfitStorages, type StorageDanger } from '../destination/unfit-storages.ts';
import { markEarlierGuests } from '../inventory/earlier-guests.ts';
import { clusterForNotes, describeUnknownOwner, findNewerOfUnknownOwner, hasLostChunks } from '../inventory/owners.ts';
import { readServerPruningFacts } from '../inventory/server-pruning.ts';
import { backupJobStorage } from '../inventory/storages.ts';
import { findBackupJob } from '../job-changes/steps.ts';
import { nextPruningFacts } from '../losses/next-pruning.ts';
import { assertNotStaleTwin } from './stale-twin.ts';

/** Plans a backup that is made now. */

interface Wanted {
  readonly vmid?: string | undefined;
  readonly storage?: string | undefined;
  readonly mode?: BackupMode | undefined;
  readonly job?: string | undefined;
  /** The notes name the cluster, even if no other has the guest's number by now. */
  readonly namesCluster?: boolean;
}

export type BackupRunIntent = {
  readonly guest: string;
  readonly node: string;
  readonly storage: string;
  readonly interrupts?: true;
  /** The backup may take over damaged or lost chunks. */
  readonly isUnproven?: true;
  /** Disks and mounts that the backup leaves out. */
  readonly leftOut?: readonly string[];
  readonly missingDisk?: string;
};

const PRUNING_NEEDS = 'the bot applies a job’s retention only on its storage, and with Datastore.Allocate';
const NOT_PRUNED = { label: 'Not pruned', value: PRUNING_NEEDS, stands: 'in-summary' } as const;

const prunes = ({ call }: PlannedStep<ApiCall>): boolean => call.params['remove'] === 1;

/** Monitoring computes the outcomes anew for each call. The guests of one plan share both readers, and so the answer. */
const outcomesOnce = cachePerObject(({ alerts }: NonNullable<PlanContext['monitored']>) =>
  cachePerObject((reader: VisibleCluster) => alerts.outcomes(reader.name)),
);

export async function planBackupRun(
  wanted: Wanted,
  context: PlanContext<BackupRunIntent>,
): Promise<PlanBody<BackupRunIntent>> {
  const { reader } = context;
  const guest = await reader.findGuest(wanted.vmid ?? '');
  const label = guestLabel(guest);
  const what = `${label} was not backed up`;
  return refusingAs(what, async () => {
    await requireGuestReachable(guest, context);
    const scene = await readBackupScene(wanted, guest, context);
    const { detail, job, storage } = scene;
    await assertNotStaleTwin(detail, what, context);
    const planned = await planBackupStep(scene, context);
    const room = await checkRoom(scene, context);
    return {
      refusal: what,
      target: guestTarget(guest, { identity: detail.mac, protected: detail.protection }),
      title: `Back up ${label} on ${guest.node} to ${storage.id}${job ? `, with job ${job.id}` : ''}`,
      intent: await intentOf(scene, context),
      guards: [scene.idleGuard, ...room.guards],
      observations: await describeBackup(scene, planned, room.free, context),
      risks: [...dangersOfMode(scene), ...(scene.storageDanger ? [scene.storageDanger] : [])],
      steps: [planned.step],
      locks: [guestLock(reader.name, guest.vmid), nodeBackupLock(reader.name, guest.node)],
    };
  });
}

type BackupScene = Awaited<ReturnType<typeof readBackupScene>>;

/** Chooses the job, mode and storage, and reads the backups that the guest has there. */
async function readBackupScene(wanted: Wanted, guest: Guest, context: PlanContext<BackupRunIntent>) {
  const { reader, everything } = context;
  const job = wanted.job ? findBackupJob(await everything.backupJobs(), wanted.job) : undefined;
  if (job && !backupJobIncludes(job, guest)) throwRefusal('conflict', { why: `It is not in job ${job.id}`, next: '' });
  const mode = await chooseMode(wanted, guest, job, context);
  const [detail, storages, canSnapshot, allJobs] = await Promise.all([
    reader.guestDetail(guest),
    everything.storages(guest.node),
    reader.canSnapshot(guest),
    unlessFailed(() => everything.backupJobs(), 'no-privilege'),
  ]);
  const jobs = job ? [job] : (allJobs ?? []).filter((one) => backupJobIncludes(one, guest));
  const named = wanted.storage ?? (job ? backupJobStorage(job) : context.previous?.intent.storage);
  const unfit = await readUnfitStorages(guest, context);
  const storage =
    named === undefined
      ? pickFitStorage(jobs, storages, guest, unfit)
      : pickBackupStorage(named, jobs, storages, guest.node);
  const [idleGuard, stored, cluster] = await Promise.all([
    assertNoBackupRuns(guest.node, context),
    listStoredBackups(guest.vmid, guest.node, storage, context),
    wanted.namesCluster ? everything.name : clusterForNotes(guest.vmid, everything),
    // The limit is needed for the step. Asking for it here saves a round trip.
    attempt(() => everything.backupLimit(guest.node, storage.id)),
  ]);
  const outcomes = context.monitored ? await outcomesOnce(context.monitored)(reader) : [];
  const judged = await markEarlierGuests(stored, [detail], everything, outcomes);
  return {
    guest,
    detail,
    job,
    jobs,
    allJobs,
    mode,
    storage,
    storages,
    canSnapshot,
    idleGuard,
    stored,
    judged,
    cluster,
    storageDanger: unfit.get(storage.id),
  };
}

/** A storage on the root disk is taken for lack of another, and the plan says so. The guest's own is never chosen. */
function pickFitStorage(
  jobs: readonly BackupJob[],
  storages: readonly Storage[],
  guest: Guest,
  unfit: ReadonlyMap<string, StorageDanger>,
): Storage {
  const usual = pickBackupStorage(undefined, jobs, storages, guest.node);
  const danger = unfit.get(usual.id);
  if (!danger) return usual;
  const others = storages.filter((one) => one.active && takesBackups(one) && !unfit.has(one.id));
  const ofJob = others.find(({ id }) => jobs.some(({ storage }) => storage === id));
  if (ofJob) return ofJob;
  if (danger.code === 'backup-on-root-disk') return usual;
  const choices = others.map(({ id }) => `storage:${id}`).join(', ');
  const next = choices
    ? `choose one of ${choices}`
    : `add another storage for backups in Proxmox. To write there anyway, add storage:${usual.id}`;
  return throwRefusal('conflict', { why: danger.brief, next });
}

async function chooseMode(wanted: Wanted, guest: Guest, job: BackupJob | undefined, context: PlanContext) {
  const modeOfJob = BACKUP_MODES.find((one) => one === job?.settings?.['mode']);
  // Proxmox backs up a stopped guest in the same way in every mode.
  const mode = guest.status === 'stopped' ? 'snapshot' : (wanted.mode ?? modeOfJob ?? 'snapshot');
  if (mode === 'stop' && (await readHaService(context, guest)))
    throwRefusal('conflict', {
      why: 'HA manages this guest, so Proxmox refuses a backup in stop mode',
      next: job ? 'ask again with mode:snapshot' : 'ask again without mode:stop',
    });
  return mode;
}

interface PlannedBackup {
  readonly step: PlannedStep<ApiCall>;
  /** The new backup counts among those that a job's next run prunes. */
  readonly joinsOthers: boolean;
}

async function planBackupStep(scene: BackupScene, context: PlanContext): Promise<PlannedBackup> {
  const { cluster, guest, job, jobs, mode, storage, stored } = scene;
  const compress = (job ?? jobs.find((one) => one.storage === storage.id))?.compress ?? 'zstd';
  const plain = backupStep(guest, storage.id, compress, cluster, mode);
  const step: PlannedStep<ApiCall> = job ? withJobSettings(plain, job, await context.everything.permissions()) : plain;
  // A job's own protection stays, and no job prunes such a backup.
  const joinsOthers = !prunes(step) && Number(step.call.params['protected'] ?? 0) === 0;
  const wasApprovedProtected = context.previous?.steps.some(({ afterwards }) => afterwards);
  if (!joinsOthers || !(wasApprovedProtected || (await mayHitBackupLimit(guest, stored, storage, context))))
    return { step, joinsOthers };
  await assertMayProtect(guest, stored, storage, context);
  return { step: protectedWhileMade(step, guest, storage.id), joinsOthers };
}

async function checkRoom({ guest, judged, storage }: BackupScene, { everything }: PlanContext) {
  // Only a storage that is named as needed is asked for the space that is really available.
  const measured = (await everything.storages(guest.node, [storage.id])).find(({ id }) => id === storage.id) ?? storage;
  return { guards: assertRoomForBackup(measured, newestUsableBackup(judged), guest.node), free: measured.free };
}

async function intentOf(scene: BackupScene, { everything }: PlanContext): Promise<BackupRunIntent> {
  const { detail, guest, mode, storage, stored } = scene;
  let intent: BackupRunIntent = { guest: guestLabel(guest), node: guest.node, storage: storage.id };
  const leftOut = disksNotBackedUp(detail);
  const { missingDisk } = disksOfCopy('backup', detail);
  if (leftOut.length > 0) intent = { ...intent, leftOut, ...(missingDisk && { missingDisk }) };
  if (await hasLostChunks(storage.id, stored, everything)) intent = { ...intent, isUnproven: true };
  if (mode !== 'snapshot') intent = { ...intent, interrupts: true };
  return intent;
}

async function describeBackup(
  scene: BackupScene,
  { joinsOthers, step }: PlannedBackup,
  free: number | undefined,
  context: PlanContext,
): Promise<readonly Fact[]> {
  const { allJobs, detail, guest, job, jobs, judged, mode, storage, stored } = scene;
  const last = newestUsableBackup(judged);
  const doubtful = findNewerOfUnknownOwner(stored);
  const physical = detail.volumes
    .filter(({ volid, notBackedUp }) => volid.startsWith('/dev/') && !notBackedUp)
    .map(({ key, size = '' }) => `physical disk ${key} ${size}`);
  return [
    { label: 'State', value: guest.status },
    {
      label: 'Last backup',
      value: doubtful ? `unknown: ${describeUnknownOwner(doubtful)}` : describeLastBackup(judged, storage, context),
      ...(last && !doubtful && { claims: backupClaims([last]) }),
    },
    ...physical.map((value) => ({ label: 'Also copies', value, stands: 'in-summary' as const })),
    ...(!prunes(step) && typeof job?.keep === 'object' && !job.neverPrunes ? [NOT_PRUNED] : []),
    ...(joinsOthers ? await nextPruningFacts(guest, storage.id, allJobs ?? [], context) : []),
    { label: 'Free', value: free === undefined ? 'unknown' : `${formatBytes(free)} on ${storage.id}` },
    ...(guest.status === 'running' && mode !== 'stop' ? fuseCaution(detail, 'the backup; mode:stop avoids that') : []),
    { label: 'Job', value: describeJobs(jobs, allJobs !== undefined) },
    ...(await readServerPruningFacts(context.everything, [storage.id])),
  ];
}

function dangersOfMode({ canSnapshot, detail, guest, mode, storages }: BackupScene): readonly PlanDanger[] {
  if (mode === 'snapshot') return suspensionDangers(detail, canSnapshot, storages);
  return [{ code: 'suspends', says: describeInterruption(guest, mode) }, ...productionTagDangers(guest)];
}

/** Only root@pam may pass the first three (pve-manager 9.2, source). `stop` ends other backups, and a call holds no list. */
const NEVER_PASSED = ['script', 'tmpdir', 'dumpdir', 'stop', 'exclude-path'];

/** If the job's retention cannot be passed, nothing is pruned: the rule of the storage would apply, and may keep less. */
function withJobSettings(step: PlannedStep<ApiCall>, job: BackupJob, rights: TokenPrivileges) {
  const { keep, storage = 'local', settings = {} } = job;
  const needModify = hasPrivilegeOnPath(rights, '/', 'Sys.Modify') ? [] : ['bwlimit', 'ionice', 'performance'];
  const barred = [...NEVER_PASSED, ...needModify].filter((key) => key in settings).join(', ');
  const next = 'use Run now under Datacenter → Backup in Proxmox, or back the guests up without the job';
  if (barred) throwRefusal('conflict', { why: `Job ${job.id} sets ${barred}, which the bot cannot pass on`, next });
  const own = step.call.params;
  const notes = String(own['notes-template']).replace('{{guestname}}', (name) => settings['notes-template'] ?? name);
  const call = { ...step.call, params: { ...settings, ...own, 'notes-template': notes } };
  const probe =
    Number(settings['protected'] ?? 0) === 0 ? step.probe : { ...step.probe, staysProtected: true as const };
  const mayPassRule = !keep || hasPrivilegeOnPath(rights, `/storage/${storage}`, 'Datastore.Allocate');
  if (job.neverPrunes || own['storage'] !== storage || !mayPassRule) return { ...step, call, probe };
  const params = { ...call.params, remove: 1, ...(keep && { 'prune-backups': retentionParameter(keep) }) };
  return { ...step, call: { ...call, params }, probe: { ...probe, prunedBy: job.id } };
}

function describeInterruption(guest: Guest, mode: 'stop' | 'suspend'): string {
  const name = guestName(guest);
  if (mode === 'suspend') return `In suspend mode, ${name} does not respond during part of the backup.`;
  if (guest.type === 'lxc') return `In stop mode, ${name} will be offline until the backup ends.`;
  return `In stop mode, ${name} is shut down, and starts again as soon as the backup has begun.`;
}

function describeJobs(jobs: readonly BackupJob[], canReadJobs: boolean): string {
  if (!canReadJobs) return 'unknown: the bot may not read them';
  if (jobs.length === 0) return 'no backup job';
  return jobs.map((job) => `${job.id} (${job.enabled ? describeSchedule(job.schedule) : 'disabled'})`).join(', ');
}

function describeLastBackup(stored: readonly Backup[], chosen: Storage, { clock }: PlanContext): string {
  const last = newestUsableBackup(stored);
  if (!last) return `${stored.some(isOwnBackup) ? 'no usable one' : 'none found'} on ${chosen.id}`;
  const age = stated.backupAge(backupClaim(last), toSeconds(clock.now()), { namesStorage: true });
  return `${age.says}, ${formatBytes(last.size)}`;
}

/**
 * Without snapshots vzdump copies first and then suspends the container for the rest. A VM needs none. `canSnapshot` is
 * about all disks, but vzdump asks only about those that it takes (PVE 9.2, source).
 */
function suspensionDangers(
  { type, status, volumes }: GuestDetail,
  canSnapshot: boolean,
  storages: readonly Storage[],
): readonly PlanDanger[] {
  if (type !== 'lxc' || canSnapshot || status !== 'running') return [];
  const taken = volumes.filter((volume) => !volume.notBackedUp && volume.storage !== undefined);
  const typeOf = (id: string | undefined) => storages.find((candidate) => candidate.id === id)?.type;
  const takesOnlySome = taken.length > 0 && taken.length < volumes.length;
  if (takesOnlySome && taken.every(({ storage }) => hasTrait(typeOf(storage), 'snapshots'))) return [];
  const says =
    'The container will not respond during the last part of the backup, because one of its disks cannot be snapshotted.';
  return [{ code: 'suspends', says }];
}
