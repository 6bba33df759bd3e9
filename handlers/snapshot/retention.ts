import type { Card, Fact } from '../../src/core/chat/card.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/commands/command.ts';
import { fail, unlessFailed } from '../../src/core/failure.ts';
import { createSnapshotStep, DELETE_SNAPSHOT } from '../../src/core/operations/snapshots.ts';
import { guestLock } from '../../src/core/plans/lock-names.ts';
import type { Plan, PlanGuard, PlannedStep, PlanTarget } from '../../src/core/plans/plan.ts';
import type { RunRecord } from '../../src/core/plans/request.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import type { SnapshotClass } from '../../src/core/site/house-rules.ts';
import { SITE_NEEDS } from '../../src/core/site/site-needs.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { countOf } from '../../src/core/text/format.ts';
import { guestTarget, previewCard, resultCard } from '../cards/change-cards.ts';
import { type DisksOnNode, readDisksOnNode } from '../guest/disks-on-node.ts';
import { readSnapshotStorages } from '../guest/snapshots.ts';
import { defineOption, quoteTyped } from '../options/define.ts';
import { guestOption, optional } from '../options/index.ts';
import { explainImpossibleSnapshot } from './on-node/impossible.ts';
import { planSnapshotDeletion } from './on-node/missing-snapshots.ts';
import {
  findSnapshotWork,
  type GuestSnapshotWork,
  type ScheduledSnapshotsIntent,
  type SnapshotWork,
  snapshotClassReservation,
  snapshotNameReservation,
  snapshotWorkItems,
} from './schedule/due-work.ts';
import { SNAPSHOT_CLASSES, scheduledSnapshotNote } from './schedule/retention.ts';

type RetentionIntent = ScheduledSnapshotsIntent & { readonly table: readonly (readonly string[])[] };

const sparedClasses = defineOption<readonly SnapshotClass[]>({
  summary: 'Delete none of these kinds: hourly, daily, weekly, monthly, with commas between them',
  example: 'keep:monthly',
  read: (text) => {
    const words = text.toLowerCase().split(/[\s,]+/);
    const unknown = words.find((word) => !SNAPSHOT_CLASSES.some((kind) => kind === word));
    if (unknown !== undefined) return { problem: `${quoteTyped(unknown)} is not hourly, daily, weekly or monthly` };
    return { value: SNAPSHOT_CLASSES.filter((kind) => words.includes(kind)) };
  },
});

export const snapshotKeep = defineCommand({
  name: 'snapshot keep',
  shownAs: 'snapshot retention',
  summary: 'Create the scheduled snapshots that are due, and delete the expired ones',
  examples: ['snapshot retention', 'snapshot retention 103'],
  options: {
    vmid: optional(guestOption, 'Only this guest; default: every guest that a rule names'),
    keep: optional(sparedClasses),
  },
  positional: ['vmid'],
  action: 'snapshot.keep',
  privileges: DELETE_SNAPSHOT.privileges,
  risk: 'routine',
  version: 1,
  plan: ({ vmid, keep }, context: PlanContext<RetentionIntent>) => plan(vmid, keep, context),
  preview: (plan) => preview(plan),
  result: (plan, run) => result(plan, run),
});

const REFUSAL = 'No scheduled snapshot was created or deleted';

async function plan(
  wanted: string | undefined,
  keep: readonly SnapshotClass[] | undefined,
  context: PlanContext<RetentionIntent>,
): Promise<PlanBody<RetentionIntent>> {
  const { reader, defaults } = context;
  if (defaults.snapshots.length === 0) fail('not-found', { what: REFUSAL, ...SITE_NEEDS.snapshotRules.says });
  const only = wanted === undefined ? undefined : await reader.findGuest(wanted);
  const guests = only ? [only] : await reader.guests();
  const work = await findSnapshotWork(guests, { ...context, spared: keep ?? [] });
  if (only && work.guests.length === 0 && work.skipped.some(({ isImpossible }) => isImpossible)) {
    const [detail, storages] = await Promise.all([reader.guestDetail(only), reader.storages(only.node)]);
    fail('conflict', { what: REFUSAL, ...explainImpossibleSnapshot(detail, storages) });
  }
  if (work.guests.length === 0) refuseNothingToDo(work, only && guestLabel(only));
  const steps = (await Promise.all(work.guests.map((one) => stepsOf(one, context)))).flat();
  const created = work.guests.reduce((sum, { make }) => sum + make.length, 0);
  const observations: Fact[] = [];
  if (work.skipped.length > 0) observations.push({ label: 'Not now', value: describeSkipped(work.skipped) });
  if (work.later > 0) observations.push({ label: 'Later', value: countOf(work.later, 'more guest') });
  if (work.unread > 0) observations.push({ label: 'Not checked yet', value: countOf(work.unread, 'more guest') });
  return {
    refusal: REFUSAL,
    target: await targetOf(only, context),
    title: `Scheduled snapshots: create ${created}, delete ${steps.length - created}`,
    intent: {
      items: work.guests.flatMap(snapshotWorkItems),
      table: work.guests.map(tableRow),
    },
    guards: [...onlineGuards(work.guests), ...work.guests.flatMap(guardsOf)],
    observations,
    steps,
    reserves: work.guests.flatMap(({ guest, make, remove }) => [
      ...make.map(({ kind }) => snapshotClassReservation(reader.name, guest.vmid, kind)),
      ...[...make, ...remove].map(({ name }) => snapshotNameReservation(reader.name, guest.vmid, name)),
    ]),
    locks: work.guests.map(({ guest }) => guestLock(reader.name, guest.vmid)),
  };
}

