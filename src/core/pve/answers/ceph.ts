import { z } from 'zod';
import { flag, maybe, name, num, orElse, text } from './fields.ts';

const CephCheck = z.object({
  severity: maybe(text),
  summary: maybe(z.object({ message: maybe(text), count: maybe(num) })),
  detail: maybe(z.array(z.object({ message: text }))),
  muted: orElse(flag, false),
});
export type CephCheck = z.output<typeof CephCheck>;

const health = z.object({
  status: maybe(z.enum(['HEALTH_OK', 'HEALTH_WARN', 'HEALTH_ERR'])),
  checks: z.record(z.string(), CephCheck),
});
const osdCounts = z.object({ num_osds: num, num_up_osds: num, num_in_osds: num });
/** Nautilus nests the map once more. */
const nestedOsdCounts = z.object({ osdmap: osdCounts }).transform(({ osdmap }) => osdmap);
const GROUP_WORDS = new Set([
  ...['active', 'inactive', 'clean', 'creating', 'activating', 'peering', 'peered', 'down', 'stale', 'incomplete'],
  ...['degraded', 'undersized', 'remapped', 'inconsistent', 'scrubbing', 'deep', 'repair', 'failed_repair', 'premerge'],
  ...['recovering', 'recovery_wait', 'recovery_toofull', 'recovery_unfound', 'forced_recovery', 'laggy', 'wait'],
  ...['backfilling', 'backfill_wait', 'backfill_toofull', 'backfill_unfound', 'forced_backfill'],
  ...['snaptrim', 'snaptrim_wait', 'snaptrim_error'],
]);
/** A new word may take back `active+clean`, as `stale` does. So it becomes Ceph's own `unknown`. */
const groupState = text.transform((state) =>
  state.replace(/[^+]+/g, (word) => (GROUP_WORDS.has(word) ? word : 'unknown')),
);
const placementGroups = z.array(z.object({ state_name: groupState, count: num }));
const daemons = maybe(z.array(z.object({ name })));

/** `/cluster/ceph/status` is what `ceph -s` prints as JSON. */
export const CephStatusAnswer = z.object({
  fsid: maybe(text),
  health: maybe(health),
  osdmap: maybe(z.union([osdCounts, nestedOsdCounts])),
  pgmap: z.object({
    num_pgs: maybe(num),
    /** A list that is absent is empty. One that cannot be read is null. */
    pgs_by_state: placementGroups.nullable().default([]).catch(null),
    bytes_used: maybe(num),
    bytes_total: maybe(num),
    degraded_objects: maybe(num),
    recovering_objects_per_sec: maybe(num),
  }),
  quorum_names: maybe(z.array(name)),
  /** Older releases of Ceph list their monitors, and newer ones count them. */
  monmap: maybe(z.object({ mons: daemons, num_mons: maybe(num) })),
  mgrmap: maybe(z.object({ available: flag, active_name: maybe(name), standbys: daemons, num_standbys: maybe(num) })),
  fsmap: maybe(z.object({ by_rank: z.array(z.object({ status: text })), 'up:standby': num.default(0) })),
});
export type CephStatusAnswer = z.output<typeof CephStatusAnswer>;

/** `/nodes/N/ceph/pool` lists the pools. `size` and `min_size` count copies. */
export const CephPoolRow = z.object({
  pool_name: name,
  size: maybe(num),
  min_size: maybe(num),
  crush_rule_name: maybe(text),
  bytes_used: maybe(num),
});
export type CephPoolRow = z.output<typeof CephPoolRow>;
