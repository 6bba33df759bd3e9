import { vlansOfTrunks } from '../../../src/core/network/network-cards.ts';
import { hasNewestRules } from '../cluster/versions.ts';
import {
  type ApiRoute,
  type ApiRow,
  hasPrivilege,
  type RouteCall,
  requireAnyPrivilege,
  requirePrivileges,
  serverError,
} from './call.ts';
import { propertyValue } from './formats.ts';
import { flagParam, formatParam, textParam } from './param-rules.ts';

/** Bridges and the vnets of SDN, and who may see and use them (pve-manager and pve-guest-common 9, source). */

const aclPathOf = ({ state }: RouteCall, bridge: string): string =>
  `/sdn/zones/${state.vnets.get(bridge)?.zone ?? 'localnetwork'}/${bridge}`;

export const maySeeBridge = (call: RouteCall, bridge: string): boolean =>
  ['SDN.Audit', 'SDN.Use'].some((privilege) => hasPrivilege(call, aclPathOf(call, bridge), privilege));

/** Checks the right to use the bridge, or its VLANs, that the line of a network card names. */
export function requireBridgeUse(call: RouteCall, card: string): void {
  const bridge = propertyValue(card, 'bridge');
  if (bridge === undefined) return;
  const trunks = vlansOfTrunks(propertyValue(card, 'trunks'));
  // Untagged frames of a trunk go to VLAN 1.
  const untagged = trunks.length > 0 && hasNewestRules(call.world, call.node) ? '1' : [];
  const vlans = [trunks, propertyValue(card, 'tag') ?? untagged].flat();
  const path = aclPathOf(call, bridge);
  if (vlans.length === 0) requirePrivileges(call, path, 'SDN.Use');
  for (const vlan of vlans) requirePrivileges(call, `${path}/${vlan}`, 'SDN.Use');
}

/** The vnets as the list of a node's interfaces shows them, which is without their zone. */
export const vnetRows = (call: RouteCall) =>
  [...call.state.vnets.values()]
    .filter(({ id, nodes }) => (nodes?.includes(call.node.name) ?? true) && maySeeBridge(call, id))
    .map(({ id, vlanAware }) => ({ iface: id, type: 'vnet', active: '1', ipam: 1, vlanaware: vlanAware ? 1 : 0 }));

function listSubnets(call: RouteCall): ApiRow[] {
  const vnet = call.state.vnets.get(call.params.vnet ?? '');
  if (!vnet) throw serverError(`sdn vnet '${call.params.vnet ?? ''}' does not exist`);
  requireAnyPrivilege(call, aclPathOf(call, vnet.id), 'SDN.Audit', 'SDN.Allocate');
  return (vnet.subnets ?? []).map(({ cidr, gateway }) => {
    const [network, mask] = cidr.split('/');
    const id = `${vnet.zone}-${cidr.replace('/', '-')}`;
    return {
      id,
      subnet: id,
      type: 'subnet',
      vnet: vnet.id,
      zone: vnet.zone,
      cidr,
      network,
      mask,
      gateway,
      'dhcp-range': [],
    };
  });
}

export const sdnRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/cluster/sdn/vnets',
    rules: { pending: flagParam, running: flagParam },
    run: (call) =>
      [...call.state.vnets.values()]
        .filter(({ id }) => hasPrivilege(call, aclPathOf(call, id), 'SDN.Audit'))
        .map(({ id, zone, tag, vlanAware }) => ({
          vnet: id,
          zone,
          type: 'vnet',
          tag,
          vlanaware: vlanAware ? 1 : undefined,
        })),
  },
  {
    method: 'GET',
    path: '/cluster/sdn/vnets/{vnet}/subnets',
    only: '8.4',
    rules: { vnet: formatParam('pve-sdn-vnet-id'), pending: flagParam, running: flagParam },
    run: listSubnets,
  },
  {
    method: 'GET',
    path: '/cluster/sdn/vnets/{vnet}/subnets',
    only: '9.2',
    rules: {
      vnet: textParam({ pattern: /^[a-z][a-z0-9]*[a-z0-9]$/i, minLength: 2, maxLength: 8 }),
      pending: flagParam,
      running: flagParam,
    },
    run: listSubnets,
  },
];
