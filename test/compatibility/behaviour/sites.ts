import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import type { FleetWorld, FleetWorldOptions } from '../../support/fakes/fleet-world.ts';
import { type Roles, setUpToWatch } from './watch-level.ts';

/**
 * Puts the whole bot of a checkout on a small site. The simulator and the stand-ins are that checkout's too, so only what
 * every recorded release has may be used here.
 */

/** `guests` are the last two digits of the guests that stay. Number 13 is a VM with an agent. HA manages 0 to 2 of `z7`. */
const SITES = {
  'one host': { cluster: 's1', scale: 3, guests: [0, 1, 13] },
  'two nodes': { cluster: 'z1', scale: 1, guests: [0, 1, 13] },
  'four nodes': { cluster: 'z7', scale: 1, guests: [0, 1, 2, 3, 13] },
  watching: { cluster: 'z1', scale: 1, guests: [0, 1, 13] },
} as const;

export type SiteName = keyof typeof SITES;
export const SITE_NAMES = Object.keys(SITES) as SiteName[];

export interface Site {
  readonly cluster: string;
  readonly world: FleetWorld;
  readonly simulator: Simulator;
}

export const loadFrom = <Module>(root: string, path: string): Promise<Module> =>
  import(pathToFileURL(join(root, path)).href);

/** Runs `story` on a healthy site whose bot has just started. It throws if the bot logs an error. */
export async function onSite<Result>(
  root: string,
  name: SiteName,
  options: Pick<FleetWorldOptions, 'at' | 'automations'>,
  story: (site: Site) => Promise<Result>,
): Promise<Result> {
  const { openFleetWorld } = await loadFrom<typeof import('../../support/fakes/fleet-world.ts')>(
    root,
    'test/support/fakes/fleet-world.ts',
  );
  const { cluster, scale, guests } = SITES[name];
  const fleet = { pve: '9.2', clusters: [cluster], scale, isTidy: true, nights: 1, snapshots: 0 } as const;
  const world = await openFleetWorld({ ...fleet, ...options });
  try {
    const simulator = world.fleet.cluster(cluster);
    simulator.world.asRecorded = true;
    keepOnly(guests, simulator);
    if (name === 'watching') {
      const roles = await loadFrom<Roles>(root, 'adapters/proxmox/roles.ts');
      // Monitoring goes by these settings. This world connects SSH all the same, so a few other reads still use it.
      Object.assign(world.config.clusters[cluster]!, setUpToWatch(simulator, roles));
    }
    await world.startBot();
    const result = await story({ cluster, world, simulator });
    if (world.logged.length > 0) throw new Error(`The bot on ${name} has logged:\n${world.logged.join('\n')}`);
    return result;
  } finally {
    await world.close();
  }
}

function keepOnly(kept: readonly number[], { world: { state } }: Simulator): void {
  for (const vmid of state.guests.keys()) {
    if (kept.includes(vmid % 100)) continue;
    state.guests.delete(vmid);
    state.jobs.delete(`${vmid}-0`);
  }
}
