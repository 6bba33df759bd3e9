import { type GuestVisibility, mentionsHiddenGuest, redactHiddenGuestsInJson } from '../core/guest-visibility.ts';
import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { KINDS } from '../core/news-kinds.ts';
import { listVmidsAndNames } from '../monitoring/detectors/guest-names.ts';
import { describeNewsSubject, problemLabel } from './group-card.ts';
import { openMembers, worstKindAndSeverity } from './grouping.ts';
import { guestsWithProblem, isFailedBackup } from './kinds.ts';

/** This file trims an alert for a person who may see only some guests. Everybody may see problems of a node or storage. */

/** Returns undefined where the whole incident is about hidden guests. */
export function visibleIncident(incident: Incident, sight: GuestVisibility): Incident | undefined {
  if (!sight.isLimited) return incident;
  const news: News[] = [];
  for (const item of incident.news) {
    const visible = visibleNews(item, news, sight);
    if (visible) news.push(visible);
  }
  const first = news.find(({ phase }) => phase === 'opens' || phase === 'goes-on');
  if (!first) return undefined;

  const { held, snoozed } = incident;
  // Escalations name every member, and only messages to channels need them.
  const { escalations: _, ...withoutEscalations } = incident;
  const trimmed: Incident = {
    ...withoutEscalations,
    ...worstKindAndSeverity(news, first),
    ...redactHiddenGuestsInJson({ held, snoozed }, sight),
    key: first.incident,
    news,
  };
  const isOpenOnlyForOthers = openMembers({ news }).length === 0 && openMembers(incident).length > 0;
  if (isOpenOnlyForOthers) return { ...trimmed, state: 'resolved', resolvedAt: incident.changedAt };
  return trimmed;
}

/** Whether a hidden guest's problem is still open in the incident. Acknowledging or snoozing would mute that too. */
export const concernsHiddenGuests = (incident: Incident, sight: GuestVisibility): boolean =>
  openMembers(incident).some(
    (news) => isAboutGuests(news) && guestsWithProblem(news).some(({ vmid }) => sight.hides(vmid)),
  );

const isAboutGuests = ({ guest, guests = [], kind }: News): boolean =>
  guest !== undefined || (guests.length > 0 && (KINDS[kind].topic === 'backup' || KINDS[kind].topic === 'guest'));

function isWhollyHidden({ guest, incident, jobId, kind }: News, sight: GuestVisibility): boolean {
  if (guest) return sight.hides(guest.vmid);
  // The id of a replication job begins with the vmid of its guest.
  if (jobId && KINDS[kind].topic === 'replication') return sight.hides(Number.parseInt(jobId, 10));
  return mentionsHiddenGuest(incident, sight);
}

function visibleNews(news: News, earlier: readonly News[], sight: GuestVisibility): News | undefined {
  if (isWhollyHidden(news, sight)) return undefined;
  const trimmed = withoutHiddenGuests(news, sight);
  if (!isAboutGuests(news) || guestsWithProblem(trimmed).length > 0) return trimmed;

  // None of the person's guests has this problem. If one had it before, it has ended for them.
  const open = openMembers({ news: earlier }).find(({ incident }) => incident === news.incident);
  if (!open || news.phase === 'note') return undefined;
  if (news.phase !== 'ends' && isFailedBackup(news.kind) && open.node !== news.node) return undefined;
  if (news.phase === 'ends' && trimmed.text === news.text) return trimmed;
  return { ...trimmed, phase: 'ends', text: `OK again: ${describeNewsSubject(open)}` };
}

/** This matches `3 guests`. */
const COUNTS_GUESTS = /\b\d+ (?:other )?(?:guests?|containers?|VMs?)\b/;
/** This matches `and 5 more` and `1 of 2`. */
const COUNTS_ANY = /\b\d+ (?:more|of \d+|OK)\b/;

/** A line that names or counts hidden guests is left out whole: with holes it would still say how many they are. */
function withoutHiddenGuests(news: News, sight: GuestVisibility): News {
  const { guests = [], facts, text } = news;
  const visible = guests.filter(({ vmid }) => !sight.hides(vmid));
  const hidden = guests.filter(({ vmid }) => sight.hides(vmid)).map(({ vmid, name = '' }) => [vmid, name] as const);
  const sightWithNames = hidden.length > 0 ? { ...sight, hidden: new Map([...sight.hidden, ...hidden]) } : sight;
  const revealsHidden = (line: string) =>
    mentionsHiddenGuest(line, sightWithNames) ||
    COUNTS_GUESTS.test(line) ||
    (hidden.length > 0 && COUNTS_ANY.test(line));

  // A button that cannot work here becomes a line on the card, with the number and the node of its guest.
  const offers = news.offers?.filter(({ options }) => {
    const vmid = Number.parseInt(options['vmid'] ?? options['job'] ?? '', 10);
    return Number.isNaN(vmid) || !sight.hides(vmid);
  });
  const trimmed = { ...news, offers, ...redactHiddenGuestsInJson({ facts, guests: news.guests }, sightWithNames) };
  const [title = '', ...body] = text.split('\n');
  if (![title, ...body].some(revealsHidden)) return trimmed;

  const titleSubject = describeNewsSubject(isAboutGuests(news) ? trimmed : { ...trimmed, guests: [] });
  const lines = [revealsHidden(title) ? `${problemLabel(trimmed)}: ${titleSubject}` : title];
  if (!isAboutGuests(news) && visible.length > 0) lines.push(`It concerns ${listVmidsAndNames(visible)}.`);
  lines.push(...body.filter((line) => !revealsHidden(line)));
  return { ...trimmed, text: lines.join('\n') };
}
