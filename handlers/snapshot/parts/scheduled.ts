import type { Guest, Snapshot } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { SCHEDULED, type SnapshotClass } from '../../../src/core/defaults.ts';
import { pacer } from '../../../src/core/give-way.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { disksAway } from '../../parts/disks.ts';
import { attempt } from '../../parts/guests.ts';
import { type Keep, keepOf, scheduledAs, scheduledName, upkeepOf } from '../../parts/snapshot-retention.ts';
import { copiesOf } from '../../parts/snapshots.ts';

/** What the schedule of snapshots has to do now, guest by guest, and what it leaves alone with the reason. */

export interface GuestWork {
  readonly guest: Guest;
  readonly make: readonly { readonly kind: SnapshotClass; readonly name: string }[];
  readonly remove: readonly Snapshot[];
}

export interface SnapshotWork {
  readonly guests: readonly GuestWork[];
  readonly left: readonly LeftAlone[];
  /** Guests with work that did not fit into this plan. */
  readonly later: number;
  /** Guests that were not looked at, since the plan was full. */
  readonly unread: number;
}

export interface LeftAlone {
  /** `CT 103 robotoff: it is locked (backup)`. */
  readonly says: string;
  /** It does not pass by itself, as a lock or an outage does. */
  readonly lasting: boolean;
}

export type Reader = Pick<
  PlanContext<ScheduledIntent>,
  'reader' | 'everything' | 'defaults' | 'clock' | 'zone' | 'reserved' | 'previous' | 'heldBack'
> & {
  /** Classes of which nothing is deleted. */
  readonly spared?: readonly SnapshotClass[];
  /** Every guest is looked at, also when the plan is full. */
  readonly whole?: boolean;
};

/** Guests in one plan: each is held by its run until that ends. */
const MOST_GUESTS = 8;
/** Snapshots in one plan. */
const MOST_STEPS = 40;
const AT_ONCE = 8;
/** Plans in one round; each holds a few guests, so that one which fails or waits does not hold up all. */
export const MOST_PLANS = 12;
/** Of more guests than a round can serve, a plan looks at only so many as fill it, and others are first every hour. */
const A_ROUND = MOST_PLANS * MOST_GUESTS;
const HOUR = 3_600_000;

export const classReserve = (cluster: string, vmid: number, kind: SnapshotClass): string =>
  `snapshot-class/${cluster}/${vmid}/${kind}`;
export const nameReserve = (cluster: string, vmid: number, name: string): string =>
  `snapshot/${cluster}/${vmid}/${name}`;

export async function snapshotWork(guests: readonly Guest[], context: Reader): Promise<SnapshotWork> {
  const before = plannedItems(context.previous);
  const planned = before && new Set([...before].map((item) => Number.parseInt(item, 10)));
  const kept = guests.flatMap((guest) => {
    const keep = keepOf(guest, context.defaults.snapshots);
    return keep && (planned?.has(guest.vmid) ?? true) ? [{ guest, keep }] : [];
  });
  const areMany = kept.length > A_ROUND && !context.whole;
  const first = areMany ? (Math.floor(context.clock.now() / HOUR) * A_ROUND) % kept.length : 0;
  const waiting = [...kept.slice(first), ...kept.slice(0, first)];
  const found: GuestWork[] = [];
  const left: LeftAlone[] = [];
  const pace = pacer();
  while (waiting.length > 0 && !(areMany && found.length >= MOST_GUESTS)) {
    await pace();
    const batch = waiting.splice(0, areMany ? MOST_GUESTS - found.length : AT_ONCE);
    const looks = await Promise.all(batch.map(({ guest, keep }) => workOf(guest, keep, context)));
    for (const look of looks) {
      if (look.work) found.push(look.work);
      left.push(...look.left);
    }
  }
  return { ...bounded(found, context), left, unread: waiting.length };
}

/** As the store names what a run holds. */
const lockOf = (cluster: string, vmid: number): string => `lock:guest/${cluster}/${vmid}`;

interface Look {
  readonly work?: GuestWork;
  readonly left: readonly LeftAlone[];
}

async function workOf(guest: Guest, keep: Keep, context: Reader): Promise<Look> {
  const { reader, zone, clock } = context;
  const leave = (why: string): Look => ({ left: [{ says: `${guestLabel(guest)}: ${why}`, lasting: false }] });
  if (guest.lock) return leave(`it is locked (${guest.lock})`);
  // One plan waits for all of its guests: one that is held, perhaps in doubt, would keep the others waiting.
  if (context.reserved.has(lockOf(reader.name, guest.vmid)))
    return leave('another run works on it, or its result is unknown');
  const node = (await context.everything.nodes()).find(({ name }) => name === guest.node);
  if (!node?.online) return leave(`its node ${guest.node} is offline`);
  const list = await attempt(() => reader.snapshots(guest));
  if ('failed' in list) return leave(`its snapshots cannot be read: ${list.failed}`);
  const now = Math.floor(clock.now() / 1000);
  const { make, remove: past } = upkeepOf(list.value.all, keep, now, zone);
  const remove = past.filter((each) => !context.spared?.includes(scheduledAs(each)!));
  const left: LeftAlone[] = [];
  if (make.length + remove.length === 0) return { left: [] };
  const detail = await attempt(() => reader.guestDetail(guest));
  // Policies judge a plan as a whole, so one such guest would cost all others in it their snapshots.
  const rule = context.heldBack?.('snapshot.keep', 'value' in detail ? detail.value : guest);
  if (rule) return { left: [{ says: `${guestLabel(guest)}: ${rule}`, lasting: true }] };
  const away = await attempt(async () => disksAway(await reader.guestDetail(guest), context));
  if ('value' in away && away.value !== undefined) return leave(away.value);
  if (await clocksApart(guest, context))
    return {
      left: [
        {
          says: `${guestLabel(guest)}: the clocks of ${guest.node} and of the bot differ by more than 10 min`,
          lasting: true,
        },
      ],
    };
  const making = await makings(guest, make, list.value.all, now, context, left);
  const removing = await removals(guest, remove, context, left);
  return {
    left,
    ...(making.length + removing.length > 0 ? { work: { guest, make: making, remove: removing } } : {}),
  };
}

