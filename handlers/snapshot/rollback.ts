import type { Card, Fact } from '../../src/core/card.ts';
import type { Guest, GuestDetail, HaService, Snapshot, Snapshots } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { Guard, Plan, Risk } from '../../src/core/plan.ts';
import { deleteSnapshotStep, guestLabel, rollbackStep, startStep } from '../../src/core/pve/operations.ts';
import type { RunRecord } from '../../src/core/request.ts';
import { count, span } from '../../src/core/text/format.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { attempt, backupText, describe } from '../parts/guests.ts';
import { guest, optional, snapshot, yesNo } from '../parts/options.ts';
import { onGuests } from '../parts/privileges.ts';
import { haServiceOf } from '../parts/risks.ts';
import { shellWord } from '../parts/shell-word.ts';
import { scheduledAs } from '../parts/snapshot-retention.ts';
import {
  ageOf,
  busyText,
  type Copy,
  copiesOf,
  findSnapshot,
  type Ground,
  groundOf,
  overview,
} from '../parts/snapshots.ts';
import { mayRollBack } from '../parts/token-rights.ts';
import { notNeeded } from './parts/replication-base.ts';
import { namesOf, newerThan, OMITS_BLANKS, type OnNode, onNode } from './parts/zfs.ts';

interface Wanted {
  readonly vmid: string;
  readonly snapshot: string;
  readonly start?: boolean;
}

type RollbackIntent = {
  readonly guest: string;
  readonly node: string;
  readonly snapshot: string;
  readonly at: number;
  readonly afterwards: Afterwards;
};

export const snapshotRollback = defineCommand({
  name: 'snapshot rollback',
  summary: 'Put a guest back to a snapshot; everything written since then is lost',
  examples: ['snapshot rollback 103 before-upgrade', 'snapshot rollback vmid:103 snapshot:before-upgrade start:no'],
  options: {
    vmid: guest,
    snapshot,
    start: optional(yesNo('start', 'Start it afterwards; default: if it runs now')),
  },
  positional: ['vmid', 'snapshot'],
  action: 'snapshot.rollback',
  aliases: [
    // The tools leave a guest stopped after it unless told otherwise; this command starts what ran.
    { typed: 'pct rollback {vmid} {snapshot}', sets: { start: 'no' } },
    { typed: 'pct rollback {vmid} {snapshot} --start 0', sets: { start: 'no' } },
    { typed: 'pct rollback {vmid} {snapshot} --start 1', sets: { start: 'yes' } },
    { typed: 'qm rollback {vmid} {snapshot}', sets: { start: 'no' } },
    { typed: 'qm rollback {vmid} {snapshot} --start 0', sets: { start: 'no' } },
    { typed: 'qm rollback {vmid} {snapshot} --start 1', sets: { start: 'yes' } },
  ],
  privileges: [{ ...onGuests('VM.Snapshot.Rollback'), onRequest: true }],
  risk: 'destructive',
  version: 1,
  plan,
  preview,
  result,
});

async function plan(wanted: Wanted, context: PlanContext): Promise<PlanBody<RollbackIntent>> {
  const { reader } = context;
  const found = await reader.findGuest(wanted.vmid);
  const label = guestLabel(found);
  const what = `${label} was not rolled back`;
  await reachable(found, context, what);
  const [detail, list, copies, service, backups, node] = await Promise.all([
    reader.guestDetail(found),
    reader.snapshots(found),
    copiesOf(found, context),
    haServiceOf(context, found),
    attempt(() => reader.backups(found)),
    onNode(context.nodes, found),
  ]);
  const known = findSnapshot(list, wanted.snapshot, found, what, context);
  const ground = await groundOf(detail, context);
  const newer = newerOnes(list, known.snapshot, ground, found, what, context);
  if (newer.scheduled.length > 0) notNeeded(copies, node, what, context);
  notBlocked(node, known.snapshot, found, what);
  const unknownRights = await mayRollBack(context, found, what);
  const afterwards = whatFollows(found, known.snapshot, wanted.start, what);
  const now = context.clock.now() / 1000;
  const busy = busyText(copies);
  return {
    refusal: what,
    target: guestTarget(found, { identity: detail.mac, protected: detail.protection }),
    title: `Roll ${label} on ${found.node} back to snapshot ${wanted.snapshot}`,
    intent: { guest: label, node: found.node, snapshot: wanted.snapshot, at: known.snapshot.at, afterwards },
    guards: [known.guard, ...newer.guards],
    observations: [
      { label: 'Snapshot', value: ageOf(known.snapshot, context) },
      { label: 'It has', value: overview(list, context) },
      { label: 'State', value: `${found.status}${found.uptime ? ` for ${span(found.uptime)}` : ''}` },
      { label: 'Last successful backup', value: describe(backups, (all) => backupText(all, now)) },
      ...(busy ? [{ label: 'Replication', value: busy }] : []),
      ...looked(node, known.snapshot, found, newer),
      ...(newer.scheduled.length > SHOWN
        ? [{ label: 'Deleted first', value: newer.scheduled.map(({ name }) => name).join(', ') }]
        : []),
      ...(unknownRights ? [{ label: 'Token rights', value: `not checked: ${unknownRights}` }] : []),
    ],
    risks: [
      ...losses(known.snapshot, detail, context),
      ...scheduledLost(newer.scheduled),
      ...(found.status === 'stopped' ? [] : [{ code: 'running', says: 'It runs now, and is forced off first.' }]),
      ...haRisk(service, found),
      ...basesLost(copies, known.snapshot, ground, node, context),
    ],
    steps: [
      ...newer.scheduled.map(({ name, at }) => ({ ...deleteSnapshotStep(found, name, at), name: `delete-${name}` })),
      {
        ...rollbackStep(found, wanted.snapshot),
        ...(afterwards === 'memory'
          ? { causes: [{ kind: 'start', vmid: found.vmid, node: found.node }] as const }
          : {}),
      },
      ...(afterwards === 'started' ? [startStep(found)] : []),
    ],
    reserves: [],
    locks: [`guest/${reader.name}/${found.vmid}`],
  };
}

