import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { CommandOffer } from '../core/chat/card.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';

/** An alert does not ask for what a request is already doing. One that still waits for approval does nothing yet. */

const RECOVERIES = ['recover', 'ct recover', 'vm recover'];

/** For the guests in its plan, such a request takes the place of these commands. */
const REPLACES: Readonly<Record<string, readonly string[]>> = {
  'ct recover': RECOVERIES,
  'vm recover': RECOVERIES,
  'node return': ['node return', 'replication enable', 'file restore'],
};

/** Monitoring needs this long to see all that one of those requests has changed. */
const SEEN_WITHIN_MS = toMs(2 * MINUTE);

export async function readRequestsAtWork(store: Pick<Store, 'requests'>, cluster: string, now: number) {
  const running = await store.requests({ cluster, states: ['running'] });
  const justEnded = { commands: Object.keys(REPLACES), endedSince: now - SEEN_WITHIN_MS };
  return [...running, ...(await store.requests({ cluster, states: ['done'], ...justEnded }))];
}

/** Returns the request that does all that the button would ask for. */
export function findRequestDoing(
  { command, options, parts = [] }: Pick<CommandOffer, 'command' | 'options' | 'parts'>,
  requests: readonly RequestRecord[] = [],
): RequestRecord | undefined {
  const all = parts.length > 0 ? parts.map((part) => part.options) : [options];
  // The id of a replication job begins with its vmid.
  const vmids = all.map(({ vmid, job }) => Number(vmid ?? job?.split('-')[0]));
  return requests.find((request) => {
    const { guests = [], target } = request.plan;
    if (REPLACES[request.command]?.includes(command))
      return vmids.every((vmid) => guests.some((guest) => guest.vmid === vmid));
    // A person may have typed the name of the guest.
    const asked: typeof options = {
      ...request.options,
      ...(!request.plan.members && target.vmid && { vmid: String(target.vmid) }),
    };
    return request.command === command && Object.entries(options).every(([name, value]) => asked[name] === value);
  });
}
