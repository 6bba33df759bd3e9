import type { Card, Table } from '../core/card.ts';
import type { Incident } from '../core/incident.ts';
import { asText } from '../core/json.ts';
import type { News, NewsKind } from '../core/news.ts';
import { sentence } from '../core/text/format.ts';
import { guestName, someOf } from '../monitoring/detectors/guest-names.ts';
import { ENDING_WORDS, endingOf } from './ending.ts';
import { badGuests, isFailedBackup } from './kinds.ts';
import { isOfSystem } from './system-groups.ts';

/** The card of many that have one cause, so far as can be seen: one title, one table. */

/** Members a card names one by one; the rest is counted. */
const ROWS = 40;

export function groupCard(
  { state }: Pick<Incident, 'state'>,
  members: readonly News[],
): Pick<Card, 'title' | 'lines' | 'table'> {
  const isBad = ({ phase }: News) => phase !== 'ends';
  const bad = members.filter(isBad).toSorted((a, b) => Number(isCause(b)) - Number(isCause(a)));
  const over = members.filter(({ phase }) => phase === 'ends');
  const rows = bad.flatMap(rowsOf);
  const causes = counted(rows.map(([, cause]) => cause));
  const step = stepOf(bad);
  const isOver = state === 'resolved' || bad.length === 0;
  return {
    title: isOver ? endTitle(members) : titleOf(bad, over.filter(({ unseen }) => !unseen).length),
    lines: isOver
      ? []
      : [
          ...(causes.length === 1
            ? [causes[0]![0]]
            : // What only one of them has stands in the table.
              causes.flatMap(([cause, count]) => (count > 1 ? [`${count} × ${cause}`] : [])).slice(0, 3)),
          ...(step ? [step] : []),
        ],
    table: tableOf([...rows, ...over.map((news) => [rowName(news), news.unseen ? 'no longer seen' : 'OK again'])]),
  };
}

/** Only those are called OK that an answer has shown so. */
export function endTitle(members: readonly News[]): string {
  const names = (some: readonly News[]) => someOf([...new Set(some.map(subject))], 2);
  const ending = endingOf({ state: 'resolved', news: members }) ?? 'resolved';
  if (ending === 'resolved') return `Resolved: ${names(members)} are OK again`;
  const well = members.filter(({ phase, unseen }) => phase === 'ends' && !unseen);
  const title = `${ENDING_WORDS[ending]}: ${names(members.filter((one) => !well.includes(one)))}`;
  return well.length > 0 ? `${title}; OK again: ${names(well)}` : title;
}

export const tableOf = (rows: Table['rows']): Table => ({
  columns: ['What', 'State'],
  rows: rows.slice(0, ROWS).concat(rows.length > ROWS ? [[`… ${rows.length - ROWS} more`, '']] : []),
});

/** `Storage NOT AVAILABLE: nfs; backup FAILED: 103, 117 and 5 more`: the cause stands first. */
function titleOf(bad: readonly News[], over: number): string {
  const parts = [...Map.groupBy(bad, titleOfNews)].slice(0, 3).map(([what, some]) => `${what}: ${namesOf(some)}`);
  return [...parts, ...(over > 0 ? [`${over} OK again`] : [])].join('; ');
}

/** Jobs of one datastore have the same subject, so that only their count shows how many fail. */
function namesOf(members: readonly News[]): string {
  const names = [...new Set(members.flatMap(subjects))];
  const areJobs = names.length < members.length && members.every((news) => datastoreWork(news));
  return `${areJobs ? `${members.length} jobs of ` : ''}${someOf(names, 2)}`;
}

const isCause = ({ kind }: News): boolean => kind.startsWith('storage-');

