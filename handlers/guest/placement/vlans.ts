import type { ClusterReader, GuestSetup } from '../../../src/core/cluster/cluster.ts';
import type { NodeInterface } from '../../../src/core/cluster/networks.ts';
import { askEachNode } from '../../cluster/reading/per-node.ts';
import type { ArrivingGuest } from './arrival.ts';
import type { NodeEquipment } from './equipment.ts';
import { dangerVerdict, NO_OBJECTION, obstacleVerdict, type PlacementVerdict } from './verdict.ts';

/**
 * Proxmox accepts every VLAN tag when it creates or moves a guest, and fails at the start. A bridge that is not VLAN aware
 * takes tags too, as long as it has a port (pve-network and pve-common 9, source).
 */

/** Adds the interfaces of the nodes where one of these guests has a tag. Otherwise nothing is asked. */
export async function addNodeInterfaces<E extends NodeEquipment>(
  equipment: E,
  setups: readonly GuestSetup[],
  reader: ClusterReader,
): Promise<E> {
  if (!setups.some(({ networks }) => networks.some(({ tag }) => tag !== undefined))) return equipment;
  const interfaces = await askEachNode([...equipment.bridges.keys()], (node) => reader.nodeInterfaces(node));
  return { ...equipment, interfaces };
}

export function checkVlanTags(
  { setup, from }: ArrivingGuest,
  node: string,
  { bridges, interfaces }: NodeEquipment,
): readonly PlacementVerdict[] {
  if (!interfaces) return [];
  return setup.networks.map(({ bridge, tag, linkDown }) => {
    // A bridge that the node lacks has a verdict of its own.
    if (bridge === undefined || tag === undefined || !bridges.get(node)?.includes(bridge)) return NO_OBJECTION;
    const linkOn = (name: string) => interfaces.get(name)?.find((candidate) => candidate.name === bridge);
    const link = linkOn(node);
    if (!link) return dangerVerdict('vlan-unknown', `It is not known whether ${bridge} of ${node} takes VLAN tags.`);
    const cause = whyNoTags(link, node);
    if (cause === undefined) return linkDown ? NO_OBJECTION : checkVlanIsCarried(link, tag, node);
    const why = `${cause}, so no guest starts with the tag ${tag}`;
    // Where the node that it leaves looks the same, somebody may have set the bridge up by hand on both.
    const linkNow = from === undefined ? undefined : linkOn(from);
    if (linkNow && whyNoTags(linkNow, node) !== undefined)
      return dangerVerdict('vlan-unknown', `${why}, unless that was set up by hand.`);
    return obstacleVerdict(`vlan:${bridge}`, why, `make ${bridge} VLAN aware in Proxmox`);
  });
}

function whyNoTags({ name, type, vlanAware, ports }: NodeInterface, node: string): string | undefined {
  if (type === 'vnet' && vlanAware === false) return `The vnet ${name} is not VLAN aware`;
  if (type === 'bridge' && !vlanAware && ports?.length === 0)
    return `${name} of ${node} is not VLAN aware and has no port`;
  return undefined;
}

function checkVlanIsCarried(
  { name, vlanAware, vlans, ports }: NodeInterface,
  tag: number,
  node: string,
): PlacementVerdict {
  if (!vlanAware || !vlans || !ports?.length || tag === 1 || listsVlan(vlans, tag)) return NO_OBJECTION;
  const says = `The ports of ${name} carry only the VLANs ${vlans}: in VLAN ${tag} it reaches nothing outside ${node}.`;
  return dangerVerdict('vlan-not-carried', says);
}

const listsVlan = (vlans: string, tag: number): boolean =>
  vlans.split(/[\s,;]+/).some((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return tag >= first && tag <= last;
  });
