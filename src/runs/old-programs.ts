import type { ClusterConnection } from '../core/cluster.ts';
import { Failed, fail } from '../core/failure.ts';
import type { NodeReader, NodeWriter, SshConnection } from '../core/nodes.ts';
import type { NodeCall } from '../core/plan.ts';
import {
  ambiguityIn,
  corrected,
  type OldListing,
  oldListing,
  oldListingByFiles,
  UPDATE_PROGRAM,
  unlistedIn,
} from '../core/pve/old-listing.ts';
import { zfsVolumeOf } from '../core/pve/zfs-volumes.ts';

/**
 * Keeps a node program from before 1.5.0 away from volumes that it would mix up. Every look and every step passes here,
 * so it also holds for a run that was approved before the bot was updated.
 */
export function guardingOldPrograms(ssh: SshConnection, cluster: Pick<ClusterConnection, 'reader'>): SshConnection {
  const guard = new Guard(ssh.reader, cluster);
  return { ...ssh, reader: guardedReader(ssh.reader, guard), writer: guardedWriter(ssh.writer, guard) };
}

/** Which file of which guest a look is about. */
interface Asked {
  readonly vmid: number;
  readonly volume?: string | undefined;
  readonly from?: string | undefined;
}

class Guard {
  readonly #nodes: NodeReader;
  readonly #cluster: Pick<ClusterConnection, 'reader'>;

  constructor(nodes: NodeReader, cluster: Pick<ClusterConnection, 'reader'>) {
    this.#nodes = nodes;
    this.#cluster = cluster;
  }

