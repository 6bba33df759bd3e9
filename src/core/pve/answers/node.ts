import { z } from 'zod';
import { flag, maybe, name, num, text, validVmid } from './fields.ts';

/** `/nodes/N/netstat` has one row for each network card of a guest. */
export const GuestCardRow = z.object({ vmid: validVmid });

const strings = maybe(z.array(z.string()));

/** `/nodes/N/network` lists the interfaces. `options` and `options6` hold the lines that Proxmox does not understand. */
export const NetworkInterfaceRow = z.object({
  iface: name,
  type: maybe(text),
  altnames: maybe(z.array(name)),
  active: maybe(flag),
  address: maybe(text),
  address6: maybe(text),
  options: strings,
  options6: strings,
  cidr: maybe(text),
  cidr6: maybe(text),
  gateway: maybe(text),
  gateway6: maybe(text),
  bridge_ports: maybe(text),
  bridge_vids: maybe(text),
  bridge_vlan_aware: maybe(flag),
  vlanaware: maybe(flag),
  'vlan-id': maybe(num),
  'vlan-raw-device': maybe(text),
  ovs_bridge: maybe(text),
  ovs_tag: maybe(num),
});
