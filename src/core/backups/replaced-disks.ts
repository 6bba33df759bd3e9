import { cachePerObject } from '../basics/cache-per-object.ts';
import type { ClusterConnection, ReplicationState } from '../cluster/cluster.ts';
import { withOverrides } from '../cluster/reader-overrides.ts';
import type { PlannedStep } from '../plans/plan.ts';
import type { StepRecord } from '../plans/request.ts';
import { readUpid } from '../pve/upid.ts';
import { readJsonSetting } from '../store/json-setting.ts';
import type { Store } from '../store/store.ts';
import { KeyedQueue } from '../waiting/keyed-queue.ts';

/**
 * An overwrite gives a guest new disks, while its replication jobs keep their last sync, and a VM's disks even keep their
 * names. So the bot remembers each overwrite that it has made or seen, and its readers report no replica for an older copy.
 */

type Settings = Pick<Store, 'setting' | 'saveSetting'>;
/** By vmid, when its last overwrite began, in epoch seconds by the clock of its node, which also dates a sync. */
export type ReplacedDisks = Readonly<Record<number, number>>;

/** Whether a replication of that time has copied disks that the guest no longer has. */
export const isCopyOfReplacedDisks = (replaced: ReplacedDisks | undefined, vmid: number, syncedAt: number): boolean =>
  syncedAt > 0 && syncedAt < (replaced?.[vmid] ?? 0);

export const markReplacedDisks = (state: ReplicationState, replaced: ReplacedDisks | undefined): ReplicationState =>
  isCopyOfReplacedDisks(replaced, state.guest, state.replicaAt) ? { ...state, replicaAt: 0 } : state;

const loadReplacedDisks = async (store: Settings, cluster: string): Promise<ReplacedDisks> =>
  (await readJsonSetting<ReplacedDisks>(store, `replaced-disks/${cluster}`)) ?? {};

const queueOf = cachePerObject((_store: object) => new KeyedQueue());

/** Adds these overwrites to the record, and returns all that it has. */
export function recordReplacedDisks(store: Settings, cluster: string, seen: ReplacedDisks): Promise<ReplacedDisks> {
  return queueOf(store).run(cluster, async () => {
    const known = await loadReplacedDisks(store, cluster);
    const newer = Object.entries(seen).filter(([vmid, at]) => at > (known[Number(vmid)] ?? 0));
    if (newer.length === 0) return known;
    const all = { ...known, ...Object.fromEntries(newer) };
    await store.saveSetting(`replaced-disks/${cluster}`, JSON.stringify(all));
    return all;
  });
}

/** Takes note if this step has overwritten a guest. After one that failed, the replica may be all that is left. */
export async function noteReplacedDisks(store: Settings, cluster: string, { probe }: PlannedStep, row: StepRecord) {
  if (probe.kind !== 'guest-replaced' || row.state !== 'done') return;
  const at = readUpid(row.upid)?.start;
  if (at !== undefined) await recordReplacedDisks(store, cluster, { [probe.vmid]: at });
}

/** Its readers mark the jobs whose last copy is of replaced disks. `seenJobs` gives the ids of those that monitoring knows. */
export function withReplacedDisks<C extends ClusterConnection>(
  connection: C,
  store: Settings,
  seenJobs: () => Promise<readonly string[]>,
): C {
  return {
    ...connection,
    reader(recallGuest) {
      const reader = connection.reader(recallGuest);
      let loaded: Promise<ReplacedDisks> | undefined;
      const replacedDisks = () => (loaded ??= loadReplacedDisks(store, connection.name));
      return withOverrides(reader, {
        replacedDisks,
        async replicationJobs() {
          const jobs = await reader.replicationJobs();
          const replaced = jobs.length > 0 ? await replacedDisks() : {};
          if (!jobs.some(({ guest }) => guest in replaced)) return jobs;
          const seen = await seenJobs();
          return jobs.map((job) => (seen.includes(job.id) ? { ...job, lastSeenWithReplacedDisks: true } : job));
        },
        async replicationState(node) {
          const states = await reader.replicationState(node);
          const replaced = states.length > 0 ? await replacedDisks() : undefined;
          return states.map((state) => markReplacedDisks(state, replaced));
        },
      });
    },
  };
}