  async zfsSnapshots(node: string, vmid: number) {
    const zfs = await this.#nodes.zfsSnapshots(node, vmid);
    const [first] = zfs.volumes;
    if (first ? first.storage !== undefined : await this.#nodes.knowsStorages(node)) return zfs;
    const listing = await oldListing(node, zfs, { reader: this.#cluster.reader(), nodes: this.#nodes });
    if (zfs.here) mustAllBeListed(node, listing);
    return corrected(listing);
  }

  /** Does `work` with the volume as that node's program wants it named. */
  async look<T>(node: string, asked: Asked, work: (volume: string | undefined) => Promise<T>): Promise<T> {
    const listing = await this.#unambiguous(node, asked);
    if (!listing) return work(asked.volume);
    try {
      return await work(lastName(asked.volume));
    } catch (error) {
      // That it finds nothing proves nothing while a disk of the guest is out of its sight.
      if (error instanceof Failed && error.failure.kind === 'not-found' && listing.zfs.here)
        mustAllBeListed(node, listing);
      throw error;
    }
  }

  async mayChange({ node, verb, args }: Pick<NodeCall, 'node' | 'verb' | 'args'>): Promise<void> {
    const vmid = Number(args['vmid']);
    // It looks at every data set of the guest's names, so only one that it cannot see misleads it.
    if (verb === 'guest.return') {
      const listing = await this.#ifOld(node, vmid);
      if (listing) mustAllBeListed(node, listing);
    }
    if (verb.startsWith('file.') || verb === 'ct.quota') await this.#unambiguous(node, { vmid, from: fromOf(args) });
  }

  /** The `volume` for arguments that are sent as they are. */
  async volumeFor(node: string, args: NodeCall['args']): Promise<string | undefined> {
    const volume = typeof args['volume'] === 'string' ? args['volume'] : undefined;
    return this.look(node, { vmid: Number(args['vmid']), volume, from: fromOf(args) }, async (named) => named);
  }

  async #unambiguous(node: string, { vmid, from }: Asked): Promise<OldListing | undefined> {
    const listing = await this.#ifOld(node, vmid);
    if (!listing) return undefined;
    const ambiguity = ambiguityIn(listing);
    if (ambiguity) tooOld(node, `could take one disk of ${vmid} for another: ${ambiguity}`);
    if (from !== undefined && !/^\w[\w.:-]*$/.test(from)) tooOld(node, `cannot use a snapshot called "${from}"`);
    return listing;
  }

  async #ifOld(node: string, vmid: number): Promise<OldListing | undefined> {
    try {
      if (!this.#nodes.has(node) || (await this.#nodes.knowsStorages(node))) return undefined;
      return await this.#listing(node, vmid);
    } catch (error) {
      // Whatever became of these looks, nothing of the call itself was sent.
      if (error instanceof Failed) throw new Failed({ ...error.failure, sent: 'no' }, { cause: error });
      throw error;
    }
  }

  async #listing(node: string, vmid: number): Promise<OldListing> {
    const sources = { reader: this.#cluster.reader(), nodes: this.#nodes };
    try {
      return await oldListing(node, await this.#nodes.zfsSnapshots(node, vmid), sources);
    } catch (error) {
      const isForbidden = error instanceof Failed && error.failure.kind === 'forbidden';
      const listing = isForbidden ? await oldListingByFiles(node, vmid, sources) : undefined;
      if (!listing) throw error;
      return listing;
    }
  }
}

const lastName = (volume: string | undefined) => volume && (zfsVolumeOf(volume)?.volume ?? volume);

const fromOf = ({ from }: NodeCall['args']) => (typeof from === 'string' ? from : undefined);

function tooOld(node: string, harm: string): never {
  return fail('conflict', {
    what: `Nothing was done on ${node}`,
    // Some cards show only the reason, so it names the way out too.
    why: `The program on ${node} needs an update (bascule setup node). Before 1.5.0 it ${harm}`,
    next: UPDATE_PROGRAM,
    sent: 'no',
  });
}

function mustAllBeListed(node: string, listing: OldListing): void {
  const [dataset] = unlistedIn(listing);
  if (dataset === undefined) return;
  fail('unavailable', {
    what: `The volumes of guest ${listing.zfs.vmid} are unknown`,
    why: `ZFS on ${node} does not list ${dataset}: its pool may be suspended or not imported`,
    next: `on ${node}: zpool status`,
    sent: 'no',
  });
}

function guardedReader(nodes: NodeReader, guard: Guard): NodeReader {
  return {
    ...nodes,
    zfsSnapshots: (node, vmid) => guard.zfsSnapshots(node, vmid),
    versions: (node, vmid, path, volume) =>
      guard.look(node, { vmid, volume }, (named) => nodes.versions(node, vmid, path, named)),
    stat: (node, vmid, path, from, volume) =>
      guard.look(node, { vmid, volume, from }, (named) => nodes.stat(node, vmid, path, from, named)),
    show: (node, vmid, path, from, volume) =>
      guard.look(node, { vmid, volume, from }, (named) => nodes.show(node, vmid, path, from, named)),
    below: (node, vmid, path, from, volume) =>
      guard.look(node, { vmid, volume, from }, (named) => nodes.below(node, vmid, path, from, named)),
    packed: (node, of) => guard.look(node, of, (named) => nodes.packed(node, { ...of, volume: named ?? of.volume })),
    async *pack(node, args) {
      const volume = await guard.volumeFor(node, args);
      yield* nodes.pack(node, volume === undefined ? args : { ...args, volume });
    },
    async dryRun(call) {
      await guard.mayChange(call);
      return nodes.dryRun(call);
    },
  };
}

function guardedWriter(writer: NodeWriter, guard: Guard): NodeWriter {
  return {
    async send(call, ...rest) {
      await guard.mayChange(call);
      return writer.send(call, ...rest);
    },
    async probe(call, run) {
      try {
        // The probe of guest.return looks at no volume.
        if (call.verb !== 'guest.return') await guard.mayChange(call);
      } catch (error) {
        if (!(error instanceof Failed) || error.failure.kind !== 'conflict') throw error;
        return { state: 'unknown', evidence: error.failure.why };
      }
      return writer.probe(call, run);
    },
  };
}
