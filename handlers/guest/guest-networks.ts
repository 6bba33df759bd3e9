import { z } from 'zod';
import { cachePerObject } from '../../src/core/basics/cache-per-object.ts';
import type { ClusterReader, Guest, GuestDetail, NetworkCard } from '../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import type { NodeReader } from '../../src/core/node-program/nodes.ts';
import { MADE_LINE, originalOfRestoredCopy } from '../../src/core/pve/copy-notes.ts';
import { parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import { outsideDeadline } from '../../src/core/waiting/bystanders.ts';
import { within } from '../../src/core/waiting/within.ts';

/**
 * The API tells the networks of guests one by one, and the node program tells all of them in one call. What it does not
 * tell is left to the API. This file sees hidden guests too, so its answers are not for cards.
 */

export interface NetworkedGuest extends Guest {
  readonly networks: readonly NetworkCard[];
  /** Its cards at the next start, if changes are pending and were read. */
  readonly nextNetworks?: readonly NetworkCard[] | undefined;
  readonly onboot: boolean;
  readonly isMadeByBascule: boolean;
  /** The vmid of its original, if it is a restored copy. */
  readonly copyOf: number | undefined;
}

export interface NetworkSources {
  readonly everything: ClusterReader;
  /** Without it, only the API is asked. */
  readonly nodes?: Pick<NodeReader, 'has' | 'systemFacts'>;
}

/** For up to this many guests the API is no more work than starting the node program. */
const FEW_GUESTS = 10;
/** The second node answers in place of one that hangs. */
const NODES_ASKED = 2;
/** After this much real time the API is asked instead. The node program needs half a second just to start. */
const PATIENCE_MS = 1_500;
const PATIENCE_PER_GUEST_MS = 1;

const settings = z.record(z.string(), z.string());
const configsAnswer = z.object({
  guests: z.array(
    z.object({
      vmid: z.int(),
      type: z.string(),
      now: settings,
      next: settings.optional(),
      ours: z.boolean(),
      copyOf: z.int().optional(),
    }),
  ),
});
type ToldConfig = z.output<typeof configsAnswer>['guests'][number];

/** Whether the card gets an address from its network, by DHCP or SLAAC. */
export const asksForAddress = ({ ip, ip6 }: Pick<NetworkCard, 'ip' | 'ip6'>): boolean =>
  ip === 'dhcp' || ip6 === 'dhcp' || ip6 === 'auto';

/** Only the API tells such addresses, and only of containers that run. */
export const mayHoldLease = ({ type, status, networks }: NetworkedGuest): boolean =>
  type === 'lxc' && status !== 'stopped' && networks.some(asksForAddress);

export const networkedGuestOf = (detail: GuestDetail): NetworkedGuest => ({
  ...detail,
  nextNetworks: detail.next?.networks,
  isMadeByBascule: MADE_LINE.test(detail.description),
  copyOf: originalOfRestoredCopy(detail.description),
});

/** Returns by vmid those of these guests that the node program tells, which may be none. Their node may be off. */
export async function readNetworksAtOnce(
  guests: readonly Guest[],
  { everything, nodes }: NetworkSources,
): Promise<ReadonlyMap<number, NetworkedGuest>> {
  const found = new Map<number, NetworkedGuest>();
  if (!nodes || guests.length <= FEW_GUESTS) return found;
  const asked = askedFor(everything);
  asked.configs ??= askNodes(everything, nodes);
  const configs = await asked.configs;
  for (const guest of guests) {
    const config = configs.get(guest.vmid);
    if (config?.type !== guest.type) continue;
    const { networks, onboot } = parseGuestSetup(config.now);
    // Only its notes, which the API tells, say whether this is the copy of a backup test.
    if (config.copyOf !== undefined && networks.some(({ ip, ip6, linkDown }) => linkDown && (ip || ip6))) continue;
    const told: NetworkedGuest = {
      ...guest,
      name: guest.name || (config.now['hostname'] ?? config.now['name'] ?? ''),
      networks,
      nextNetworks: config.next && parseGuestSetup(config.next).networks,
      onboot,
      isMadeByBascule: config.ours,
      copyOf: config.copyOf,
    };
    // Where the list lacks the status, only the API can say whether there is a lease to read.
    if (guest.status !== 'unknown' || !mayHoldLease(told)) found.set(guest.vmid, told);
  }
  return found;
}

/** A reader serves one command, whose checks share the answer. */
const askedFor = cachePerObject((_: ClusterReader): { configs?: Promise<ReadonlyMap<number, ToldConfig>> } => ({}));

async function askNodes(
  everything: ClusterReader,
  programs: Pick<NodeReader, 'has' | 'systemFacts'>,
): Promise<ReadonlyMap<number, ToldConfig>> {
  const [nodes, guests] = await Promise.all([everything.nodes(), everything.guests()]);
  const reachable = nodes.filter(({ name, online }) => online && programs.has(name));
  const chosen = reachable.toSorted((a, b) => Number(!!a.isUnreported) - Number(!!b.isUnreported));
  const firstAnswer = Promise.withResolvers<readonly ToldConfig[]>();
  const calls = chosen.slice(0, NODES_ASKED).map(async ({ name }) => {
    const configs = await askNode(name, programs);
    if (configs) firstAnswer.resolve(configs);
  });
  const noAnswer = Promise.all(calls).then(() => undefined);
  const patienceMs = PATIENCE_MS + PATIENCE_PER_GUEST_MS * guests.length;
  const configs = await within(patienceMs, Promise.race([firstAnswer.promise, noAnswer]));
  return new Map(configs?.map((config) => [config.vmid, config]));
}

async function askNode(node: string, programs: Pick<NodeReader, 'systemFacts'>) {
  const facts = await unlessFailed(() => outsideDeadline(() => programs.systemFacts(node, { configs: {} })));
  const configs = facts?.['configs'];
  return configs?.state === 'ok' ? configsAnswer.safeParse(configs.facts).data?.guests : undefined;
}
