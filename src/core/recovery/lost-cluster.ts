import type { RemoteStorage } from '../backups/backups.ts';
import { isSameBackupPlace } from '../backups/same-place.ts';
import type { CommandOffer } from '../chat/card.ts';
import type { ClusterMemories } from '../cluster/last-seen.ts';
import type { Plan } from '../plans/plan.ts';
import type { SystemReport } from '../systems/systems.ts';
import { findZfsCopyReport, isSameNode, nodeOfCopyHost } from '../systems/zfs-copies.ts';
import { findSentCopy } from './sent-copy.ts';

/** A cluster is lost while none of its nodes answers. Another one that reads its backups, or has its copies, is a spare for it. */

export type LostCluster = { readonly cluster: string; readonly nodes: readonly string[] };

/** The cluster whose guests this plan brings back on a spare, if it does. */
export function lostClusterOf({ steps }: Pick<Plan, 'steps'>): LostCluster | undefined {
  for (const { probe } of steps) if ('lostIn' in probe && probe.lostIn) return probe.lostIn;
  return undefined;
}

export interface SpareMemory {
  readonly remoteStorages?: ((cluster: string) => readonly RemoteStorage[] | undefined) | undefined;
  readonly isSilent?: ((cluster: string) => boolean) | undefined;
  readonly systems?: ((cluster: string) => readonly SystemReport[] | undefined) | undefined;
  readonly lastSeen?: ClusterMemories['lastSeen'] | undefined;
}

/** The numbers of the guests of `home` of which every disk has a ZFS copy on a node of `spare`, each with its time. */
export function findCopiesOnSpare(home: string, spare: string, memory: SpareMemory): ReadonlyMap<number, number> {
  const seen = findZfsCopyReport(memory.systems?.(home));
  if (!seen || Object.keys(seen.outside).length === 0) return new Map();
  const nodes = (memory.lastSeen?.(spare)?.nodes ?? []).map(({ name }) => ({ cluster: spare, node: name }));
  const hosts = Object.keys(seen.outside).filter((host) =>
    nodes.some((node) => isSameNode(nodeOfCopyHost(host, seen), node)),
  );
  return new Map(
    Object.entries(seen.guests).flatMap(([vmid, { disks }]) => {
      const copy = findSentCopy(disks, ({ host }) => hosts.includes(host));
      return copy ? [[Number(vmid), copy.at]] : [];
    }),
  );
}

/** Those of `clusters` that answer, and have a backup storage or copies of `home`. It goes by monitoring's memory, and costs no call. */
export function findSpares(home: string, clusters: readonly string[], memory: SpareMemory): readonly string[] {
  const placesOf = (cluster: string) =>
    (memory.remoteStorages?.(cluster) ?? []).filter(({ takesBackups }) => takesBackups);
  const others = clusters.filter((name) => name !== home && !memory.isSilent?.(name));
  const own = others.length > 0 ? placesOf(home) : [];
  const readsBackups = (name: string) =>
    placesOf(name).some((place) => own.some((one) => isSameBackupPlace(one, place)));
  return others.filter((name) => readsBackups(name) || findCopiesOnSpare(home, name, memory).size > 0);
}

/** Its form asks what somebody saw. `shownAs` is how the card may call the spare. */
export const recoverOnSpareOffer = (lost: string, spare: string, shownAs = spare, vmid = lost): CommandOffer => ({
  label: `Recover on ${shownAs}…`,
  command: 'recover',
  options: { vmid, lost, seen: '', cluster: spare },
  plansSlowly: true,
});
