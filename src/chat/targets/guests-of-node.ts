import type { Node, VisibleCluster } from '../../core/cluster/cluster.ts';
import type { LastSeenCluster } from '../../core/cluster/last-seen.ts';
import { MAX_GUESTS_PER_REQUEST } from '../../core/commands/guest-selection.ts';
import { fail } from '../../core/failure.ts';
import { cardText, commandText } from '../../core/text/card-text.ts';
import { briefList } from '../../core/text/say-once.ts';

/** Selects the guests that ran on a node which is off, in their start order. Only monitoring still knows either. */
export async function selectGuestsOfNode({ name, online }: Node, reader: VisibleCluster, seen?: LastSeenCluster) {
  const what = `No guest of ${name} was started elsewhere`;
  const drain = commandText('node drain', { node: name }, 'bare');
  if (online) fail('conflict', { what, why: `${name} is online`, next: cardText`to empty it: ${drain}` });
  const remembered = new Map(seen?.guests.map((guest) => [guest.vmid, guest]));
  const own = (await reader.guests())
    .filter(({ node }) => node === name)
    .map((guest) => ({ ...remembered.get(guest.vmid), ...guest }))
    .sort((a, b) => (a.startup ?? Infinity) - (b.startup ?? Infinity) || a.vmid - b.vmid);
  const wanted = own.filter(({ wasRunning }) => wasRunning !== false);
  const chosen = wanted.slice(0, MAX_GUESTS_PER_REQUEST);
  const stopped = own.filter(({ wasRunning }) => wasRunning === false);
  const unknown = chosen.filter(({ wasRunning }) => wasRunning === undefined);
  const further = wanted.slice(chosen.length);
  const note = (guests: typeof own, says: string) => (guests.length > 0 ? says.replace('…', briefList(guests)) : []);
  const notes = [
    note(stopped, 'Left out: …, stopped before the outage. To start one all the same, recover it by name.'),
    note(unknown, 'It is unknown whether … ran before the outage. To start only some, recover them by name.'),
    note(further, `Left out: …, since one request takes ${chosen.length} guests. Ask again after this run.`),
  ].flat();
  if (chosen.length === 0) fail('conflict', { what, why: notes[0] ?? `No guest is left on ${name}`, next: '' });
  return { terms: chosen.map(({ vmid }) => String(vmid)), notes };
}
