import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Guest, GuestDetail } from '../../../src/core/cluster.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { attempt } from '../../parts/guests.ts';
import { plainAddresses } from './cards.ts';

export interface Neighbours {
  readonly read: readonly GuestDetail[];
  /** Their node is off, or did not answer. */
  readonly unreadable: readonly Guest[];
  /** How many were left out, since the cluster has too many. */
  readonly skipped: number;
}

/** Proxmox tells addresses only guest by guest. So of a long list only the first `most` are read: put the likeliest first. */
export async function readNeighbours(
  guests: readonly Guest[],
  most: number,
  { everything }: CheckContext,
): Promise<Neighbours> {
  const online = new Set((await everything.nodes()).filter((node) => node.online).map(({ name }) => name));
  const asked = guests.filter(({ node }) => online.has(node));
  const answers = await fewAtOnce(asked.slice(0, most), (guest) => attempt(() => everything.guestConfigured(guest)));
  return {
    read: answers.flatMap((answer) => ('value' in answer ? [answer.value] : [])),
    unreadable: [
      ...guests.filter(({ node }) => !online.has(node)),
      ...asked.slice(0, most).filter((_, at) => 'failed' in answers[at]!),
    ],
    skipped: Math.max(0, asked.length - most),
  };
}

/** Every address of a node. Where its interfaces cannot be read, only the one by which the cluster knows it. */
export async function addressesOfNode(
  node: string,
  { everything }: CheckContext,
): Promise<{ readonly addresses: readonly string[]; readonly whole: boolean }> {
  const [own, { members }] = await Promise.all([
    attempt(() => everything.nodeAddresses(node)),
    everything.membership(),
  ]);
  const inCluster = members.find(({ name }) => name === node)?.address;
  return { addresses: plainAddresses([...('value' in own ? own.value : []), inCluster]), whole: 'value' in own };
}

/** Without a node, HA chooses one, and every node must have it. */
export async function hasAddress(node: string | undefined, address: string, context: CheckContext): Promise<boolean> {
  const nodes = node === undefined ? (await context.everything.nodes()).map(({ name }) => name) : [node];
  const all = await fewAtOnce(nodes, (one) => addressesOfNode(one, context));
  return all.every(({ addresses }) => addresses.includes(address));
}
