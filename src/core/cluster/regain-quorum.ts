import type { Advice } from '../chat/card.ts';
import { unlessFailed } from '../failure.ts';
import { asCode, cardText } from '../text/card-text.ts';
import { BREAK, bold, nodePart } from '../text/parts.ts';
import type { ClusterReader } from './cluster.ts';
import type { ClusterMember, Membership } from './membership.ts';

/** Words how to go on if one of two nodes fails. The bot never forces quorum, since only a person can see that the others are off. */

export const REBOOT_LOSES_QUORUM =
  'A reboot undoes pvecm expected: quorum is lost again and no guest starts, nor does the bot if it runs there';

/** A node that has just booted answers without quorum too, and then runs no guest at all. */
export const GUESTS_WITHOUT_QUORUM = 'No guest can start, even after a boot. Any that still run stay up';

/** The advice is one text, so that no step is left standing where a card withdraws it. */
export function adviceToGoOnAlone(
  survivor: string,
  others: readonly Pick<ClusterMember, 'name' | 'online'>[],
  usesHa = true,
): Advice {
  const missing = others.filter(({ online }) => !online).map(({ name }) => name);
  const areOff = others.length === 1 ? `${others[0]!.name} is` : 'all the other nodes are';
  const byHa = usesHa ? 'Any guests that HA manages may start there within 2 min.' : '';
  const check = `Make sure that ${areOff} really off, or guests could run twice and damage their data.`;
  // A phone shows each of these commands on one line.
  const force = cardText`Run as root on ${survivor}: ${asCode('pvecm expected 1')}${usesHa ? BREAK : ''}${byHa}`;
  // Without quorum nothing can judge whether `recover` would start a guest. The node's alert does, once quorum is back.
  const start = `A new alert about ${missing[0] ?? 'each node'} then shows whether its guests can start elsewhere, and how.`;
  const otherwise = cardText`${bold(`To go on with ${survivor} alone:`)}${BREAK}(1) ${check}${BREAK}(2) ${force}${BREAK}(3) ${start}${BREAK}A reboot undoes step 2. Then no guest starts, nor the bot if it runs there.`;
  const says = cardText`${bold('check power and network')}, and bring ${nodePart(missing)} back if you can.${BREAK}${otherwise}`;
  return { id: 'regain-quorum', says, needs: missing, otherwise };
}

/** It is one line, or none unless nodes answer the bot that do not reach each other. */
export function splitLines({ asked, cutOff, quorate }: Pick<Membership, 'asked' | 'cutOff' | 'quorate'>): string[] {
  if (quorate || cutOff.length === 0) return [];
  const others = `${cutOff.toSorted().join(', ')}, which ${cutOff.length === 1 ? 'is' : 'are'} still running`;
  return [`The cluster is split: ${asked} does not reach ${others}.`];
}

export function describeNoQuorum(membership: Membership): string {
  const { present, needed, asked } = membership;
  const count = `The cluster has no quorum: ${present} of ${needed} needed votes, says ${asked}`;
  return [...splitLines(membership), count].join('\n');
}

export function adviceForSplit(membership: Membership): Advice | undefined {
  const says = 'check the network between the nodes. Do not force quorum: the same guest could then run twice.';
  return splitLines(membership).length > 0 ? { id: 'regain-quorum', says, needs: [] } : undefined;
}

/** In a larger cluster the unreachable nodes may have quorum among themselves, so the steps are not volunteered. */
export function adviceForOneOfTwo(membership: Membership, usesHa?: boolean): Advice | undefined {
  const { quorate, members } = membership;
  const survivor = members.find(({ online }) => online);
  const missing = members.find(({ online }) => !online);
  if (quorate || members.length !== 2 || !survivor || !missing) return undefined;
  return adviceForSplit(membership) ?? adviceToGoOnAlone(survivor.name, [missing], usesHa);
}

/** HA is mentioned unless it is seen to manage nothing, so `reader` must show all guests. */
export const mayUseHa = async (reader: Pick<ClusterReader, 'haServices'>): Promise<boolean> =>
  (await unlessFailed(() => reader.haServices()))?.length !== 0;
