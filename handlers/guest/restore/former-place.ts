import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';

/** No backup records the node or the pool of its guest. The request that has destroyed the guest does. */

const MOST_REQUESTS = 200;

/** Adds both to a destroyed guest, as far as they still exist. */
export async function withFormerPlace(guest: Guest, { reader, records }: PlanContext): Promise<Guest> {
  const filter = { cluster: reader.name, commands: [`${GUEST_NOUN[guest.type]} destroy`], limit: MOST_REQUESTS };
  const destroys = await records.requests({ ...filter, states: ['done'] });
  const [last] = destroys
    .filter(({ plan }) => plan.target.vmid === guest.vmid)
    .toSorted((a, b) => b.createdAt - a.createdAt);
  if (last?.plan.target.name !== guest.name) return guest;
  const { node, pool } = last.plan.target;
  const [nodes, pools] = await Promise.all([reader.nodes(), unlessFailed(() => reader.pools())]);
  return {
    ...guest,
    node: nodes.find(({ name }) => name === node)?.name ?? guest.node,
    ...(pool !== undefined && pools?.includes(pool) && { pool }),
  };
}
