import type { ClusterReader, Guest } from '../../src/core/cluster/cluster.ts';
import { readVolumeUse } from '../../src/core/pve/volume-use.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';

/** With more guests than this in reach of a disk, what only their snapshots name is not read. */
const FEW_GUESTS = 50;

/** Reads which volumes the other guests name, as far as they could reach these disks of `guest`. */
export async function readOtherUsers(guest: Guest, disks: readonly string[], everything: ClusterReader) {
  const [guests, templates, storages] = await Promise.all([
    everything.guests(),
    everything.guestTemplates(),
    attempt(() => everything.storages(guest.node)),
  ]);
  const localStorages = (answerOf(storages) ?? []).filter(({ shared }) => !shared);
  const isLocal = disks.every((volid) => localStorages.some(({ id }) => volid.startsWith(`${id}:`)));
  const others = [...guests, ...templates].filter(({ vmid }) => vmid !== guest.vmid);
  // HA moves only the configuration of a guest, which then stands stopped on another node while its disks are here.
  const inReach = others.filter(({ node, status }) => !isLocal || node === guest.node || status === 'stopped');
  return readVolumeUse(inReach, everything, {
    storages: disks.map((volid) => volid.replace(/:.*/, '')),
    snapshots: inReach.length <= FEW_GUESTS,
  });
}