function refuseNothingToDo({ skipped }: SnapshotWork, only: string | undefined): never {
  if (skipped.length > 0)
    fail('conflict', {
      what: REFUSAL,
      why: `Nothing can be done now:\n${describeSkipped(skipped)}`,
      next: 'fix what prevents it',
    });
  const why = only ? `Nothing is due for ${only}` : 'Nothing is due';
  return fail('conflict', {
    what: REFUSAL,
    why,
    next: cardText`nothing to do; ${asCode('{root}snapshot list')} shows how long each one is kept`,
  });
}

async function targetOf(only: GuestSnapshotWork['guest'] | undefined, { reader }: PlanContext): Promise<PlanTarget> {
  if (!only) return { kind: 'cluster', id: reader.name, name: reader.name };
  const detail = await reader.guestDetail(only);
  return guestTarget(only, { identity: detail.mac, protected: detail.protection });
}

/** New snapshots are created first, so that the newest of a class is there before an older one is deleted. */
async function stepsOf({ guest, make, remove }: GuestSnapshotWork, context: PlanContext): Promise<PlannedStep[]> {
  const readStorages = async () => readSnapshotStorages(await context.reader.guestDetail(guest), context);
  let disks: DisksOnNode = { kind: 'none', missing: [] };
  // This runs every hour, so nodes are asked only about guests that may be on ZFS.
  if (remove.length > 0 && (await unlessFailed(readStorages))?.zfs !== false)
    disks = await readDisksOnNode(guest, context, ({ name }) => remove.some((one) => one.name === name));
  const deletions: PlannedStep[] = [];
  for (const snapshot of remove) {
    const step = await planSnapshotDeletion(guest, snapshot, disks, context);
    deletions.push({ ...step, name: `delete-${guest.vmid}-${snapshot.name}`, alone: true });
  }
  return [
    ...make.map(({ kind, name }) => {
      // The step has no undo: a new snapshot should stay even if another step fails.
      const { undo: _, ...step } = createSnapshotStep(guest, name, scheduledSnapshotNote(kind));
      return { ...step, name: `make-${guest.vmid}-${kind}`, alone: true as const };
    }),
    ...deletions,
  ];
}

const onlineGuards = (guests: readonly GuestSnapshotWork[]): readonly PlanGuard[] =>
  [...new Set(guests.map(({ guest }) => guest.node))].map((node) => `node-online:${node}`);

function guardsOf({ guest, make, remove }: GuestSnapshotWork): readonly PlanGuard[] {
  return [
    `unlocked:${guest.vmid}`,
    ...make.map(({ name }) => `snapshot-free:${guest.vmid}/${name}`),
    ...remove.map(({ name, at }) => `snapshot:${guest.vmid}/${name}@${at}`),
  ];
}

const tableRow = ({ guest, make, remove }: GuestSnapshotWork): readonly string[] => [
  guestLabel(guest),
  make.map(({ kind }) => kind).join(', ') || '-',
  remove.map(({ name }) => name.replace(/^bascule-/, '')).join(', ') || '-',
];

function describeSkipped(left: SnapshotWork['skipped']): string {
  const lines = left.slice(0, 6).map(({ says }) => says);
  if (left.length > lines.length) lines.push(`and ${left.length - lines.length} more`);
  return lines.join('\n');
}

function preview(plan: Plan<RetentionIntent>): Card {
  return {
    ...previewCard(plan, ['Only scheduled snapshots are deleted. If one step fails, the others still run.']),
    table: { columns: ['Guest', 'Create', 'Delete'], rows: plan.intent.table },
  };
}

function result(plan: Plan<RetentionIntent>, run: RunRecord): Card {
  const created = plan.steps.filter(({ probe }) => probe.kind === 'snapshot-exists').length;
  // What the checks have added is about the time before the run.
  const facts = plan.observations.filter(({ stands }) => stands === undefined);
  return {
    ...resultCard(`Scheduled snapshots: ${created} created, ${plan.steps.length - created} deleted`, run),
    table: { columns: ['Guest', 'Created', 'Deleted'], rows: plan.intent.table },
    facts: facts.length > 0 ? facts : undefined,
  };
}
