import { HOUR, MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Guest, Snapshot } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { SCHEDULED_SNAPSHOT_NAME, type SnapshotClass } from '../../../src/core/site/house-rules.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { createPacer } from '../../../src/core/waiting/give-way.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { describeMissingDisks } from '../../guest/missing-disks.ts';
import { bytesOn, type Qcow2Disk, readThickDisks } from '../../guest/qcow2-disks.ts';
import { readJobsWithState } from '../../guest/snapshots.ts';
import {
  planSnapshotUpkeep,
  SNAPSHOT_CLASSES,
  type SnapshotRetention,
  scheduledClassOf,
  scheduledSnapshotName,
  snapshotRetentionOf,
} from './retention.ts';

/** This file works out what the snapshot schedule has to do now, guest by guest, and what it skips and why. */

export interface GuestSnapshotWork {
  readonly guest: Guest;
  readonly make: readonly { readonly kind: SnapshotClass; readonly name: string }[];
  readonly remove: readonly Snapshot[];
}

export interface SnapshotWork {
  readonly guests: readonly GuestSnapshotWork[];
  readonly skipped: readonly SkippedSnapshotWork[];
  /** So many guests have work that did not fit into this plan. */
  readonly later: number;
  /** So many guests were not checked, since the plan was full. */
  readonly unread: number;
}

export interface SkippedSnapshotWork {
  /** It reads `CT 103 robotoff: it is locked (backup)`. */
  readonly says: string;
  /** What stays the same while the problem does, where `says` has a count. */
  readonly subject?: string;
  /** Proxmox can make no snapshot of its disks. */
  readonly isImpossible?: true;
  /** The reason does not pass by itself, as a lock or an outage does. */
  readonly lasting: boolean;
  /** A snapshot is due, and waits only for other work on its guest. */
  readonly isBusy?: boolean;
}

export type SnapshotWorkContext = Pick<
  PlanContext<ScheduledSnapshotsIntent>,
  'reader' | 'everything' | 'defaults' | 'clock' | 'zone' | 'reserved' | 'previous' | 'heldBack'
> & {
  /** No snapshot of these classes is deleted. */
  readonly spared?: readonly SnapshotClass[];
  /** Every guest is checked, even when the plan is full. */
  readonly whole?: boolean;
};

/** A run holds the lock of each of its guests until it ends. */
const MAX_GUESTS_PER_PLAN = 8;
const MAX_SNAPSHOTS_PER_PLAN = 40;
const AT_ONCE = 8;
/** A round has several plans of a few guests each, so that one which fails or waits does not hold up all. */
export const MAX_PLANS_PER_ROUND = 12;
/** With more guests than this, a plan checks only as many as fill it, and other guests come first every hour. */
const GUESTS_PER_ROUND = MAX_PLANS_PER_ROUND * MAX_GUESTS_PER_PLAN;

export const snapshotClassReservation = (cluster: string, vmid: number, kind: SnapshotClass): string =>
  `snapshot-class/${cluster}/${vmid}/${kind}`;
export const snapshotNameReservation = (cluster: string, vmid: number, name: string): string =>
  `snapshot/${cluster}/${vmid}/${name}`;

