import { isOwnBackup } from '../../src/core/backups/backup-owner.ts';
import type { BackupMode } from '../../src/core/backups/backups.ts';
import {
  backupClaim,
  backupClaims,
  describeLostChunks,
  newestUsableBackup,
} from '../../src/core/backups/usable-backups.ts';
import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { Backup, BackupJob, Guest, GuestDetail, Storage } from '../../src/core/cluster/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { BACK_UP, backupStep } from '../../src/core/operations/backups.ts';
import { guestLock, nodeBackupLock } from '../../src/core/plans/lock-names.ts';
import type { Plan, PlanDanger } from '../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../src/core/pve/backup-jobs.ts';
import { describeSchedule } from '../../src/core/pve/calendar-event.ts';
import { describeMissingSystemDisk, disksOfCopy } from '../../src/core/pve/copied-disks.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { formatBytes } from '../../src/core/text/format.ts';
import { stated } from '../../src/core/text/stated.ts';
import { dangersOf, guestTarget, POWER_UNCHANGED_LINE, previewCard, resultCard } from '../cards/change-cards.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { backupJobsIfPermitted, disksNotBackedUp } from '../guest/backups.ts';
import { productionTagDangers, readHaService } from '../guest/ha-and-tags.ts';
import { guestName } from '../guest/name.ts';
import { requireGuestReachable } from '../operations/preconditions.ts';
import { backupModeOption } from '../options/backups.ts';
import { guestOption, optional, storageOption } from '../options/index.ts';
import {
  assertBelowBackupLimit,
  assertNoBackupRuns,
  assertRoomForBackup,
  listStoredBackups,
  pickBackupStorage,
} from './destination/storage.ts';
import { clusterForNotes, describeUnknownOwner, findNewerOfUnknownOwner, hasLostChunks } from './inventory/owners.ts';
import { readServerPruningFacts } from './inventory/server-pruning.ts';

interface Wanted {
  readonly vmid: string;
  readonly storage?: string;
  readonly mode?: BackupMode;
}

type RunIntent = {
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

export const backupRun = defineCommand({
  name: 'backup run',
  summary: 'Back up a guest now, while it runs, to the storage of its backup job',
  examples: ['backup run 103', 'backup run vmid:103 storage:backups', 'backup run 103,110'],
  options: {
    vmid: guestOption,
    storage: optional(storageOption, 'Storage to write to; default: that of its backup job'),
    mode: optional(backupModeOption),
  },
  positional: ['vmid'],
  action: 'backup.run',
  byHand: BACK_UP.byHand,
  aliases: [
    'vzdump {vmid}',
    'vzdump {vmid} --storage {storage}',
    'vzdump {vmid} --mode snapshot',
    'vzdump {vmid} --storage {storage} --mode snapshot',
    'vzdump {vmid} --mode snapshot --storage {storage}',
    'ct backup {vmid}',
    'vm backup {vmid}',
  ],
  privileges: BACK_UP.privileges,
  risk: 'routine',
  severalGuests: true,
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, ['Older backups are kept.'], {
      dangers: dangersOf('caution', caveatLines(plan)),
      // A VM that is off is started paused for it and ended after; its system does not boot (qemu-server 9.2, source).
      details: [
        `${plan.intent.interrupts ? 'The guest runs again afterwards.' : POWER_UNCHANGED_LINE} Other changes to the guest wait until the backup is done.`,
      ],
    }),
  result(plan, run) {
    const { guest, storage, leftOut, isUnproven } = plan.intent;
    const title = `${guest} is backed up to ${storage}`;
    if (isUnproven) return { ...resultCard(`${title}, but NOT verified`, run, caveatLines(plan)), tone: 'warning' };
    const card = resultCard(leftOut ? `${title}, but NOT all of it` : title, run, caveatLines(plan));
    return plan.intent.missingDisk ? { ...card, tone: 'warning' } : card;
  },
});

function caveatLines({ intent: { storage, leftOut, missingDisk, isUnproven } }: Plan<RunIntent>): readonly string[] {
  const lines = isUnproven ? [describeLostChunks(storage)] : [];
  if (missingDisk) lines.push(describeMissingSystemDisk('backup', missingDisk));
  if (leftOut) lines.push(`The backup does not include ${leftOut.join(', ')}`);
  return lines;
}

