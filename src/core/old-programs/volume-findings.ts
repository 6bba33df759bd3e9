import type { ClusterReader } from '../cluster/cluster.ts';
import { Failed } from '../failure.ts';
import type { NodeReader } from '../node-program/nodes.ts';
import { guestLabel } from '../pve/guest-label.ts';
import type { DoctorFinding } from '../site/doctor-finding.ts';
import { mapWithLimit } from '../waiting/slices.ts';
import { findVolumeAmbiguity, HOW_TO_UPDATE_NODE_PROGRAM, readOldZfsListing } from './zfs-listing.ts';

/** Warns of the containers, and replicas of containers, whose volumes an old node program would mix up. */
export async function volumeFindings(node: string, reader: ClusterReader, nodes: NodeReader): Promise<DoctorFinding[]> {
  const about = `node ${node}: volumes`;
  try {
    if (await nodes.knowsStorages(node)) return [];
    return await ambiguousVolumeFindings(about, node, reader, nodes);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return [{ about, state: 'unknown', says: error.why, remedy: HOW_TO_UPDATE_NODE_PROGRAM }];
  }
}

async function ambiguousVolumeFindings(
  about: string,
  node: string,
  reader: ClusterReader,
  nodes: NodeReader,
): Promise<DoctorFinding[]> {
  const [guests, jobs] = await Promise.all([reader.guests(), reader.replicationJobs()]);
  const replicas = new Set(jobs.filter(({ target }) => target === node).map(({ guest }) => guest));
  const containers = guests.filter(
    (guest) => guest.type === 'lxc' && (guest.node === node || replicas.has(guest.vmid)),
  );
  const found = await mapWithLimit(containers, async (guest): Promise<DoctorFinding[]> => {
    const label = guest.node === node ? guestLabel(guest) : `the replica of ${guestLabel(guest)}`;
    try {
      const zfs = await nodes.zfsSnapshots(node, guest.vmid);
      const ambiguity = findVolumeAmbiguity(await readOldZfsListing(node, zfs, { reader, nodes }));
      if (ambiguity === undefined) return [];
      const says = `file commands are refused for ${label}: ${ambiguity}, and a program before 1.5.0 could read or replace a file on the wrong disk`;
      return [{ about, state: 'warning', says, remedy: HOW_TO_UPDATE_NODE_PROGRAM }];
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      // The node keeps the bot away from that guest anyway.
      if (error.failure.kind === 'forbidden') return [];
      return [{ about, state: 'unknown', says: `${label}: ${error.why}`, remedy: HOW_TO_UPDATE_NODE_PROGRAM }];
    }
  });
  return found.flat();
}
