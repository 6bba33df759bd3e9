import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { CommandOffer } from '../core/chat/card.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import type { IncidentMessagesParts } from './parts.ts';

/** An alert does not ask for what a request is already doing. One that still waits for approval does nothing yet. */

export type RequestAtWork = RequestRecord & { readonly replaces?: readonly string[] };

/** Monitoring needs this long to see all that a request has changed. */
const SEEN_WITHIN_MS = toMs(2 * MINUTE);

type Parts = Pick<IncidentMessagesParts, 'store' | 'clock' | 'commands'>;

export async function readRequestsAtWork(parts: Parts, cluster: string): Promise<RequestAtWork[]> {
  const { store, clock, commands } = parts;
  const replacing = [...(commands ?? [])].flatMap(([name, { replaces }]) => (replaces ? name : []));
  const running = await store.requests({ cluster, states: ['running'] });
  const justEnded = { commands: replacing, endedSince: clock.now() - SEEN_WITHIN_MS };
  if (replacing.length === 0) return [...running];
  const done = await store.requests({ cluster, states: ['done'], ...justEnded });
  return [...running, ...done].map((request) => ({ ...request, replaces: commands?.get(request.command)?.replaces }));
}

/** These do nothing yet, but show that somebody has seen the alert. */
export async function readWaitingRequests({ store, commands }: Parts, cluster: string): Promise<RequestAtWork[]> {
  const waiting = await store.requests({ cluster, states: ['waiting'] });
  return waiting.map((request) => ({ ...request, replaces: commands?.get(request.command)?.replaces }));
}

/** Returns the request that does all that the button would ask for. */
export function findRequestDoing(
  { command, options, parts = [] }: Pick<CommandOffer, 'command' | 'options' | 'parts'>,
  requests: readonly RequestAtWork[] = [],
): RequestRecord | undefined {
  const all = parts.length > 0 ? parts.map((part) => part.options) : [options];
  // The id of a replication job begins with its vmid.
  const vmids = all.map(({ vmid, job }) => Number(vmid ?? job?.split('-')[0]));
  return requests.find((request) => {
    const { guests = [], target } = request.plan;
    if (request.replaces?.includes(command)) return vmids.every((vmid) => guests.some((guest) => guest.vmid === vmid));
    // A person may have typed the name of the guest.
    const asked: typeof options = {
      ...request.options,
      ...(!request.plan.members && target.vmid && { vmid: String(target.vmid) }),
    };
    return request.command === command && Object.entries(options).every(([name, value]) => asked[name] === value);
  });
}
