import { toMs, toSeconds } from '../../src/core/basics/time-units.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/commands/command.ts';
import { refusingAs, throwRefusal } from '../../src/core/failure.ts';
import { SET_SNAPSHOT_END, setSnapshotEndStep } from '../../src/core/operations/snapshots.ts';
import { formatStamp, parseStamp } from '../../src/core/plans/plan.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { endOfSnapshot } from '../../src/core/pve/snapshot-end.ts';
import { formatDateSeenFrom } from '../../src/core/text/format.ts';
import { guestTarget, previewCard, resultCard } from '../cards/change-cards.ts';
import { findSnapshot } from '../guest/snapshots.ts';
import { requireGuestReachable } from '../operations/preconditions.ts';
import { guestOption, optional, snapshotEndOptions, snapshotOption } from '../options/index.ts';
import {
  describePeriod,
  endFromNow,
  failWithoutPeriod,
  type Period,
  type PeriodOptions,
  recordedEnd,
} from '../options/period.ts';
import { snapshotExtensionOption } from '../options/snapshots.ts';
import { describePlannedEnd, type EndIntent, endIntentOf, readSnapshotPeriod } from './ends/period.ts';

type ExtendIntent = EndIntent & { readonly guest: string; readonly snapshot: string };

type Extension = Pick<PeriodOptions, 'until'> & { readonly for?: number | { readonly more: number } | undefined };

export const snapshotExtend = defineCommand({
  name: 'snapshot extend',
  summary: 'Keep a snapshot that has an end for longer, or for good',
  examples: [
    'snapshot extend 103 before-upgrade for:7d',
    'snapshot extend 103 before-upgrade for:+2d',
    'snapshot extend tag:db before for:never',
  ],
  options: {
    vmid: guestOption,
    snapshot: snapshotOption,
    for: { ...optional(snapshotExtensionOption), neededWithout: 'until' },
    until: optional(snapshotEndOptions.until),
  },
  positional: ['vmid', 'snapshot'],
  // Whoever may take a snapshot without an end loses nothing by keeping one.
  action: 'snapshot.create',
  byHand: SET_SNAPSHOT_END.byHand,
  privileges: SET_SNAPSHOT_END.privileges,
  risk: 'routine',
  severalGuests: true,
  atSetTime: false,
  version: 1,
  plan,
  preview: (plan) => previewCard(plan, []),
  result: ({ intent }, run) =>
    resultCard(`Snapshot kept: ${intent.snapshot} of ${intent.guest}`, run, [describePlannedEnd(intent, run)]),
});

async function plan(
  wanted: Extension & { readonly vmid: string; readonly snapshot: string },
  context: PlanContext<ExtendIntent>,
): Promise<PlanBody<ExtendIntent>> {
  const { clock, joint, reader, zone } = context;
  const { snapshot: name } = wanted;
  const found = await reader.findGuest(wanted.vmid);
  const label = guestLabel(found);
  const what = `The end of snapshot ${name} of ${label} was not changed`;
  return refusingAs(what, async () => {
    if (wanted.for === undefined && wanted.until === undefined) failWithoutPeriod();
    const added = typeof wanted.for === 'object' ? wanted.for.more : undefined;
    const typed = readSnapshotPeriod(
      { until: wanted.until, for: typeof wanted.for === 'object' ? added : wanted.for },
      context,
    );
    await requireGuestReachable(found, context);
    const [detail, list] = await Promise.all([reader.guestDetail(found), reader.snapshots(found)]);
    if (joint && !list.all.some((snapshot) => snapshot.name === name))
      throwRefusal('not-found', { why: `The guest has no snapshot ${name}`, next: '', needless: true });
    const { snapshot, guard } = findSnapshot(list, name, found, context);
    const end = endOfSnapshot(snapshot);
    // Otherwise the right to take a snapshot would be enough to have somebody else's deleted.
    if (end === undefined)
      return throwRefusal('conflict', {
        why: 'It was given no end',
        next: 'nothing: it stays until somebody deletes it. Only a new snapshot can be given an end',
        needless: true,
      });
    const period = added === undefined ? typed : periodAfterEnd(end, added, context);
    const soFar = formatDateSeenFrom(end, clock.now(), zone);
    if (period && endFromNow(period, clock.now()) <= end) {
      const next = 'choose a later end: for: counts from now, and for:+2d adds to the present end';
      throwRefusal('conflict', { why: `It is already kept until ${soFar}`, next, needless: true });
    }
    return {
      refusal: what,
      target: guestTarget(found, { identity: detail.mac, protected: detail.protection }),
      title: `Keep snapshot ${name} of ${label} ${describePeriod(period, zone)}`,
      intent: { guest: label, snapshot: name, ...endIntentOf(period, zone) },
      guards: [guard],
      observations: [{ label: 'End so far', value: soFar, stands: 'in-summary' }, ...newEndFacts(period, context)],
      steps: [setSnapshotEndStep(found, snapshot, period && recordedEnd(period))],
    };
  });
}

/** Added time becomes a fixed end, so that a plan which is made again does not add it twice. An end that has passed counts as now. */
function periodAfterEnd(end: number, added: number, { clock, previous }: PlanContext<ExtendIntent>): Period {
  const until = previous?.intent.until ?? formatStamp(Math.max(end, clock.now()) + toMs(added));
  return { seconds: Math.ceil(toSeconds(parseStamp(until) - clock.now())), until };
}

/** The title has a fixed end already. A length counts from the approval. */
function newEndFacts(period: Period | undefined, { clock, zone }: PlanContext<ExtendIntent>): Fact[] {
  if (!period || period.until) return [];
  const value = `${formatDateSeenFrom(endFromNow(period, clock.now()), clock.now(), zone)}, if it is approved now`;
  return [{ label: 'New end', value, stands: 'in-summary' }];
}
