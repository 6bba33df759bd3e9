import { type CopiedDisk, copiedDisks, type DiskCopy, isSearched, noCopyOf } from '../../../src/core/copies.ts';
import type { Risk } from '../../../src/core/plan.ts';
import { dateAndTime } from '../../../src/core/text/format.ts';
import type { Holdings } from '../../parts/failover.ts';
import { restarted } from '../../parts/fit/arrival.ts';
import { canRunOn } from '../../parts/fit/can-run.ts';
import { linesToStart, moveInHa, notAMember } from '../../parts/recovery/by-hand.ts';
import { shellWord } from '../../parts/shell-word.ts';
import type { Member, State } from './state.ts';

/** How a guest is started from copies that Proxmox has not made. It needs only what monitoring remembers of its disks. */

interface Around {
  readonly holdings: Holdings;
  /** The nodes that are left, the emptiest first. */
  readonly targets: readonly string[];
  readonly down: readonly string[];
}

interface Start {
  readonly to: string;
  readonly lines: readonly string[];
  readonly copy: string;
  readonly doubts: readonly Risk[];
}

interface Chosen {
  readonly disk: CopiedDisk;
  readonly copy: DiskCopy;
}

const STOP_THE_JOB: Risk = { code: 'sent-again', says: 'FIRST switch off the job that sends this copy.' };

/** It is undefined where the guest has no such copy at all. */
export function fromSent(member: Member, around: Around, state: State): Start | { readonly why: string } | undefined {
  const { detail, home, jobs } = member;
  const { targets, down } = around;
  const replicas = around.holdings.jobs.filter(({ id }) => jobs.includes(id)).map(({ target }) => target);
  const replica = targets.find((node) => replicas.includes(node));
  const disks = copiedDisks(detail, state.sent)
    .filter(({ excluded }) => excluded || replica === undefined)
    .map((disk) => ({ ...disk, copies: disk.copies.filter(({ host }) => !down.includes(host)) }));
  const chosen = disks.flatMap((disk) => {
    const copy = disk.copies.find(({ unknown }) => unknown === undefined) ?? disk.copies[0];
    return copy ? [{ disk, copy }] : [];
  });
  if (chosen.length === 0) return undefined;
  const where = whereOf(chosen, state);
  const bare = disks.filter(({ copies }) => copies.length === 0);
  if (bare.length > 0)
    return { why: `there is ${noCopyOf(bare, isSearched(detail, state.sent))}; the rest has a ${where}` };
  const holders = chosen.map(({ copy }) => copy.host).filter((host) => targets.includes(host));
  const to = (replica ? [replica] : [...holders, ...targets]).find((node) => canStartOn(node, member, disks, around));
  const pool = poolFor(detail, state);
  // Another data set cannot take the place of the node's own system.
  if (to === undefined || pool === undefined || disks.some(({ mountpoint }) => mountpoint === '/'))
    return { why: `no other node can start it as it is; it has a ${where}` };
  const { vmid, type, node: from } = detail;
  const start = home && !state.disarmed ? moveInHa(detail, to) : linesToStart({ vmid, type, from, to, jobs }).slice(1);
  const brought = new Set(chosen.flatMap((one) => linesToBring(one, to, pool, state)));
  const unknown = chosen.find(({ copy }) => copy.unknown)?.copy.unknown;
  return {
    to,
    lines: [notAMember(from), ...brought, ...start],
    copy: `${where}${chosen.some(({ copy }) => copy.until < state.at / 1000) ? ', LATE' : ''}`,
    doubts: [STOP_THE_JOB, ...(unknown ? [{ code: 'copy-unknown', says: `Not seen now: ${unknown}.` }] : [])],
  };
}

function whereOf(chosen: readonly Chosen[], { zone }: State): string {
  const places = [...new Set(chosen.map(({ copy }) => `${copy.host}:${copy.dataset}`))];
  const oldest = Math.min(...chosen.map(({ copy }) => copy.at));
  return `ZFS copy in ${places.slice(0, 3).join(', ')}${places.length > 3 ? ' and more' : ''}, made ${dateAndTime(oldest * 1000, zone)}`;
}

const isBound = ({ source }: CopiedDisk): boolean => source.startsWith('/');
const poolOf = (dataset: string): string => dataset.replace(/\/.*/, '');

/** The pool of the guest's own volumes, which the node that starts it has too. */
function poolFor(guest: Member['detail'], { sent }: State): string | undefined {
  const disks = copiedDisks(guest, sent);
  const dataset = (disks.find((disk) => !isBound(disk) && disk.dataset) ?? disks.find((disk) => disk.dataset))?.dataset;
  return dataset && poolOf(dataset);
}

function canStartOn(
  name: string,
  { detail, unread }: Member,
  disks: readonly CopiedDisk[],
  { holdings }: Around,
): boolean {
  const has = ({ source }: CopiedDisk) =>
    holdings.storages.get(name)?.some(({ id, active }) => active && source.startsWith(`${id}:`)) ?? true;
  const node = holdings.nodes.find((one) => one.name === name);
  if (!node || !disks.every((disk) => isBound(disk) || has(disk))) return false;
  if (unread) return true;
  const { against } = canRunOn(restarted(detail, false), node, holdings);
  return against.every(({ code }) => disks.some(({ key }) => code === `mount:${key}`));
}

/**
 * Puts the newest snapshot of a copy where the guest's config expects the disk, and leaves the copy as it is. Within one
 * pool a clone does that at once. Nothing is overwritten: the line fails where a data set of that name exists.
 */
function linesToBring({ disk, copy }: Chosen, to: string, pool: string, state: State): readonly string[] {
  const { dataset = '', mountpoint } = disk;
  const isHere = copy.host === to;
  if (isHere && copy.dataset === dataset) return [];
  const target = mountpoint
    ? `${isHere ? poolOf(copy.dataset) : pool}/recovered-${dataset.replaceAll('/', '-')}`
    : dataset;
  const options = [
    // Proxmox gives these to the disks of containers, and syncoid sends no properties unless it is told to.
    ...(/\/(sub|base)vol-[^/]+$/.test(dataset) || mountpoint ? ['acltype=posixacl', 'xattr=sa'] : []),
    ...(mountpoint ? [`mountpoint=${mountpoint}`] : []),
  ].flatMap((option) => ['-o', shellWord(option)]);
  const newest = `$(zfs list -H -t snapshot -s createtxg -o name ${shellWord(copy.dataset)} | tail -n 1)`;
  const into = [...options, shellWord(target)].join(' ');
  const address =
    state.sent?.outside[copy.host] ?? state.membership.members.find(({ name }) => name === copy.host)?.address;
  const send = `zfs send "${newest}"`;
  const line =
    isHere && poolOf(copy.dataset) === poolOf(target)
      ? ['zfs clone', ...options, `"${newest}"`, shellWord(target)].join(' ')
      : `${isHere ? send : `ssh ${shellWord(`root@${address ?? copy.host}`)} ${shellWord(send)}`} | zfs receive ${into}`;
  if (!mountpoint) return [line];
  // Several containers may mount the same data set. What the node has mounted there itself must not be covered.
  return [`{ zfs list ${shellWord(target)} 2>/dev/null || { ! mountpoint ${shellWord(mountpoint)} && ${line}; }; }`];
}