export async function findSnapshotWork(guests: readonly Guest[], context: SnapshotWorkContext): Promise<SnapshotWork> {
  const approvedItems = plannedItems(context.previous);
  const planned = approvedItems && new Set([...approvedItems].map((item) => Number.parseInt(item, 10)));
  const scheduled: { readonly guest: Guest; readonly keep: SnapshotRetention }[] = [];
  for (const guest of guests) {
    const keep = snapshotRetentionOf(guest, context.defaults.snapshots);
    if (keep && (!planned || planned.has(guest.vmid))) scheduled.push({ guest, keep });
  }
  const areMany = scheduled.length > GUESTS_PER_ROUND && !context.whole;
  const first = areMany ? (currentHour(context) * GUESTS_PER_ROUND) % scheduled.length : 0;
  const waiting = [...scheduled.slice(first), ...scheduled.slice(0, first)];
  const found: GuestSnapshotWork[] = [];
  const skipped: SkippedSnapshotWork[] = [];
  const pace = createPacer();
  const keepRoom = createRoomKeeper(guests, context);
  while (waiting.length > 0 && !(areMany && found.length >= MAX_GUESTS_PER_PLAN)) {
    await pace();
    const batch = waiting.splice(0, areMany ? MAX_GUESTS_PER_PLAN - found.length : AT_ONCE);
    const results = await Promise.all(batch.map(({ guest, keep }) => workOf(guest, keep, context)));
    for (const result of results) {
      skipped.push(...result.left);
      const work = result.work && (await keepRoom(result.work, skipped));
      if (work && work.make.length + work.remove.length > 0) found.push(work);
    }
  }
  return { ...fitIntoOnePlan(found, context), skipped: skipped, unread: waiting.length };
}

/** Leaves out the snapshots that would leave less than a fifth of a thick LVM storage free, counting guest after guest. */
function createRoomKeeper(guests: readonly Guest[], { reader, everything, reserved }: SnapshotWorkContext) {
  let taken: Qcow2Disk[] | undefined;
  // The free space does not show yet what other plans are about to create.
  const readPending = () =>
    guests.flatMap((guest) =>
      SNAPSHOT_CLASSES.filter((kind) => reserved.has(snapshotClassReservation(reader.name, guest.vmid, kind))).map(() =>
        readThickDisks(guest, everything),
      ),
    );
  return async (work: GuestSnapshotWork, skipped: SkippedSnapshotWork[]): Promise<GuestSnapshotWork> => {
    const own = await readThickDisks(work.guest, everything);
    if (own.length === 0) return work;
    taken ??= (await Promise.all(readPending())).flat();
    for (const index of work.make.keys()) {
      const all: Qcow2Disk[] = [...taken, ...own];
      const full = own.find(({ place, storage: { free = 0, total = 0 } }) => free - bytesOn(place, all) < total / 5);
      if (full) {
        const room =
          full.storage.free === undefined ? 'whose free space is unknown' : 'and less than a fifth would stay free';
        const says = `${guestLabel(work.guest)}: a snapshot reserves ${formatBytes(bytesOn(full.place, own))} on ${full.place}, ${room}`;
        skipped.push({ says, lasting: true });
        return { ...work, make: work.make.slice(0, index) };
      }
      taken = all;
    }
    return work;
  };
}

const currentHour = ({ clock }: SnapshotWorkContext): number => Math.floor(clock.now() / toMs(HOUR));

/** The store's name for the lock that a run holds. */
const lockOf = (cluster: string, vmid: number): string => `lock:${guestLock(cluster, vmid)}`;

interface GuestResult {
  readonly work?: GuestSnapshotWork;
  readonly left: readonly SkippedSnapshotWork[];
}

