import { refuse } from './answer.ts';
import type { ProgramConfig } from './call.ts';

/** Returns the first and the last guest of an entry in /etc/bascule-node.json, such as `"100-199"` or `205`. */
export function parseVmidRange(range: string | number): readonly [number, number] {
  const [first, last = first] = String(range).split('-');
  return [Number(first), Number(last)];
}

export const mayTouch = (config: ProgramConfig, vmid: number): boolean =>
  config.vmids.map(parseVmidRange).some(([from, to]) => vmid >= from && vmid <= to);

export function mustAllowGuests(config: ProgramConfig, vmids: readonly number[]): void {
  for (const vmid of vmids) if (!mayTouch(config, vmid)) refuse('forbidden', `this node does not allow guest ${vmid}`);
}
