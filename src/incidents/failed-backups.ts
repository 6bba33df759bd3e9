import type { Offer } from '../core/card.ts';
import { asText } from '../core/json.ts';
import type { News } from '../core/news.ts';
import { guestName, guestNames } from '../monitoring/detectors/guest-names.ts';
import { badGuests, isFailedBackup } from './kinds.ts';

/** Failed backups as they stand now: who was backed up since is no longer among those that wait. */
export function withoutBackedUp(members: readonly News[], all: readonly News[]): readonly News[] {
  const left = members.flatMap((one): News[] => {
    if (!isFailedBackup(one.kind) || one.phase === 'ends') return [one];
    const good = backedUpSince(one, all);
    const bad = badGuests(one);
    const waiting = bad.filter(({ vmid }) => !good.has(vmid));
    if (waiting.length === bad.length) return [one];
    return waiting.length === 0 ? [] : [{ ...one, guests: waiting, text: textOf(one, bad, waiting) }];
  });
  // That all are backed up again is for the detector to say.
  return left.length > 0 ? left : members;
}

function backedUpSince(one: News, all: readonly News[]): ReadonlySet<number> {
  const later = all.slice(all.indexOf(one) + 1).filter(({ incident }) => incident === one.incident);
  const fine = later.flatMap(({ guests = [] }) => guests.filter(({ result }) => result === 'ok'));
  return new Set(fine.map(({ vmid }) => vmid));
}

type Guests = ReturnType<typeof badGuests>;

function textOf({ text }: News, bad: Guests, waiting: Guests): string {
  const [, ...lines] = text.split('\n');
  const done = bad.filter((guest) => !waiting.includes(guest));
  const isOver = (line: string) => done.some((guest) => line.startsWith(`${guestName(guest)}: `));
  return [
    `Backup FAILED: ${guestNames(waiting, 2)}`,
    `Backed up again: ${guestNames(done, 3)}`,
    ...lines.filter((line) => !isOver(line)),
  ].join('\n');
}

const BUTTONS = 3;

/** A new try on a storage that is still full would fail as well: first comes what fills it. */
export function backupOffers(open: readonly News[]): readonly Offer[] {
  const full = open.filter(({ kind }) => kind === 'storage-full');
  const spaces = full.slice(0, BUTTONS).map(({ facts, node }) => ({
    label: `Show what fills ${asText(facts?.['storage']) || 'it'}`,
    style: 'primary' as const,
    command: 'storage space',
    options: { storage: asText(facts?.['storage']), ...(node ? { node } : {}) },
  }));
  const isHopeless = (error = '') =>
    full.length > 0 && !error.startsWith('Hook script') && /no space|out of space|quota/i.test(error);
  const failed = open.filter(({ kind }) => isFailedBackup(kind) || kind === 'backup-too-old');
  const guests = failed.flatMap(badGuests).filter(({ error }) => !isHopeless(error));
  const retries = [...new Set(guests.map(({ vmid }) => vmid))].slice(0, BUTTONS).map((vmid) => ({
    label: `Retry ${vmid}`,
    style: 'primary' as const,
    command: 'backup run',
    options: { vmid: String(vmid) },
  }));
  return [...spaces, ...retries];
}
