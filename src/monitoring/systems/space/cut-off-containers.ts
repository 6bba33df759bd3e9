import type { DetectorWorld } from '../../../core/alerts/news.ts';
import { MINUTE } from '../../../core/basics/time-units.ts';
import type { SystemContext } from '../../detection/system.ts';
import type { SpaceMemory } from './memory.ts';

/**
 * A SAN or share that fails writes for a minute leaves its containers read-only. Proxmox's list hides so short an
 * outage, so their mounts are read often while it pages, and a little longer.
 */

/** ext4 gives up only at its next write, which may come after the storage is back. */
const READ_OFTEN_FOR = 3 * MINUTE;

/** The nodes whose containers may be cut off from a SAN or share right now. */
export function nodesCutOff({ systems, guests }: DetectorWorld): Set<string> {
  const nodes = new Set<string>();
  for (const { system, part, troubles } of systems) {
    for (const trouble of troubles.filter(({ severity }) => severity === 'critical')) {
      // A share knows its guests. Which guests lie on a SAN's volume is not known.
      const hasContainers = trouble.guests?.all.some(({ vmid }) => guests[vmid]?.type === 'lxc');
      if (system === 'san' || (part === 'shares' && hasContainers))
        for (const node of trouble.nodes ?? []) nodes.add(node);
    }
  }
  return nodes;
}

export function recordCutOffNodes(memory: SpaceMemory, { at, world }: SystemContext): void {
  const recent = Object.entries(memory.cutOffAt ?? {}).filter(
    ([, cutOffAt]) => Math.abs(at - cutOffAt) <= READ_OFTEN_FOR,
  );
  const current = [...nodesCutOff(world)].map((node) => [node, at] as const);
  if (recent.length + current.length === 0) delete memory.cutOffAt;
  else memory.cutOffAt = Object.fromEntries([...recent, ...current]);
}

export const wasCutOffLately = ({ cutOffAt = {} }: SpaceMemory, node: string): boolean => node in cutOffAt;