async function workOf(guest: Guest, keep: SnapshotRetention, context: SnapshotWorkContext): Promise<GuestResult> {
  const { reader, zone, clock } = context;
  const skip = (why: string, { lasting = false, isBusy = false } = {}): GuestResult => ({
    left: [{ says: `${guestLabel(guest)}: ${why}`, lasting, isBusy }],
  });
  const node = (await context.everything.nodes()).find(({ name }) => name === guest.node);
  if (!node?.online) return skip(`its node ${guest.node} is offline`);
  const list = await attempt(() => reader.snapshots(guest));
  if ('failed' in list) return skip(`its snapshots cannot be read: ${list.failed}`);
  const now = Math.floor(toSeconds(clock.now()));
  const { make, remove: expired } = planSnapshotUpkeep(list.value.all, keep, now, zone);
  const remove = expired.filter((snapshot) => !context.spared?.some((kind) => kind === scheduledClassOf(snapshot)));
  const skipped: SkippedSnapshotWork[] = [];
  if (make.length + remove.length === 0) return { left: [] };
  const detail = await attempt(() => reader.guestDetail(guest));
  const lock = answerOf(detail)?.lock ?? guest.lock;
  // A plan waits for all of its guests, so one that another run holds would keep the others waiting.
  if (lock || context.reserved.has(lockOf(reader.name, guest.vmid))) {
    const why = lock ? `it is locked (${lock})` : 'another run works on it, or its result is unknown';
    const isBusy = make.some((kind) => !context.reserved.has(snapshotClassReservation(reader.name, guest.vmid, kind)));
    return skip(why, { isBusy });
  }
  // Policies judge a plan as a whole, so one such guest would cost all others in it their snapshots.
  const forbiddenBy = context.heldBack?.('snapshot.keep', answerOf(detail) ?? guest);
  if (forbiddenBy) return skip(forbiddenBy, { lasting: true });
  const missingDisks = answerOf(
    await attempt(async () => describeMissingDisks(await reader.guestDetail(guest), context)),
  );
  if (missingDisks !== undefined) return skip(missingDisks);
  const clockProblem = await findClockProblem(guest, context);
  if (clockProblem) return skip(clockProblem, { lasting: true });
  const toCreate = await snapshotsToCreate(guest, make, list.value.all, now, context, skipped);
  const toDelete = await snapshotsToDelete(guest, remove, context, skipped);
  if (toCreate.length + toDelete.length === 0) return { left: skipped };
  return { left: skipped, work: { guest, make: toCreate, remove: toDelete } };
}

/** More than any clock drifts. */
const MAX_CLOCK_DIFFERENCE_MS = toMs(10 * MINUTE);

/**
 * The node dates a snapshot, and the bot's clock says when it has expired: a bot whose clock jumps would delete all but
 * the newest. Where this node's clock cannot be read, the bot's last comparison with other nodes decides.
 */
async function findClockProblem(guest: Guest, { everything, clock }: SnapshotWorkContext): Promise<string | undefined> {
  const ahead = await attempt(() => everything.clockAheadMs(guest.node));
  if ('failed' in ahead) return clock.check?.isInDoubt() ? 'the clock of the bot may be wrong' : undefined;
  if (Math.abs(ahead.value) <= MAX_CLOCK_DIFFERENCE_MS) return undefined;
  return `the clocks of ${guest.node} and of the bot differ by more than 10 min`;
}

async function snapshotsToCreate(
  guest: Guest,
  due: readonly SnapshotClass[],
  all: readonly Snapshot[],
  now: number,
  context: SnapshotWorkContext,
  skipped: SkippedSnapshotWork[],
): Promise<GuestSnapshotWork['make']> {
  const { reader, reserved, previous } = context;
  const unreserved = due.filter((kind) => !reserved.has(snapshotClassReservation(reader.name, guest.vmid, kind)));
  const named = unreserved
    // When the plan is made again, the snapshot keeps its approved name, whatever the minute is by now.
    .map((kind) => ({ kind, name: plannedName(previous, guest.vmid, kind) ?? scheduledSnapshotName(kind, now) }))
    .filter(({ name }) => !all.some((snapshot) => snapshot.name === name));
  if (named.length === 0) return [];
  const canSnapshot = await attempt(() => reader.canSnapshot(guest));
  if ('value' in canSnapshot && canSnapshot.value) return named;
  const none = `${guestLabel(guest)}: no snapshot is possible`;
  if ('failed' in canSnapshot) skipped.push({ says: `${none}, ${canSnapshot.failed}`, lasting: false });
  else skipped.push({ says: `${none}, one of its disks cannot be snapshotted`, lasting: true, isImpossible: true });
  return [];
}

