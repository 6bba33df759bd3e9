import { z } from 'zod';
import type { Card, Offer } from '../core/card.ts';
import type { Incident } from '../core/incident.ts';
import { clock, zoneName } from '../core/text/format.ts';
import { guestName } from '../monitoring/detectors/guest-names.ts';
import { lossText } from '../monitoring/detectors/ha/data-loss.ts';
import { downNames } from './failover-card.ts';
import { keepLines, replicasAtRisk, type Since } from './lost-changes.ts';
import { outageIn } from './outage.ts';

/** Guests of a failed node that HA leaves to people: the button that starts them elsewhere, and the card once that is done. */

/** So many guests have a line of their own. */
const LINES = 4;

const guestFact = z.object({ vmid: z.number(), type: z.enum(['lxc', 'qemu']).optional(), name: z.string().optional() });
const lossFact = z
  .object({
    basis: z.string(),
    lastSync: z.number().optional(),
    lastAlive: z.number().optional(),
    seconds: z.tuple([z.number(), z.number()]).nullable(),
  })
  .transform(({ lastSync, lastAlive, ...loss }) => ({
    ...loss,
    ...(lastSync === undefined ? {} : { lastSync }),
    ...(lastAlive === undefined ? {} : { lastAlive }),
  }));
const recoveredFact = z.array(guestFact.extend({ to: z.string(), dataLoss: lossFact.optional() }));
type Recovered = z.output<typeof recoveredFact>[number];

export function recoveredOf({ news }: Pick<Incident, 'news'>): readonly Recovered[] {
  const said = news.findLast(({ facts }) => Array.isArray(facts?.['recovered']))?.facts?.['recovered'];
  return recoveredFact.safeParse(said).data ?? [];
}

/** What runs where and from which copy, what the node itself still has, and how that is kept or brought over. */
export function recoveredCard(incident: Incident, zone: string, since: Since): Pick<Card, 'title' | 'lines'> {
  const guests = recoveredOf(incident);
  const node = incident.news.find((one) => one.node !== undefined)?.node ?? incident.key.replace(/^node\//, '');
  const isOver = incident.state === 'resolved';
  const safe = replicasAtRisk(incident).filter(({ job }) => since.disabled.has(job));
  const paused = safe.length > 0 ? `, replication ${safe.map(({ job }) => job).join(', ')} DISABLED` : '';
  const places = guests.map((guest) => `${named(guest)} on ${guest.to}`).join(', ');
  return {
    title: isOver ? `${node} is back${paused}` : `Node UNREACHABLE: ${node}, started elsewhere: ${places}`,
    lines: [
      ...(guests.length > LINES ? [`Started elsewhere: ${places}.`] : guests.map((guest) => stateLine(guest, zone))),
      ...(isOver ? [`${node} does not start ${guests.length === 1 ? 'it' : 'them'} again.`] : []),
      ...(isOver ? [] : downNames(incident).map((names) => `Not started elsewhere: ${names}`)),
      ...keepLines(incident, [], node, zone, since),
    ],
  };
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
  const there = last?.kind === 'node-lost' ? String(last.facts?.['state']) : '';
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
