import { CLUSTER_OPTION } from '../commands/registry.ts';
import type { Actor, Place } from '../core/chat.ts';
import type { Command } from '../core/command.ts';
import { messageKey } from '../messages/keys.ts';
import type { ChatParts } from './parts.ts';
import { viewerOf } from './viewer.ts';
import { clusterOf } from './which-cluster.ts';

/** Cards further back than this are not what anybody talks about. */
const CARDS = 100;

/**
 * What nobody has to type into a form: who asks, where people mostly ask for themselves, the guest of the card in whose
 * thread it is, and the channel's cluster. It is only filled in: people see it before they send it.
 */
export async function prefilled(
  { options }: Command,
  { actor, place }: { readonly actor: Actor; readonly place: Place },
  parts: ChatParts,
): Promise<Readonly<Record<string, string>>> {
  const own = Object.entries(options).filter(([, option]) => option.own);
  const me = parts.people.currentId(`${actor.platform}:${actor.id}`);
  const about = 'vmid' in options ? await guestOfThread(place, parts) : undefined;
  const guest = about && (await ifSeen(about, actor, place, parts));
  const cluster = CLUSTER_OPTION in options ? clusterOf(place, parts) : undefined;
  return {
    ...Object.fromEntries(own.map(([name]) => [name, me])),
    ...(guest === undefined ? {} : { vmid: String(guest) }),
    ...(cluster === undefined ? {} : { [CLUSTER_OPTION]: cluster }),
  };
}

interface Named {
  readonly cluster: string;
  readonly vmid: number | undefined;
}

async function ifSeen({ cluster, vmid }: Named, actor: Actor, place: Place, parts: ChatParts) {
  if (vmid === undefined) return undefined;
  const { person } = await parts.people.identify(actor);
  return (await viewerOf(person, place, parts).sight(cluster)).hides(vmid) ? undefined : vmid;
}

/** Of a request's card, or of an alert that is about one guest. */
async function guestOfThread(place: Place, { incidents, store }: ChatParts): Promise<Named | undefined> {
  const { channel, platform, thread } = place;
  if (thread === undefined) return undefined;
  const requests = await store.requests({ limit: CARDS });
  const request = requests.find(({ posted }) => posted?.message === thread && posted.channel === channel);
  if (request) return { cluster: request.cluster, vmid: request.plan.target.vmid };
  for (const incident of await incidents.list({ limit: CARDS })) {
    const message = await store.message(messageKey(incident.id, { platform, channel }));
    if (message?.posted?.message !== thread) continue;
    const guests = incidents.guestsOf(incident);
    return guests.length === 1 ? { cluster: incident.cluster, vmid: guests[0] } : undefined;
  }
  return undefined;
}
