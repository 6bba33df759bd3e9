import { z } from 'zod';
import type { ContainerInterface, NodeInterface, Subnet, VmInterface } from '../../src/core/cluster/networks.ts';
import { maybe, name, num, text } from '../../src/core/pve/answers/fields.ts';
import type { NetworkInterfaceRow } from '../../src/core/pve/answers/node.ts';

/** What Proxmox says of the networks of nodes, of SDN, and inside containers. */

type InterfaceRow = z.output<typeof NetworkInterfaceRow>;

export function nodeInterfaceFrom(row: InterfaceRow): NodeInterface {
  const subnets: Subnet[] = [];
  if (row.cidr) subnets.push({ cidr: row.cidr, gateway: row.gateway });
  if (row.cidr6) subnets.push({ cidr: row.cidr6, gateway: row.gateway6 });
  return {
    name: row.iface,
    type: row.type,
    active: row.active,
    subnets,
    // A Linux bridge has the key only when it is on.
    vlanAware: row.type === 'bridge' ? (row.bridge_vlan_aware ?? false) : row.vlanaware,
    vlans: row.bridge_vids,
    ports: row.bridge_ports?.split(/\s+/).filter((port) => port !== '' && port !== 'none'),
    vlanOf: vlanFrom(row),
  };
}

/** A VLAN is named `vmbr0.20`, or `vlan20` with its parent beside it, or is a tagged port of Open vSwitch. */
function vlanFrom(row: InterfaceRow): NodeInterface['vlanOf'] {
  if (row.type === 'OVSIntPort' && row.ovs_bridge) return { parent: row.ovs_bridge, tag: row.ovs_tag ?? 1 };
  const [, namedParent, namedTag] = /^(?:(.+)\.|vlan)(\d+)$/.exec(row.iface) ?? [];
  const parent = row['vlan-raw-device'] ?? namedParent;
  const tag = row['vlan-id'] ?? Number(namedTag);
  return parent !== undefined && tag > 0 ? { parent, tag } : undefined;
}

export const SubnetsAnswer = z.array(z.object({ cidr: name, gateway: maybe(text) }));

const AddressRow = z.object({ 'ip-address': name, prefix: num });

/** The answer is null for a container that does not run. `inet` and `inet6` hold only the last address of each family. */
export const ContainerInterfacesAnswer = z
  .array(z.object({ name, inet: maybe(text), inet6: maybe(text), 'ip-addresses': maybe(z.array(AddressRow)) }))
  .nullish()
  .transform((rows): readonly ContainerInterface[] =>
    (rows ?? []).map((row) => {
      const all = row['ip-addresses']?.map((address) => `${address['ip-address']}/${address.prefix}`);
      return { name: row.name, addresses: all ?? [row.inet, row.inet6].filter((cidr) => cidr !== undefined) };
    }),
  );

/** An agent that is set to refuse the question gives an error in place of the list. */
const VmInterfacesAnswer = z
  .object({
    result: z.array(
      z.object({ name: text, 'hardware-address': maybe(text), 'ip-addresses': maybe(z.array(AddressRow)) }),
    ),
  })
  .transform(({ result }): readonly VmInterface[] =>
    result.map((row) => ({
      name: row.name,
      mac: row['hardware-address'],
      addresses: (row['ip-addresses'] ?? []).map((address) => `${address['ip-address']}/${address.prefix}`),
    })),
  );

/** Proxmox passes on the errors of a guest agent with status 200. */
const AgentRefusal = z
  .object({ result: z.object({ error: z.object({}) }), freeze: z.unknown().optional() })
  .transform(({ freeze }) => (freeze === 'frozen' ? 'frozen' : 'forbidden'));

export const VmInterfacesOrRefusal = z.union([VmInterfacesAnswer, AgentRefusal]);