/** Proxmox refuses to delete what replication needs as its base; that is known only where a job has no run of its own. */
async function snapshotsToDelete(
  guest: Guest,
  expired: readonly Snapshot[],
  context: SnapshotWorkContext,
  skipped: SkippedSnapshotWork[],
): Promise<GuestSnapshotWork['remove']> {
  const { reader, reserved } = context;
  const unreserved = expired.filter(
    ({ name }) => !reserved.has(snapshotNameReservation(reader.name, guest.vmid, name)),
  );
  if (unreserved.length === 0) return [];
  const copies = await attempt(() => readJobsWithState(guest, context));
  const keepAll = (why: string, lasting: boolean): GuestSnapshotWork['remove'] => {
    const says = `${guestLabel(guest)}: ${unreserved.length} expired kept, replication may need them (${why})`;
    skipped.push({ says, subject: `${guest.vmid} expired kept`, lasting });
    return [];
  };
  if ('failed' in copies) return keepAll(copies.failed, false);
  const neverRun = copies.value.filter(({ state }) => !state || state.lastGoodRun === 0);
  if (neverRun.length > 0) return keepAll(`${neverRun.map(({ job }) => job.id).join(', ')} has not run yet`, true);
  return unreserved;
}

/**
 * Takes as many guests and snapshots as fit. Where there are more, another guest comes first every hour: one that fails
 * each time must not keep the others waiting. A plan that is made again keeps what was approved, as far as it still holds.
 */
function fitIntoOnePlan(
  found: readonly GuestSnapshotWork[],
  context: SnapshotWorkContext,
): Pick<SnapshotWork, 'guests' | 'later'> {
  const approvedItems = plannedItems(context.previous);
  if (approvedItems) {
    const same = found.map((work) => ({
      guest: work.guest,
      make: work.make.filter(({ name }) => approvedItems.has(itemOf(work.guest.vmid, 'make', name))),
      remove: work.remove.filter(({ name }) => approvedItems.has(itemOf(work.guest.vmid, 'remove', name))),
    }));
    return { guests: same.filter(({ make, remove }) => make.length + remove.length > 0), later: 0 };
  }
  const first = found.length > MAX_GUESTS_PER_PLAN ? currentHour(context) % found.length : 0;
  const turned = [...found.slice(first), ...found.slice(0, first)];
  const guests: GuestSnapshotWork[] = [];
  let room = MAX_SNAPSHOTS_PER_PLAN;
  for (const work of turned.slice(0, MAX_GUESTS_PER_PLAN)) {
    if (room < work.make.length + 1) break;
    const remove = work.remove.slice(0, room - work.make.length);
    room -= work.make.length + remove.length;
    guests.push({ ...work, remove });
  }
  guests.sort((a, b) => a.guest.vmid - b.guest.vmid);
  return { guests, later: found.length - guests.length };
}

export type ScheduledSnapshotsIntent = { readonly items: readonly string[] };

const itemOf = (vmid: number, verb: 'make' | 'remove', name: string): string => `${vmid} ${verb} ${name}`;

/** Lists the work of a guest as the intent of `snapshot keep` stores it: `103 make NAME`, `103 remove NAME`. */
export function snapshotWorkItems({ guest, make, remove }: GuestSnapshotWork): readonly string[] {
  return [
    ...make.map(({ name }) => itemOf(guest.vmid, 'make', name)),
    ...remove.map(({ name }) => itemOf(guest.vmid, 'remove', name)),
  ];
}

function plannedItems(previous: SnapshotWorkContext['previous']): ReadonlySet<string> | undefined {
  return previous && new Set(previous.intent.items);
}

function plannedName(previous: SnapshotWorkContext['previous'], vmid: number, kind: SnapshotClass): string | undefined {
  const prefix = `${vmid} make `;
  const names = [...(plannedItems(previous) ?? [])].filter((item) => item.startsWith(prefix));
  return names
    .map((item) => item.slice(prefix.length))
    .find((name) => SCHEDULED_SNAPSHOT_NAME.exec(name)?.[1] === kind);
}