const TITLES: Partial<Record<NewsKind, string>> = {
  'backup-partial': 'Backup FAILED',
  'backup-failed': 'Backup FAILED',
  'backup-aborted': 'Backup ABORTED',
  'backup-node-died': 'Backup ABORTED',
  'backup-not-covered': 'No backup job',
  'backup-too-old': 'Backup TOO OLD',
  'backup-hangs': 'Backup HANGS',
  'backup-verify-failed': 'Verification FAILED',
  'backup-sync-failed': 'Sync FAILED',
  'datastore-gc-failed': 'Garbage collection FAILED',
  'datastore-prune-failed': 'Prune FAILED',
  'replication-failed': 'Replication FAILED',
  'replication-overdue': 'Replication LATE',
  'replication-never-run': 'Replication has NEVER run',
  'storage-full': 'Storage almost full',
  'storage-offline': 'Storage NOT AVAILABLE',
  'disk-full': 'Disk almost full',
  'site-down': 'Site DOWN',
  'guest-service-failed': 'Service FAILED',
  'guest-out-of-memory': 'Out of memory',
  'zfs-degraded': 'ZFS pool NOT OK',
  'certificate-expiring': 'Certificate expires',
  'node-lost': 'Node UNREACHABLE',
  'guest-down': 'Guest DOWN',
  'guest-locked': 'Guest LOCKED',
};

export function titleOfNews({ kind, facts }: News): string {
  if (kind === 'storage-full' && Number(facts?.['percent']) >= 99.5) return 'Storage FULL';
  return TITLES[kind] ?? sentence(kind.replaceAll('-', ' '));
}

function subjects(news: News): readonly string[] {
  if (isOfSystem(news)) return [asText(news.facts?.['subject'])];
  if (news.kind.startsWith('link-')) return [news.incident.replace('link/', 'corosync link ')];
  const guests = isCause(news) ? [] : badGuests(news);
  if (guests.length > 0) return guests.map(guestName);
  const { facts, incident, jobId, node } = news;
  const storage = isCause(news) || news.kind.startsWith('zfs-') ? (facts?.['storage'] ?? facts?.['pool']) : undefined;
  if (typeof storage === 'string') return [node ? `${storage} on ${node}` : storage];
  return [datastoreWork(news)?.[1] ?? jobId ?? incident.replace(/^[a-z-]+\//, '')];
}

export const subject = (news: News): string => someOf(subjects(news), 2);

/** Of `Sync FAILED: datastore backups to offsite` the work and what it was done to. */
function datastoreWork({ facts, text }: News): readonly [work: string, datastore: string] | undefined {
  const datastore = facts?.['datastore'];
  if (typeof datastore !== 'string') return undefined;
  const [, work, what] = /^([A-Z][a-z ]+?) (?:FAILED|OK|done with warnings): (.+)/.exec(text) ?? [];
  return work && what ? [work, what] : ['Backup server', `datastore ${datastore}`];
}

/** One datastore may have several rows. */
function rowName(news: News): string {
  const [work, what] = datastoreWork(news) ?? [];
  if (!work || !what) return subject(news);
  return `${news.jobId ? `${work} ${news.jobId}` : work}, ${what}`;
}

/** Each guest whose backup failed has its own, with its own reason. */
function rowsOf(news: News): readonly (readonly [name: string, cause: string])[] {
  const guests = isFailedBackup(news.kind) ? badGuests(news) : [];
  if (guests.length === 0) return [[rowName(news), causeOf(news)]];
  return guests.map((guest) => [guestName(guest), guest.error ?? causeOf(news)]);
}

/** What those need that only follow from the cause, where it is the same for all; else what the cause needs. */
function stepOf(bad: readonly News[]): string | undefined {
  const [first, ...others] = counted(bad.filter((news) => !isCause(news)).map(nextOf));
  if (first?.[0] && others.length === 0) return first[0];
  return bad.filter(isCause).map(nextOf).find(Boolean);
}

/** Why, as short as it is said: the guest's own error, a reason, or else the first line. */
function causeOf(news: News): string {
  const error = badGuests(news).find((guest) => guest.error)?.error;
  const reason = news.facts?.['error'] ?? news.facts?.['reason'];
  return error ?? (typeof reason === 'string' ? reason : news.text.split('\n')[0]!);
}

const nextOf = ({ text }: News): string => text.split('\n').find((line) => line.startsWith('Next: ')) ?? '';

function counted(texts: readonly string[]): readonly (readonly [string, number])[] {
  const counts = new Map<string, number>();
  for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1]);
}
