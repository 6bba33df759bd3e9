import { type Incident, type Silence, silenceText } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { openMembers } from './group.ts';
import { badGuests, namesOf } from './kinds.ts';
import { isOfSystem } from './system-groups.ts';

/** Why nothing is told of it now; undefined: no silence covers all of it. */
export function silencedBy(incident: Incident, silences: readonly Silence[]): string | undefined {
  if (silences.length === 0) return undefined;
  const open = openMembers(incident);
  const members = open.length > 0 ? open : incident.news;
  const by = members.map((news) => silences.find((silence) => covers(silence, news)));
  const [first] = by;
  if (first === undefined || by.includes(undefined)) return undefined;
  return `silenced: ${silenceText(first)}, ${first.reason}`;
}

/** Each thing it names must be met; a guest only when no other guest is in trouble too. */
export function covers({ node, vmid, storage, kind }: Silence, news: News): boolean {
  if (kind !== undefined && !namesOf(news.kind).includes(kind)) return false;
  if (node !== undefined && ![news.node, news.from, nodeOf(news.incident)].includes(node)) return false;
  if (storage !== undefined && storage !== (isOfSystem(news) ? news.facts?.['storage'] : storageOf(news.incident)))
    return false;
  if (vmid === undefined) return true;
  const guests = badGuests(news);
  return guests.length > 0 && guests.every((guest) => guest.vmid === vmid);
}

/** `storage/nas`; `storage/ovh1/local` of one that each node has for itself. */
const storageOf = (incident: string): string | undefined => /^storage\/(?:.*\/)?([^/]+)$/.exec(incident)?.[1];

const nodeOf = (incident: string): string | undefined => /^node\/(.+)$/.exec(incident)?.[1];
