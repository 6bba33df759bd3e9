import type { ClusterReader, Guest, GuestDetail, Volume } from '../../../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../../../src/core/failure.ts';
import { isAttachedDisk } from '../../../../src/core/pve/volumes.ts';
import { disksOnCopy, findSentCopy, type SentCopy } from '../../../../src/core/recovery/sent-copy.ts';
import {
  type CopiedDisk,
  copiedDisks,
  type DiskCopy,
  isSameNode,
  nodeOfCopyHost,
  wereCopiesSearched,
  type ZfsCopyReport,
} from '../../../../src/core/systems/zfs-copies.ts';

/** Reads which ZFS copies a lost cluster's guest has, and whether the spare has a standby on them. */

export interface SpareCopies {
  /** With the copies outside the lost cluster. */
  readonly disks: readonly CopiedDisk[];
  /** The bot would know of a copy on the spare. */
  readonly areSeen: boolean;
  readonly newest: SentCopy | undefined;
  readonly standby: Standby | undefined;
  /** The spare's node that a copy host is. */
  readonly nodeOf: (host: string) => string | undefined;
  readonly addressOf: (host: string) => string;
  /** The disks of a guest on the spare that are this copy. */
  readonly disksOn: (guest: GuestDetail, copy: DiskCopy) => readonly Volume[];
}

export interface Standby {
  readonly detail: GuestDetail;
  readonly copy: SentCopy;
}

/** `seen` is what monitoring remembers of the lost cluster. Without copies, this asks the spare nothing new. */
export async function readSpareCopies(
  guest: Guest,
  seen: ZfsCopyReport | undefined,
  reader: ClusterReader,
): Promise<SpareCopies> {
  const outside = seen?.outside ?? {};
  const nodes = Object.keys(outside).length > 0 ? (await reader.nodes()).map(({ name }) => name) : [];
  const nodeOf = (host: string) =>
    nodes.find((node) => isSameNode(nodeOfCopyHost(host, seen ?? {}), { cluster: reader.name, node }));
  const disks = copiedDisks(guest, seen).map((disk) => ({
    ...disk,
    copies: disk.copies.filter(({ host }) => host in outside),
  }));
  const hosts = Object.keys(outside).filter(nodeOf);
  const [anywhere, onSpare] = [findSentCopy(disks), findSentCopy(disks, ({ host }) => hosts.includes(host))];
  const isOnSpare = disks.some(({ copies }) => copies.some(({ host }) => hosts.includes(host)));
  const pools = isOnSpare ? await unlessFailed(() => reader.zfsPools()) : undefined;
  const disksOn: SpareCopies['disksOn'] = (one, copy) =>
    nodeOf(copy.host) === one.node ? disksOnCopy(one, copy, pools) : [];
  // A copy that cannot be read just now may have been renewed.
  const isUnread = disks.some(({ copies }) => copies.some(({ host, unknown }) => unknown && hosts.includes(host)));
  return {
    disks,
    disksOn,
    // A guest without snapshots is not among the disks, and nothing can have sent it.
    areSeen: wereCopiesSearched(guest, seen) && !isUnread && (disks.length === 0 || hosts.length > 0),
    newest: onSpare && onSpare.at >= (anywhere?.at ?? 0) ? onSpare : anywhere,
    standby: onSpare && (await readStandby(guest, disks, disksOn, reader)),
    nodeOf,
    addressOf: (host) => outside[host] ?? host,
  };
}

/** Its config names a copy for each disk of the guest, under the same key, and has no local disk besides. */
async function readStandby(
  { type, vmid }: Guest,
  disks: readonly CopiedDisk[],
  disksOn: SpareCopies['disksOn'],
  reader: ClusterReader,
): Promise<Standby | undefined> {
  const listed = (await reader.guests()).find(
    (one) => one.vmid === vmid && one.type === type && one.status !== 'unknown',
  );
  if (!listed) return undefined;
  const detail = await reader.guestDetail(listed);
  const copy = findSentCopy(disks, (one, { key }) => disksOn(detail, one).some((volume) => volume.key === key));
  if (!copy) return undefined;
  const others = detail.volumes.filter(
    (one) => one.storage && isAttachedDisk(one) && !disks.some(({ key }) => key === one.key),
  );
  const storages = others.length > 0 ? await reader.storages(detail.node) : [];
  const isShared = ({ storage }: Volume) => storages.some(({ id, shared }) => shared && id === storage);
  return others.every(isShared) ? { detail, copy } : undefined;
}
