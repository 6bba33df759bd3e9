import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { readKeptContents } from '../../../src/core/old-disks/contents.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { readSetAside, setAsideKey } from '../../../src/core/store/set-aside.ts';

/** No backup records the node or the pool of its guest. The request that has destroyed the guest does. */

const MOST_REQUESTS = 200;

/** Adds both to a destroyed guest, as far as they still exist. */
export async function withFormerPlace(guest: Guest, { kept, reader, records }: PlanContext): Promise<Guest> {
  const home = await findNodeWithItsData(guest, reader.name, kept);
  if (home !== undefined) return { ...guest, node: home };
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

/** A VM that has left a disk with `backup=0` behind gets it back only there. */
async function findNodeWithItsData({ type, vmid }: Guest, cluster: string, kept: PlanContext['kept']) {
  if (type !== 'qemu') return undefined;
  const away = (await readSetAside(kept, cluster)).find(
    (one) => one.vmid === vmid && one.isNumberHeld && !one.mayGoHome,
  );
  const contents = away && (await readKeptContents(kept)).get(setAsideKey(away));
  return contents?.unsaved.length ? away?.node : undefined;
}
