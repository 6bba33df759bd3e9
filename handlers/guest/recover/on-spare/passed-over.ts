import { toMs } from '../../../../src/core/basics/time-units.ts';
import type { Guest, GuestDetail } from '../../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../../src/core/failure.ts';
import { GUEST_NOUN } from '../../../../src/core/pve/type-words.ts';
import { isNewerThanBackups } from '../../../../src/core/recovery/judge-comeback.ts';
import {
  describePlaceOfCopy,
  findSentCopy,
  isCopiedAfter,
  latestTimeOf,
  mayBeCopiedAfter,
  type SentCopy,
} from '../../../../src/core/recovery/sent-copy.ts';
import { cardText, cardTextAsString, commandText } from '../../../../src/core/text/card-text.ts';
import { formatDayNear, listFirstNames } from '../../../../src/core/text/format.ts';
import { BEFORE_CLONING } from '../zfs-copies/clone-lines.ts';
import { NO_NEWER_COPY, reportNewerCopy, SOME_DISKS_ARE_NEWER, type WayFromCopy } from '../zfs-copies/newer-copy.ts';
import { readWayFromCopy, type SpareClone } from './clone.ts';
import type { SpareCopies } from './copies.ts';
import type { SpareIntent } from './intent.ts';
import type { SpareProspect } from './prospect.ts';
import type { SentToTwin } from './steps.ts';
import type { SpareWay } from './way.ts';

/** What a recovery on a spare says about the newer ZFS copies that it does not start. */

type Context = PlanContext<SpareIntent>;
type FromBackup = Extract<SpareWay, { from: 'backup' }>;

/** The config of the backup fits the copy, whatever that backup lacks and whoever may restore it. */
export function cloneBesideBackup(guest: SpareClone['guest'], copy: SentCopy, prospect: SpareProspect): SpareClone {
  const { archived, backup, twin } = prospect;
  return {
    guest,
    copy,
    config: { archived, backup: { volid: backup.volid } },
    twinOn: twin?.node,
    left: prospect.leftForClone,
  };
}

async function findWay(
  guest: Guest,
  newer: SentCopy,
  { copies, prospect }: FromBackup,
  context: Context,
): Promise<WayFromCopy> {
  if (copies.standby && copies.standby.copy.at >= newer.at)
    return {
      why: 'Its standby has that data, and keeps its disks. To start it instead, ask again without from:latest.',
    };
  return readWayFromCopy(
    cloneBesideBackup({ type: guest.type, vmid: guest.vmid }, newer, prospect),
    copies,
    context.everything,
  );
}

export async function compareBackupWithCopies(guest: Guest, way: FromBackup, context: Context) {
  const { copies, newer, prospect } = way;
  if (newer) return reportNewerCopy(guest, newer, await findWay(guest, newer, way, context), context);
  if (isCopiedAfter(copies.disks, prospect.backup.at)) return SOME_DISKS_ARE_NEWER;
  return mayBeCopiedAfter(copies.disks, prospect.backup.at) ? COPY_MAY_BE_NEWER : NO_NEWER_COPY;
}

const COPY_MAY_BE_NEWER: typeof NO_NEWER_COPY = {
  ...NO_NEWER_COPY,
  risks: [
    {
      code: 'newer-copy',
      says: 'Its ZFS copy may be newer than the backup, and is kept. Its last snapshot came too late to be compared with the lost host’s.',
    },
  ],
};

/** The time of the oldest data that a twin's disks have beyond the backup. It is undefined for an older twin. */
function newerDataOf(twin: GuestDetail, { copies, prospect }: FromBackup): number | undefined {
  const times = copiesUnder(twin, copies).flatMap(
    (copy) => [copy.at, latestTimeOf(copy)].find((at) => isNewerThanBackups(at, [prospect.backup])) ?? [],
  );
  return times.length > 0 ? Math.min(...times) : undefined;
}

const copiesUnder = (twin: GuestDetail, { disks, disksOn }: SpareCopies) =>
  disks.flatMap((disk) => disk.copies).filter((copy) => disksOn(twin, copy).length > 0);

