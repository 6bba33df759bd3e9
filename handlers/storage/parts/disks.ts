import type { Guest } from '../../../src/core/cluster.ts';
import type { StoredVolume } from '../../../src/core/guest-settings.ts';
import type { ZfsSnapshots } from '../../../src/core/nodes.ts';
import { volumeName } from '../../../src/core/pve/volume-use.ts';
import { isMedium } from '../../../src/core/pve/volumes.ts';
import { listedAs } from '../../../src/core/pve/zfs-volumes.ts';
import { attempt } from '../../parts/guests.ts';
import { otherEnd } from '../../parts/newer-data.ts';
import { shellWord } from '../../parts/shell-word.ts';
import { free, type Holder, type Look, sum } from './holder.ts';
import { apartFromSnapshots } from './snapshots.ts';

/** The disks of one number on a storage, and what its node says of them where it can be asked. */
interface Disks {
  readonly all: readonly StoredVolume[];
  readonly zfs: ZfsSnapshots | undefined;
}

export async function disksOf(
  vmid: number | undefined,
  all: readonly StoredVolume[],
  look: Look,
): Promise<readonly Holder[]> {
  const { context, guests, node, storage } = look;
  const guest = guests.find((one) => one.vmid === vmid);
  const seen =
    vmid !== undefined && storage.type === 'zfspool' && context.nodes.has(node)
      ? await attempt(() => context.nodes.zfsSnapshots(node, vmid))
      : undefined;
  const disks = { all, zfs: seen && 'value' in seen ? seen.value : undefined };
  if (!guest) return ofNobody(vmid, disks, look);
  return guest.node === node || storage.shared ? ofGuestHere(guest, disks, look) : copyOf(guest, disks, look);
}

const nameOf = ({ volid }: StoredVolume): string => volumeName(volid);

/** With the program on the node what they take, snapshots included; else what they may take. */
function taken(some: readonly StoredVolume[], { zfs }: Disks): Pick<Holder, 'bytes' | 'upTo'> {
  const sizes = some.map((disk) => zfs && listedAs(disk.volid, zfs)?.used);
  if (sizes.some((size) => size === undefined)) return { bytes: sum(some), upTo: true };
  return { bytes: sizes.reduce<number>((total, size) => total + size!, 0) };
}

interface Candidates {
  readonly some: readonly StoredVolume[];
  readonly what: string;
  /** The guest of their number, whose configuration the caller has looked at. */
  readonly owner?: number;
  readonly go?: (unused: readonly StoredVolume[]) => NonNullable<Holder['go']>;
}

/** The only way to offer a disk: its name says whose number it has, and only the configurations say who uses it. */
async function unlessUsed({ some, what, owner, go }: Candidates, disks: Disks, look: Look): Promise<readonly Holder[]> {
  const { users, unknown } = await look.use();
  const userOf = (disk: StoredVolume) =>
    users.get(nameOf(disk))?.find(({ vmid }) => owner === undefined || vmid !== owner)?.label;
  return [...Map.groupBy(some, userOf)].map(([user, same]) => {
    const size = taken(same, disks);
    if (user !== undefined) return { what: `${same.map(nameOf).join(', ')}, used by ${user}`, ...size };
    if (!go) return { what, ...size };
    return unknown === undefined ? { what, ...size, go: go(same) } : { what, ...size, doubt: unknown };
  });
}

/** Templates, and guests that our token may not see, have numbers too. */
async function ofNobody(vmid: number | undefined, disks: Disks, look: Look): Promise<readonly Holder[]> {
  const { context, storage } = look;
  const some = disks.all;
  if (vmid === undefined) return [{ what: 'Disks without a number', ...taken(some, disks) }];
  const isFree = await attempt(() => context.reader.vmidFree(vmid));
  if (!('value' in isFree) || !isFree.value)
    return [{ what: `Disks of ${vmid}, a template or hidden guest`, ...taken(some, disks) }];
  if (storage.shared) {
    const what = `Disks of ${vmid}, which is not in this cluster. KEEP them if another cluster uses ${storage.id}`;
    return unlessUsed({ some, what }, disks, look);
  }
  const why = `there is no guest ${vmid} any more, and no configuration names them`;
  const what = `Disks of ${vmid}, which no longer exists`;
  return unlessUsed({ some, what, go: (unused) => ({ why, type: free(unused) }) }, disks, look);
}

/** Its attached disks, its snapshots, and disks that it does not use. */
async function ofGuestHere(guest: Guest, disks: Disks, look: Look): Promise<readonly Holder[]> {
  const label = `${guest.vmid} ${guest.name}`;
  const { detached, strays } = await idleDisks(guest, disks.all, look);
  const used = disks.all.filter((disk) => !detached.has(disk) && !strays.includes(disk));
  const rescan = (unused: readonly StoredVolume[]) => ({
    why: 'no configuration names it',
    type: [
      `${guest.type === 'lxc' ? 'pct' : 'qm'} rescan --vmid ${guest.vmid}   # lists ${unused.map(({ volid }) => volid).join(', ')} as unused`,
    ],
  });
  const unnamed = { some: strays, what: `Unused disk of ${label}`, owner: guest.vmid, go: rescan };
  return [
    ...apartFromSnapshots(guest, used, taken(used, disks), disks.zfs),
    // Somebody detached it and kept it, so it is not for us to say that it can go.
    ...[...detached].map(([disk, key]) => ({ what: `Detached disk ${key} of ${label}`, ...taken([disk], disks) })),
    ...(strays.length > 0 ? await unlessUsed(unnamed, disks, look) : []),
  ];
}

