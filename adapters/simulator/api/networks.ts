import { type Call, may, need, type Route } from './call.ts';
import { propertyValue } from './formats.ts';
import { flag } from './verify.ts';

/** Bridges and the vnets of SDN, and who may see and use them (pve-manager and pve-guest-common 9, source). */

const aclPathOf = ({ state }: Call, bridge: string): string =>
  `/sdn/zones/${state.vnets.get(bridge)?.zone ?? 'localnetwork'}/${bridge}`;

export const seesBridge = (call: Call, bridge: string): boolean =>
  ['SDN.Audit', 'SDN.Use'].some((privilege) => may(call, aclPathOf(call, bridge), privilege));

/** Checks the right to use the bridge, and the VLAN if there is one, that the line of a network card names. */
export function needBridge(call: Call, card: string): void {
  const bridge = propertyValue(card, 'bridge');
  if (bridge === undefined) return;
  const tag = propertyValue(card, 'tag');
  let path = aclPathOf(call, bridge);
  if (tag !== undefined) path += `/${tag}`;
  need(call, path, 'SDN.Use');
}

/** The vnets as the list of a node's interfaces shows them, which is without their zone. */
export const vnetRows = (call: Call) =>
  [...call.state.vnets.values()]
    .filter(({ id, nodes }) => (nodes?.includes(call.node.name) ?? true) && seesBridge(call, id))
    .map(({ id }) => ({ iface: id, type: 'vnet', active: '1', ipam: 1, vlanaware: 0 }));

export const sdnRoutes: Route[] = [
  {
    method: 'GET',
    path: '/cluster/sdn/vnets',
    rules: { pending: flag, running: flag },
    run: (call) =>
      [...call.state.vnets.values()]
        .filter(({ id }) => may(call, aclPathOf(call, id), 'SDN.Audit'))
        .map(({ id, zone }) => ({ vnet: id, zone, type: 'vnet' })),
  },
];
