import { adviceOf, type Wording, worded } from '../../core/alerts/advice.ts';
import { guestsWithProblem } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { asText } from '../../core/basics/json.ts';
import type { CardText, CommandOffer } from '../../core/chat/card.ts';
import { HALF_DONE } from '../../core/pve/locks.ts';
import { cardText } from '../../core/text/card-text.ts';
import { BACKUP_FAILED } from '../../core/text/common-words.ts';
import { linesAtMost } from '../../core/text/format.ts';
import { quoted, vmidsIn } from '../../core/text/parts.ts';
import { listVmidsAndNames } from '../../monitoring/detectors/guest-names.ts';
import { distinctOffers } from '../cards/distinct-offers.ts';
import { isFailedBackup } from '../kinds.ts';
import type { AlertCardContext } from '../subjects/subject.ts';

/** Returns the members without those guests whose backup failed but who have been backed up since. */
export function withoutBackedUpGuests(members: readonly News[], history: readonly News[]): readonly News[] {
  const remaining = members.flatMap((member): News[] => {
    if (!isFailedBackup(member.kind) || member.phase === 'ends') return [member];
    const backedUp = backedUpSince(member, history);
    const failed = guestsWithProblem(member);
    const stillFailed = failed.filter(({ vmid }) => !backedUp.has(vmid));
    if (stillFailed.length === failed.length) return [member];
    if (stillFailed.length === 0) return [];
    return [{ ...member, guests: stillFailed, ...partlyFixedWording(member, failed, stillFailed) }];
  });
  // Only the detector may say that all guests are backed up again.
  return remaining.length > 0 ? remaining : members;
}

function backedUpSince(failure: News, history: readonly News[]): ReadonlySet<number> {
  const later = history
    .slice(history.indexOf(failure) + 1)
    .filter(({ incident, facts }) => incident === failure.incident && !facts?.isUnproven);
  const backedUp = later.flatMap(({ guests = [] }) => guests.filter(({ result }) => result === 'ok'));
  return new Set(backedUp.map(({ vmid }) => vmid));
}

type Guests = ReturnType<typeof guestsWithProblem>;

function partlyFixedWording({ lines, advice }: News, failed: Guests, stillFailed: Guests): Wording {
  const backedUp = failed.filter((guest) => !stillFailed.includes(guest));
  const isBackedUp = (vmid: number) => backedUp.some((guest) => guest.vmid === vmid);
  const current = lines.filter((line) => vmidsIn(line).length === 0 || !vmidsIn(line).every(isBackedUp));
  const title = `${BACKUP_FAILED}: ${listVmidsAndNames(stillFailed, 2)}`;
  return worded(title, [`Backed up again: ${listVmidsAndNames(backedUp, 3)}`, ...current], advice);
}

const MAX_JOB_LINES = 3;

/** A guest may be in several jobs, so the card says which one failed, and where that writes to. */
export function failedJobLines(open: readonly News[]): readonly CardText[] {
  const failures = open.filter(({ kind }) => isFailedBackup(kind));
  const distinct = new Map(failures.map((news) => [[news.jobId, news.facts?.storage].join(), news]));
  const lines = [...distinct.values()].flatMap(({ jobId, facts }): CardText[] => {
    const storage = facts?.storage;
    if (!jobId) return storage ? [`Storage: ${storage}`] : [];
    return [cardText`Job: ${quoted(facts?.jobName ?? jobId)}${storage ? `, to storage ${storage}` : ''}`];
  });
  return linesAtMost(lines, MAX_JOB_LINES);
}

const MAX_BUTTONS = 3;

type Locks = Pick<AlertCardContext, 'mayHaveLock'>;

/** Returns the guests that still have the lock on which their backup failed. */
function lockedGuests(news: News, { mayHaveLock = () => true }: Locks) {
  return (isFailedBackup(news.kind) ? guestsWithProblem(news) : []).flatMap(({ vmid, error = '' }) => {
    const [, type, lock = ''] = /\b(CT|VM) is locked \(([\w-]+)\)/.exec(error) ?? [];
    return type && mayHaveLock(vmid, lock, news.at ?? 0) ? { vmid, lock, command: `${type.toLowerCase()} unlock` } : [];
  });
}

