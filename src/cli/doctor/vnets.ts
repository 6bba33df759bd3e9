import { grantLine } from '../../../adapters/proxmox/missing-privileges.ts';
import { attempt } from '../../../handlers/parts/attempt.ts';
import { byRightToUse } from '../../../handlers/parts/fit/network.ts';
import type { ClusterReader, NetworkCard } from '../../core/cluster.ts';
import type { Finding } from '../../core/finding.ts';
import { fewAtOnce } from '../../core/slices.ts';
import { count } from '../../core/text/format.ts';

/** The roles of the bot cover the bridges of the nodes. Each vnet of SDN takes a right of its own, or that of its zone. */
export async function vnetFindings(about: string, token: string, reader: ClusterReader): Promise<Finding[]> {
  const [rights, vnets] = await Promise.all([reader.permissions(), attempt(() => reader.vnetZones())]);
  if ('failed' in vnets) return [{ about, state: 'unknown', says: `the vnets of SDN cannot be read: ${vnets.failed}` }];
  const zones = vnets.value;
  const lacksRight = (card: NetworkCard) =>
    zones.has(card.bridge ?? '') && byRightToUse([card], { rights, zones, listed: [] }).length > 0;
  if (![...zones.keys()].some((bridge) => lacksRight({ name: 'net0', bridge }))) return [];
  const barredVnetsByGuest = await fewAtOnce(await reader.guests(), async (guest) => {
    const read = await attempt(() => reader.guestConfigured(guest));
    const barred = 'value' in read ? read.value.networks.filter(lacksRight) : [];
    return [...new Set(barred.flatMap(({ bridge }) => bridge ?? []))];
  });
  return [...Map.groupBy(barredVnetsByGuest.flat(), (vnet) => vnet)].map(([vnet, { length }]) => {
    const path = `/sdn/zones/${zones.get(vnet) ?? 'ZONE'}/${vnet}`;
    return {
      about,
      state: 'warning',
      says: `no SDN.Use on ${path}: ${count(length, 'guest')} on the vnet ${vnet} cannot be restored or tested`,
      remedy: grantLine(path, ['SDN.Use'], token),
    };
  });
}
