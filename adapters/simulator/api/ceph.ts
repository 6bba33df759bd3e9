import { cephComplaint, cephDisks, cephOf, monitorsSeen, setCephFlag } from '../systems/ceph.ts';
import { audit, broken, type Call, needs, on, type Route } from './call.ts';
import { node } from './verify.ts';

/** Ceph through Proxmox. Shapes after the API descriptions of 8.4 and 9.2, words after Ceph 16.2. */

const DISK = 2 ** 41;
const GROUPS = 128;
const VERSION = '19.2.3';

const disksOf = (call: Call) => cephDisks(call.world, call.node.name);

const check = (message: string, detail: readonly string[] = [], severity = 'HEALTH_WARN') => ({
  severity,
  summary: { message, count: detail.length },
  detail: detail.map((message) => ({ message })),
  muted: false,
});

function health(call: Call, quorum: readonly string[], degraded: number) {
  const { hosts, flags } = cephOf(call.world);
  const { down, full } = Object.groupBy(disksOf(call), ({ state }) => state);
  const away = hosts.length - quorum.length;
  const checks = {
    ...(away > 0 && { MON_DOWN: check(`${away}/${hosts.length} mons down, quorum ${quorum.join()}`) }),
    ...(flags.size > 0 && { OSDMAP_FLAGS: check(`${[...flags].join()} flag(s) set`) }),
    ...(down && {
      OSD_DOWN: check(
        `${down.length} osds down`,
        down.map(({ id, host }) => `osd.${id} (root=default,host=${host}) is down`),
      ),
      PG_DEGRADED: check(`Degraded data redundancy: ${degraded} pgs degraded`),
    }),
    ...(full && {
      OSD_FULL: check(
        `${full.length} full osd(s)`,
        full.map(({ id }) => `osd.${id} is full`),
        'HEALTH_ERR',
      ),
      POOL_FULL: check('1 pool(s) full', ["pool 'vms' is full (no space)"]),
    }),
  };
  const lesser = Object.keys(checks).length > 0 ? 'HEALTH_WARN' : 'HEALTH_OK';
  return { status: full ? 'HEALTH_ERR' : lesser, checks, mutes: [] };
}

function status(call: Call): object {
  const disks = disksOf(call);
  const quorum = monitorsSeen(call.world, call.node.name);
  const down = disks.filter(({ state }) => state === 'down').length;
  const degraded = Math.min(GROUPS, (down * GROUPS) / 2);
  const named = (name: string) => ({ name });
  return {
    health: health(call, quorum, degraded),
    quorum_names: quorum,
    monmap: { mons: cephOf(call.world).hosts.map(named) },
    mgrmap: { available: true, active_name: quorum[0], standbys: quorum.slice(1).map(named) },
    osdmap: { num_osds: disks.length, num_up_osds: disks.length - down, num_in_osds: disks.length },
    pgmap: {
      num_pgs: GROUPS,
      pgs_by_state: [
        { state_name: 'active+clean', count: GROUPS - degraded },
        { state_name: 'active+undersized+degraded', count: degraded },
      ].filter(({ count }) => count > 0),
      bytes_used: disks.reduce((sum, { used }) => sum + Math.round((DISK * used) / 100), 0),
      bytes_total: disks.length * DISK,
      ...(down > 0 && { degraded_objects: down * 100_000, degraded_ratio: down / disks.length }),
    },
  };
}

function tree(call: Call): object {
  const hosts = [...Map.groupBy(disksOf(call), ({ host }) => host)].map(([name, disks]) => ({
    type: 'host',
    name,
    version: VERSION,
    children: disks.map(({ id, host, state, used }) => ({
      ...{ type: 'osd', id: String(id), name: `osd.${id}`, host, in: 1, ceph_version_short: VERSION },
      ...(state === 'down' ? { status: 'down', percent_used: 0 } : { status: 'up', percent_used: used }),
    })),
  }));
  const flags = [...cephOf(call.world).flags, 'sortbitwise'].join();
  return { flags, root: { children: [{ type: 'root', name: 'default', children: hosts }] } };
}

/** No simulated guest has a disk there. */
function pools({ world }: Call): object[] {
  const size = cephOf(world).hosts.length;
  return [
    { pool: 2, pool_name: 'vms', size, min_size: Math.min(2, size), crush_rule_name: 'replicated_rule', bytes_used: 0 },
  ];
}

function crush(call: Call): string {
  const hosts = [...Map.groupBy(disksOf(call), ({ host }) => host)].map(
    ([host, disks]) => `host ${host} {\n${disks.map(({ id }) => `\titem osd.${id} weight 2.00000\n`).join('')}}\n`,
  );
  return `${hosts.join('')}rule replicated_rule {\n\tstep take default\n\tstep chooseleaf firstn 0 type host\n\tstep emit\n}\n`;
}

function connected(call: Call): Call {
  const complaint = cephComplaint(call.world, call.node.name);
  if (complaint) throw broken(complaint);
  return call;
}

const get = (path: string, run: Route['run']): Route => ({
  method: 'GET',
  path,
  rules: path.includes('{node}') ? { node } : {},
  may: audit,
  run,
});

const flag = {
  type: 'string',
  values: 'nobackfill nodeep-scrub nodown noin noout norebalance norecover noscrub notieragent noup pause'.split(' '),
} as const;

export const cephRoutes: Route[] = [
  get('/cluster/ceph/status', (call) => call.world.ceph ?? status(connected(call))),
  get('/nodes/{node}/ceph/status', (call) => call.world.ceph ?? status(connected(call))),
  get('/nodes/{node}/ceph/osd', (call) => tree(connected(call))),
  get('/nodes/{node}/ceph/pool', (call) => call.world.cephPools ?? pools(connected(call))),
  get('/nodes/{node}/ceph/crush', (call) => call.world.cephMap ?? crush(connected(call))),
  {
    ...get('/cluster/ceph/flags/{flag}', (call) =>
      Number(cephOf(connected(call).world).flags.has(String(call.params['flag']))),
    ),
    rules: { flag },
  },
  {
    method: 'PUT',
    path: '/cluster/ceph/flags/{flag}',
    rules: { flag, value: { type: 'boolean' } },
    may: needs(() => '/', 'Sys.Modify'),
    run(call) {
      setCephFlag(connected(call).world, String(call.params['flag']), on(call, 'value'));
      return null;
    },
  },
];
