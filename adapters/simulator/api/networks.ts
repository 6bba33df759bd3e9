import { type Call, may, need, type Route } from './call.ts';
import { flag } from './verify.ts';

/** Bridges and the vnets of SDN, and who may see and use them (pve-manager and pve-guest-common 9, source). */

const pathOf = ({ state }: Call, bridge: string): string =>
  `/sdn/zones/${state.vnets.get(bridge)?.zone ?? 'localnetwork'}/${bridge}`;

export const seesBridge = (call: Call, bridge: string): boolean =>
  ['SDN.Audit', 'SDN.Use'].some((privilege) => may(call, pathOf(call, bridge), privilege));

/** `card`: the line of a network card, of a container or a VM. */
export function needBridge(call: Call, card: string): void {
  const part = (name: string) => new RegExp(`(?:^|,)${name}=([^,]+)`).exec(card)?.[1];
  const [bridge, tag] = [part('bridge'), part('tag')];
  if (bridge !== undefined) need(call, `${pathOf(call, bridge)}${tag === undefined ? '' : `/${tag}`}`, 'SDN.Use');
}

/** As the list of a node's interfaces has them. It does not say their zone. */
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
        .filter(({ id }) => may(call, pathOf(call, id), 'SDN.Audit'))
        .map(({ id, zone }) => ({ vnet: id, zone, type: 'vnet' })),
  },
];
