import type { Simulator } from '../../adapters/simulator/index.ts';
import { DAY, MINUTE } from '../../src/core/basics/time-units.ts';
import { type FleetWorld, openFleetWorld } from '../support/fakes/fleet-world.ts';
import { GOALS } from './goals.ts';
import type { Row } from './table.ts';

/** How many calls the whole bot makes to one cluster of the simulator's site: three nodes, and 18 guests or more. */

const CLUSTER = 'z3';
/** Polls are ten seconds apart, less their jitter. This is the mean, in minutes. */
const POLL_STEP = 9.75 / MINUTE;

/** The address is fixed, so that it is compared with those of all guests. */
export const COUNTED_COMMANDS = [
  'start z3-g4',
  'migrate z3-g6 z3b',
  'ct create hostname:fresh',
  'ct create hostname:fixed address:10.4.9.9/16 gateway:10.4.0.254',
] as const;

export const openCountedCluster = (scale = 1): Promise<FleetWorld> =>
  openFleetWorld({ at: '2027-01-12T09:07', clusters: [CLUSTER], isTidy: true, scale });

function callsSoFar(simulator: Simulator) {
  const ssh = simulator.nodes.reduce((sum, node) => sum + simulator.nodeProgram(node).log.length, 0);
  return { api: simulator.requests.length, ssh };
}

async function callsDuring(world: FleetWorld, work: () => Promise<unknown>) {
  const simulator = world.fleet.cluster(CLUSTER);
  const before = callsSoFar(simulator);
  await work();
  const after = callsSoFar(simulator);
  return { api: after.api - before.api, ssh: after.ssh - before.ssh };
}

/** Counts for so many minutes after the first looks, and returns what that makes for one node and day. */
export async function calmCallsADay(world: FleetWorld, minutes: number) {
  await world.passes(3, POLL_STEP);
  const begunAt = world.now();
  const { api, ssh } = await callsDuring(world, () => world.passes(minutes, POLL_STEP));
  const nodeDays = (world.fleet.cluster(CLUSTER).nodes.length * (world.now() - begunAt)) / 1000 / DAY;
  return { api: api / nodeDays, ssh: ssh / nodeDays };
}

/**
 * Returns the plan that a line gets, and the calls over the API and SSH until then. The request is withdrawn. Only its
 * agent knows a VM's address, so those questions have to grow with the VMs, and are returned apart.
 */
export async function planWithCalls(world: FleetWorld, line: string) {
  const { requests } = world.fleet.cluster(CLUSTER);
  const earlier = requests.length;
  const waiting = async () => (await world.store.requests({ states: ['waiting'], limit: 1 }))[0];
  const { api, ssh } = await callsDuring(world, async () => {
    await world.alice.says(line);
    await world.slack.waitFor(waiting, `the plan of ${line}`);
  });
  const { id, plan } = (await waiting())!;
  await world.bot.requests.cancel(id, 'alice');
  const paths = requests.slice(earlier).map(({ path }) => path);
  const forAgents = line.startsWith('ct create') ? paths.filter((path) => /\/qemu\/\d+\//.test(path)) : [];
  return { plan, calls: api + ssh - forAgents.length, forAgents };
}

export async function commandCalls(scale: number): Promise<number[]> {
  const world = await openCountedCluster(scale);
  try {
    await world.startBot();
    const counts: number[] = [];
    for (const line of COUNTED_COMMANDS) counts.push((await planWithCalls(world, line)).calls);
    return counts;
  } finally {
    await world.close();
  }
}

async function calmRows(): Promise<Row[]> {
  const world = await openCountedCluster();
  try {
    await world.startBot();
    const { api, ssh } = await calmCallsADay(world, 117);
    return [
      { what: 'a calm node, a day: the API', measured: api, unit: 'calls' },
      { what: 'a calm node, a day: SSH', measured: ssh, unit: 'calls', aim: GOALS.sshCallsADay },
    ];
  } finally {
    await world.close();
  }
}

export async function callRows(): Promise<Row[]> {
  const calm = await calmRows();
  const [few, many] = [await commandCalls(1), await commandCalls(10)];
  const commands = COUNTED_COMMANDS.map(
    (line, index): Row => ({
      what: `${line}, among 180 guests against 18`,
      measured: many[index]!,
      baseline: few[index]!,
      unit: 'calls',
      aim: GOALS.callsAmongTenfoldRatio,
    }),
  );
  return [...calm, ...commands];
}
