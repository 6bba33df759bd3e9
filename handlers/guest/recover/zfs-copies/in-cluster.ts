import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../../src/core/commands/command.ts';
import { moveConfigLine } from '../../../../src/core/pve/guest-config.ts';
import { isNewerThanBackups } from '../../../../src/core/recovery/judge-comeback.ts';
import { findSentCopy, isCopiedAfter, type SentCopy } from '../../../../src/core/recovery/sent-copy.ts';
import { copiedDisks } from '../../../../src/core/systems/zfs-copies.ts';
import { isStoppedLine, linesToKeep, linesToMoveInHa, linesToStart } from '../by-hand.ts';
import type { ChosenRestore } from '../choose-restore.ts';
import { setupOfLostGuest } from '../guest-config.ts';
import type { RecoverIntent, RecoveryFrame } from '../intent.ts';
import { linesToStartFromClones, poolOf } from './clone-lines.ts';
import { NO_NEWER_COPY, reportNewerCopy, SOME_DISKS_ARE_NEWER, type WayFromCopy } from './newer-copy.ts';

/** Compares the backup that `recover` restores within a cluster with the guest's ZFS copies. */
export async function compareWithCopies(
  guest: Guest,
  chosen: ChosenRestore,
  frame: RecoveryFrame,
  context: PlanContext<RecoverIntent>,
) {
  const disks = copiedDisks(guest, context.copies);
  if (!isCopiedAfter(disks, chosen.backup.at)) return NO_NEWER_COPY;
  const copy = findSentCopy(disks);
  if (!copy || !isNewerThanBackups(copy.at, [chosen.backup])) return SOME_DISKS_ARE_NEWER;
  return reportNewerCopy(guest, copy, await findWay(guest, copy, chosen, frame, context), context);
}

async function findWay(
  guest: Guest,
  { disks }: SentCopy,
  { lost, place }: ChosenRestore,
  { jobs, runningNode, whileOff }: RecoveryFrame,
  { copies, everything }: PlanContext,
): Promise<WayFromCopy> {
  if (disks.some(({ disk }) => disk.mountpoint === '/'))
    return { why: 'It mounts a folder of its node’s own system, so root must clone the copy and change its config.' };
  const [nodes, { members }] = await Promise.all([everything.nodes(), everything.membership()]);
  const holder = nodes.find(({ name, online }) => online && disks.some(({ copy }) => copy.host === name));
  const to = holder?.name ?? place.node;
  const { type, vmid } = guest;
  const recovery = {
    vmid,
    type,
    from: guest.node,
    to,
    jobs: jobs.filter(({ disabled }) => !disabled).map(({ id }) => id),
  };
  const [isOff = '', ...plainStart] = linesToStart(recovery);
  const start = runningNode?.isManaged
    ? linesToMoveInHa(guest, to, linesToKeep(recovery.jobs, [], undefined))
    : plainStart;
  const moves = [guest.node, '*'].map((from) => moveConfigLine(type, vmid, from, to));
  const lines = linesToStartFromClones({ ...guest, ...setupOfLostGuest(lost) }, disks, {
    to,
    start: to === guest.node ? start.filter((line) => !moves.includes(line)) : start,
    pool: poolOf(disks[0]?.disk.dataset ?? ''),
    addressOf: (host) => copies?.outside[host] ?? members.find(({ name }) => name === host)?.address ?? host,
  });
  return { node: to, lines: [whileOff ? isOff : isStoppedLine(recovery), ...lines] };
}
