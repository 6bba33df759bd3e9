import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { notAMemberLine } from '../../../src/core/pve/guest-config.ts';
import {
  type CopiedDisk,
  copiedDisks,
  type DiskCopy,
  describeMissingCopies,
  wereCopiesSearched,
} from '../../../src/core/systems/zfs-copies.ts';
import { formatDateAndTime } from '../../../src/core/text/format.ts';
import { quoteForShell } from '../../../src/core/text/shell-word.ts';
import { arrivingRestarted } from '../../guest/placement/arrival.ts';
import { checkCanRunOn } from '../../guest/placement/can-run.ts';
import { linesToMoveInHa, linesToStart } from '../../guest/recover/by-hand.ts';
import type { FailoverFacts } from '../../ha/survival/ha-forecast.ts';
import type { RecoveryGuest, RecoveryState } from './cluster-state.ts';
import { linesToKeepOldDisks } from './old-disks.ts';

/** This file says how a guest is started from ZFS copies that Proxmox has not made, from what monitoring remembers of its disks. */

interface Survivors {
  readonly holdings: FailoverFacts;
  /** The nodes that are left, the emptiest first. */
  readonly targets: readonly string[];
  readonly down: readonly string[];
}

interface Start {
  readonly to: string;
  readonly lines: readonly string[];
  readonly copy: string;
  readonly doubts: readonly Pick<PlanDanger, 'says'>[];
}

interface ChosenCopy {
  readonly disk: CopiedDisk;
  readonly copy: DiskCopy;
}

const STOP_THE_JOB = { says: 'First switch off the job that sends this copy.' };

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
  const copyMade = formatDateAndTime(toMs(Math.min(...chosen.map(({ copy }) => copy.at))), state.zone);
  const withoutCopy = disks.filter(({ copies }) => copies.length === 0);
  if (withoutCopy.length > 0)
    return {
      why: `there is ${describeMissingCopies(withoutCopy, wereCopiesSearched(detail, state.sent))}; the rest has a ${where}`,
      copyMade,
    };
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
  const brought = new Set(chosen.flatMap((candidate) => linesToBring(candidate, to, pool, state)));
  const unknown = chosen.find(({ copy }) => copy.unknown)?.copy.unknown;
  const doubts = [STOP_THE_JOB];
  if (unknown) doubts.push({ says: `Not seen now: ${unknown}.` });
  const isLate = chosen.some(({ copy }) => copy.until < toSeconds(state.at));
  const copy = `${where}, made ${copyMade}${isLate ? ', late' : ''}`;
  return { to, lines: [notAMemberLine(from), ...brought, ...start], copy, doubts };
}

function describeCopies(chosen: readonly ChosenCopy[]): string {
  const places = [...new Set(chosen.map(({ copy }) => `${copy.host}:${copy.dataset}`))];
  let names = places.slice(0, 3).join(', ');
  if (places.length > 3) names += ' and more';
  return `ZFS copy in ${names}`;
}

const isBindMount = ({ source }: CopiedDisk): boolean => source.startsWith('/');
const poolOf = (dataset: string): string => dataset.replace(/\/.*/, '');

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

/**
 * Puts the newest snapshot of a copy where the guest's config expects the disk, and leaves the copy as it is. Within one
 * pool a clone does that at once. Nothing is overwritten: the line fails where a data set of that name exists.
 */
function linesToBring({ disk, copy }: ChosenCopy, to: string, pool: string, state: RecoveryState): readonly string[] {
  const { dataset = '', mountpoint } = disk;
  const isHere = copy.host === to;
  if (isHere && copy.dataset === dataset) return [];
  const targetPool = isHere ? poolOf(copy.dataset) : pool;
  const target = mountpoint ? `${targetPool}/recovered-${dataset.replaceAll('/', '-')}` : dataset;
  const properties: string[] = [];
  // Proxmox gives these to the disks of containers, and syncoid sends no properties unless it is asked to.
  if (/\/(sub|base)vol-[^/]+$/.test(dataset) || mountpoint) properties.push('acltype=posixacl', 'xattr=sa');
  if (mountpoint) properties.push(`mountpoint=${mountpoint}`);
  const options = properties.flatMap((property) => ['-o', quoteForShell(property)]);
  const newest = `"$(zfs list -H -t snapshot -s createtxg -o name ${quoteForShell(copy.dataset)} | tail -n 1)"`;
  let line: string;
  if (isHere && poolOf(copy.dataset) === poolOf(target)) {
    line = ['zfs clone', ...options, newest, quoteForShell(target)].join(' ');
  } else {
    const send = `zfs send ${newest}`;
    const receive = ['zfs receive', ...options, quoteForShell(target)].join(' ');
    line = `${isHere ? send : overSsh(send, copy.host, state)} | ${receive}`;
  }
  if (!mountpoint) return [line];
  // Several containers may mount the same data set. What the node has mounted there itself must not be covered.
  return [
    `{ zfs list ${quoteForShell(target)} 2>/dev/null || { ! mountpoint ${quoteForShell(mountpoint)} && ${line}; }; }`,
  ];
}

function overSsh(command: string, host: string, { sent, membership }: RecoveryState): string {
  const address = sent?.outside[host] ?? membership.members.find(({ name }) => name === host)?.address ?? host;
  return `ssh ${quoteForShell(`root@${address}`)} ${quoteForShell(command)}`;
}
