import type { Backup, Guest, GuestDetail, Node, ReplicationJob, Volume } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { Plan, Risk } from '../../src/core/plan.ts';
import { deleteReplicaStep, destroyStep, guestLabel } from '../../src/core/pve/operations.ts';
import { begun } from '../../src/core/slices.ts';
import { span } from '../../src/core/text/format.ts';
import { newestGood, notBackedUp } from '../parts/backups.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { attempt, backupText, describe } from '../parts/guests.ts';
import { confirm, ct, oneOf, optional } from '../parts/options.ts';
import { deletedWith } from '../parts/own-disks.ts';
import { onGuests, replicateIfReplicated } from '../parts/privileges.ts';
import { haServiceOf } from '../parts/risks.ts';
import { publishedFact } from '../proxy/parts/published.ts';

const replicas = oneOf(['delete', 'leave'], {
  summary: 'What becomes of its replicas on other nodes; default: delete',
  example: 'replicas:leave',
});

type DestroyIntent = {
  readonly node: string;
  readonly vmid: number;
  readonly volumes: readonly string[];
  /** Its replication jobs. */
  readonly purges: readonly string[];
  /** The nodes on which a replica stays. */
  readonly leaves?: readonly string[];
  /** It has backups, or they cannot be listed. */
  readonly backupsStay?: true;
};

export const ctDestroy = defineCommand({
  name: 'ct destroy',
  summary: 'Destroy a stopped container with its disks; this cannot be undone',
  examples: ['ct destroy 103', 'ct destroy 103 reason:"moved to 104"'],
  options: { vmid: ct, confirm: optional(confirm), replicas: optional(replicas) },
  positional: ['vmid'],
  action: 'ct.destroy',
  aliases: ['pct destroy {vmid}'],
  privileges: [onGuests('VM.Allocate', 'VM.Config.Options'), ...replicateIfReplicated],
  risk: 'destructive',
  version: 1,
  plan,
  preview: (plan) => previewCard(plan, ['Deletes its disks. Only a backup can bring it back.']),
  result: (plan: Plan<DestroyIntent>, run) =>
    resultCard(`CT ${plan.target.id} ${plan.target.name} is destroyed`, run, [
      plan.intent.backupsStay
        ? `Its backups stay. As long as there are any, new guests pass over the number ${plan.target.id}.`
        : `The number ${plan.target.id} is free again.`,
      ...leftovers(plan),
    ]),
});

/** What stays by the approved plan. Another guest may use such a disk, so `storage space` says whether it can go. */
function leftovers({ intent: { leaves = [], vmid, volumes } }: Plan<DestroyIntent>): readonly string[] {
  if (leaves.length === 0) return [];
  const [storage] = volumes.flatMap((volid) => /^([^:/]+):/.exec(volid)?.[1] ?? []);
  return [
    `Its replica is still on ${leaves.join(' and ')}, in the way of a new replicated ${vmid}.`,
    `Next, to delete it: {root}storage space node:${leaves[0] ?? 'NODE'}${storage ? ` storage:${storage}` : ''}`,
  ];
}

interface Wanted {
  readonly vmid: string;
  readonly confirm?: number;
  readonly replicas?: 'delete' | 'leave';
}

