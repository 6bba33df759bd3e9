import type { Fact } from '../../../src/core/chat/card.ts';
import { keptOn } from '../../../src/core/chat/sole-copies.ts';
import type { Backup, Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { askOnce } from '../../../src/core/waiting/bystanders.ts';

/**
 * After a guest has gone back to its kept disks, its newest backup may be of the disks that it has left. The time of that
 * backup then says nothing about what the present disks hold. Proxmox does not record that, so the bot's runs decide.
 */

/** The next backup ends the doubt, so older recoveries do not matter. */
const RECOVERIES_READ = 200;

export async function isOfLeftDisks(
  { type, vmid }: Pick<Guest, 'type' | 'vmid'>,
  { at }: Pick<Backup, 'at'>,
  { reader, records }: PlanContext,
): Promise<boolean> {
  const command = `${GUEST_NOUN[type]} recover`;
  const done = await askOnce(`runs of ${command} in ${reader.name}`, () =>
    records.requests({ cluster: reader.name, commands: [command], states: ['done'], limit: RECOVERIES_READ }),
  );
  const [last] = done
    .filter(({ plan }) => (plan.members ?? [plan]).some(({ target }) => target.vmid === vmid))
    .toSorted((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0));
  const { keptUntil = Infinity, leftAt = 0 }: { keptUntil?: number; leftAt?: number } = last?.plan.intent ?? {};
  return keptUntil < at && at <= leftAt;
}

export const leftDisksFact = (vmid: number, node: string): Fact => ({
  label: 'This backup is of disks that the guest has left',
  value: `it also lacks older work, which its disks on ${node} have`,
  stands: 'among-dangers',
  claims: [keptOn(node, { vmid })],
});