/** Disks that are detached, with their key, and those that neither its configuration nor a snapshot names. */
async function idleDisks(guest: Guest, all: readonly StoredVolume[], { context: { reader }, use }: Look) {
  const detached = new Map<StoredVolume, string>();
  const detail = await attempt(() => reader.guestDetail(guest));
  // Whatever holds its lock may be making a disk that the configuration does not name yet.
  if ('failed' in detail || detail.value.lock) return { detached, strays: [] };
  const volumes = [...detail.value.volumes, ...(detail.value.next?.volumes ?? [])];
  const unnamed = all.filter((disk) => {
    const keys = volumes.filter(({ volid }) => isSame(volid, disk.volid)).map(({ key }) => key);
    if (keys[0] && keys.every((key) => key.startsWith('unused'))) detached.set(disk, keys[0]);
    // The memory of a snapshot has no key, nor has what is made anew at each start.
    return keys.length === 0 && !/-(state|cloudinit)\b/.test(disk.volid);
  });
  if (unnamed.length === 0) return { detached, strays: [] };
  const [old] = await Promise.all([attempt(() => reader.snapshotVolumes(guest)), use()]);
  if ('failed' in old) return { detached, strays: [] };
  return { detached, strays: unnamed.filter((disk) => !old.value.some(({ volid }) => isSame(volid, disk.volid))) };
}

/** A linked clone is written with or without its base. */
const isSame = (one: string, other: string): boolean =>
  one.split(':')[0] === other.split(':')[0] && volumeName(one) === volumeName(other);

/**
 * A copy that no replication job keeps is old, but may be all there is: HA moves a guest without its disks. So it may go
 * only where the guest runs on its own node, from disks that are seen there. If it once ran from the copy until that node
 * failed, the copy has changes that are nowhere else: ZFS tells whether anything was written to it since the last replication.
 */
async function copyOf(guest: Guest, disks: Disks, look: Look): Promise<readonly Holder[]> {
  const { context, jobs, node, storage } = look;
  const label = `${guest.vmid} ${guest.name}`;
  const kept = (what: string) => [{ what, ...taken(disks.all, disks) }];
  if (jobs.some((job) => job.guest === guest.vmid && otherEnd(job, guest) === node)) return kept(`Replica of ${label}`);
  const [read] = await Promise.all([
    attempt(() => Promise.all([context.reader.disksOf(guest), context.reader.guestDetail(guest)])),
    look.use(),
  ]);
  const [there, detail] = 'value' in read ? read.value : [[], undefined];
  if (detail?.lock === 'migrate') return kept(`Copy of ${label}, which is being moved`);
  const isThere = ({ volid }: { readonly volid: string }) => there.some((own) => isSame(own, volid));
  const needed = detail?.volumes.filter(({ storage: id, volid }) => id !== undefined && !isMedium(volid)) ?? [];
  if (there.length === 0 || (guest.status !== 'running' && !needed.every(isThere)))
    return kept(`Copy of ${label}. KEEP it: it may be the only good one`);
  const isTwin = guest.status === 'running' && disks.all.every(isThere);
  const candidates = { some: disks.all, owner: guest.vmid };
  if (!isTwin) {
    const what = `Copy of ${label}. KEEP it after a failover or restore, when it may be newer. Otherwise a failed move left it: the guest uses its disks on ${guest.node}`;
    return unlessUsed({ ...candidates, what }, disks, look);
  }
  const why = `${label} runs on ${guest.node} from its own disks, and no job renews this copy`;
  const go = (unused: readonly StoredVolume[]) => ({
    why,
    type: [...(storage.type === 'zfspool' ? unused.map((disk) => changesCheck(disk, disks)) : []), ...free(unused)],
  });
  return unlessUsed({ ...candidates, what: `Old copy of ${label}`, go }, disks, look);
}

/** A snapshot that was taken since hides what was written before it. */
function changesCheck(disk: StoredVolume, { zfs }: Disks): string {
  const dataset = zfs && listedAs(disk.volid, zfs)?.dataset;
  // The path of a volume leads to its own data set, where its name may be that of several.
  const which = dataset ? shellWord(dataset) : `"$(pvesm path ${disk.volid} | sed s,^/dev/zvol/,,)"`;
  return `zfs list -r -t all -o name,written ${which}   # no __replicate_ line: a failed move left it. Otherwise, not 0B in the first line, or below the last __replicate_: KEEP it, it has changes of its own`;
}
