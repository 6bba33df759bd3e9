import type { DetectorWorld, News } from '../../../core/news.ts';
import { guestNames } from '../guest-names.ts';
import type { backupNews } from './news.ts';
import type { VzdumpLog } from './vzdump-log.ts';
import { backedUp, type EndedRun, meantBy, storageOf, takeEnded, type Waiting, waitFor } from './waiting.ts';

/** Which alert the news of a backup run opens, goes on with or ends. */

type Told = ReturnType<typeof backupNews>;
type Untold = Omit<News, 'cluster'>;
type Guests = NonNullable<News['guests']>;

export interface Source {
  readonly log: VzdumpLog;
  /** Epoch seconds. */
  readonly end: number;
  /** The guest that the id of its task names. */
  readonly vmid?: number | undefined;
}

export function placed(memory: Waiting, news: Told, source: Source, world: DetectorWorld): Untold[] {
  const run = runOf(memory, news, source);
  const wasOpen = run.key in memory.waiting;
  const missed = new Set(Object.values(memory.waiting).flatMap((waits) => waits.map(({ vmid }) => vmid)));
  const helped = backedUp(memory, run, world);
  const opens = hasFailed(news) && waitFor(memory, run, missedIn(memory, news, run, source, world), world);
  const ended = takeEnded(memory);
  const again = (news.guests ?? []).filter(({ vmid, result }) => result === 'ok' && missed.has(vmid));
  const ends = (but?: string) =>
    [...ended]
      .filter(([key]) => key !== but)
      .map(([key, lost]) => (lost.length > 0 ? givenUp(key, lost, run.end, world) : madeGood(key, run, again)));
  if (opens) return [{ ...news, incident: run.key, phase: wasOpen ? 'goes-on' : 'opens' }, ...ends()];
  if (hasFailed(news)) return [madeGoodBefore(news, run), ...ends()];
  // The run of one guest is the end of what waited for it, or a word in that thread while others still wait.
  const own = helped.includes(run.key) || run.good.length !== 1 ? run.key : (helped[0] ?? run.key);
  if (ended.get(own)?.length === 0)
    return [{ ...news, incident: own, phase: 'ends', text: backedUpAgain(again, news) }, ...ends(own)];
  // In the thread of an alert that it does nothing for, its guests would count as backed up again.
  const isAside = !helped.includes(own) && wasOpen;
  return [{ ...news, incident: isAside ? `${own}/other` : own, phase: 'note' }, ...ends()];
}

const hasFailed = ({ severity, kind, facts }: Told): boolean =>
  severity === 'error' || kind === 'backup-aborted' || facts?.['unfinished'] === true;

function runOf({ jobs }: Waiting, news: Told, { log, end, vmid }: Source): EndedRun {
  const { guests = [], facts = {} } = news;
  const jobId = news.jobId ?? undefined;
  // By hand each guest is backed up for itself: the next one that fails must not take its place.
  const alone = guests.length === 1 ? guests[0]!.vmid : vmid;
  const named = typeof facts['storage'] === 'string' ? facts['storage'] : undefined;
  return {
    key: `backup/${jobId ?? alone ?? news.node}`,
    node: news.node,
    jobId,
    start: news.startedAt,
    end,
    storage: named ?? jobs.find(({ id }) => id === jobId)?.storage ?? storageOf(log),
    command: log.command,
    good: guests.filter(({ result }) => result === 'ok').map((guest) => guest.vmid),
    isClean: !hasFailed(news) && facts['logIncomplete'] !== true,
  };
}

function missedIn(memory: Waiting, news: Told, run: EndedRun, { vmid }: Source, world: DetectorWorld) {
  const { guests = [], facts = {}, kind } = news;
  const named = (vmids: readonly number[]) => vmids.map((one) => ({ vmid: one, storage: run.storage }));
  // What failed after the archives is tried again by the next run of the job, or of these guests.
  if (facts['unfinished'] === true) return run.jobId === undefined ? named(run.good) : [];
  if (guests.length === 0 && vmid !== undefined) return named([vmid]);
  const bad = named(guests.filter(({ result }) => result !== 'ok').map((guest) => guest.vmid));
  if (guests.length > 0 && kind !== 'backup-aborted') return bad;
  const logged = new Set(guests.map((guest) => guest.vmid));
  return [...bad, ...meantBy(memory, run, world).filter((one) => !logged.has(one.vmid!))];
}

/** A failure that is seen only after the backups that made it good. */
function madeGoodBefore(news: Told, { key }: EndedRun): Untold {
  const [title = ''] = news.text.split('\n');
  return { ...news, incident: `${key}/other`, phase: 'note', text: `${title}, but backed up since` };
}

/** `102 wiki is backed up again`. */
function backedUpAgain(guests: Guests, { node, text }: Told): string {
  const [, ...details] = text.split('\n');
  const title =
    guests.length === 0
      ? `Backups on ${node} work again`
      : `${guestNames(guests, 2)} ${guests.length === 1 ? 'is' : 'are'} backed up again`;
  return [title, ...details].join('\n');
}

const END = { kind: 'backup-succeeded', severity: 'info', phase: 'ends' } as const;

function madeGood(incident: string, { end, node }: EndedRun, again: Guests): Untold {
  const text = again.length === 0 ? `Backups on ${node} work again` : `Backed up again: ${guestNames(again, 3)}`;
  return { ...END, incident, at: end, node, text };
}

/** It ends although these guests were not backed up there. */
export function givenUp(incident: string, vmids: readonly number[], at: number, world: DetectorWorld): Untold {
  const guests = vmids.map((vmid) => world.guests[vmid] ?? { vmid });
  const isRemoved = vmids.length > 0 && vmids.every((vmid) => !(vmid in world.guests));
  const text = [
    guests.length > 0
      ? `failed backup of ${guestNames(guests, 3)}`
      : `failed backup ${incident.replace('backup/', '')}`,
    isRemoved
      ? 'The cluster no longer has what was to be backed up.'
      : 'It was not made good, and no job tries it again.',
  ].join('\n');
  return { ...END, kind: 'backup-recent', incident, at, unseen: true, text };
}
