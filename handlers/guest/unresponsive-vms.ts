import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { CardText, Tone } from '../../src/core/chat/card.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../src/core/commands/command.ts';
import { howToThaw } from '../../src/core/pve/guest-agent.ts';
import { cardText } from '../../src/core/text/card-text.ts';
import { formatAge } from '../../src/core/text/format.ts';

/** Proxmox lists a hung VM as running, so `list` and `show` add what monitoring has heard from its guest agent. */

export const NOT_RESPONDING = 'NOT RESPONDING';
export const FROZEN = 'FROZEN';

/** Returns by vmid the word that replaces `running`. */
export async function readUnresponsiveVms({ alerts, reader }: ReadContext): Promise<ReadonlyMap<number, string>> {
  // Judging thousands of guests would slow down every list.
  const open = await alerts.list({ cluster: reader.name, states: ['open'] });
  const isOfAgent = ({ kind }: { readonly kind: string }) => kind === 'guest-unresponsive' || kind === 'guest-locked';
  const words = new Map<number, string>();
  if (!open.some(({ news }) => news.some(isOfAgent))) return words;
  for (const { state, isAccepted, guest, agentSilentSince, frozenSince } of await alerts.outcomes(reader.name))
    if (state === 'bad' && !isAccepted && guest && (agentSilentSince || frozenSince))
      words.set(guest.vmid, frozenSince ? FROZEN : NOT_RESPONDING);
  return words;
}

/** A `tone` and a `status` replace those of a running VM. `isFrozenNow` is what its agent has told this command. */
export async function readAgentCheck(
  { vmid, node }: Guest,
  { alerts, reader, clock }: ReadContext,
  isFrozenNow = false,
): Promise<{ says: CardText; tone?: Tone; status?: string }> {
  const outcomes = await alerts.outcomes(reader.name);
  const outcome = outcomes.find(({ question, guest }) => question === 'guest-runs' && guest?.vmid === vmid);
  if (isFrozenNow || outcome?.frozenSince) {
    const says = cardText`its file systems are frozen, so writes in it hang. Unless a backup, snapshot or replication is about to thaw them, ${howToThaw(node, vmid)}`;
    return { says, tone: 'warning', status: FROZEN };
  }
  if (outcome?.isAgentSkipped && outcome.state === 'unknown') return { says: outcome.why, tone: 'plain' };
  if (!(await alerts.hasAgentAnswered(reader.name, vmid)))
    return { says: 'not checked: monitoring has had no answer from a guest agent, or may not ask it' };
  if (outcome?.state === 'good') return { says: 'its guest agent answered the last check' };
  if (!outcome?.agentSilentSince) return { says: 'not checked recently', tone: 'plain' };
  const says = `its guest agent has been silent for ${formatAge(toSeconds(clock.now()) - (outcome.lastSuccessAt ?? outcome.agentSilentSince))}`;
  if (outcome.isAccepted) return { says: `${says}, as expected`, tone: 'plain' };
  if (outcome.state !== 'bad') return { says: `${says}. The VM may be booting`, tone: 'plain' };
  return { says: `${says}, although Proxmox lists it as running`, tone: 'warning', status: NOT_RESPONDING };
}