/** Beyond any drift, milliseconds. */
const FAR = 10 * 60_000;

/**
 * Snapshots are dated by their node and past their time by ours: a bot whose clock jumps would delete all but the newest.
 * Where our token may not see the clock, nobody can tell.
 */
async function clocksApart(guest: Guest, { everything }: Reader): Promise<boolean> {
  const ahead = await attempt(() => everything.clockAhead(guest.node));
  return 'value' in ahead && Math.abs(ahead.value) > FAR;
}

async function makings(
  guest: Guest,
  due: readonly SnapshotClass[],
  all: readonly Snapshot[],
  now: number,
  context: Reader,
  left: LeftAlone[],
): Promise<GuestWork['make']> {
  const { reader, reserved, previous } = context;
  const open = due.filter((kind) => !reserved.has(classReserve(reader.name, guest.vmid, kind)));
  const named = open
    // Planned again, it is still the snapshot that was asked for, whatever the minute is by now.
    .map((kind) => ({ kind, name: plannedName(previous, guest.vmid, kind) ?? scheduledName(kind, now) }))
    .filter(({ name }) => !all.some((each) => each.name === name));
  if (named.length === 0) return [];
  const able = await attempt(() => reader.canSnapshot(guest));
  if ('value' in able && able.value) return named;
  const why = 'failed' in able ? able.failed : 'one of its disks cannot be snapshotted';
  left.push({ says: `${guestLabel(guest)}: no snapshot is possible, ${why}`, lasting: 'value' in able });
  return [];
}

/** Proxmox refuses to delete what replication needs as its base; that is known only where a job has no run of its own. */
async function removals(
  guest: Guest,
  past: readonly Snapshot[],
  context: Reader,
  left: LeftAlone[],
): Promise<GuestWork['remove']> {
  const { reader, reserved } = context;
  const open = past.filter(({ name }) => !reserved.has(nameReserve(reader.name, guest.vmid, name)));
  if (open.length === 0) return [];
  const copies = await attempt(() => copiesOf(guest, context));
  const unsure = 'failed' in copies ? [copies.failed] : [];
  const fresh = 'value' in copies ? copies.value.filter(({ state }) => !state || state.lastSync === 0) : [];
  if (unsure.length + fresh.length === 0) return open;
  const why = fresh.length > 0 ? `${fresh.map(({ job }) => job.id).join(', ')} has not run yet` : unsure.join('');
  const says = `${guestLabel(guest)}: ${open.length} expired kept, replication may need them (${why})`;
  left.push({ says, lasting: fresh.length > 0 });
  return [];
}

/**
 * So many guests and snapshots as fit. Where there are more, another guest is first every hour: one that fails each
 * time must not keep the others waiting. Planned again, it is what was planned before, as far as it still holds.
 */
function bounded(found: readonly GuestWork[], context: Reader): Pick<SnapshotWork, 'guests' | 'later'> {
  const before = plannedItems(context.previous);
  if (before) {
    const same = found.map((work) => ({
      guest: work.guest,
      make: work.make.filter(({ name }) => before.has(itemOf(work.guest.vmid, 'make', name))),
      remove: work.remove.filter(({ name }) => before.has(itemOf(work.guest.vmid, 'remove', name))),
    }));
    return { guests: same.filter(({ make, remove }) => make.length + remove.length > 0), later: 0 };
  }
  const first = found.length > MOST_GUESTS ? Math.floor(context.clock.now() / HOUR) % found.length : 0;
  const turned = [...found.slice(first), ...found.slice(0, first)];
  const guests: GuestWork[] = [];
  let room = MOST_STEPS;
  for (const work of turned.slice(0, MOST_GUESTS)) {
    if (room < work.make.length + 1) break;
    const remove = work.remove.slice(0, room - work.make.length);
    room -= work.make.length + remove.length;
    guests.push({ ...work, remove });
  }
  guests.sort((a, b) => a.guest.vmid - b.guest.vmid);
  return { guests, later: found.length - guests.length };
}

export type ScheduledIntent = { readonly items: readonly string[] };

const itemOf = (vmid: number, verb: 'make' | 'remove', name: string): string => `${vmid} ${verb} ${name}`;

/** What a plan of `snapshot keep` holds, as its intent lists it. */
export function itemsOf({ guest, make, remove }: GuestWork): readonly string[] {
  return [
    ...make.map(({ name }) => itemOf(guest.vmid, 'make', name)),
    ...remove.map(({ name }) => itemOf(guest.vmid, 'remove', name)),
  ];
}

function plannedItems(previous: Reader['previous']): ReadonlySet<string> | undefined {
  return previous && new Set(previous.intent.items);
}

function plannedName(previous: Reader['previous'], vmid: number, kind: SnapshotClass): string | undefined {
  const mark = `${vmid} make `;
  const names = [...(plannedItems(previous) ?? [])].filter((item) => item.startsWith(mark));
  return names.map((item) => item.slice(mark.length)).find((name) => SCHEDULED.exec(name)?.[1] === kind);
}
