import { CLUSTER_OPTION } from '../../commands/registry.ts';
import type { Actor, ChatPlace } from '../../core/chat/chat.ts';
import type { Command } from '../../core/commands/command.ts';
import { incidentCardKey } from '../../messages/keys.ts';
import type { ChatParts } from '../dependencies.ts';
import { viewerOf } from '../dispatch/viewer.ts';
import { clusterOfChannel } from '../targets/choose-cluster.ts';

/** Only this many recent cards are searched for a thread, since nobody talks about older ones. */
const RECENT_CARDS = 100;

/**
 * The values that nobody has to type into a form: the person themselves where people mostly ask for themselves, the
 * guest of the card in whose thread the form opens, and its cluster or the channel's. People see them before they send the form.
 */
export async function prefilledOptions(
  { options }: Command,
  { actor, place }: { readonly actor: Actor; readonly place: ChatPlace },
  parts: ChatParts,
): Promise<Readonly<Record<string, string>>> {
  const values: Record<string, string> = {};
  const personId = parts.people.handleOf(`${actor.platform}:${actor.id}`);
  for (const [name, option] of Object.entries(options)) if (option.defaultsToAsker) values[name] = personId;
  const guest = 'vmid' in options ? await visibleGuestOfThread(actor, place, parts) : undefined;
  if (guest) values['vmid'] = String(guest.vmid);
  if (CLUSTER_OPTION in options) {
    const cluster = guest?.cluster ?? clusterOfChannel(place, parts);
    if (cluster !== undefined) values[CLUSTER_OPTION] = cluster;
  }
  return values;
}

interface ThreadGuest {
  readonly cluster: string;
  readonly vmid: number | undefined;
}

async function visibleGuestOfThread(
  actor: Actor,
  place: ChatPlace,
  parts: ChatParts,
): Promise<ThreadGuest | undefined> {
  const guest = await guestOfThread(place, parts);
  if (guest?.vmid === undefined) return undefined;
  const { person } = await parts.people.identify(actor);
  const sight = await viewerOf(person, place, parts).sight(guest.cluster);
  return sight.hides(guest.vmid) ? undefined : guest;
}

/** The guest of the card that began the thread, if that is a request or an alert about one guest. */
async function guestOfThread(place: ChatPlace, { incidents, store }: ChatParts): Promise<ThreadGuest | undefined> {
  const { channel, platform, thread } = place;
  if (thread === undefined) return undefined;
  const requests = await store.requests({ limit: RECENT_CARDS });
  const request = requests.find(({ posted }) => posted?.message === thread && posted.channel === channel);
  if (request) return { cluster: request.cluster, vmid: request.plan.target.vmid };
  for (const incident of await incidents.list({ limit: RECENT_CARDS })) {
    const message = await store.message(incidentCardKey(incident.id, { platform, channel }));
    if (message?.posted?.message !== thread) continue;
    const guests = incidents.guestsOf(incident);
    if (guests.length !== 1) return undefined;
    return { cluster: incident.cluster, vmid: guests[0] };
  }
  return undefined;
}
