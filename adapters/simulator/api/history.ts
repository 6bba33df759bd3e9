import { seconds } from '../cluster/clock.ts';
import type { Guest } from '../cluster/state.ts';
import { stalls } from '../systems/drives.ts';
import { type Call, guestOf, needs, onGuest, type Route } from './call.ts';
import { listRow } from './guest-rows.ts';
import { nodeRow } from './node-rows.ts';
import { node, oneOf, optional, type Rule, vmid } from './verify.ts';

/** `rrddata` of guests and nodes. The past is invented: it ends with today's values, and is busier by day than at night. */

/** By time frame: the seconds between two rows, and how many there are. */
const FRAMES: Readonly<Record<string, Readonly<Record<string, readonly [number, number]>>>> = {
  '8.4': { hour: [60, 70], day: [1800, 70], week: [10_800, 70], month: [43_200, 70], year: [604_800, 70] },
  '9.2': {
    hour: [60, 60],
    day: [60, 1440],
    week: [1800, 336],
    month: [1800, 1440],
    year: [21_600, 1440],
    decade: [604_800, 570],
  },
};

const DAY = 86_400;
const KIB = 1024;

function times({ world, params }: Call): number[] {
  const [step, rows] = FRAMES[world.pve]![params['timeframe']!]!;
  const end = step * Math.floor(seconds(world.clock) / step);
  return Array.from({ length: rows }, (_, n) => end - (rows - n) * step);
}

/** It swings around 1, and is the same whenever it is asked. */
function activity(time: number, seed: number): number {
  const byDay = -Math.cos((2 * Math.PI * (time % DAY)) / DAY);
  return 1 + 0.5 * byDay + 0.2 * Math.sin(time / 2700 + seed) + 0.1 * Math.sin(time / 410 + 2 * seed);
}

function ofGuest(call: Call, kind: Guest['kind']): unknown[] {
  const guest = guestOf(call, kind);
  const now = listRow(guest, call.world.clock.now(), call.node.cores);
  const sizes = { maxcpu: now['cpus'], maxmem: now['maxmem'], maxdisk: now['maxdisk'] };
  return times(call).map((time) => {
    if (!guest.running) return { time, ...sizes, disk: 0 };
    const busy = activity(time, guest.vmid);
    return {
      time,
      ...sizes,
      cpu: (0.02 + Number(now['cpu'])) * busy,
      mem: Number(now['mem']) * (0.85 + 0.15 * busy),
      disk: now['disk'],
      diskread: 40 * KIB * activity(time, guest.vmid + 1),
      diskwrite: 180 * KIB * busy,
      netin: 90 * KIB * busy,
      netout: 320 * KIB * activity(time, guest.vmid + 2),
    };
  });
}

function ofNode(call: Call): unknown[] {
  const now = nodeRow(call, call.node, 'nodes');
  return times(call).map((time) => {
    const busy = activity(time, call.node.cores);
    const isStalled = time >= (stalls(call.world).get(call.node.name) ?? Number.POSITIVE_INFINITY);
    return {
      time,
      maxcpu: now['maxcpu'],
      cpu: Math.min(Number(now['cpu']) * busy, 1),
      iowait: isStalled ? 0.6 : 0.002 * busy,
      ...(call.world.pve === '9.2' && {
        pressureiosome: isStalled ? 98 : 0.4 * busy,
        pressureiofull: isStalled ? 90 : 0.2 * busy,
      }),
      memtotal: now['maxmem'],
      memused: Number(now['mem']) * (0.9 + 0.05 * busy),
      roottotal: now['maxdisk'],
      rootused: now['disk'],
      netin: 900 * KIB * busy,
      netout: 2400 * KIB * activity(time, 1),
    };
  });
}

const YEAR_AT_MOST = ['hour', 'day', 'week', 'month', 'year'];
const ofNodes: Rule = { type: 'string', valuesIn: { '8.4': YEAR_AT_MOST, '9.2': [...YEAR_AT_MOST, 'decade'] } };
const frame = { timeframe: oneOf(...YEAR_AT_MOST), cf: optional(oneOf('AVERAGE', 'MAX')) };

export const historyRoutes: Route[] = [
  ...(['lxc', 'qemu'] as const).map(
    (kind): Route => ({
      method: 'GET',
      path: `/nodes/{node}/${kind}/{vmid}/rrddata`,
      rules: { node, vmid, ...frame },
      may: onGuest('VM.Audit'),
      run: (call) => ofGuest(call, kind),
    }),
  ),
  {
    method: 'GET',
    path: '/nodes/{node}/rrddata',
    rules: { node, ...frame, timeframe: ofNodes },
    may: needs((params) => `/nodes/${params.node}`, 'Sys.Audit'),
    run: ofNode,
  },
];
