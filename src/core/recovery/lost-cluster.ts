import type { RemoteStorage } from '../backups/backups.ts';
import { isSameBackupPlace } from '../backups/same-place.ts';
import type { CommandOffer } from '../chat/card.ts';
import type { Plan } from '../plans/plan.ts';

/** A cluster is lost while none of its nodes answers. Another one that reads its backups is a spare for it. */

export type LostCluster = { readonly cluster: string; readonly nodes: readonly string[] };

/** The cluster whose guests this plan restores on a spare, if it does. */
export function lostClusterOf({ steps }: Pick<Plan, 'steps'>): LostCluster | undefined {
  for (const { probe } of steps) if (probe.kind === 'guest-restored' && probe.lostIn) return probe.lostIn;
  return undefined;
}

export interface SpareMemory {
  readonly remoteStorages?: ((cluster: string) => readonly RemoteStorage[] | undefined) | undefined;
  readonly isSilent?: ((cluster: string) => boolean) | undefined;
}

/** Those of `clusters` that answer, and have a backup storage of `home`. It goes by monitoring's memory, and costs no call. */
export function findSpares(home: string, clusters: readonly string[], memory: SpareMemory): readonly string[] {
  const placesOf = (cluster: string) =>
    (memory.remoteStorages?.(cluster) ?? []).filter(({ takesBackups }) => takesBackups);
  const others = clusters.filter((name) => name !== home && !memory.isSilent?.(name));
  const own = others.length > 0 ? placesOf(home) : [];
  return others.filter((name) => placesOf(name).some((place) => own.some((one) => isSameBackupPlace(one, place))));
}

/** Its form asks what somebody saw. `shownAs` is how the card may call the spare. */
export const recoverOnSpareOffer = (lost: string, spare: string, shownAs = spare, vmid = lost): CommandOffer => ({
  label: `Recover on ${shownAs}…`,
  command: 'recover',
  options: { vmid, lost, seen: '', cluster: spare },
  plansSlowly: true,
});