interface Newer {
  readonly guards: readonly Guard[];
  /** Made by our own schedule, which must not be what keeps somebody from going back. */
  readonly scheduled: readonly Snapshot[];
}

/** On ZFS every newer snapshot is in the way, and Proxmox deletes only those of replication itself (VE 9.1). */
function newerOnes(
  { all }: Snapshots,
  wanted: Snapshot,
  { zfs }: Ground,
  found: Guest,
  what: string,
  { root }: PlanContext,
): Newer {
  if (zfs !== true) return { guards: [], scheduled: [] };
  const later = all.slice(all.indexOf(wanted) + 1);
  const scheduled = later.filter((each) => each.usable && scheduledAs(each));
  const newer = later.filter((each) => !scheduled.includes(each)).map((each) => each.name);
  if (newer.length > 0) {
    fail('conflict', {
      what,
      why: `Its disks are on ZFS, which goes back only to the newest snapshot, and ${wanted.name} has newer ones: ${shortened(newer)}`,
      next: `go back to ${newer.at(-1)!}, or delete the newer ones first: ${root}snapshot delete vmid:${found.vmid} snapshot:${newer.at(-1)!}`,
    });
  }
  const but = scheduled.length > 0 ? ', but for scheduled ones' : '';
  return {
    guards: [
      { code: `newest-snapshot:${wanted.name}`, says: `${wanted.name} is the newest that Proxmox knows of${but}` },
    ],
    scheduled,
  };
}

function scheduledLost(scheduled: readonly Snapshot[]): readonly Risk[] {
  if (scheduled.length === 0) return [];
  const which = `${count(scheduled.length, 'newer scheduled snapshot')} ${scheduled.length === 1 ? 'is' : 'are'}`;
  const says = `${which} deleted first: ${shortened(scheduled.map(({ name }) => name))}.`;
  return [{ code: 'scheduled-snapshots-lost', says }];
}

/** Those made with zfs prevent it, and Proxmox would notice only half way (VE 9.1). */
function notBlocked(node: OnNode, wanted: Snapshot, found: Guest, what: string): void {
  if (node.kind !== 'seen') return;
  const { blocking } = newerThan(node.zfs, wanted.name);
  if (blocking.length === 0) return;
  const last = blocking.at(-1)!;
  fail('conflict', {
    what,
    why: `ZFS goes back only to the newest snapshot, and there are newer ones that Proxmox does not know of: ${namesOf(blocking)}`,
    next: `if nobody needs them, delete them on ${found.node}: zfs destroy ${shellWord(`${last.dataset}@${last.name}`)}`,
  });
}