/** `kept` are the volids that the twin keeps. Copies that the bot cannot see may be as new as the outage. */
export function judgeSentToTwin(twin: GuestDetail, kept: readonly string[], way: FromBackup): SentToTwin {
  const standbyAt = newerDataOf(twin, way);
  if (standbyAt !== undefined) return { standbyAt };
  if (!way.copies.areSeen) return { mayBeStandby: true };
  const own = copiesUnder(twin, way.copies);
  if (own.length === 0) return {};
  const sent = own.flatMap((copy) => way.copies.disksOn(twin, copy)).map(({ volid }) => volid);
  const isAllSent = kept.every((volid) => sent.includes(volid));
  return isAllSent
    ? { olderStandbyAt: Math.min(...own.map(({ at, snapshotAt = at }) => snapshotAt)) }
    : { mayBeStandby: true };
}

const describeCopy = (copy: SentCopy, { clock, zone }: Context): string =>
  `ZFS copy of ${formatDayNear(toMs(copy.at), clock.now(), zone)} in ${describePlaceOfCopy(copy)}`;

/** Such a copy does not count, since another disk has none as new. Root's restore would still pass over its data. */
function describePartialCopy({ disks }: SpareCopies, after: number, context: Context): string | undefined {
  const newer = disks.filter((disk) => isCopiedAfter([disk], after));
  const copy = findSentCopy(newer, ({ at }) => at > after);
  const others = disks.filter((disk) => !newer.includes(disk)).map(({ key }) => key);
  return copy && `Apart from ${listFirstNames(others, 3)}, it has a ${describeCopy(copy, context)}`;
}

const startCommand = ({ type, vmid }: Guest, { reader }: Context) =>
  commandText(`${GUEST_NOUN[type]} start`, { vmid, cluster: reader.name });

function leftOutWithPartialCopy(guest: Guest, way: FromBackup, context: Context) {
  const { backup, twin } = way.prospect;
  const has = describePartialCopy(way.copies, backup.at, context);
  if (!has) return undefined;
  const start = `. To start its standby with the disks that it has: ${cardTextAsString(startCommand(guest, context))}`;
  const isStandby = twin && newerDataOf(twin, way) !== undefined;
  return { why: `${has}, which is newer than its backup${isStandby ? start : ''}`, rootLines: undefined };
}

/** Root has to act anyway, and so gets the lines for the newer data. */
export async function leftOutWithCopy(guest: Guest, way: FromBackup, context: Context) {
  if (!way.newer) return leftOutWithPartialCopy(guest, way, context);
  const found = await findWay(guest, way.newer, way, context);
  const why = `It has a newer ${describeCopy(way.newer, context)}`;
  if ('why' in found) return { why: `${why}. ${found.why.slice(0, -1)}`, rootLines: undefined };
  return { why: `${why}. ${BEFORE_CLONING}`, rootLines: `as root on ${found.node}: ${found.lines.join(' && ')}` };
}

export function refuseWithoutBackup(
  guest: Guest,
  way: Extract<SpareWay, { from: 'nothing' }>,
  context: Context,
): never {
  const { copies, error, newer } = way;
  const { kind, next, why } = error.failure;
  if (!newer) {
    const partly = describePartialCopy(copies, 0, context);
    if (!partly) throw error;
    return throwRefusal(kind, { why: cardText`${why}. ${partly}, which only root can use`, next }, error);
  }
  const has = `It has a ${describeCopy(newer, context)}`;
  if (copies.standby) {
    const start = startCommand(guest, context);
    return throwRefusal(
      kind,
      { why: cardText`${why}. ${has}, and a standby`, next: cardText`to start that all the same: ${start}` },
      error,
    );
  }
  const brief = `${has}, and root must write its config`;
  if (kind === 'unavailable') return throwRefusal(kind, { why: cardText`${why}. ${has}`, next }, error);
  const clone =
    'switch off the job that sends it, clone its newest snapshot into a ZFS storage, and name the clone in that config';
  return throwRefusal('conflict', { why: cardText`${why}. ${brief}`, brief, next: clone }, error);
}
