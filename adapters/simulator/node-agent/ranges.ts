import type { AgentConfig } from './call.ts';

/** Returns the first and the last guest of an entry in /etc/bascule-node.json, such as `"100-199"` or `205`. */
export function rangeOf(range: string | number): readonly [number, number] {
  const [first, last = first] = String(range).split('-');
  return [Number(first), Number(last)];
}

export const allows = (config: AgentConfig, vmid: number): boolean =>
  config.vmids.map(rangeOf).some(([from, to]) => vmid >= from && vmid <= to);
