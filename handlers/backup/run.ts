import type { Backup, BackupJob, GuestDetail, Storage } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import type { Plan, Risk } from '../../src/core/plan.ts';
import { covers } from '../../src/core/pve/backup-jobs.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { backupStep, guestLabel } from '../../src/core/pve/operations.ts';
import { size, span } from '../../src/core/text/format.ts';
import { disksNotBackedUp, jobsIfSeen, newestGood } from '../parts/backups.ts';
import { guestTarget, previewCard, resultCard, STAYS_AS_IT_IS } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { attempt } from '../parts/guests.ts';
import { guest, optional, storage } from '../parts/options.ts';
import { seeBackups } from '../parts/privileges.ts';
import { idle, mayAddOne, pickStorage, previous, roomFor } from './parts/place.ts';

interface Wanted {
  readonly vmid: string;
  readonly storage?: string;
}

type RunIntent = {
  readonly guest: string;
  readonly node: string;
  readonly storage: string;
  /** Disks and mounts that the backup leaves out. */
  readonly leftOut?: readonly string[];
};

export const backupRun = defineCommand({
  name: 'backup run',
  summary: 'Back up a guest now, while it runs, to the storage of its backup job',
  examples: ['backup run 103', 'backup run vmid:103 storage:backups'],
  options: { vmid: guest, storage: optional(storage, 'Storage to write to; default: that of its backup job') },
  positional: ['vmid'],
  action: 'backup.run',
  aliases: [
    'vzdump {vmid}',
    'vzdump {vmid} --storage {storage}',
    'vzdump {vmid} --mode snapshot',
    'vzdump {vmid} --storage {storage} --mode snapshot',
    'vzdump {vmid} --mode snapshot --storage {storage}',
    'ct backup {vmid}',
    'vm backup {vmid}',
  ],
  privileges: seeBackups,
  risk: 'routine',
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, [
      // A VM that is off is started paused for it and ended after; its system does not boot (qemu-server 9.2, source).
      `${STAYS_AS_IT_IS} Other changes to it wait until the backup is done.`,
      'Older backups are kept.',
      ...lacks(plan),
    ]),
  result: (plan, run) => resultCard(`${plan.intent.guest} is backed up to ${plan.intent.storage}`, run, lacks(plan)),
});

const lacks = ({ intent: { leftOut } }: Plan<RunIntent>): readonly string[] =>
  leftOut ? [`NOT backed up: ${leftOut.join(', ')}`] : [];

async function plan(wanted: Wanted, context: PlanContext<RunIntent>): Promise<PlanBody<RunIntent>> {
  const { reader, everything } = context;
  const found = await reader.findGuest(wanted.vmid);
  const label = guestLabel(found);
  const what = `${label} was not backed up`;
  await reachable(found, context, what);
  const [detail, storages, able, all] = await Promise.all([
    reader.guestDetail(found),
    everything.storages(found.node),
    reader.canSnapshot(found),
    jobsIfSeen(() => everything.backupJobs()),
  ]);
  const jobs = (all ?? []).filter((job) => covers(job, found));
  const store = pickStorage(wanted.storage ?? context.previous?.intent.storage, jobs, storages, found.node, what);
  const [guard, stored] = await Promise.all([
    idle(found.node, context, what),
    previous(found.vmid, found.node, store, context),
    // It is needed below, and asked for here so that nobody waits for it.
    attempt(() => everything.backupLimit(found.node, store.id)),
  ]);
  const last = newestGood(stored);
  await mayAddOne(stored, found.node, store, context, what);
  const guards = [guard, ...roomFor(store, last, found.node, what)];
  const leftOut = disksNotBackedUp(detail);
  return {
    refusal: what,
    target: guestTarget(found, { identity: detail.mac, protected: detail.protection }),
    title: `Back up ${label} on ${found.node} to ${store.id}`,
    intent: { guest: label, node: found.node, storage: store.id, ...(leftOut.length > 0 ? { leftOut } : {}) },
    guards,
    observations: [
      { label: 'State', value: found.status },
      { label: 'Last backup', value: lastText(last, store, context) },
      { label: 'Free', value: store.free === undefined ? 'unknown' : `${size(store.free)} on ${store.id}` },
      {
        label: 'Job',
        value:
          jobs.length > 0 ? jobs.map(jobText).join(', ') : all ? 'no backup job' : 'unknown: the bot may not read them',
      },
    ],
    risks: [...suspended(detail, able, storages)],
    steps: [backupStep(found, store.id, jobs.find((job) => job.storage === store.id)?.compress ?? 'zstd')],
    reserves: [],
    locks: [`guest/${reader.name}/${found.vmid}`, `backup/${reader.name}/${found.node}`],
  };
}

const jobText = (job: BackupJob): string => `${job.id} (${job.enabled ? scheduleText(job.schedule) : 'DISABLED'})`;

function lastText(last: Backup | undefined, store: Storage, { clock }: PlanContext): string {
  if (!last) return `none found on ${store.id}`;
  return `${span(clock.now() / 1000 - last.at)} ago on ${store.id}, ${size(last.size)}`;
}

/** Storages on which a container's disks can be snapshotted. */
const SNAPSHOTS: ReadonlySet<string> = new Set(['zfspool', 'btrfs', 'rbd', 'lvmthin']);

/**
 * Without snapshots vzdump copies first and then suspends the container for the rest. A VM needs none. `able` is about
 * all disks, but vzdump asks only about those it takes (PVE 9.2, source).
 */
function suspended(
  { type, status, volumes }: GuestDetail,
  able: boolean,
  storages: readonly Storage[],
): readonly Risk[] {
  if (type !== 'lxc' || able || status !== 'running') return [];
  const taken = volumes.filter((volume) => !volume.notBackedUp && volume.storage !== undefined);
  const typeOf = (id: string | undefined) => storages.find((each) => each.id === id)?.type ?? '';
  if (taken.length > 0 && taken.length < volumes.length && taken.every(({ storage }) => SNAPSHOTS.has(typeOf(storage))))
    return [];
  return [
    {
      code: 'suspends',
      says: 'It does not respond during the last part of the backup: one of its disks cannot be snapshotted.',
    },
  ];
}