async function plan(wanted: Wanted, context: PlanContext<RunIntent>): Promise<PlanBody<RunIntent>> {
  const { reader, everything } = context;
  const found = await reader.findGuest(wanted.vmid);
  const label = guestLabel(found);
  const what = `${label} was not backed up`;
  await requireGuestReachable(found, context, what);
  // Proxmox backs up a stopped guest in the same way in every mode.
  const mode = found.status === 'stopped' ? 'snapshot' : (wanted.mode ?? 'snapshot');
  if (mode === 'stop' && (await readHaService(context, found)))
    fail('conflict', {
      what,
      why: 'HA manages this guest, so Proxmox refuses a backup in stop mode',
      next: 'ask again without mode:stop',
    });
  const [detail, storages, canSnapshot, allJobs] = await Promise.all([
    reader.guestDetail(found),
    everything.storages(found.node),
    reader.canSnapshot(found),
    backupJobsIfPermitted(() => everything.backupJobs()),
  ]);
  const jobs = (allJobs ?? []).filter((job) => backupJobIncludes(job, found));
  const chosen = pickBackupStorage(
    wanted.storage ?? context.previous?.intent.storage,
    jobs,
    storages,
    found.node,
    what,
  );
  const [idleGuard, stored, cluster] = await Promise.all([
    assertNoBackupRuns(found.node, context, what),
    listStoredBackups(found.vmid, found.node, chosen, context, what),
    clusterForNotes(found.vmid, everything),
    // The limit is needed below. Asking for it here saves a round trip.
    attempt(() => everything.backupLimit(found.node, chosen.id)),
  ]);
  const last = newestUsableBackup(stored);
  const doubtful = findNewerOfUnknownOwner(stored);
  await assertBelowBackupLimit(stored, found.node, chosen, context, what);
  // Only a storage that is named as needed is asked for the space that is really available.
  const measured = (await everything.storages(found.node, [chosen.id])).find(({ id }) => id === chosen.id) ?? chosen;
  const guards = [idleGuard, ...assertRoomForBackup(measured, last, found.node, what)];
  const leftOut = disksNotBackedUp(detail);
  let intent: RunIntent = { guest: label, node: found.node, storage: chosen.id };
  const { missingDisk } = disksOfCopy('backup', detail);
  if (leftOut.length > 0) intent = { ...intent, leftOut, ...(missingDisk && { missingDisk }) };
  const physical = detail.volumes
    .filter(({ volid, notBackedUp }) => volid.startsWith('/dev/') && !notBackedUp)
    .map(({ key, size = '' }) => `physical disk ${key} ${size}`);
  if (await hasLostChunks(chosen.id, stored, everything)) intent = { ...intent, isUnproven: true };
  if (mode !== 'snapshot') intent = { ...intent, interrupts: true };
  const free = measured.free === undefined ? 'unknown' : `${formatBytes(measured.free)} on ${chosen.id}`;
  return {
    refusal: what,
    target: guestTarget(found, { identity: detail.mac, protected: detail.protection }),
    title: `Back up ${label} on ${found.node} to ${chosen.id}`,
    intent,
    guards,
    observations: [
      { label: 'State', value: found.status },
      {
        label: 'Last backup',
        value: doubtful ? `unknown: ${describeUnknownOwner(doubtful)}` : describeLastBackup(stored, chosen, context),
        ...(last && !doubtful && { claims: backupClaims([last]) }),
      },
      ...physical.map((value) => ({ label: 'Also copies', value, stands: 'in-summary' as const })),
      { label: 'Free', value: free },
      { label: 'Job', value: describeJobs(jobs, allJobs !== undefined) },
      ...(await readServerPruningFacts(everything, [chosen.id])),
    ],
    risks:
      mode === 'snapshot'
        ? suspensionDangers(detail, canSnapshot, storages)
        : [{ code: 'suspends', says: describeInterruption(found, mode) }, ...productionTagDangers(found)],
    steps: [
      backupStep(found, chosen.id, jobs.find((job) => job.storage === chosen.id)?.compress ?? 'zstd', cluster, mode),
    ],
    locks: [guestLock(reader.name, found.vmid), nodeBackupLock(reader.name, found.node)],
  };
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

const TYPES_WITH_SNAPSHOTS: ReadonlySet<string> = new Set(['zfspool', 'btrfs', 'rbd', 'lvmthin']);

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
  const typeOf = (id: string | undefined) => storages.find((candidate) => candidate.id === id)?.type ?? '';
  const takesOnlySome = taken.length > 0 && taken.length < volumes.length;
  if (takesOnlySome && taken.every(({ storage }) => TYPES_WITH_SNAPSHOTS.has(typeOf(storage)))) return [];
  return [
    {
      code: 'suspends',
      says: 'The container will not respond during the last part of the backup, because one of its disks cannot be snapshotted.',
    },
  ];
}
