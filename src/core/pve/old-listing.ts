import type { ClusterReader, Volume } from '../cluster.ts';
import { Failed } from '../failure.ts';
import type { NodeReader, ZfsSnapshots, ZfsVolume } from '../nodes.ts';
import { configuredDisks, zfsVolumeOf } from './zfs-volumes.ts';

/**
 * A node program from before 1.5.0 takes the first data set with a volume's last name for that volume. What it lists is
 * held here against what Proxmox says of the guest and its storages.
 */

export const UPDATE_PROGRAM = 'run what `bascule setup node --script` prints on that node, as root';

interface Disk {
  readonly key: string;
  readonly storage: string;
  readonly volume: string;
  /** Undefined: the bot's token may not see that storage, or it is not ZFS. */
  readonly dataset: string | undefined;
}

type Named = Pick<ZfsVolume, 'dataset' | 'volume'>;

/** The data sets that the program takes for volumes of a guest. */
interface Listed extends Pick<ZfsSnapshots, 'vmid' | 'here'> {
  readonly volumes: readonly Named[];
}

export interface OldListing<Zfs extends Listed = Listed> {
  readonly zfs: Zfs;
  /** None where the guest's configuration cannot be read. */
  readonly disks: readonly Disk[];
  /** By ZFS storage, its data set. */
  readonly pools: ReadonlyMap<string, string>;
}

interface Sources {
  readonly reader: ClusterReader;
  readonly nodes: NodeReader;
}

export async function oldListing<Zfs extends Listed>(
  node: string,
  zfs: Zfs,
  sources: Sources,
): Promise<OldListing<Zfs>> {
  const { reader } = sources;
  const configured = async () => {
    const guest = (await reader.guests()).find(({ vmid }) => vmid === zfs.vmid);
    return guest ? configuredDisks(guest, node, sources) : [];
  };
  const [volumes, pools] = await Promise.all([
    configured().catch(insteadOfFailure<readonly Volume[]>([])),
    reader.zfsPools().catch(insteadOfFailure(new Map<string, string>())),
  ]);
  const disks = volumes.flatMap(({ key, volid }) => {
    const named = zfsVolumeOf(volid);
    const pool = named && pools.get(named.storage);
    return named ? [{ key, ...named, dataset: pool && `${pool}/${named.volume}` }] : [];
  });
  return { zfs, disks, pools };
}

/** For a node that does not allow `zfs.snapshots`: `file.versions` also says which data set it takes for a name. */
export async function oldListingByFiles(node: string, vmid: number, sources: Sources): Promise<OldListing | undefined> {
  const guest = (await sources.reader.guests()).find((each) => each.vmid === vmid);
  const listing = await oldListing(node, { vmid, here: guest?.node === node, volumes: [] }, sources);
  const names = new Set(listing.disks.filter(isAttached).map(({ volume }) => volume));
  if (names.size === 0) return undefined;
  const volumes: Named[] = [];
  for (const volume of names) {
    const { dataset } = await sources.nodes.versions(node, vmid, { path: '/' }, volume);
    volumes.push({ dataset, volume });
  }
  return { ...listing, zfs: { ...listing.zfs, volumes } };
}

/** The listing alone still shows two data sets of one name. */
const insteadOfFailure =
  <T>(value: T) =>
  (error: unknown): T => {
    if (error instanceof Failed) return value;
    throw error;
  };

const isAttached = ({ key }: Disk): boolean => !key.startsWith('unused');

const storagesOf = ({ dataset, volume }: Named, { pools }: OldListing): readonly string[] =>
  [...pools].filter(([, pool]) => `${pool}/${volume}` === dataset).map(([id]) => id);

/** How the program could take one volume of a container for another; undefined where it cannot. */
export function ambiguityIn(listing: OldListing): string | undefined {
  const { zfs, disks } = listing;
  const inUse = disks.length > 0 ? disks.filter(isAttached) : zfs.volumes;
  for (const name of new Set(inUse.map(({ volume }) => volume))) {
    const named = disks.filter(({ volume }) => volume === name);
    const volids = [...new Set(named.map(({ storage }) => `${storage}:${name}`))].sort();
    if (volids.length > 1) return `${volids.join(' and ')} have the same name`;
    const listed = zfs.volumes.filter(({ volume }) => volume === name);
    if (listed.length > 1) return `${listed.map(({ dataset }) => dataset).join(' and ')} have the same name`;
    const [only] = listed;
    if (!only) continue;
    const isOther = named[0]?.dataset !== undefined && named[0].dataset !== only.dataset;
    if (isOther || isCopy(only, listing)) return `${only.dataset} only has the name of ${volids[0] ?? 'its disk'}`;
  }
  return undefined;
}

/** It lies in no storage. One that the token may not see could hold it all the same. */
function isCopy(listed: Named, listing: OldListing): boolean {
  const mayBeHidden = listing.disks.some(({ volume, dataset }) => volume === listed.volume && dataset === undefined);
  return listing.pools.size > 0 && !mayBeHidden && storagesOf(listed, listing).length === 0;
}

/** Data sets of the guest's disks that are not listed: `zfs list` leaves out a pool that is suspended or not imported. */
export function unlistedIn({ zfs, disks }: OldListing): readonly string[] {
  const listed = new Set(zfs.volumes.map(({ dataset }) => dataset));
  return disks.filter(isAttached).flatMap(({ dataset }) => (dataset && !listed.has(dataset) ? [dataset] : []));
}

/** As a newer program would answer, as far as that can be known: without copies, with storages and true roles. */
export function corrected(listing: OldListing<ZfsSnapshots>): ZfsSnapshots {
  const { zfs } = listing;
  const volumes = zfs.volumes.filter((each) => !isCopy(each, listing)).map((each) => identified(each, listing));
  const snapshots = zfs.snapshots.flatMap((snapshot) => {
    const of = volumes.find(({ dataset }) => dataset === snapshot.dataset);
    return of ? [{ ...snapshot, storage: of.storage, role: of.role }] : [];
  });
  return { ...zfs, volumes, snapshots, omitsBlanks: true };
}

function identified(listed: ZfsVolume, listing: OldListing): ZfsVolume {
  const disk = listing.disks.find(({ dataset }) => dataset === listed.dataset);
  if (disk) return { ...listed, storage: disk.storage, role: listing.zfs.here && isAttached(disk) ? disk.key : '' };
  const [storage] = storagesOf(listed, listing);
  if (storage === undefined) return listed;
  return { ...listed, storage, role: listing.disks.length > 0 ? '' : listed.role };
}
