import { guestsCalled } from '../../access/pick-guest.ts';
import { type ParsedCommand, parseStructuredCommand } from '../../commands/parse.ts';
import type { Guest, VisibleCluster } from '../../core/cluster/cluster.ts';
import { findNodeByName } from '../../core/cluster/find-node.ts';
import type { LastSeenCluster, LastSeenGuest } from '../../core/cluster/last-seen.ts';
import {
  commandForKind,
  guestsInGroup,
  MAX_GUESTS_PER_REQUEST,
  readGuestGroup,
} from '../../core/commands/guest-selection.ts';
import { Failed, fail, failure, unlessFailed } from '../../core/failure.ts';
import { findSignOfCluster } from '../../core/pve/sign-of-life.ts';
import { isAttachedDisk } from '../../core/pve/volumes.ts';
import { findCopiesOnSpare, findSpares, recoverOnSpareOffer } from '../../core/recovery/lost-cluster.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import { briefList } from '../../core/text/say-once.ts';
import { mapWithLimit } from '../../core/waiting/slices.ts';
import type { ChatParts } from '../dependencies.ts';
import { type Asker, visibleLastSeen } from './cluster-contents.ts';

/** `recover virt1 cluster:spare` names what another cluster has. Only monitoring still knows the guests of a lost one. */

type Remembered = Pick<LastSeenCluster, 'name' | 'nodes' | 'guests'>;

const NOT_RUN = `recover ${WAS_NOT_RUN}`;
/** Discord has five buttons in a row. */
const MOST_SPARES = 3;

/** Returns the command for the lost guests, or undefined if the line is about this cluster's own. */
export async function toRecoveryOnSpare(
  parsed: ParsedCommand,
  terms: readonly string[],
  here: { readonly asker: Asker; readonly view: VisibleCluster; readonly root: string },
  parts: ChatParts,
): Promise<ParsedCommand | undefined> {
  const { asker, root, view } = here;
  const { options } = parsed;
  const named = options['lost']?.toLowerCase();
  const others = parts.planning.visibleClusters(asker.person, asker.place).filter((name) => name !== view.name);
  if (others.length === 0) return undefined;
  if (named === undefined) await assertNotLostItself(view, terms, others, asker, parts);

  const seen = await Promise.all(
    others.filter((name) => name === (named ?? name)).map((name) => visibleLastSeen(name, asker, parts)),
  );
  // With these, a guest's name means its kept disks here, or a backup that is named.
  const mayMeanGuests = options['target'] === undefined && options['from'] === undefined;
  const isMeant = (one: Remembered) =>
    named !== undefined ||
    namesWholeCluster(one, terms) ||
    (mayMeanGuests && parts.memories.isSilent(one.name) && terms.every((term) => guestsNamed(one, term).length > 0));
  const meant = seen.filter((one) => one !== undefined).filter(isMeant);
  const silent = meant.filter(({ name }) => parts.memories.isSilent(name));
  if (meant.length === 0 || (named === undefined && (await namesOwn(view, terms, silent.length > 0)))) return undefined;
  if (silent.length > 1)
    fail('bad-input', {
      what: `${NOT_RUN}: which cluster is lost?`,
      why: `${silent.map(({ name }) => name).join(' and ')} do not answer, and each has ${terms.join(', ')}`,
      next: 'name it with lost:',
    });
  // The plan refuses one that answers.
  const lost = silent[0] ?? meant[0]!;
  const { guests, notes } = selectLostGuests(lost, terms, parts.memories.lastSeen(lost.name)?.nodes.length ?? 0);

  const selected = { ...options, vmid: guests.map(({ vmid }) => vmid).join(), lost: lost.name };
  const names = new Set(guests.map(({ type }) => commandForKind('ct recover', type)));
  const [first, other] = [...names].map((name) => parseStructuredCommand(name, selected, parts.registry, root));
  return first && { ...first, forOtherKind: other?.command, ...(other && { guests }), notes };
}

function namesWholeCluster({ name, nodes }: Remembered, [term = '', ...more]: readonly string[]): boolean {
  return more.length === 0 && (term.toLowerCase() === name || findNodeByName(nodes, term) !== undefined);
}

function guestsNamed({ guests }: Pick<Remembered, 'guests'>, term: string): readonly Guest[] {
  const group = readGuestGroup(term);
  return group ? guestsInGroup(guests, group) : guestsCalled(guests, term);
}

/** During an outage, a guest of this cluster is meant only if it needs a recovery too. It may be a stopped twin. */
async function namesOwn(view: VisibleCluster, terms: readonly string[], isOtherSilent: boolean): Promise<boolean> {
  const [guests, nodes] = await Promise.all([view.guests(), view.nodes()]);
  if (terms.some((term) => findNodeByName(nodes, term))) return true;
  const own = terms.flatMap((term) => guestsNamed({ guests }, term));
  if (!isOtherSilent) return own.length > 0;
  if (own.some(({ node }) => !findNodeByName(nodes, node)?.online)) return true;
  return (await mapWithLimit(own, (guest) => unlessFailed(() => hasItsDisks(guest, view)))).some((has) => !has);
}

