import type { Fact } from '../../../src/core/chat/card.ts';
import type { Guest, GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { GRANT_RECORDS, type Grant, grantSchema, readRecords } from '../../../src/core/store/kept-records.ts';
import { readAddressesWithAgent } from '../../guest/current-address.ts';
import { isGrantActive } from '../github/key-changes.ts';

/** A line on the jump host opens an address, and not a guest. This file says where the two may part. */

export function leasedJumpAddressDanger(address: string, { type }: Guest): PlanDanger {
  const origin = type === 'qemu' ? 'is only what the VM itself reports' : 'is not a fixed address';
  const says = `${address} ${origin}. Reserve it on the DHCP server: otherwise the jump host lets them reach the SSH port of the next machine that gets it.`;
  return { code: 'leased-address', says };
}

/** Returns the grants whose lines on the jump host lead to an address that the guest is known not to have. */
export async function findMisledGrants(
  grants: readonly Grant[],
  guest: GuestDetail,
  context: Pick<PlanContext, 'reader' | 'nodes'>,
): Promise<readonly { readonly grant: Grant; readonly address: string }[]> {
  const routed = grants.flatMap((grant) => (grant.jump ? { grant, address: grant.jump.address } : []));
  if (routed.length === 0) return [];
  const { ips, isWhole } = await readAddressesWithAgent(guest, context);
  return isWhole ? routed.filter(({ address }) => !ips.includes(address)) : [];
}

/** Names the access via the jump host that outlasts a guest that is to be destroyed. */
export async function leftJumpAccessFacts(
  { vmid }: Guest,
  { clock, kept, reader }: PlanContext,
): Promise<readonly Fact[]> {
  const grants = (await readRecords(kept, GRANT_RECORDS, grantSchema)).filter(
    (grant) => grant.cluster === reader.name && grant.vmid === vmid && grant.jump && isGrantActive(grant, clock.now()),
  );
  const [first] = grants;
  if (!first) return [];
  const people = [...new Set(grants.map(({ person }) => person))].join(', ');
  const value = `${people}: the jump host still leads to its address after that. To remove it: {root}ssh revoke person:${first.person} vmid:${vmid}`;
  return [{ label: 'SSH access', value, stands: 'among-dangers' }];
}
