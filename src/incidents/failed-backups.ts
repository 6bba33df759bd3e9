import { type Wording, worded } from '../core/advice.ts';
import type { CommandOffer } from '../core/card.ts';
import { asText } from '../core/json.ts';
import type { News } from '../core/news.ts';
import { vmidsIn } from '../core/text/parts.ts';
import { listVmidsAndNames } from '../monitoring/detectors/guest-names.ts';
import { guestsWithProblem, isFailedBackup } from './kinds.ts';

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
  const later = history.slice(history.indexOf(failure) + 1).filter(({ incident }) => incident === failure.incident);
  const backedUp = later.flatMap(({ guests = [] }) => guests.filter(({ result }) => result === 'ok'));
  return new Set(backedUp.map(({ vmid }) => vmid));
}

type Guests = ReturnType<typeof guestsWithProblem>;

function partlyFixedWording({ lines, advice }: News, failed: Guests, stillFailed: Guests): Wording {
  const backedUp = failed.filter((guest) => !stillFailed.includes(guest));
  const isBackedUp = (vmid: number) => backedUp.some((guest) => guest.vmid === vmid);
  const current = lines.filter((line) => vmidsIn(line).length === 0 || !vmidsIn(line).every(isBackedUp));
  const title = `Backup FAILED: ${listVmidsAndNames(stillFailed, 2)}`;
  return worded(title, [`Backed up again: ${listVmidsAndNames(backedUp, 3)}`, ...current], advice);
}

const MAX_BUTTONS = 3;

/** A retry on a storage that is still full would fail as well, so the first button shows what fills it. */
export function failedBackupOffers(open: readonly News[]): readonly CommandOffer[] {
  const fullStorages = open.filter(({ kind }) => kind === 'storage-full');
  const wouldFailAgain = (error = '') => fullStorages.length > 0 && /no space|out of space|quota/i.test(error);
  const failures = open.filter(({ kind }) => isFailedBackup(kind) || kind === 'backup-too-old');
  // A hook script may have run out of space somewhere else.
  const retriable = failures.flatMap((news) =>
    guestsWithProblem(news).filter(({ error }) => news.blames?.includes('script') || !wouldFailAgain(error)),
  );
  const vmids = [...new Set(retriable.map(({ vmid }) => vmid))];
  return [...fullStorages.slice(0, MAX_BUTTONS).map(showSpaceOffer), ...vmids.slice(0, MAX_BUTTONS).map(retryOffer)];
}

function showSpaceOffer({ facts, node }: News): CommandOffer {
  const storage = asText(facts?.storage);
  const options: Record<string, string> = { storage };
  if (node) options['node'] = node;
  return { label: `Show what fills ${storage || 'it'}`, style: 'primary', command: 'storage space', options };
}

function retryOffer(vmid: number): CommandOffer {
  return { label: `Retry ${vmid}`, style: 'primary', command: 'backup run', options: { vmid: String(vmid) } };
}
