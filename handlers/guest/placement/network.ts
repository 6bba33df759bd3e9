import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { NetworkCard } from '../../../src/core/cluster/cluster.ts';
import { vlansOfTrunks } from '../../../src/core/network/network-cards.ts';
import { aclGranteeOptions, hasPrivilegeOnPath, type TokenPrivileges } from '../../../src/core/pve/token-privileges.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import type { ArrivingGuest } from './arrival.ts';
import type { NodeEquipment } from './equipment.ts';
import { dangerVerdict, NO_OBJECTION, obstacleVerdict, type PlacementVerdict } from './verdict.ts';

/**
 * These checks cover bridges and the vnets of SDN. A guest does not start without its own, even if the link is down.
 */

const LOCAL_ZONE = 'localnetwork';

export function checkBridges(
  { setup, from }: ArrivingGuest,
  node: string,
  equipment: NodeEquipment,
): readonly PlacementVerdict[] {
  const nodeBridges = equipment.bridges.get(node);
  return setup.networks.map(({ name, bridge }) => {
    if (bridge === undefined || nodeBridges?.includes(bridge)) return NO_OBJECTION;
    if (nodeBridges && wouldBeListed(bridge, from, equipment)) {
      const next = `add ${bridge} on ${node} in Proxmox, under Network or SDN, and apply the configuration`;
      return obstacleVerdict(
        `bridge:${bridge}`,
        `${node} has no bridge ${bridge}, which the guest's ${name} needs`,
        next,
      );
    }
    const reason = nodeBridges ? 'the bot cannot see it on any node' : `${node} does not tell`;
    return dangerVerdict('bridge-unknown', `Without the bridge ${bridge} on ${node} it does not start, and ${reason}.`);
  });
}

const listedAnywhere = cachePerObject((bridges: NodeEquipment['bridges']) => new Set([...bridges.values()].flat()));

/**
 * Proxmox leaves out of its list what our token may not see, by name and on all nodes alike. It does not list a bridge
 * that was made by hand either: then the node that the guest leaves lacks it too.
 */
function wouldBeListed(bridge: string, from: string | undefined, { bridges, rights }: NodeEquipment): boolean {
  if (listedAnywhere(bridges).has(bridge)) return true;
  if (from !== undefined && bridges.has(from)) return false;
  const maySee = (path: string) =>
    hasPrivilegeOnPath(rights, path, 'SDN.Audit') || hasPrivilegeOnPath(rights, path, 'SDN.Use');
  return maySee('/sdn/zones') && maySee(`/sdn/zones/${LOCAL_ZONE}/${bridge}`);
}

/** What is known of our token's rights on networks. */
export interface NetworkRights {
  readonly rights: TokenPrivileges;
  readonly tokenId?: string | undefined;
  /** The zone of each vnet. */
  readonly zones: ReadonlyMap<string, string>;
  /** Bridges and vnets that Proxmox lists for our token. */
  readonly listed: readonly string[];
}

/** Making or restoring a guest takes SDN.Use on each bridge, or on each VLAN of it that a card names. A move does not. */
export function checkNetworkRights(
  cards: readonly NetworkCard[],
  networkRights: NetworkRights,
): readonly PlacementVerdict[] {
  const { rights, zones, listed } = networkRights;
  if (rights.size === 0) return [];
  return cards.flatMap(({ bridge, tag, trunks }) => {
    if (bridge === undefined) return [];
    const zone = `/sdn/zones/${zones.get(bridge) ?? LOCAL_ZONE}`;
    const bridgePath = `${zone}/${bridge}`;
    // What is listed without the right to audit it is listed for the right to use it, in a zone that we cannot see.
    if (listed.includes(bridge) && !hasPrivilegeOnPath(rights, bridgePath, 'SDN.Audit')) return [];
    const vlans = [...vlansOfTrunks(trunks)];
    if (tag !== undefined) vlans.unshift(tag);
    const paths = vlans.map((vlan) => `${bridgePath}/${vlan}`);
    if (paths.length === 0) paths.push(bridgePath);
    const lacking = paths.find((path) => !hasPrivilegeOnPath(rights, path, 'SDN.Use'));
    if (lacking === undefined) return [];
    return obstacleVerdict(
      `right:${bridge}`,
      `The bot's token may not connect guests to ${bridge}: it lacks SDN.Use on ${lacking}`,
      cardText`an admin runs on a node: ${asCode(`pveum acl modify ${bridgePath} --roles PVESDNUser ${aclGranteeOptions(networkRights.tokenId)}`)}`,
    );
  });
}
