import { rankedNodes } from '../ha.ts';
import type { Change } from './change.ts';

/** `nodes` is written as Proxmox writes it, and is undefined if the rule is removed. `sids` look like `ct:103`. */
export function ofHaRule(name: string, nodes: string | undefined, strict: boolean, sids?: readonly string[]): Change {
  const home = nodes === undefined ? undefined : { nodes: rankedNodes(nodes), strict };
  return { kind: 'ha-rule', name, home, vmids: sids?.map((sid) => Number(sid.split(':')[1])) };
}
