import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { attempt } from '../../parts/guests.ts';
import { perNode } from '../../parts/per-node.ts';
import { endedJobs } from './ended-jobs.ts';
import { jobsOn, lostBackups, lostOf } from './lost-backups.ts';

/** How bad each node is for the backups of one guest, to choose among nodes. A node that does no harm has 0, or is missing. */
export type BackupHarm = ReadonlyMap<string, number>;

/** Each weighs more than all below it together: a missing job can be made, but a deleted backup cannot. */
const DELETED = 4;
const ENDED = 2;
const ROTATED = 1;

/** By vmid, for every other node that is up. The checks pruned-backups and backups-end then say what the chosen one does. */
export async function backupHarm(
  guests: readonly Guest[],
  context: Pick<PlanContext, 'everything' | 'clock' | 'zone'>,
): Promise<ReadonlyMap<number, BackupHarm>> {
  const { everything } = context;
  const [jobs, nodes] = await Promise.all([attempt(() => everything.backupJobs()), everything.nodes()]);
  if ('failed' in jobs) return new Map();
  const up = nodes.filter(({ online }) => online).map(({ name }) => name);
  const othersOf = (guest: Guest) => up.filter((node) => node !== guest.node);
  const ways = guests.flatMap((guest) => othersOf(guest).map((node) => jobsOn(node, guest, jobs.value)));
  const [{ known, unknown }, storages] = await Promise.all([
    lostBackups(ways, context),
    perNode(up, (node) => everything.storages(node)),
  ]);
  const placeOf = ({ guest }: { readonly guest: Guest }) => `${guest.vmid}/${guest.node}`;
  const losses = known.filter((one) => lostOf(one).length > 0);
  const deleted = new Set([...losses.filter(({ onlyRotates }) => !onlyRotates), ...unknown].map(placeOf));
  const rotated = new Set(losses.filter(({ onlyRotates }) => onlyRotates).map(placeOf));
  const harmOn = (node: string, guest: Guest): number => {
    const place = placeOf({ guest: { ...guest, node } });
    const ends = endedJobs(guest, node, jobs.value, storages).ended.length > 0;
    return (deleted.has(place) ? DELETED : 0) + (ends ? ENDED : 0) + (rotated.has(place) ? ROTATED : 0);
  };
  return new Map(
    guests.map((guest) => [guest.vmid, new Map(othersOf(guest).map((node) => [node, harmOn(node, guest)]))]),
  );
}
