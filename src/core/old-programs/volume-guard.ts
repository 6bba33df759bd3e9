import type { ClusterConnection } from '../cluster/cluster.ts';
import { Failed, fail } from '../failure.ts';
import type { NodeReader, NodeWriter, SshConnection } from '../node-program/nodes.ts';
import type { NodeCall, NodeSource } from '../plans/plan.ts';
import { parseZfsVolid } from '../pve/zfs-volumes.ts';
import { asCode, cardText } from '../text/card-text.ts';
import { askAhead } from '../waiting/bystanders.ts';
import {
  correctOldZfsListing,
  findVolumeAmbiguity,
  HOW_TO_UPDATE_NODE_PROGRAM,
  type OldZfsListing,
  readOldZfsListing,
  readOldZfsListingByFiles,
  unlistedDatasets,
} from './zfs-listing.ts';

/**
 * Keeps a node program from before 1.5.0 away from volumes that it would mix up. Every read and every step passes here,
 * so it also holds for a run that was approved before the bot was updated.
 */
export function withOldProgramGuard(ssh: SshConnection, cluster: Pick<ClusterConnection, 'reader'>): SshConnection {
  const guard = new OldProgramGuard(ssh.reader, cluster);
  return { ...ssh, reader: guardedReader(ssh.reader, guard), writer: guardedWriter(ssh.writer, guard) };
}

/** Which volume of which guest a read is about. `from` names a snapshot. */
interface VolumeQuery {
  readonly vmid: number;
  readonly volume?: string | undefined;
  readonly from?: string | undefined;
}

class OldProgramGuard {
  readonly #nodes: NodeReader;
  readonly #cluster: Pick<ClusterConnection, 'reader'>;

  constructor(nodes: NodeReader, cluster: Pick<ClusterConnection, 'reader'>) {
    this.#nodes = nodes;
    this.#cluster = cluster;
  }

