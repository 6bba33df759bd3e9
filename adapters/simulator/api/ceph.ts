import { cephDisks, cephErrorOn, cephOf, monitorsSeen, setCephFlag } from '../systems/ceph.ts';
import {
  type ApiRoute,
  type ApiRow,
  isParamOn,
  privilegeCheck,
  type RouteCall,
  requireSysAudit,
  serverError,
} from './call.ts';
import { nodeParam } from './param-rules.ts';

/** Ceph as Proxmox shows it. The shapes follow the API descriptions of 8.4 and 9.2, and the texts follow Ceph 16.2. */

const OSD_BYTES = 2 ** 41;
const PLACEMENT_GROUPS = 128;
const VERSION = '19.2.3';

const osdsOf = (call: RouteCall) => cephDisks(call.world, call.node.name);

const healthCheck = (message: string, detail: readonly string[] = [], severity = 'HEALTH_WARN') => ({
  severity,
  summary: { message, count: detail.length },
  detail: detail.map((message) => ({ message })),
  muted: false,
});

function cephHealth(call: RouteCall, quorum: readonly string[], degraded: number) {
  const { hosts, flags } = cephOf(call.world);
  const { down, full } = Object.groupBy(osdsOf(call), ({ state }) => state);
  const monitorsDown = hosts.length - quorum.length;
  const checks: ApiRow = {};
  if (monitorsDown > 0)
    checks.MON_DOWN = healthCheck(`${monitorsDown}/${hosts.length} mons down, quorum ${quorum.join()}`);
  if (flags.size > 0) checks.OSDMAP_FLAGS = healthCheck(`${[...flags].join()} flag(s) set`);
  if (down) {
    const detail = down.map(({ id, host }) => `osd.${id} (root=default,host=${host}) is down`);
    checks.OSD_DOWN = healthCheck(`${down.length} osds down`, detail);
    checks.PG_DEGRADED = healthCheck(`Degraded data redundancy: ${degraded} pgs degraded`);
  }
  if (full) {
    const detail = full.map(({ id }) => `osd.${id} is full`);
    checks.OSD_FULL = healthCheck(`${full.length} full osd(s)`, detail, 'HEALTH_ERR');
    checks.POOL_FULL = healthCheck('1 pool(s) full', ["pool 'vms' is full (no space)"]);
  }
  let status = 'HEALTH_OK';
  if (full) status = 'HEALTH_ERR';
  else if (Object.keys(checks).length > 0) status = 'HEALTH_WARN';
  return { status, checks, mutes: [] };
}

function cephStatus(call: RouteCall): object {
  const osds = osdsOf(call);
  const lost = (kind: string) => Number(cephOf(call.world).lostDaemon === kind);
  const hostsWith = (kind: string) => monitorsSeen(call.world, call.node.name).slice(lost(kind));
  const quorum = hostsWith('mon');
  const [manager, ...standbys] = hostsWith('mgr');
  const down = osds.filter(({ state }) => state === 'down').length;
  const degraded = Math.min(PLACEMENT_GROUPS, (down * PLACEMENT_GROUPS) / 2);
  const nameRow = (name: string) => ({ name });
  const groupsByState = [
    { state_name: 'active+clean', count: PLACEMENT_GROUPS - degraded },
    { state_name: 'active+undersized+degraded', count: degraded },
  ];
  const pgmap: ApiRow = {
    num_pgs: PLACEMENT_GROUPS,
    pgs_by_state: groupsByState.filter(({ count }) => count > 0),
    bytes_used: osds.reduce((sum, { used }) => sum + Math.round((OSD_BYTES * used) / 100), 0),
    bytes_total: osds.length * OSD_BYTES,
  };
  if (down > 0) {
    pgmap.degraded_objects = down * 100_000;
    pgmap.degraded_ratio = down / osds.length;
  }
  return {
    health: cephHealth(call, quorum, degraded),
    quorum_names: quorum,
    monmap: { mons: cephOf(call.world).hosts.map(nameRow) },
    mgrmap: { available: true, active_name: manager, standbys: standbys.map(nameRow) },
    fsmap: { by_rank: [{ status: 'up:active' }], 'up:standby': hostsWith('mds').length - 1 },
    osdmap: {
      num_osds: osds.length,
      num_up_osds: osds.length - down - lost('osd'),
      num_in_osds: osds.length - lost('osd'),
    },
    pgmap,
  };
}

