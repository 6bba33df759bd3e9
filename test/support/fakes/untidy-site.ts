import { withVmImages } from '../../../adapters/simulator/cluster/cloud-images.ts';
import { lastNightOf } from '../../../adapters/simulator/cluster/demo-past.ts';
import { untidyWorld } from '../../../adapters/simulator/cluster/untidy-world.ts';
import { DEMO_SITES } from '../../../src/cli/demo-sites.ts';
import type { World, WorldOptions } from './bot-world.ts';
import { letTimePass } from './small-site.ts';
import { openTestWorld } from './test-world.ts';

/** The demo's untidy site with the whole bot and SSH. Every guest has last night's backup, and monitoring has seen all. */
export async function openUntidySite(options: WorldOptions = {}): Promise<World> {
  const { pve = '9.3' } = options;
  const site = withVmImages(untidyWorld(pve), ['VM.Snapshot.Rollback'], ['Sys.Syslog']);
  const world = await openTestWorld({
    ssh: true,
    automations: [],
    ...options,
    pve,
    simulator: { world: site, speed: 0, ...options.simulator },
    cluster: { ...DEMO_SITES.untidy.cluster, ...options.cluster },
  });
  if (options.ssh !== false) DEMO_SITES.untidy.prepare(world.simulator);
  world.simulator.backups.addRunOfEachJob(lastNightOf(world.simulator.world));
  await letTimePass(world, 4, 2);
  return world;
}
