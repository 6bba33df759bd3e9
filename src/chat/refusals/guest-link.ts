import { guestsCalled } from '../../access/pick-guest.ts';
import type { Card, CardText, CardTextPart } from '../../core/chat/card.ts';
import type { ChatPlace, IncomingCommand } from '../../core/chat/chat.ts';
import { linkToGuest } from '../../core/chat/proxmox-links.ts';
import type { Guest } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import type { Person } from '../../core/people/person.ts';
import { cardTextParts } from '../../core/text/card-text.ts';
import { within } from '../../core/waiting/within.ts';
import type { ChatParts } from '../dependencies.ts';
import { visibleLastSeen } from '../targets/cluster-contents.ts';

/**
 * Many refusals end with what to do in Proxmox, and most are written where the guest is not known. If the line names one
 * guest, the word becomes a link to it here. The words stay as they are, so a sentence that is missed only lacks its link.
 */

const IN_PROXMOX = /(?<=\b[Ii]n )(Proxmox)\b(?!’)/;
/** A refusal does not wait longer for its link. */
const LONGEST_WAIT_MS = 1000;

export interface RefusedLine {
  readonly person: Person;
  readonly place: ChatPlace;
  readonly input: IncomingCommand['input'];
  /** It is undefined if the line was refused before its cluster was chosen. */
  readonly cluster: string | undefined;
}

export async function withLinkToNamedGuest(card: Card, refused: RefusedLine, parts: ChatParts): Promise<Card> {
  const sendsToProxmox = (part: CardTextPart) => typeof part === 'string' && IN_PROXMOX.test(part);
  const { lines = [] } = card;
  const line = lines.findLast((text) => cardTextParts(text).some(sendsToProxmox));
  if (line === undefined) return card;
  const [found, other] = (await within(LONGEST_WAIT_MS, findNamedGuests(refused, parts))) ?? [];
  if (!found || other) return card;
  const linked: CardText = cardTextParts(line).flatMap((part): CardTextPart[] =>
    typeof part === 'string'
      ? part.split(IN_PROXMOX).map((piece, n) => (n % 2 === 1 ? linkToGuest(found.guest, piece) : piece))
      : [part],
  );
  return parts.setups.withLinks(found.cluster, {
    ...card,
    lines: lines.map((text) => (text === line ? linked : text)),
  });
}

async function findNamedGuests(refused: RefusedLine, parts: ChatParts) {
  const { cluster, input, person, place } = refused;
  const typed = 'text' in input ? input.text.replace(/\bvmid:/gi, '') : (input.options['vmid'] ?? '');
  const words = typed.split(/[\s,]+/).filter(Boolean);
  const named = words.flatMap((word) => /^cluster:(.+)/i.exec(word)?.[1] ?? []);
  const meant = cluster === undefined ? named : [cluster];
  const clusters = parts.planning
    .visibleClusters(person, place)
    .filter((name) => meant.length === 0 || meant.includes(name));
  const found = clusters.map(async (name) => {
    const guests = await readVisibleGuests(name, clusters.length === 1, refused, parts);
    return [...new Set(words.flatMap((word) => guestsCalled(guests, word)))].map((guest) => ({ cluster: name, guest }));
  });
  return (await Promise.all(found)).flat();
}

/** Monitoring knows them as a rule. Of several clusters, none is asked just for a link. */
async function readVisibleGuests(cluster: string, mayAsk: boolean, asker: RefusedLine, parts: ChatParts) {
  const connection = parts.clusters.get(cluster);
  const read = async (): Promise<readonly Guest[]> => {
    const seen = await visibleLastSeen(cluster, asker, parts);
    if (seen || !mayAsk || !connection) return seen?.guests ?? [];
    return parts.planning.viewFor(asker.person, asker.place, connection.reader()).guests();
  };
  return (await unlessFailed(read)) ?? [];
}
