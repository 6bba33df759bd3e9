import { vmCpuCount } from '../api/guest-rows.ts';
import type { SimulatedGuest } from './state.ts';
import { assertVmLayoutValid } from './vm-memory.ts';
import type { World } from './world.ts';

/** What a guest needs of the node on which it starts (pve-container 6.1 and qemu-server 9.2, source). */

const settingsMatching = ({ config }: SimulatedGuest, keys: RegExp): [string, string][] =>
  Object.entries(config)
    .filter(([key]) => keys.test(key))
    .map(([key, value]) => [key, String(value)]);

/** Devices and folders of its node that a VM has. `mapping` is the name under which other nodes may have them too. */
export function hostDevicesOf(guest: SimulatedGuest): { key: string; mapping?: string }[] {
  return settingsMatching(guest, /^(hostpci|usb|serial|parallel|virtiofs)\d+$/)
    .filter(([, value]) => !/^(socket|(host=)?spice)\b/.test(value))
    .map(([key, value]) => {
      const name = key.startsWith('virtiofs') ? /^(?:dirid=)?([^,]+)/ : /(?:^|,)mapping=([^,]+)/;
      return { key, mapping: name.exec(value)?.[1] };
    });
}

/** Lists the config keys of the guest's mapped devices that the node lacks. */
export const unmappedDevicesOn = ({ state }: World, guest: SimulatedGuest, node: string): string[] =>
  hostDevicesOf(guest)
    .filter(({ mapping }) => mapping !== undefined && !state.mappings.get(mapping)?.nodes.includes(node))
    .map(({ key }) => key);

/** Throws the error that would end the guest's start on that node. A live migration reads no cloud-init file. */
export function assertGuestCanStart(world: World, guest: SimulatedGuest, node: string, isLiveMigration = false): void {
  const { architecture, bridges, cores } = world.node(node);
  // A node cannot execute the init of a container that is made for another processor.
  if (guest.kind === 'lxc' && (guest.config.arch === 'arm64') !== (architecture === 'aarch64'))
    throw new Error(`startup for container '${guest.vmid}' failed`);
  // ext4 cannot replay its journal on a share that is exported read-only.
  const rootStorage = world.state.storages.get(String(guest.config.rootfs).replace(/:.*/s, ''));
  if (rootStorage?.takesNoWrites) throw new Error(`startup for container '${guest.vmid}' failed`);
  const scriptKeys = isLiveMigration ? /^hookscript$/ : /^(hookscript|cicustom)$/;
  const exists = (volid: string) =>
    world.volumes.some((volume) => volume.volid === volid && (volume.node ?? node) === node);
  for (const [, line] of settingsMatching(guest, /^(ide|sata|scsi)\d+$/)) {
    const [image] = /[\w.-]+:iso\/[^,]+/.exec(line) ?? [];
    if (image && !exists(image)) throw new Error(`volume '${image}' does not exist`);
  }
  for (const [, line] of settingsMatching(guest, scriptKeys)) {
    const missing = line.match(/[\w.-]+:snippets\/[^,]+/g)?.find((volid) => !exists(volid));
    if (missing) throw new Error(`script '${missing}' does not exist`);
  }
  if (guest.kind === 'qemu' && vmCpuCount(guest) > cores)
    throw new Error(`MAX ${cores} vcpus allowed per VM on this node`);
  if (guest.kind === 'qemu' && !isLiveMigration) assertVmLayoutValid(guest);
  const [unmapped] = unmappedDevicesOn(world, guest, node);
  if (unmapped) throw new Error(`device mapping not found for '${unmapped}'`);
  for (const [, card] of settingsMatching(guest, /^net\d+$/)) {
    const bridge = /(?:^|,)bridge=([^,]+)/.exec(card)?.[1];
    const vnet = world.state.vnets.get(bridge ?? '');
    const isThere = vnet ? (vnet.nodes?.includes(node) ?? true) : bridges.some(({ iface }) => iface === bridge);
    if (bridge !== undefined && !isThere) throw new Error(`bridge '${bridge}' does not exist`);
    if (!/(?:^|,)tag=/.test(card) || /(?:^|,)link_down=1/.test(card)) continue;
    if (vnet && !vnet.vlanAware) throw new Error(`vm vlans are not allowed on vnet ${vnet.id}`);
    // For a tag on a bridge that is not VLAN aware, Proxmox makes a second bridge on the same ports.
    const own = bridges.find(({ iface }) => iface === bridge);
    if (own?.ports === '' && !own.vlanAware) throw new Error(`no physical interface on bridge '${own.iface}'`);
  }
}