/** What was seen there, so that people know whether anybody looked. */
function looked(node: OnNode, wanted: Snapshot, { node: name }: Guest, { scheduled }: Newer): readonly Fact[] {
  const label = 'Newer on the node';
  const left = scheduled.length > 0 ? 'it fails, and only the scheduled ones are gone' : 'it fails and nothing changes';
  const unseen = { label: 'If somebody made newer snapshots with zfs', value: left };
  if (node.kind === 'none') return [unseen];
  if (node.kind === 'failed') return [unseen, { label, value: `unknown, ${name} did not answer: ${node.why}` }];
  const { lost } = newerThan(node.zfs, wanted.name);
  const deleted = lost.length > 0 ? `${namesOf(lost)}: deleted with it` : undefined;
  if (!node.zfs.omitsBlanks) return [{ label, value: deleted ?? 'nothing' }];
  return [unseen, { label, value: `${deleted ?? 'none seen'}; ${OMITS_BLANKS}` }];
}

const SHOWN = 5;
const shortened = (names: readonly string[]): string =>
  names.length > SHOWN ? `${names.slice(-SHOWN).join(', ')} and ${names.length - SHOWN} more` : names.join(', ');

type Afterwards = 'started' | 'stopped' | 'memory';

function whatFollows(found: Guest, to: Snapshot, start: boolean | undefined, what: string): Afterwards {
  if (found.status === 'unknown') {
    fail('unavailable', { what, why: `${found.node} does not report whether it runs`, next: 'try again in a minute' });
  }
  if (to.memory) {
    if (start !== false) return 'memory';
    fail('bad-input', {
      what,
      why: `${to.name} includes its memory, so it runs on from there`,
      next: 'leave start: out, and shut it down afterwards',
    });
  }
  return (start ?? found.status !== 'stopped') ? 'started' : 'stopped';
}

function losses(to: Snapshot, detail: GuestDetail, context: PlanContext): readonly Risk[] {
  const since = to.at > 0 ? `in the last ${span(context.clock.now() / 1000 - to.at)}` : 'since then';
  return [
    { code: 'loses-changes', says: `Everything written ${since} is LOST. This cannot be undone.` },
    {
      code: 'configuration-back',
      says: 'Its configuration goes back too: size, network, mount points. Disks added since then are detached.',
    },
    ...(detail.protection
      ? [
          {
            code: 'protection-no-help',
            says: 'Its protection is on, but does not prevent a rollback.',
          },
        ]
      : []),
  ];
}

function haRisk(service: HaService | undefined, found: Guest): readonly Risk[] {
  if (!service || found.status === 'stopped') return [];
  return [
    {
      code: 'ha-managed',
      says: 'HA tries to start it meanwhile, which fails. After too many tries HA gives up on it.',
    },
  ];
}

/**
 * Proxmox deletes them silently, and with them what the next increment would have been based on. That is then based on
 * the snapshot gone back to, and the target is put back to it as well (pve-guest-common 6.0, source).
 */
function basesLost(
  copies: readonly Copy[],
  to: Snapshot,
  { zfs }: Ground,
  node: OnNode,
  context: PlanContext,
): readonly Risk[] {
  const now = context.clock.now() / 1000;
  const lost = copies.filter(({ job, state }) =>
    node.kind === 'seen' ? isLost(node, to, job.id) : zfs !== false && (!state || state.lastSync >= to.at),
  );
  if (lost.length === 0) return [];
  const named = lost.map(({ job, state }) => {
    const age = state && state.lastSync > 0 ? `, ${span(now - state.lastSync)} old` : '';
    return `${job.id} to ${job.target}${age}`;
  });
  return [
    {
      code: 'replication-restarts',
      says: `Newer replication snapshots are deleted too. The next replication goes on from ${to.name} and puts the replica back as well (${named.join('; ')}).`,
    },
  ];
}

/** `__replicate_103-0_1794747600__` is of the job 103-0. */
const isLost = ({ zfs }: Extract<OnNode, { readonly kind: 'seen' }>, to: Snapshot, job: string): boolean =>
  newerThan(zfs, to.name).lost.some(({ name }) => name.startsWith(`__replicate_${job}_`));

function preview(plan: Plan<RollbackIntent>): Card {
  const after: Readonly<Record<Afterwards, string>> = {
    started: 'Puts its disks and configuration back, then starts it.',
    stopped: 'Puts its disks and configuration back, and leaves it stopped.',
    memory: 'Puts its disks, configuration and memory back. It runs on from that moment.',
  };
  return previewCard(plan, [after[plan.intent.afterwards]]);
}

function result(plan: Plan<RollbackIntent>, run: RunRecord): Card {
  const name = plan.intent.snapshot;
  const replicated = plan.risks.some((risk) => risk.code === 'replication-restarts');
  return resultCard(`${plan.intent.guest} is back at snapshot ${name}`, run, [
    plan.intent.afterwards === 'stopped' ? 'It is stopped.' : 'It runs.',
    ...(replicated ? [`Do not delete ${name} before the next replication has run: it may need it.`] : []),
  ]);
}
