import { onTestFinished } from 'vitest';
import { type Setting, setUp } from '../../support/fakes/proxmox-client.ts';

/** A simulated cluster that lasts until the end of the test. */
export async function openCluster(...how: Parameters<typeof setUp>): Promise<Setting> {
  const world = await setUp(...how);
  onTestFinished(() => world.close());
  return world;
}

export const asked = ({ sim }: Setting) => sim.requests.map((request) => `${request.method} ${request.path}`);
