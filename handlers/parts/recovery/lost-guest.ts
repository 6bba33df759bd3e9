import type { ClusterReader, Guest, GuestSetup } from '../../../src/core/cluster.ts';
import type { LostGuest } from '../../../src/core/nodes.ts';
import { fromConfig } from '../../../src/core/pve/guest-config.ts';
import { arrival } from '../fit/arrival.ts';
import { canRunOn } from '../fit/can-run.ts';
import { readEquipment } from '../fit/equipment.ts';
import { withFiles } from '../fit/files.ts';
import type { Verdict } from '../fit/verdict.ts';

/** The node program on another node reads the configuration of a guest whose own node is off. */

/** Raw lines come one by one, as `lxc0`, `lxc1` … */
export function setupOf({ config }: LostGuest): GuestSetup {
  const raw = Object.entries(config).filter(([key]) => /^lxc\d+$/.test(key));
  return fromConfig({ ...config, lxc: raw.map(([, line]) => line).join('\n') });
}

/**
 * Returns a verdict by node. A node program of an earlier release does not report cores and memory; then the last that
 * the cluster listed counts.
 */
export async function canBeRecoveredOn(
  nodes: readonly string[],
  guest: Guest,
  lost: LostGuest,
  reader: ClusterReader,
): Promise<ReadonlyMap<string, Verdict>> {
  const starting = arrival(guest, setupOf(lost), true);
  const equipment = await withFiles(await readEquipment(reader, nodes), [starting.setup], reader);
  const candidates = equipment.nodes.filter(({ name }) => nodes.includes(name));
  return new Map(candidates.map((node) => [node.name, canRunOn(starting, node, equipment)]));
}