function osdTree(call: RouteCall): object {
  const hosts = [...Map.groupBy(osdsOf(call), ({ host }) => host)].map(([name, disks]) => ({
    type: 'host',
    name,
    version: VERSION,
    children: disks.map(({ id, host, state, used }) => ({
      type: 'osd',
      id: String(id),
      name: `osd.${id}`,
      host,
      in: 1,
      ceph_version_short: VERSION,
      status: state === 'down' ? 'down' : 'up',
      percent_used: state === 'down' ? 0 : used,
    })),
  }));
  const flags = [...cephOf(call.world).flags, 'sortbitwise'].join();
  return { flags, root: { children: [{ type: 'root', name: 'default', children: hosts }] } };
}

/** No simulated guest has a disk on Ceph, so the pool is empty. */
function listPools({ world }: RouteCall): object[] {
  const size = cephOf(world).hosts.length;
  return [
    { pool: 2, pool_name: 'vms', size, min_size: Math.min(2, size), crush_rule_name: 'replicated_rule', bytes_used: 0 },
  ];
}

function crushMap(call: RouteCall): string {
  const hosts = [...Map.groupBy(osdsOf(call), ({ host }) => host)].map(
    ([host, disks]) => `host ${host} {\n${disks.map(({ id }) => `\titem osd.${id} weight 2.00000\n`).join('')}}\n`,
  );
  return `${hosts.join('')}rule replicated_rule {\n\tstep take default\n\tstep chooseleaf firstn 0 type host\n\tstep emit\n}\n`;
}

function requireCeph(call: RouteCall): RouteCall {
  const complaint = cephErrorOn(call.world, call.node.name);
  if (complaint) throw serverError(complaint);
  return call;
}

const auditRoute = (path: string, run: ApiRoute['run']): ApiRoute => ({
  method: 'GET',
  path,
  rules: path.includes('{node}') ? { node: nodeParam } : {},
  checkRights: requireSysAudit,
  run,
});

const flagName = {
  type: 'string',
  values: 'nobackfill nodeep-scrub nodown noin noout norebalance norecover noscrub notieragent noup pause'.split(' '),
} as const;

export const cephRoutes: ApiRoute[] = [
  auditRoute('/cluster/ceph/status', (call) => call.world.ceph ?? cephStatus(requireCeph(call))),
  auditRoute('/nodes/{node}/ceph/status', (call) => call.world.ceph ?? cephStatus(requireCeph(call))),
  auditRoute('/nodes/{node}/ceph/osd', (call) => osdTree(requireCeph(call))),
  auditRoute('/nodes/{node}/ceph/pool', (call) => call.world.cephPools ?? listPools(requireCeph(call))),
  auditRoute('/nodes/{node}/ceph/crush', (call) => call.world.cephMap ?? crushMap(requireCeph(call))),
  {
    ...auditRoute('/cluster/ceph/flags/{flag}', (call) =>
      Number(cephOf(requireCeph(call).world).flags.has(String(call.params['flag']))),
    ),
    rules: { flag: flagName },
  },
  {
    method: 'PUT',
    path: '/cluster/ceph/flags/{flag}',
    rules: { flag: flagName, value: { type: 'boolean' } },
    checkRights: privilegeCheck(() => '/', 'Sys.Modify'),
    run(call) {
      setCephFlag(requireCeph(call).world, String(call.params['flag']), isParamOn(call, 'value'));
      return null;
    },
  },
];