  async zfsSnapshots(node: string, vmid: number) {
    const zfs = await this.#nodes.zfsSnapshots(node, vmid);
    // A current program names the storage of each volume. Where there is no volume, it has to be asked.
    const [first] = zfs.volumes;
    const isCurrentProgram = first ? first.storage !== undefined : await this.#nodes.knowsStorages(node);
    if (isCurrentProgram) return zfs;
    const listing = await readOldZfsListing(node, zfs, { reader: this.#cluster.reader(), nodes: this.#nodes });
    if (zfs.here) assertAllVolumesListed(node, listing);
    return correctOldZfsListing(listing);
  }

  /** Reads with the volume as that node's program wants it named. A current one is assumed until it has answered. */
  async withVolumeName<T>(
    node: string,
    query: VolumeQuery,
    work: (volume: string | undefined) => Promise<T>,
  ): Promise<T> {
    askAhead(() => work(query.volume));
    const listing = await this.#checkedOldListing(node, query);
    if (!listing) return work(query.volume);
    try {
      return await work(shortVolumeName(query.volume));
    } catch (error) {
      // "Not found" proves nothing while the program cannot see one of the guest's disks.
      if (error instanceof Failed && error.failure.kind === 'not-found' && listing.zfs.here)
        assertAllVolumesListed(node, listing);
      throw error;
    }
  }

  async assertSafeToChange({ node, verb, args }: Pick<NodeCall, 'node' | 'verb' | 'args'>): Promise<void> {
    if (!('vmid' in args) || args.vmid === undefined) return;
    const { vmid } = args;
    // This verb checks every dataset with one of the guest's names, so only a dataset that it cannot see misleads it.
    if (verb === 'guest.return') {
      const listing = await this.#listingIfOldProgram(node, vmid);
      if (listing) assertAllVolumesListed(node, listing);
    }
    if (verb.startsWith('file.') || verb === 'ct.quota')
      await this.#checkedOldListing(node, { vmid, from: snapshotArgument(args) });
  }

  /** Resolves the name of the volume for arguments that are passed on to the program as they are. */
  async volumeFor(node: string, args: NodeSource['args']): Promise<string | undefined> {
    const volume = typeof args['volume'] === 'string' ? args['volume'] : undefined;
    return this.withVolumeName(
      node,
      { vmid: Number(args['vmid']), volume, from: snapshotArgument(args) },
      async (name) => name,
    );
  }

  /** Resolves undefined for a current program. Throws Failed where an old one would get the volume or snapshot wrong. */
  async #checkedOldListing(node: string, { vmid, from }: VolumeQuery): Promise<OldZfsListing | undefined> {
    const listing = await this.#listingIfOldProgram(node, vmid);
    if (!listing) return undefined;
    const ambiguity = findVolumeAmbiguity(listing);
    if (ambiguity) failAsTooOld(node, `could take one disk of ${vmid} for another: ${ambiguity}`);
    if (from !== undefined && !/^\w[\w.:-]*$/.test(from)) failAsTooOld(node, `cannot use a snapshot called "${from}"`);
    return listing;
  }

  async #listingIfOldProgram(node: string, vmid: number): Promise<OldZfsListing | undefined> {
    try {
      if (!this.#nodes.has(node) || (await this.#nodes.knowsStorages(node))) return undefined;
      return await this.#readListing(node, vmid);
    } catch (error) {
      // Whatever became of these reads, the call itself was not sent.
      if (error instanceof Failed) throw new Failed({ ...error.failure, sent: 'no' }, { cause: error });
      throw error;
    }
  }

  async #readListing(node: string, vmid: number): Promise<OldZfsListing> {
    const sources = { reader: this.#cluster.reader(), nodes: this.#nodes };
    try {
      return await readOldZfsListing(node, await this.#nodes.zfsSnapshots(node, vmid), sources);
    } catch (error) {
      const isForbidden = error instanceof Failed && error.failure.kind === 'forbidden';
      if (!isForbidden) throw error;
      const listing = await readOldZfsListingByFiles(node, vmid, sources);
      if (!listing) throw error;
      return listing;
    }
  }
}

const shortVolumeName = (volume: string | undefined) => volume && (parseZfsVolid(volume)?.volume ?? volume);

const snapshotArgument = ({ from }: NodeSource['args']) => (typeof from === 'string' ? from : undefined);

function failAsTooOld(node: string, harm: string): never {
  return fail('conflict', {
    what: `Nothing was done on ${node}`,
    // Some cards show only the reason, so it names the way out too.
    why: `The program on ${node} needs an update (bascule node update). Before 1.5.0 it ${harm}`,
    next: HOW_TO_UPDATE_NODE_PROGRAM,
    sent: 'no',
  });
}

function assertAllVolumesListed(node: string, listing: OldZfsListing): void {
  const [dataset] = unlistedDatasets(listing);
  if (dataset === undefined) return;
  fail('unavailable', {
    what: `The volumes of guest ${listing.zfs.vmid} are unknown`,
    why: `ZFS on ${node} does not list ${dataset}: its pool may be suspended or not imported`,
    next: cardText`on ${node}: ${asCode('zpool status')}`,
    sent: 'no',
  });
}

function guardedReader(nodes: NodeReader, guard: OldProgramGuard): NodeReader {
  return {
    ...nodes,
    zfsSnapshots: (node, vmid) => guard.zfsSnapshots(node, vmid),
    versions: (node, vmid, path, volume) =>
      guard.withVolumeName(node, { vmid, volume }, (name) => nodes.versions(node, vmid, path, name)),
    stat: (node, vmid, path, from, volume) =>
      guard.withVolumeName(node, { vmid, volume, from }, (name) => nodes.stat(node, vmid, path, from, name)),
    show: (node, vmid, path, from, volume) =>
      guard.withVolumeName(node, { vmid, volume, from }, (name) => nodes.show(node, vmid, path, from, name)),
    folderContents: (node, vmid, path, from, volume) =>
      guard.withVolumeName(node, { vmid, volume, from }, (name) => nodes.folderContents(node, vmid, path, from, name)),
    measureArchive: (node, source) =>
      guard.withVolumeName(node, source, (name) =>
        nodes.measureArchive(node, { ...source, volume: name ?? source.volume }),
      ),
    async *streamArchive(node, args) {
      const volume = await guard.volumeFor(node, args);
      yield* nodes.streamArchive(node, volume === undefined ? args : { ...args, volume });
    },
    async dryRun(call) {
      await guard.assertSafeToChange(call);
      return nodes.dryRun(call);
    },
  };
}

function guardedWriter(writer: NodeWriter, guard: OldProgramGuard): NodeWriter {
  return {
    ...writer,
    async send(call, ...rest) {
      await guard.assertSafeToChange(call);
      return writer.send(call, ...rest);
    },
    async probe(call, run) {
      try {
        // The probe of guest.return looks at no volume.
        if (call.verb !== 'guest.return') await guard.assertSafeToChange(call);
      } catch (error) {
        if (!(error instanceof Failed) || error.failure.kind !== 'conflict') throw error;
        return { state: 'unknown', evidence: error.why };
      }
      return writer.probe(call, run);
    },
  };
}
