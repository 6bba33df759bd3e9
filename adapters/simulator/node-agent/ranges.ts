import type { AgentConfig } from './call.ts';

/** `"100-199"` or `205`, as in /etc/bascule-node.json: the first and the last guest. */
export const rangeOf = (range: string | number): readonly [number, number] => {
  const [from, to = from] = String(range).split('-').map(Number);
  return [from!, to!];
};

export const allows = (config: AgentConfig, vmid: number): boolean =>
  config.vmids.map(rangeOf).some(([from, to]) => vmid >= from && vmid <= to);
