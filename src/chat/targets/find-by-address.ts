import { formatCommandLine, type ParsedCommand } from '../../commands/parse.ts';
import { CLUSTER_OPTION } from '../../commands/registry.ts';
import type { Guest, VisibleCluster } from '../../core/cluster/cluster.ts';
import { type ReadCommand, shownCommandName } from '../../core/commands/command.ts';
import { Failed, fail, failure } from '../../core/failure.ts';
import { canonicalIp } from '../../core/network/ip-addresses.ts';
import { guestLabel } from '../../core/pve/guest-label.ts';
import { GUEST_NOUN } from '../../core/pve/type-words.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { countOf } from '../../core/text/format.ts';
import { withDeadline } from '../../core/waiting/bystanders.ts';
import { hangsAsAWhole } from '../answers/silent-cluster.ts';
import type { ChatParts } from '../dependencies.ts';
import { type Asker, type ClusterContents, readClusterContents, viewsOf } from './cluster-contents.ts';
import type { ClusterChoice } from './find-by-name.ts';
import { MAX_CLUSTER_BUTTONS } from './which-cluster.ts';

/** This file turns `show 10.1.0.103` into the same command for the guest that has this address. */

interface AddressSearch {
  readonly parsed: ParsedCommand;
  readonly address: string;
  readonly find: NonNullable<ReadCommand['findByAddress']>;
}

interface Holder {
  readonly cluster: string;
  readonly guest: Guest;
}

export function addressSearchOf(parsed: ParsedCommand): AddressSearch | undefined {
  const { command, options } = parsed;
  const find = 'findByAddress' in command ? command.findByAddress : undefined;
  const address = find && canonicalIp(command.options['vmid']?.schema.safeParse(options['vmid']).data as string);
  return find && address !== undefined ? { parsed, address, find } : undefined;
}

/** Private addresses repeat from site to site, so a guest of the `preferred` cluster hides those of the others. */
export async function findGuestByAddress(
  search: AddressSearch,
  clusters: readonly string[],
  preferred: string | undefined,
  asker: Asker,
  parts: ChatParts,
): Promise<ClusterChoice> {
  const { address, parsed } = search;
  const results = await Promise.all(
    viewsOf(clusters, asker, parts).map(async (view) => {
      if (await answers(view, clusters.length === 1, asker, parts)) return searchIn(view, search, asker, parts);
      return { holders: [], gaps: [`Not searched: cluster ${view.name}, which does not answer`] };
    }),
  );
  const unsearched = results.flatMap(({ gaps }) => gaps);
  const all = results.flatMap(({ holders }) => holders);
  const own = all.filter(({ cluster }) => cluster === preferred);
  const holders = own.length > 0 ? own : all;
  const [first] = holders;
  if (!first) {
    return fail('not-found', {
      what: `No guest was found with the address ${address}`,
      why: ['None of your guests is known to have this address', ...unsearched].join('\n'),
      next: 'name the guest by its number or name',
    });
  }
  if (holders.length > 1) failWhichGuest(search, holders, parts);
  const options = { ...parsed.options, vmid: String(first.guest.vmid) };
  return { cluster: first.cluster, parsed: { ...parsed, options }, unsearched };
}

/** The only cluster to search is no bystander, so it may be slow as long as one of its addresses answers. */
async function answers(view: VisibleCluster, isOnly: boolean, asker: Asker, parts: ChatParts): Promise<boolean> {
  if (isOnly && !parts.memories.isSilent(view.name)) return !(await hangsAsAWhole(view.name, view.guests(), parts));
  const isAnswered = (contents: readonly ClusterContents[]) => contents[0]?.source === 'answer';
  return isAnswered(await readClusterContents([view], asker, parts, isAnswered));
}

async function searchIn(view: VisibleCluster, { address, find }: AddressSearch, asker: Asker, parts: ChatParts) {
  const cluster = view.name;
  // Only somebody who may show a guest learns its address.
  const types = (['lxc', 'qemu'] as const).filter(
    (type) => !parts.planning.isDenied(asker.person, asker.place, cluster, `${GUEST_NOUN[type]}.show`, 'read'),
  );
  const guests = (await view.guests()).filter(({ type }) => types.includes(type));
  const sources = { reader: view, nodes: parts.planning.nodes(cluster) };
  const { found, unread } = (await withDeadline(() => find(address, guests, sources))).value;
  return {
    holders: found.map((guest): Holder => ({ cluster, guest })),
    gaps:
      unread > 0 ? [`Not searched: ${countOf(unread, 'guest')} of cluster ${cluster} that reported no address`] : [],
  };
}

function failWhichGuest({ address, parsed }: AddressSearch, holders: readonly Holder[], parts: ChatParts): never {
  const command = shownCommandName(parsed.command);
  const offers = holders.map(({ cluster, guest }) => ({
    label: `${guest.vmid} in ${cluster}`,
    command,
    options: { ...parsed.options, vmid: String(guest.vmid), [CLUSTER_OPTION]: cluster },
  }));
  const example = offers[0]?.options ?? parsed.options;
  const question = failure('bad-input', {
    what: `Several guests have the address ${address}`,
    why: holders.map(({ cluster, guest }) => `Cluster ${cluster}: ${guestLabel(guest)} on ${guest.node}`).join('\n'),
    next: cardText`name one: ${asCode(`{root}${formatCommandLine(command, parts.clusters.size > 1 ? example : { vmid: example['vmid'] ?? '' })}`)}`,
  });
  throw new Failed(question, { offers: offers.length <= MAX_CLUSTER_BUTTONS ? offers : [] });
}