/** The storage of a failed pool is inactive, fails to answer, or lists nothing once it was made anew. */
async function hasItsDisks(guest: Guest, view: VisibleCluster): Promise<boolean> {
  const { volumes } = await view.guestDetailFromConfig(guest);
  const disks = volumes.filter((volume) => isAttachedDisk(volume) && volume.owner === guest.vmid);
  const storages = [...new Set(disks.flatMap(({ storage }) => storage ?? []))];
  const listed = storages.length > 0 ? await view.disksOf(guest, storages) : [];
  return storages.every((id) => listed.some((volid) => volid.startsWith(`${id}:`)));
}

/** Whoever asks the lost cluster itself is shown its spares. */
async function assertNotLostItself(
  view: VisibleCluster,
  terms: readonly string[],
  others: readonly string[],
  asker: Asker,
  parts: ChatParts,
): Promise<void> {
  const { name } = view;
  const spares = parts.memories.isSilent(name) ? findSpares(name, others, parts.memories) : [];
  const seen = spares.length > 0 ? await visibleLastSeen(name, asker, parts) : undefined;
  if (!seen) return;
  const nodes = seen.nodes.map((node) => node.name);
  if (await findSignOfCluster(nodes, view, parts.planning.nodes(name))) return;
  const vmid = namesWholeCluster(seen, terms) ? name : terms.join();
  const hasCopies = spares.some((spare) => findCopiesOnSpare(name, spare, parts.memories).size > 0);
  const refusal = failure('unavailable', {
    what: `${NOT_RUN}: no node of ${name} answers`,
    why: hasCopies
      ? `Its guests can come back only in another cluster, from their backups or ZFS copies: on ${spares.join(', ')}`
      : `Its guests can come back only in another cluster, from their backups. These are read by ${spares.join(', ')}`,
    next: cardText`check that ${nodes.join(', ')} ${nodes.length > 1 ? 'are' : 'is'} off, then: ${asCode(`{root}recover ${vmid} cluster:${spares[0] ?? ''} seen:"…"`)}`,
  });
  const offers = spares.slice(0, MOST_SPARES).map((spare) => recoverOnSpareOffer(name, spare, spare, vmid));
  throw new Failed(refusal, { offers });
}

/** Of a whole cluster it selects the guests that ran. `nodeCount` includes the nodes that the asker may not see. */
export function selectLostGuests(lost: Remembered, terms: readonly string[], nodeCount: number) {
  if (!namesWholeCluster(lost, terms)) return { guests: findNamedGuests(lost, terms), notes: [] };
  if (terms[0]?.toLowerCase() !== lost.name && nodeCount > 1)
    fail('bad-input', {
      what: `${NOT_RUN}: ${terms.join()} is one of ${nodeCount} nodes`,
      why: 'Its guests may run on another node of its cluster',
      next: cardText`check that every node is off, then name the cluster: ${asCode(`{root}recover ${lost.name} seen:"…"`)}`,
    });
  const ordered = lost.guests.toSorted((a, b) => (a.startup ?? Infinity) - (b.startup ?? Infinity) || a.vmid - b.vmid);
  const ran = ordered.filter(({ wasRunning }) => wasRunning !== false);
  const guests = ran.slice(0, MAX_GUESTS_PER_REQUEST);
  const note = (some: readonly LastSeenGuest[], word: (names: string) => string) =>
    some.length > 0 ? [word(briefList(some))] : [];
  const stopped = ordered.filter(({ wasRunning }) => wasRunning === false);
  const unknown = guests.filter(({ wasRunning }) => wasRunning === undefined);
  const notes = [
    ...note(
      stopped,
      (names) => `Left out: ${names}, stopped before the outage. To start one all the same, recover it by name.`,
    ),
    ...note(
      unknown,
      (names) => `It is unknown whether ${names} ran before the outage. To start only some, recover them by name.`,
    ),
    ...note(
      ran.slice(guests.length),
      (names) => `Left out: ${names}, since one request takes ${guests.length}. Recover them by name.`,
    ),
  ];
  if (guests.length === 0) fail('conflict', { what: NOT_RUN, why: notes[0] ?? 'No guest was seen there', next: '' });
  return { guests, notes };
}

function findNamedGuests(lost: Remembered, terms: readonly string[]): readonly Guest[] {
  const found = terms.flatMap((term) => {
    const guests = guestsNamed(lost, term);
    if (guests.length === 1 || (guests.length > 1 && readGuestGroup(term))) return guests;
    const why = guests.length > 1 ? `Several guests were called ${term}` : `No guest ${term} was last seen there`;
    return fail('not-found', { what: NOT_RUN, why, next: 'give the numbers of the guests' });
  });
  const guests = [...new Set(found)];
  if (guests.length <= MAX_GUESTS_PER_REQUEST) return guests;
  const why = `One request takes at most ${MAX_GUESTS_PER_REQUEST} guests`;
  return fail('bad-input', { what: NOT_RUN, why, next: 'split them into several requests' });
}
