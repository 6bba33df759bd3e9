import { KIB } from '../../../src/core/basics/byte-units.ts';
import { DAY, HOUR, MINUTE, WEEK } from '../../../src/core/basics/time-units.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { SimulatedApiVersion } from '../cluster/types.ts';
import { poolStalls } from '../systems/drives.ts';
import {
  type ApiRoute,
  type ApiRow,
  guestPrivilegeCheck,
  privilegeCheck,
  type RouteCall,
  requireGuestOnNode,
} from './call.ts';
import { guestListRow } from './guest-rows.ts';
import { nodeRow } from './node-rows.ts';
import { enumParam, nodeParam, optionalParam, type ParamRule, vmidParam } from './param-rules.ts';

/** `rrddata` of guests and nodes. The past is invented: it ends with today's values, and is busier by day than at night. */

/** For each time frame, the seconds between two rows and the number of rows. */
const TIME_FRAMES: Record<SimulatedApiVersion, Record<string, readonly [step: number, rows: number]>> = {
  '8.4': { hour: [MINUTE, 70], day: [30 * MINUTE, 70], week: [3 * HOUR, 70], month: [12 * HOUR, 70], year: [WEEK, 70] },
  '9.2': {
    hour: [MINUTE, 60],
    day: [MINUTE, 1440],
    week: [30 * MINUTE, 336],
    month: [30 * MINUTE, 1440],
    year: [6 * HOUR, 1440],
    decade: [WEEK, 570],
  },
};

function sampleTimes({ world, params }: RouteCall): number[] {
  const { timeframe = '' } = params;
  const frame = TIME_FRAMES[world.pve][timeframe];
  if (!frame) throw new Error(`PVE ${world.pve} has no time frame '${timeframe}'`);
  const [step, rows] = frame;
  const end = step * Math.floor(nowInSeconds(world.clock) / step);
  return Array.from({ length: rows }, (_, index) => end - (rows - index) * step);
}

/** A factor for the load at that time. It swings around 1, and is the same whenever it is asked for. */
function activity(time: number, seed: number): number {
  const byDay = -Math.cos((2 * Math.PI * (time % DAY)) / DAY);
  return 1 + 0.5 * byDay + 0.2 * Math.sin(time / 2700 + seed) + 0.1 * Math.sin(time / 410 + 2 * seed);
}

function guestHistory(call: RouteCall, kind: SimulatedGuest['kind']): unknown[] {
  const guest = requireGuestOnNode(call, kind);
  const current = guestListRow(guest, call.world.clock.now(), call.node.cores);
  const sizes = { maxcpu: current['cpus'], maxmem: current['maxmem'], maxdisk: current['maxdisk'] };
  return sampleTimes(call).map((time) => {
    if (!guest.running) return { time, ...sizes, disk: 0 };
    const busy = activity(time, guest.vmid);
    return {
      time,
      ...sizes,
      cpu: (0.02 + Number(current['cpu'])) * busy,
      mem: Number(current['mem']) * (0.85 + 0.15 * busy),
      disk: current['disk'],
      diskread: 40 * KIB * activity(time, guest.vmid + 1),
      diskwrite: 180 * KIB * busy,
      netin: 90 * KIB * busy,
      netout: 320 * KIB * activity(time, guest.vmid + 2),
    };
  });
}

function nodeHistory(call: RouteCall): ApiRow[] {
  const current = nodeRow(call, call.node, 'nodes');
  const stalledSince = poolStalls(call.world).get(call.node.name) ?? Number.POSITIVE_INFINITY;
  return sampleTimes(call).map((time) => {
    const busy = activity(time, call.node.cores);
    let io = { wait: 0.002 * busy, some: 0.4 * busy, full: 0.2 * busy };
    if (time >= stalledSince) io = { wait: 0.6, some: 98, full: 90 };
    const load: ApiRow = {
      time,
      maxcpu: current['maxcpu'],
      cpu: Math.min(Number(current['cpu']) * busy, 1),
      iowait: io.wait,
    };
    if (call.world.pve === '9.2') {
      load.pressureiosome = io.some;
      load.pressureiofull = io.full;
    }
    return {
      ...load,
      memtotal: current['maxmem'],
      memused: Number(current['mem']) * (0.9 + 0.05 * busy),
      roottotal: current['maxdisk'],
      rootused: current['disk'],
      netin: 900 * KIB * busy,
      netout: 2400 * KIB * activity(time, 1),
    };
  });
}

const FRAMES_UP_TO_YEAR = ['hour', 'day', 'week', 'month', 'year'];
const nodeTimeFrame: ParamRule = {
  type: 'string',
  valuesIn: { '8.4': FRAMES_UP_TO_YEAR, '9.2': [...FRAMES_UP_TO_YEAR, 'decade'] },
};
const frameRules = { timeframe: enumParam(...FRAMES_UP_TO_YEAR), cf: optionalParam(enumParam('AVERAGE', 'MAX')) };

export const historyRoutes: ApiRoute[] = [
  ...(['lxc', 'qemu'] as const).map(
    (kind): ApiRoute => ({
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/rrddata`,
      rules: { node: nodeParam, vmid: vmidParam, ...frameRules },
      checkRights: guestPrivilegeCheck('VM.Audit'),
      run: (call) => guestHistory(call, kind),
    }),
  ),
  {
    method: 'GET',
    path: '/nodes/{node}/rrddata',
    rules: { node: nodeParam, ...frameRules, timeframe: nodeTimeFrame },
    checkRights: privilegeCheck((params) => `/nodes/${params.node}`, 'Sys.Audit'),
    run: nodeHistory,
  },
];