async function plan(
  { vmid, confirm: typed, replicas }: Wanted,
  context: PlanContext<DestroyIntent>,
): Promise<PlanBody<DestroyIntent>> {
  const { reader } = context;
  const guest = await reader.findGuest(vmid, 'lxc');
  const label = guestLabel(guest);
  const what = `${label} was not destroyed`;
  if (typed !== undefined && typed !== guest.vmid) {
    fail('bad-input', {
      what,
      why: `confirm:${typed} is not its number`,
      next: `type its number again: confirm:${guest.vmid}`,
    });
  }
  await reachable(guest, context, what);
  // The lists of its backups and disks begin with these.
  begun(reader.storages(guest.node));
  const detail = await reader.guestDetail(guest);
  mayGo(detail, context, what);
  const [service, jobs, nodes, backups, disks] = await Promise.all([
    haServiceOf(context, guest),
    reader.replicationJobs(),
    context.everything.nodes(),
    attempt(() => reader.backups(guest)),
    disksOf(guest, detail, context),
  ]);
  const own = jobs.filter((job) => job.guest === guest.vmid).toSorted((a, b) => a.id.localeCompare(b.id, 'en'));
  const leaves = replicas === 'leave';
  const leave = `{root}ct destroy vmid:${guest.vmid} replicas:leave destroys it and leaves that replica`;
  if (!leaves) replicasReachable(own, nodes, what, leave);
  const now = context.clock.now() / 1000;
  const identity = detail.mac ?? '';
  // Only the result tells of it, so a first backup meanwhile asks for no new approval.
  const backupsStay = context.previous
    ? context.previous.intent.backupsStay
    : 'failed' in backups || backups.value.length > 0;
  return {
    refusal: what,
    target: guestTarget(guest, { identity, protected: detail.protection }),
    title: `Destroy ${label} on ${guest.node}`,
    intent: {
      node: guest.node,
      vmid: guest.vmid,
      volumes: [...detail.volumes.map((volume) => volume.volid), ...disks.deleted].sort(),
      purges: own.map((job) => job.id),
      leaves: leaves ? own.map((job) => job.target) : [],
      ...(backupsStay ? { backupsStay: true } : {}),
    },
    guards: [
      { code: 'guest:stopped', says: 'it is stopped' },
      { code: 'unprotected', says: 'its protection is off' },
    ],
    observations: [
      {
        label: 'Disks',
        value: [...deletedWith(detail).map(diskText), ...disks.deleted].join(', ') || 'none',
      },
      ...(disks.kept.length > 0
        ? [{ label: 'NOT deleted', value: `${disks.kept.join(', ')}: not in its configuration` }]
        : []),
      ...foreignDisks(detail),
      // Where there is none, the risk says so already.
      ...('value' in backups && backups.value.length === 0
        ? []
        : [{ label: 'Last successful backup', value: describe(backups, (all) => backupText(all, now)) }]),
      { label: 'Network card', value: detail.mac ?? 'none' },
      ...(await publishedFact(guest, context)),
    ],
    risks: [
      ...(service ? [{ code: 'ha-managed', says: 'It is removed from HA as well.' }] : []),
      ...replicated(own, leaves),
      ...onlyCopy(detail),
      ...noBackup('value' in backups ? backups.value : undefined, now),
    ],
    steps: [
      ...(leaves ? [] : own.map((job) => deleteReplicaStep(job, leave))),
      destroyStep(guest, identity, disks.deleted.length > 0),
    ],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
}

function mayGo(detail: GuestDetail, context: PlanContext, what: string): void {
  if (detail.status !== 'stopped') {
    fail('conflict', {
      what,
      why: `It is ${detail.status}`,
      next: `shut it down first: ${context.root}ct shutdown ${detail.vmid}`,
    });
  }
  if (detail.protection) {
    fail('conflict', {
      what,
      why: 'Its protection is on',
      next: `if you are sure, on ${detail.node}: pct set ${detail.vmid} --protection 0`,
    });
  }
}

function foreignDisks(detail: GuestDetail): Plan['observations'] {
  const deleted = deletedWith(detail);
  const kept = detail.volumes.filter((volume) => volume.storage !== undefined && !deleted.includes(volume));
  return kept.map(({ key, volid }) => ({ label: `${key} is NOT deleted`, value: `${volid} has another number` }));
}

const diskText = ({ key, volid, size }: Volume): string =>
  `${volid}${size ? ` (${size})` : ''}${key.startsWith('unused') ? ', unused' : ''}`;

/**
 * Disks with its number that its configuration does not name. They may hold somebody's data, so they stay; but a create
 * that was cut off has left a configuration without any disk, and what it had made goes with it.
 */
async function disksOf(
  guest: Guest,
  { volumes }: GuestDetail,
  { reader }: PlanContext,
): Promise<{ readonly deleted: readonly string[]; readonly kept: readonly string[] }> {
  const found = await attempt(() => reader.disksOf(guest));
  const strays = 'value' in found ? found.value.filter((disk) => !volumes.some(({ volid }) => volid === disk)) : [];
  return volumes.length === 0 ? { deleted: strays, kept: [] } : { deleted: [], kept: strays };
}

/** A node that is off deletes nothing, and the run would wait for it in vain. */
function replicasReachable(jobs: readonly ReplicationJob[], nodes: readonly Node[], what: string, leave: string): void {
  const off = jobs.find(({ target }) => nodes.some((node) => node.name === target && !node.online));
  if (!off) return;
  fail('unavailable', {
    what,
    why: `Its replica on ${off.target} cannot be deleted now: ${off.target} is unreachable`,
    next: `wait until ${off.target} is back, or: ${leave}`,
  });
}

function replicated(jobs: readonly ReplicationJob[], leaves: boolean): readonly Risk[] {
  if (jobs.length === 0) return [];
  const targets = [...new Set(jobs.map((job) => job.target))].join(' and ');
  if (leaves) return [{ code: 'replica-stays', says: `Its replica on ${targets} stays: delete it by hand.` }];
  return [{ code: 'replicated', says: `Its replica on ${targets} is deleted first, which takes a few minutes.` }];
}

/** What no backup brings back. */
function onlyCopy(detail: GuestDetail): readonly Risk[] {
  const disks = notBackedUp(deletedWith(detail));
  if (disks.length === 0) return [];
  return [{ code: 'not-in-backup', says: `Backups leave out ${disks.join(', ')}: that data is lost.` }];
}

/** Nightly backups with two hours of grace. */
const RECENT_SECONDS = 26 * 3600;

/** `undefined`: the backups could not be read. */
function noBackup(backups: readonly Backup[] | undefined, now: number): readonly Risk[] {
  const newest = backups && newestGood(backups);
  if (newest && now - newest.at <= RECENT_SECONDS) return [];
  const says = newest
    ? `The last successful backup is ${span(now - newest.at)} old.`
    : backups
      ? `NO ${backups.length > 0 ? 'usable ' : ''}backup was found.`
      : 'Whether there is a backup is unknown.';
  return [{ code: 'no-recent-backup', says }];
}
