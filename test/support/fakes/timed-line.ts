/** A node's workers in a time of their own, so that measuring them is instant and the same on any machine. */

import type { TimedLine } from '../../../adapters/proxmox/worker-count.ts';
import type { LineTimer } from '../../../adapters/proxmox/worker-meter.ts';
import { SERVICES_MS } from '../../../adapters/simulator/cluster/workers.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';

/** `wayMs` is asked for the way there and the way back of each read. */
export function virtualLine(held: number, wayMs: (read: string) => number = () => 1): TimedLine {
  let now = 0;
  const freeAt = Array.from({ length: 3 - held }, () => 0);
  const timers: { at: number; wake: () => void }[] = [];
  const sleep = (ms: number) =>
    new Promise<void>((wake) => {
      timers.push({ at: now + ms, wake });
      setImmediate(() => {
        const first = timers.sort((a, b) => a.at - b.at).shift()!;
        now = first.at;
        first.wake();
      });
    });
  async function read(name: string) {
    await sleep(wayMs(name));
    freeAt.sort((a, b) => a - b);
    freeAt[0] = Math.max(now, freeAt[0]!) + (name === 'services' ? SERVICES_MS : 2);
    await sleep(freeAt[0] - now + wayMs(name));
  }
  return { now: () => now, sleep, read };
}

/** A read that meets an armed fault, or no worker at all, is also sent to the simulator, so that it fails as there. */
export const lineTimerFor =
  (simulator: Simulator, watch?: (work: Promise<void>) => unknown): LineTimer =>
  (node, real) => {
    const { world, faults } = simulator;
    const line = virtualLine(world.workers.heldOn(node).length);
    const watched = (work: Promise<void>) => {
      watch?.(work);
      return work;
    };
    return {
      now: line.now,
      sleep: (ms) => watched(line.sleep(ms)),
      async read(name) {
        if (world.workers.areAllHeld(node) || faults.awaitsRequest('GET', `/nodes/${node}/${name}`, node))
          await real.read(name);
        await watched(line.read(name));
      },
    };
  };
