import { addSite, siteState } from '../../../adapters/simulator/systems/web.ts';
import type { Month } from './month.ts';

/** The sites behind the proxy. They go down with every reboot, stop and crash of their guests. */
export function publishes({ simulator: { world } }: Month): void {
  for (const vmid of [102, 105, 106, 107, 108])
    addSite(world, `${world.guest(vmid)!.config['hostname']}.example.org`, vmid);
}

/** certbot has renewed the file, and its hook has not reloaded nginx. The old certificate ends on the 20th. */
export function renewsWithoutReload({ simulator, now }: Month): () => void {
  const state = siteState(simulator.world, 'shop.example.org');
  state.servedEnds = now.set({ day: 20, hour: 18, minute: 0 }).toSeconds();
  state.fileEnds = now.plus({ days: 90 }).toSeconds();
  return () => {
    state.servedEnds = state.fileEnds;
  };
}

export async function wikiHangs(month: Month, minutes: number): Promise<void> {
  const state = siteState(month.simulator.world, 'wiki.example.org');
  month.happens(minutes);
  state.hangs = true;
  await month.passes(minutes);
  state.hangs = false;
}