export function unlockOffers(open: readonly News[], scene: Locks): readonly CommandOffer[] {
  const offers = open
    .flatMap((news) => lockedGuests(news, scene))
    .filter(({ lock }) => lock in HALF_DONE)
    .map(
      ({ vmid, command }): CommandOffer => ({
        label: `Unlock ${vmid}`,
        style: 'primary',
        command,
        options: { vmid: String(vmid) },
      }),
    );
  return distinctOffers(offers).slice(0, MAX_BUTTONS);
}

export function withRetryOnceUnlocked(news: News, scene: Locks): News {
  if (!isFailedBackup(news.kind) || news.advice?.id !== 'unlock' || lockedGuests(news, scene).length > 0) return news;
  const says = 'retry the backup, since that lock is gone.';
  return { ...news, advice: { ...news.advice, id: 'retry-backup', says } };
}

/** The line for root is needed only where the set-up or a check has taken the button away. */
export function withoutAdviceToUnlock(lines: readonly CardText[] | undefined, offers: readonly CommandOffer[]) {
  const offered = offers.flatMap(({ command, options }) =>
    command.endsWith(' unlock') ? Number(options['vmid']) : [],
  );
  return lines?.filter(
    (line) => adviceOf(line)?.id !== 'unlock' || !vmidsIn(line).some((vmid) => offered.includes(vmid)),
  );
}

/** A retry on a storage that is still full would fail as well, so the first button shows what fills it. */
export function failedBackupOffers(open: readonly News[]): readonly CommandOffer[] {
  const fullStorages = open.filter(({ kind }) => kind === 'storage-full');
  const isFull = (storage: string | undefined) =>
    fullStorages.some(({ facts }) => storage === undefined || facts?.storage === storage);
  const failures = open.filter(({ kind }) => isFailedBackup(kind) || kind === 'backup-too-old');
  const retries = failures.flatMap((news) =>
    guestsWithProblem(news).flatMap(({ vmid, error = '' }) => {
      if (news.advice?.id === 'edit-backup-job' && error.includes('unable to find VM')) return [];
      // A hook script may have run out of space somewhere else.
      const lackedSpace = !news.blames?.includes('script') && /no space|out of space|quota/i.test(error);
      return storagesToRetry(news, vmid)
        .filter((storage) => !(lackedSpace && isFull(storage)))
        .map((storage) => retryOffer(vmid, storage, news));
    }),
  );
  return [fullStorages.map(showSpaceOffer), retries].flatMap((offers) => distinctOffers(offers).slice(0, MAX_BUTTONS));
}

/** Where the news do not know the storage, it is undefined, and `backup run` takes that of the guest's job. */
function storagesToRetry({ facts = {} }: News, vmid: number): readonly (string | undefined)[] {
  const ofGuest = facts.oldBackups?.filter((old) => old.vmid === vmid).map(({ storage }) => storage);
  return ofGuest ?? facts.oldOn ?? [facts.storage];
}

function showSpaceOffer({ facts, node }: News): CommandOffer {
  const storage = asText(facts?.storage);
  const options = { storage, ...(node && { node }) };
  return { label: `Show what fills ${storage || 'it'}`, style: 'primary', command: 'storage space', options };
}

/** Retry backs the guest up to the same storage and in the same mode. After a failed test, that word would mislead. */
function retryOffer(vmid: number, storage: string | undefined, { facts, advice }: News): CommandOffer {
  const mode = facts?.backupMode;
  const options = { vmid: String(vmid), ...(storage && { storage }), ...(mode && { mode }) };
  const label = advice?.id === 'test-new-backup' ? `Back up ${vmid}` : `Retry ${vmid}`;
  return { label, style: 'primary', command: 'backup run', options };
}
