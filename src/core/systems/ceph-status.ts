import { z } from 'zod';
import { type CephCheck, CephStatusAnswer } from '../pve/answers/ceph.ts';
import { maybe, num } from '../pve/answers/fields.ts';

/** Reads Ceph's status, as Proxmox or `ceph -s` gives it, and its tree of disks. Monitoring stores what these return. */

export type CephStatusSummary = NonNullable<ReturnType<typeof summarizeCephAnswer>>;

export function summarizeCephStatus(data: unknown) {
  const answer = CephStatusAnswer.safeParse(data).data;
  return answer && summarizeCephAnswer(answer);
}

export function summarizeCephAnswer(answer: CephStatusAnswer) {
  const { health, osdmap, pgmap, quorum_names: quorum = [], monmap, mgrmap, fsmap } = answer;
  if (!health?.status || !osdmap || !pgmap.pgs_by_state) return undefined;
  const checks = Object.entries(health.checks).sort(([a], [b]) => (a < b ? -1 : 1));
  const monitors = monmap?.mons?.map(({ name }) => name) ?? quorum;
  return {
    id: answer.fsid,
    health: health.status,
    checks: checks.filter(([, { muted }]) => !muted).map(([code, check]) => readCheck(code, check)),
    muted: checks.filter(([, { muted }]) => muted).map(([code]) => code),
    // The count of this check is that of its letters (Ceph 16.2).
    flags: /^(\S+) flag/.exec(health.checks['OSDMAP_FLAGS']?.summary?.message ?? '')?.[1]?.split(',') ?? [],
    osds: { total: osdmap.num_osds, up: osdmap.num_up_osds, in: osdmap.num_in_osds },
    /** The placement groups, counted by their state in plain words (`are`). */
    groups: pgmap.pgs_by_state.map(({ state_name, count }) => ({ are: plainGroupState(state_name), count })),
    monitors: { names: monitors, quorum, total: monmap?.num_mons ?? monitors.length },
    manager: mgrmap && {
      active: mgrmap.available,
      name: mgrmap.active_name,
      spares: mgrmap.standbys?.length ?? mgrmap.num_standbys,
    },
    files: fsmap && { ranks: fsmap.by_rank.map(({ status }) => status), spares: fsmap['up:standby'] },
    space: { used: pgmap.bytes_used, total: pgmap.bytes_total },
    /** How many objects lack a copy. */
    toCopy: pgmap.degraded_objects ?? 0,
    /** How many objects are copied each second. */
    rate: pgmap.recovering_objects_per_sec ?? 0,
  };
}

function readCheck(code: string, { severity, summary, detail = [] }: CephCheck) {
  const disks = detail.flatMap(({ message }) => {
    const [, disk, host] = /^(osd\.\d+)(?: \([^)]*\bhost=([^,)]+))?/.exec(message) ?? [];
    return disk ? [{ disk, host }] : [];
  });
  const pools = detail.flatMap(({ message }) => /^pool '([^']+)'/.exec(message)?.[1] ?? []);
  const says = summary?.message?.slice(0, 200) ?? code;
  return { code, isError: severity === 'HEALTH_ERR', says, disks, ...(pools.length > 0 && { pools }) };
}

/** The first pattern that fits names the state: a group that is `stale+active+clean` serves nobody. */
const GROUP_STATES = [
  [/\b(peered|incomplete|down|stale|inactive)\b/, 'not usable'],
  [/unknown/, 'not reported'],
  [/^(?!.*\bactive\b)/, 'starting'],
  [/_unfound/, 'with objects missing'],
  [/inconsistent/, 'with copies that differ'],
  [/_toofull/, 'waiting for space'],
  [/degraded|undersized/, 'with copies missing'],
  [/recover|backfill|remapped/, 'moving'],
] as const;

const plainGroupState = (state: string) =>
  GROUP_STATES.find(([pattern]) => pattern.test(state))?.[1] ?? ('OK' as const);

export const countPlacementGroups = (
  { groups }: CephStatusSummary,
  ...states: ReturnType<typeof plainGroupState>[]
): number => groups.filter(({ are }) => states.includes(are)).reduce((sum, { count }) => sum + count, 0);

export const findCephCheck = ({ checks }: CephStatusSummary, wanted: string) =>
  checks.find(({ code }) => code === wanted);

export interface CephTreeDisk {
  readonly name: string;
  readonly host: string;
  readonly up: boolean;
  readonly deviceClass?: string;
  /** How full it is, as a fraction. */
  readonly used?: number;
  /** The version of Ceph that it runs. */
  readonly runs?: string;
  readonly installed?: string;
}

const branch = z.object({
  type: maybe(z.string()),
  name: maybe(z.string()),
  status: maybe(z.string()),
  device_class: maybe(z.string()),
  percent_used: maybe(num),
  version: maybe(z.string().min(1)),
  ceph_version_short: maybe(z.string().min(1)),
  get children() {
    return z.array(branch).optional();
  },
});
type Branch = z.output<typeof branch>;
const tree = z.object({ root: branch });

/** Reads `/nodes/N/ceph/osd`. A host may hang below several roots, so each disk is kept once. */
export function readCephDiskTree(data: unknown): CephTreeDisk[] | undefined {
  const root = tree.safeParse(data).data?.root;
  return root && [...new Map(disksBelow(root).map((disk) => [disk.name, disk])).values()];
}

function disksBelow(item: Branch, host?: Branch): CephTreeDisk[] {
  const { type, name, status, percent_used: percent, ceph_version_short: runs, children = [] } = item;
  if (type !== 'osd') return children.flatMap((child) => disksBelow(child, type === 'host' ? item : host));
  if (!name || !host?.name) return [];
  const used = percent === undefined ? undefined : percent / 100;
  return [
    { name, host: host.name, up: status === 'up', deviceClass: item.device_class, used, runs, installed: host.version },
  ];
}
