import { DAY, HOUR, MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Guest, Node } from '../../../src/core/cluster/cluster.ts';
import type { HistoryPeriod, LoadSample } from '../../../src/core/cluster/load-history.ts';
import type { CardWithOffers, ReadContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import {
  countOf,
  formatDateAndTime,
  formatPercent,
  formatTimeWithZone,
  formatUsedOfTotal,
  listAtMost,
} from '../../../src/core/text/format.ts';
import { vmidAndName } from '../../../src/core/text/parts.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { requirePastTime, timeRangeOf } from '../../options/past-time.ts';
import { type GuestLoad, rankLoads } from './busiest-guests.ts';

/** `top at:` reads the history that Proxmox keeps of each guest, which costs one call for each. */

/** Of more guests, only those of one node are read. */
const MOST_GUESTS = 100;
/** Three workers of a node answer these calls, and also make its changes. */
const PARALLEL_READS = 4;
const KEPT_FOR = 30 * DAY;
const MOST_NAMES = 8;

/** The averages of the interval that ends at `at`. */
type Interval = LoadSample & { readonly from: number };

interface Scope {
  readonly guests: readonly Guest[];
  readonly nodes: readonly Node[];
  /** The one node that was asked for. */
  readonly only?: Node;
}

export async function earlierLoadCard(typed: string, scope: Scope, context: ReadContext): Promise<CardWithOffers> {
  const { guests, nodes, only } = scope;
  const { clock, reader, zone } = context;
  const moment = requireRecordedMoment(typed, context);
  if (!only && nodes.length > 1 && guests.length > MOST_GUESTS)
    throwRefusal('bad-input', {
      why: `Proxmox is asked once for each guest, and there are more than ${MOST_GUESTS}`,
      next: cardText`name a node: ${commandText('top', { node: '…', at: typed })}`,
    });
  const period = periodFor(toSeconds(clock.now()) - moment, (await reader.version()).major);
  const online = new Set(nodes.filter((node) => node.online).map(({ name }) => name));
  const read = async (node: string, history: () => Promise<readonly LoadSample[]>) =>
    online.has(node) ? answerOf(await attempt(history)) : undefined;
  const [ofNode, ofGuests] = await Promise.all([
    only && read(only.name, () => reader.nodeHistory(only.name, period)),
    mapWithLimit(
      guests,
      async (guest) => {
        const history = await read(guest.node, () => reader.guestHistory(guest, period));
        return { guest, isRead: history !== undefined, interval: history && intervalAt(moment, history) };
      },
      PARALLEL_READS,
    ),
  ]);

  const recorded = ofGuests.flatMap(({ guest, interval }) => (interval ? [{ guest, interval }] : []));
  const unread = ofGuests.filter(({ isRead }) => !isRead).map(({ guest }) => vmidAndName(guest));
  const gaps = ofGuests.filter(({ isRead, interval }) => isRead && !interval).map(({ guest }) => vmidAndName(guest));
  const lines = [
    ...(only ? [describeNodeThen(only.name, ofNode && intervalAt(moment, ofNode))] : []),
    ...describeGuests('The history could not be read', unread),
    ...describeGuests('Nothing was recorded then, as for a stopped guest', gaps),
  ];
  const when = formatDateAndTime(toMs(moment), zone);
  const tone = unread.length > 0 ? 'warning' : 'plain';
  if (recorded.length === 0) return { title: `The load of the guests on ${when} is unknown`, tone, lines };

  const from = Math.min(...recorded.map(({ interval }) => interval.from));
  const to = Math.max(...recorded.map(({ interval }) => interval.at));
  return {
    title: `The busiest guests on ${when}`,
    tone,
    lines: [
      `Averages from ${formatTimeWithZone(toMs(from), zone)} to ${formatTimeWithZone(toMs(to), zone)}.`,
      ...lines,
    ],
    ...rankLoads(recorded.map(({ guest, interval }) => loadOf(guest, interval))),
    footer: `These are the guests that are ${only ? `on ${only.name}` : 'in the cluster'} now, with their present node. Proxmox does not record where a guest ran, and keeps nothing of a destroyed one.`,
  };
}

/** Returns epoch seconds. */
function requireRecordedMoment(typed: string, context: ReadContext): number {
  const moment = toSeconds(requirePastTime('at', typed, context));
  const age = toSeconds(context.clock.now()) - moment;
  if (timeRangeOf(typed, context).from > 0)
    throwRefusal('bad-input', { why: 'at: names a day without a time', next: 'add one, as in at:yesterday 03:00' });
  if (age < 0) throwRefusal('bad-input', { why: 'That time has not come yet', next: 'name an earlier one' });
  if (age > KEPT_FOR)
    throwRefusal('conflict', {
      why: 'Bascule looks back for 30 days',
      next: 'in Proxmox, see the guest → Summary → Year',
    });
  return moment;
}

/**
 * Chooses the smallest answer that still has rows of half an hour or finer. Proxmox VE 9 answers `day` with 1,440 rows
 * and `week` with 336 half hours; version 8 has its half hours under `day`, and coarser rows beyond.
 */
export function periodFor(age: number, major: number): HistoryPeriod {
  if (age < HOUR - 2 * MINUTE) return 'hour';
  if (major < 9 && age < DAY) return 'day';
  return age < 6 * DAY ? 'week' : 'month';
}

/** A row bears the end of its interval. The result is missing where that row has no load, or there is none. */
export function intervalAt(moment: number, history: readonly LoadSample[]): Interval | undefined {
  const later = history.findIndex(({ at }) => at > moment);
  // The last minutes are not written yet, so the newest row stands for them.
  const index = later < 0 ? history.length - 1 : later;
  const [before, row] = [history[index - 1], history[index]];
  if (!before || row?.cpu === undefined || moment - row.at > 3 * MINUTE) return undefined;
  return { ...row, from: before.at };
}

function loadOf(guest: Guest, { cpu, cores, memoryUsed, ...rates }: Interval): GuestLoad {
  const sum = (one?: number, other?: number) => (one === undefined || other === undefined ? undefined : one + other);
  // Proxmox counts nothing of what a container reads and writes on ZFS.
  const disk = sum(rates.diskRead, rates.diskWritten);
  return {
    guest,
    cpu,
    cores: cores && Math.round(cores),
    memoryUsed,
    disk: guest.type === 'lxc' ? disk || undefined : disk,
    network: sum(rates.networkIn, rates.networkOut),
  };
}

function describeNodeThen(name: string, then: Interval | undefined): string {
  if (!then) return `${name}: its own load is unknown`;
  const memory = formatUsedOfTotal(then.memoryUsed, then.memoryTotal);
  return `${name}: CPU ${formatPercent(then.cpu)}, memory ${memory}, IO delay ${formatPercent(then.ioDelay)}`;
}

const describeGuests = (finding: string, names: readonly string[]): readonly string[] =>
  names.length > 0 ? [`${finding} (${countOf(names.length, 'guest')}): ${listAtMost(names, MOST_NAMES)}`] : [];
