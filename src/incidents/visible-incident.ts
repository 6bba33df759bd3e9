import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { jsonWithoutHidden, namesHidden, type Sight } from '../core/sight.ts';
import { guestNames } from '../monitoring/detectors/guest-names.ts';
import { gravest, openMembers } from './group.ts';
import { subject, titleOfNews } from './group-card.ts';
import { badGuests, isFailedBackup } from './kinds.ts';

/** An alert as it is for somebody who may see only some guests. Trouble of a node or storage is everybody's. */

/** It is undefined where all of it is about hidden guests. */
export function visibleIncident(incident: Incident, sight: Sight): Incident | undefined {
  if (!sight.isLimited) return incident;
  const news: News[] = [];
  for (const one of incident.news) news.push(...visibleNews(one, news, sight));
  const first = news.find(({ phase }) => phase === 'opens' || phase === 'goes-on');
  if (!first) return undefined;
  const isOverForThem = openMembers({ news }).length === 0 && openMembers(incident).length > 0;
  const { held, snoozed } = incident;
  // Escalations name every member, and only messages to channels need them.
  const { escalations: _, ...shown } = incident;
  return {
    ...shown,
    ...gravest(news, first),
    ...jsonWithoutHidden({ held, snoozed }, sight),
    ...(isOverForThem ? { state: 'resolved', resolvedAt: incident.changedAt } : {}),
    key: first.incident,
    news,
  };
}

/** Whether the trouble of a hidden guest is still open in it. Acknowledging or snoozing would mute that too. */
export const isAlsoOfOthers = (incident: Incident, sight: Sight): boolean =>
  openMembers(incident).some((news) => isAboutGuests(news) && badGuests(news).some(({ vmid }) => sight.hides(vmid)));

const isAboutGuests = ({ guest, guests = [], kind }: News): boolean =>
  guest !== undefined || (guests.length > 0 && /^(backup|guest)-/.test(kind));

/** The id of a replication job begins with the number of its guest. */
function guestOf({ guest, jobId, kind }: News): number | undefined {
  return guest?.vmid ?? (jobId && kind.startsWith('replication-') ? Number.parseInt(jobId, 10) : undefined);
}

function visibleNews(news: News, before: readonly News[], sight: Sight): readonly News[] {
  const vmid = guestOf(news);
  if (vmid === undefined ? namesHidden(news.incident, sight) : sight.hides(vmid)) return [];
  const own = withOwnGuests(news, sight);
  if (!isAboutGuests(news) || badGuests(own).length > 0) return [own];
  // None of their guests has this trouble. If one had it before, that is over.
  const open = openMembers({ news: before }).find(({ incident }) => incident === news.incident);
  if (!open || news.phase === 'note') return [];
  if (news.phase !== 'ends' && isFailedBackup(news.kind) && open.node !== news.node) return [];
  const isAsItWas = news.phase === 'ends' && own.text === news.text;
  return [isAsItWas ? own : { ...own, phase: 'ends', text: `OK again: ${subject(open)}` }];
}

/** `3 guests`, `and 5 more`, `1 of 2`. */
const COUNTS_GUESTS = /\b\d+ (?:other )?(?:guests?|containers?|VMs?)\b/;
const COUNTS_ANY = /\b\d+ (?:more|of \d+|OK)\b/;

/** A line that names or counts others' guests is left out whole: with holes it would still say how many they are. */
function withOwnGuests(news: News, sight: Sight): News {
  const { guests = [], facts, text } = news;
  const mine = guests.filter(({ vmid }) => !sight.hides(vmid));
  const gone = guests.filter(({ vmid }) => sight.hides(vmid)).map(({ vmid, name = '' }) => [vmid, name] as const);
  const knowing = { ...sight, hidden: gone.length > 0 ? new Map([...sight.hidden, ...gone]) : sight.hidden };
  const tells = (line: string) =>
    namesHidden(line, knowing) || COUNTS_GUESTS.test(line) || (gone.length > 0 && COUNTS_ANY.test(line));
  const own = { ...news, ...jsonWithoutHidden({ facts, guests: news.guests }, knowing) };
  const [title = '', ...lines] = text.split('\n');
  if (![title, ...lines].some(tells)) return own;
  const isOfGuests = isAboutGuests(news);
  const plainTitle = `${titleOfNews(own)}: ${subject(isOfGuests ? own : { ...own, guests: [] })}`;
  const affected = isOfGuests || mine.length === 0 ? [] : [`It concerns ${guestNames(mine)}.`];
  return {
    ...own,
    text: [tells(title) ? plainTitle : title, ...affected, ...lines.filter((line) => !tells(line))].join('\n'),
  };
}
