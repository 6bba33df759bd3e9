import { processors } from '../api/guest-rows.ts';
import type { Guest } from './state.ts';
import { checkLayout } from './vm-memory.ts';
import type { World } from './world.ts';

/** What a guest needs of the node on which it starts (pve-container 6.1 and qemu-server 9.2, source). */

const linesOf = ({ config }: Guest, keys: RegExp): [string, string][] =>
  Object.entries(config).flatMap(([key, value]) => (keys.test(key) ? [[key, String(value)]] : []));

/** Devices and folders of its node that a VM has. `mapping` is the name under which other nodes may have them too. */
export function devicesOf(guest: Guest): { key: string; mapping?: string }[] {
  return linesOf(guest, /^(hostpci|usb|serial|parallel|virtiofs)\d+$/)
    .filter(([, value]) => !/^(socket|(host=)?spice)\b/.test(value))
    .map(([key, value]) => {
      const name = key.startsWith('virtiofs') ? /^(?:dirid=)?([^,]+)/ : /(?:^|,)mapping=([^,]+)/;
      return { key, mapping: name.exec(value)?.[1] };
    });
}

/** Keys of its mapped devices that the node does not have. */
export const unmappedOn = ({ state }: World, guest: Guest, node: string): string[] =>
  devicesOf(guest)
    .filter(({ mapping }) => mapping !== undefined && !state.mappings.get(mapping)?.nodes.includes(node))
    .map(({ key }) => key);

/** Throws what ends a start there. A VM that arrives while it runs reads no file of cloud-init. */
export function checkNeeds(world: World, guest: Guest, node: string, arrives = false): void {
  const { bridges, cores } = world.node(node);
  for (const [, line] of linesOf(guest, arrives ? /^hookscript$/ : /^(hookscript|cicustom)$/)) {
    const isThere = (volid: string) =>
      world.volumes.some((each) => each.volid === volid && (each.node ?? node) === node);
    const missing = line.match(/[\w.-]+:snippets\/[^,]+/g)?.find((volid) => !isThere(volid));
    if (missing) throw new Error(`script '${missing}' does not exist`);
  }
  if (guest.kind === 'qemu' && processors(guest) > cores)
    throw new Error(`MAX ${cores} vcpus allowed per VM on this node`);
  if (guest.kind === 'qemu' && !arrives) checkLayout(guest);
  const [unmapped] = unmappedOn(world, guest, node);
  if (unmapped) throw new Error(`device mapping not found for '${unmapped}'`);
  for (const [, card] of linesOf(guest, /^net\d+$/)) {
    const bridge = /(?:^|,)bridge=([^,]+)/.exec(card)?.[1];
    const vnet = world.state.vnets.get(bridge ?? '');
    const isThere = vnet ? (vnet.nodes?.includes(node) ?? true) : bridges.some(({ iface }) => iface === bridge);
    if (bridge !== undefined && !isThere) throw new Error(`bridge '${bridge}' does not exist`);
  }
}
