import { createHash } from 'node:crypto';
import { readActiveSilences } from '../alerts/incident.ts';
import type { KeptRecords } from '../store/kept-records.ts';

/** A pair of twins is accepted by the silence of its alert, in whichever of the two clusters that was raised. */

/** People see this key who may not see the other cluster. */
export const twinsAlertKey = (otherCluster: string): string =>
  `twins/${createHash('sha256').update(otherCluster).digest('hex').slice(0, 8)}`;

/** Reads the vmids that may run in both clusters. `now` is in epoch milliseconds. */
export async function readAcceptedTwins(
  kept: Pick<KeptRecords, 'entries'>,
  [one, other]: readonly [string, string],
  now: number,
): Promise<ReadonlySet<number>> {
  const acceptedIn = async (cluster: string, alertKey: string) =>
    (await readActiveSilences(kept, cluster, now))
      .filter(({ alerts }) => alerts !== undefined)
      .flatMap(({ accepted = [] }) => accepted)
      .filter(({ key }) => key.startsWith(alertKey))
      .flatMap(({ guests }) => guests.map(({ vmid }) => vmid));
  return new Set([...(await acceptedIn(one, twinsAlertKey(other))), ...(await acceptedIn(other, twinsAlertKey(one)))]);
}
