import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { notAMemberLine } from '../../../src/core/pve/guest-config.ts';
import { isNewerThanBackups } from '../../../src/core/recovery/judge-comeback.ts';
import type { ChosenCopy } from '../../../src/core/recovery/sent-copy.ts';
import {
  type CopiedDisk,
  copiedDisks,
  describeMissingCopies,
  wereCopiesSearched,
} from '../../../src/core/systems/zfs-copies.ts';
import { formatDateAndTime } from '../../../src/core/text/format.ts';
import { arrivingRestarted } from '../../guest/placement/arrival.ts';
import { checkCanRunOn } from '../../guest/placement/can-run.ts';
import { linesToMoveInHa, linesToStart } from '../../guest/recover/by-hand.ts';
import { BEFORE_CLONING, linesToStartFromClones, poolOf } from '../../guest/recover/zfs-copies/clone-lines.ts';
import type { FailoverFacts } from '../../ha/survival/ha-forecast.ts';
import type { RecoveryGuest, RecoveryState } from './cluster-state.ts';
import { linesToKeepOldDisks } from './old-disks.ts';

/** This file says how a guest is started from ZFS copies that Proxmox has not made, from what monitoring remembers of its disks. */

interface Survivors {
  readonly holdings: FailoverFacts;
  /** The nodes that are left, the emptiest first. */
  readonly targets: readonly string[];
  readonly down: readonly string[];
  /** The guest's backups that outlive the failure. */
  readonly backups: readonly { readonly at: number }[];
}

interface Start {
  readonly to: string;
  readonly lines: readonly string[];
  readonly copy: string;
  readonly doubts: readonly Pick<PlanDanger, 'says'>[];
}

/** It is undefined where the guest has no such copy at all. */
export function startFromZfsCopy(
  member: RecoveryGuest,
  survivors: Survivors,
  state: RecoveryState,
): Start | { readonly why: string; readonly copyMade: string } | undefined {
  const { detail, home, jobs } = member;
  const { targets, down } = survivors;
  const replicas = survivors.holdings.jobs.filter(({ id }) => jobs.includes(id)).map(({ target }) => target);
  const replica = targets.find((node) => replicas.includes(node));
  const disks = copiedDisks(detail, state.sent)
    .filter(({ excluded }) => excluded || replica === undefined)
    .map((disk) => ({ ...disk, copies: disk.copies.filter(({ host }) => !down.includes(host)) }));
  const chosen: ChosenCopy[] = [];
  for (const disk of disks) {
    const copy = disk.copies.find(({ unknown }) => unknown === undefined) ?? disk.copies[0];
    if (copy) chosen.push({ disk, copy });
  }
  if (chosen.length === 0) return undefined;
  const where = describeCopies(chosen);
  const sentAt = Math.min(...chosen.map(({ copy }) => copy.at));
  const copyMade = formatDateAndTime(toMs(sentAt), state.zone);
  const withoutCopy = disks.filter(({ copies }) => copies.length === 0);
  if (withoutCopy.length > 0)
    return {
      why: `there is ${describeMissingCopies(withoutCopy, wereCopiesSearched(detail, state.sent))}; the rest has a ${where}`,
      copyMade,
    };
  if (!isNewerThanBackups(sentAt, survivors.backups)) return { why: `its backup is newer than its ${where}`, copyMade };
  const holders = chosen.map(({ copy }) => copy.host).filter((host) => targets.includes(host));
  const candidates = replica ? [replica] : [...holders, ...targets];
  const to = candidates.find((node) => canStartOn(node, member, disks, survivors));
  const pool = poolFor(detail, state);
  // Another data set cannot take the place of the node's own system.
  if (to === undefined || pool === undefined || disks.some(({ mountpoint }) => mountpoint === '/'))
    return { why: `no other node can start it as it is; it has a ${where}`, copyMade };
  const { vmid, type, node: from } = detail;
  const start =
    home && !state.disarmed
      ? linesToMoveInHa(detail, to, linesToKeepOldDisks(member, [to], state))
      : linesToStart({ vmid, type, from, to, jobs }).slice(1);
  const addressOf = (host: string) =>
    state.sent?.outside[host] ?? state.membership.members.find(({ name }) => name === host)?.address ?? host;
  const lines = linesToStartFromClones(detail, chosen, { to, start, pool, addressOf });
  const unknown = chosen.find(({ copy }) => copy.unknown)?.copy.unknown;
  const doubts = [{ says: `${BEFORE_CLONING}.` }];
  if (unknown) doubts.push({ says: `Not seen now: ${unknown}.` });
  const isLate = chosen.some(({ copy }) => copy.until < toSeconds(state.at));
  const copy = `${where}, made ${copyMade}${isLate ? ', late' : ''}`;
  return { to, lines: [notAMemberLine(from), ...lines], copy, doubts };
}

function describeCopies(chosen: readonly ChosenCopy[]): string {
  const places = [...new Set(chosen.map(({ copy }) => `${copy.host}:${copy.dataset}`))];
  let names = places.slice(0, 3).join(', ');
  if (places.length > 3) names += ' and more';
  return `ZFS copy in ${names}`;
}

const isBindMount = ({ source }: CopiedDisk): boolean => source.startsWith('/');

/** Returns the pool of the guest's own volumes, which the node that starts it has too. */
function poolFor(guest: RecoveryGuest['detail'], { sent }: RecoveryState): string | undefined {
  const disks = copiedDisks(guest, sent);
  const dataset = (disks.find((disk) => !isBindMount(disk) && disk.dataset) ?? disks.find((disk) => disk.dataset))
    ?.dataset;
  return dataset && poolOf(dataset);
}

function canStartOn(
  name: string,
  { detail, unread }: RecoveryGuest,
  disks: readonly CopiedDisk[],
  { holdings }: Survivors,
): boolean {
  const hasStorage = ({ source }: CopiedDisk) =>
    holdings.storages.get(name)?.some(({ id, active }) => active && source.startsWith(`${id}:`)) ?? true;
  const node = holdings.nodes.find((candidate) => candidate.name === name);
  if (!node || !disks.every((disk) => isBindMount(disk) || hasStorage(disk))) return false;
  if (unread) return true;
  const { against } = checkCanRunOn(arrivingRestarted(detail, false), node, holdings);
  return against.every(({ code }) => disks.some(({ key }) => code === `mount:${key}`));
}
