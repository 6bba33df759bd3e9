import type { WorldSpec } from '../../../../adapters/simulator/index.ts';
import { clusterOf, type Scenario } from '../hangs/scenario.ts';
import type { HangingWorld } from '../hangs/world.ts';
import {
  CANCELLED_BACKUP,
  COLD_STANDBY,
  FULL_STORAGE,
  type Habit,
  HOST_OFF_BY_DAY,
  REBOOTS_IN_TURN,
  ROTATED_DISKS,
  SCRATCH_GUEST,
  SERVER_RUNS_WEEKLY,
  SERVER_SLEEPS_BY_DAY,
} from './habits.ts';

export interface Site {
  readonly name: string;
  /** Two nodes have replication, and three also have HA. None has a QDevice. */
  readonly nodes: 1 | 2 | 3;
  readonly habits: readonly Habit[];
  /** Replaces the usual config before the bot starts. */
  setUp?(world: HangingWorld): Promise<void>;
}

const COMMON = [SCRATCH_GUEST, FULL_STORAGE, REBOOTS_IN_TURN, CANCELLED_BACKUP];

export const ONE_HOST: Site = { name: 'one host', nodes: 1, habits: [...COMMON, SERVER_SLEEPS_BY_DAY] };
export const TWO_NODES: Site = { name: 'two nodes', nodes: 2, habits: [...COMMON, ROTATED_DISKS] };
export const THREE_NODES: Site = {
  name: 'three nodes',
  nodes: 3,
  habits: [...COMMON, COLD_STANDBY, SERVER_SLEEPS_BY_DAY],
};
export const HOME_LAB: Site = {
  name: 'a host that is off by day',
  nodes: 1,
  habits: [HOST_OFF_BY_DAY, SERVER_RUNS_WEEKLY],
};

/** Puts the guests and jobs of the story of hanging tasks on the site's nodes. */
export function clusterOfSite({ nodes, habits }: Site, scenario: Scenario): WorldSpec {
  const usual = clusterOf(scenario);
  const cluster: WorldSpec = {
    ...usual,
    cluster: nodes > 1 ? usual.cluster : undefined,
    nodes: ['pve1', 'pve2', 'pve3'].slice(0, nodes).map((name) => ({ ...usual.nodes[0], name })),
    qdevice: undefined,
    guests: usual.guests?.map((guest) => ({ ...guest, node: nodes > 1 ? guest.node : 'pve1', onboot: true })),
    replication: nodes > 1 ? usual.replication : [],
    ha: nodes > 2 ? usual.ha : [],
    // Only pve2 has the replica.
    haRules:
      nodes > 2 ? usual.ha?.map(({ sid }) => ({ name: 'pair', resources: sid, nodes: 'pve1,pve2', strict: true })) : [],
  };
  for (const habit of habits) habit.equip?.(cluster);
  return cluster;
}
