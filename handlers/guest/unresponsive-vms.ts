import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { Tone } from '../../src/core/chat/card.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../src/core/commands/command.ts';
import { formatAge } from '../../src/core/text/format.ts';

/** Proxmox lists a hung VM as running, so `list` and `show` add what monitoring has heard from its guest agent. */

export const NOT_RESPONDING = 'NOT RESPONDING';

export async function readUnresponsiveVmids({ alerts, reader }: ReadContext): Promise<ReadonlySet<number>> {
  // Judging thousands of guests would slow down every list.
  const open = await alerts.list({ cluster: reader.name, states: ['open'] });
  if (!open.some(({ news }) => news.some(({ kind }) => kind === 'guest-unresponsive'))) return new Set();
  const bad = (await alerts.outcomes(reader.name)).filter(({ state, isAccepted }) => state === 'bad' && !isAccepted);
  return new Set(bad.flatMap(({ agentSilentSince, guest }) => (agentSilentSince && guest ? guest.vmid : [])));
}

/** A `tone` replaces the green of a running VM. */
export async function readAgentCheck(
  { vmid }: Guest,
  { alerts, reader, clock }: ReadContext,
): Promise<{ says: string; tone?: Tone }> {
  if (!(await alerts.hasAgentAnswered(reader.name, vmid)))
    return { says: 'not checked: monitoring has had no answer from a guest agent, or may not ask it' };
  const outcomes = await alerts.outcomes(reader.name);
  const outcome = outcomes.find(({ question, guest }) => question === 'guest-runs' && guest?.vmid === vmid);
  if (outcome?.state === 'good') return { says: 'its guest agent answered the last check' };
  if (!outcome?.agentSilentSince) return { says: 'not checked recently', tone: 'plain' };
  const says = `its guest agent has been silent for ${formatAge(toSeconds(clock.now()) - (outcome.lastSuccessAt ?? outcome.agentSilentSince))}`;
  if (outcome.isAccepted) return { says: `${says}, as expected`, tone: 'plain' };
  if (outcome.state !== 'bad') return { says: `${says}. The VM may be booting`, tone: 'plain' };
  return { says: `${says}, although Proxmox lists it as running`, tone: 'warning' };
}
