import { z } from 'zod';
import type { Card, Offer } from '../core/card.ts';
import type { Incident } from '../core/incident.ts';
import { asText } from '../core/json.ts';
import { clock, zoneName } from '../core/text/format.ts';
import { guestName } from '../monitoring/detectors/guest-names.ts';
import { lossText } from '../monitoring/detectors/ha/data-loss.ts';
import { ENDING_WORDS } from './ending.ts';
import { downNames } from './failover-card.ts';
import { keepLines, leftToDo, type Since, wasRemoved } from './lost-changes.ts';
import { outageIn } from './outage.ts';
import { guestFact, type Recovered, recoveredOf } from './recovered-guests.ts';

/** Guests of a failed node that HA leaves to people: the button that starts them elsewhere, and the card once that is done. */

/** So many guests have a line of their own. */
const LINES = 4;

/** What runs where and from which copy, what the node itself still has, and how that is kept or brought over. */
export function recoveredCard(incident: Incident, zone: string, since: Since): Pick<Card, 'title' | 'lines'> {
  const guests = recoveredOf(incident);
  const node = incident.news.find((one) => one.node !== undefined)?.node ?? incident.key.replace(/^node\//, '');
  const isOver = incident.state === 'resolved';
  const places = guests.map((guest) => `${named(guest)} on ${guest.to}`).join(', ');
  return {
    title: isOver ? overTitle(incident, node, since) : `Node UNREACHABLE: ${node}, started elsewhere: ${places}`,
    lines: [
      ...(guests.length > LINES ? [`Started elsewhere: ${places}.`] : guests.map((guest) => stateLine(guest, zone))),
      ...(isOver && !wasRemoved(incident)
        ? [`${node} does not start ${guests.length === 1 ? 'it' : 'them'} again.`]
        : []),
      ...(isOver ? [] : downNames(incident).map((names) => `Not started elsewhere: ${names}`)),
      ...keepLines(incident, node, zone, since),
    ],
  };
}

function overTitle(incident: Incident, node: string, since: Since): string {
  if (wasRemoved(incident)) return `${ENDING_WORDS.unseen}: ${node} was removed from the cluster`;
  const left = leftToDo(incident, since);
  return left ? `${node} is back, ${left}` : `${node} is back`;
}

const named = ({ vmid, name }: z.output<typeof guestFact>): string => guestName({ vmid, ...(name ? { name } : {}) });

/** `104 mongodb runs on ovh1 from its copy of 13:37:45: lost up to 3 min 46 s of changes.` */
function stateLine(guest: Recovered, zone: string): string {
  const { dataLoss, to } = guest;
  const copy =
    dataLoss?.lastSync === undefined
      ? ''
      : ` from its copy of ${clock(dataLoss.lastSync, zone)} ${zoneName(dataLoss.lastSync * 1000, zone)}`;
  return `${named(guest)} was started on ${to}${copy}${dataLoss ? `: ${lossText(dataLoss)}` : ''}.`;
}

/** Three at most: elsewhere once the node has been silent for long, and where they are when it is back. */
export function recoverOffers({ news, state }: Incident): readonly Offer[] {
  const last = news.findLast(({ kind }) => /^node-(lost|back|shutdown|reboot|maintenance)$/.test(kind));
  const there = last?.kind === 'node-lost' ? asText(last.facts?.['state']) : '';
  if (state === 'resolved' || !/^(lost|fencing|fenced|up)$/.test(there)) return [];
  const down = z.array(guestFact).safeParse(last?.facts?.['stillDown']).data ?? [];
  if (there === 'up')
    return down.slice(0, 3).map(({ vmid, type }) => ({
      label: `Start ${vmid}`,
      style: 'primary',
      command: type === 'qemu' ? 'vm start' : 'ct start',
      options: { vmid: String(vmid) },
    }));
  // HA's fencing in this absence is proof enough that it is off; else a person has to say what they saw.
  const isFenced = outageIn(news)?.fencedAt !== undefined;
  return down.slice(0, 3).map(({ vmid, type }) => ({
    label: `Start ${vmid} elsewhere${isFenced ? '' : '…'}`,
    command: type === 'qemu' ? 'vm recover' : 'ct recover',
    options: { vmid: String(vmid), ...(isFenced ? {} : { seen: '' }) },
  }));
}
