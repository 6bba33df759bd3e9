import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { Notice } from '../../../src/core/commands/schedule.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { capitalize, countOf, formatIsoDateTimeWithZone } from '../../../src/core/text/format.ts';
import {
  distinctChangedKeys,
  type GithubKeyLookup,
  type GrantKeyChange,
  keyDiffLines,
  listGrantedPlaces,
} from './key-changes.ts';

/** What people read when GitHub shows other keys of somebody than those that were granted. */

export interface KeyChangeSubject {
  readonly id: string;
  readonly name: string;
  readonly login?: string;
  /** When the change was first seen, in epoch milliseconds. */
  readonly at: number;
  readonly zone: string;
}

type NoticeCard = Notice['card'];

const MAX_CONTAINERS_SHOWN = 4;

/** Gives `103 nutrition, 110 metabase`. */
function listContainers(grants: readonly Grant[]): string {
  const byVmid = grants.toSorted((a, b) => a.vmid - b.vmid);
  const names = [...new Set(byVmid.map(({ vmid, guest }) => `${vmid} ${guest}`))];
  const shown = names.slice(0, MAX_CONTAINERS_SHOWN);
  if (names.length > MAX_CONTAINERS_SHOWN) shown.push(`${names.length - MAX_CONTAINERS_SHOWN} more`);
  return shown.join(', ');
}

function firstSeenLine({ at, login, zone }: KeyChangeSubject): string {
  const seen = `Seen ${formatIsoDateTimeWithZone(at, zone)}`;
  return login ? `${seen}, ${login} on GitHub` : seen;
}

/** Accounts made by hand may have had fewer keys from the start: that is no change on GitHub. */
const onlyImportedWithFewerKeys = (changes: readonly GrantKeyChange[]): boolean =>
  changes.every(({ grant, removed }) => grant.adopted === true && removed.length === 0);

/** GitHub deletes SSH keys after a year without use (docs.github.com, Deleted or missing SSH keys). */
const PERHAPS_UNUSED =
  'GitHub also deletes keys that were not used for a year, so the person may not have removed them.';

/** `note` says what the bot does about the change by itself. */
export function keysChangedCard(
  who: KeyChangeSubject,
  changes: readonly GrantKeyChange[],
  note?: string,
  warnings: readonly string[] = [],
): NoticeCard {
  const added = distinctChangedKeys(changes, 'added');
  const removed = distinctChangedKeys(changes, 'removed');
  const isOnlyUnused = note === undefined && onlyImportedWithFewerKeys(changes);

  const counts: string[] = [];
  if (removed.length > 0) counts.push(`${countOf(removed.length, 'key')} removed`);
  if (added.length > 0) counts.push(`${countOf(added.length, 'key')} ${isOnlyUnused ? 'not used here' : 'added'}`);

  const lines = note === undefined ? [...warnings] : [note, ...warnings];
  // The bot removes no key from an imported grant by itself, so the note is not about those.
  const undecided = changes.filter(
    (change) => change.removed.length > 0 && (note === undefined || change.grant.adopted),
  );
  if (undecided.length > 0) {
    const keysOpen = distinctChangedKeys(undecided, 'removed').length === 1 ? 'key still opens' : 'keys still open';
    lines.push(`The removed ${keysOpen} ${listContainers(undecided.map(({ grant }) => grant))}.`);
  }
  if (removed.some(({ refused }) => refused === undefined)) lines.push(PERHAPS_UNUSED);
  if (added.length > 0) lines.push(`The new ${added.length === 1 ? 'key does' : 'keys do'} not work here yet.`);
  if (note === undefined || added.length + undecided.length > 0)
    lines.push(`Next: check outside chat that ${who.name} made this change, then apply it.`);

  const headline = isOnlyUnused ? 'More keys on GitHub' : 'GitHub keys CHANGED';
  return {
    title: `${headline}: ${who.name}, ${counts.join(', ')}`,
    tone: 'warning',
    lines,
    details: [
      ...keyDiffLines(changes),
      `Access to ${listGrantedPlaces(changes.map(({ grant }) => grant))}`,
      firstSeenLine(who),
    ],
  };
}

export function accountTakeoverCard(
  who: KeyChangeSubject,
  grants: readonly Grant[],
  { why, next }: Extract<GithubKeyLookup, { state: 'stranger' }>,
): NoticeCard {
  return {
    title: `GitHub account may be somebody else’s now: ${who.name}`,
    tone: 'bad',
    lines: [
      `${capitalize(why)}.`,
      `The old keys still open ${listContainers(grants)}. No new key was added.`,
      `Next: check outside chat which GitHub account belongs to ${who.name}.`,
    ],
    details: [capitalize(next), `Access to ${listGrantedPlaces(grants)}`, firstSeenLine(who)],
  };
}

export const otherPlacesLine = (places: string): string =>
  `The nightly check has also seen the deleted key in lines that were added by hand, for ${places}. Delete it there.`;

export const ownedVmsLine = (labels: readonly string[]): string =>
  `The deleted key gives root in ${[...new Set(labels)].join(', ')}, where Bascule cannot remove it. Delete it from authorized_keys inside, then in Proxmox (Cloud-Init).`;

export const noKeyLine = (name: string, grants: readonly Grant[]): string =>
  `No granted key is left, so ${name} cannot log in to ${listContainers(grants)}.`;

/** Nothing differs from GitHub any more, and yet the grants open nothing. */
export function noKeyCard(who: KeyChangeSubject, warnings: readonly string[]): NoticeCard {
  return {
    title: `NO SSH key: ${who.name}`,
    tone: 'warning',
    lines: [...warnings, PERHAPS_UNUSED, `Next: ${who.name} adds a key on GitHub, or remove the access.`],
    details: [firstSeenLine(who)],
  };
}

export function holderCard({ id }: KeyChangeSubject): NoticeCard {
  const sync = commandText('ssh sync', { person: id });
  return {
    title: 'Your SSH access has NO key',
    tone: 'warning',
    lines: [
      'GitHub no longer shows the keys that were granted, so Bascule has removed them.',
      cardText`Next: add a key on GitHub if you have none there, then ask for it with ${sync}`,
    ],
  };
}

export const keysOutdatedCard = (who: KeyChangeSubject): NoticeCard => ({
  title: `Outdated: GitHub keys of ${who.name}`,
  tone: 'plain',
  lines: ['The keys have changed again, see the newer message.'],
});

/** `elsewhere` says where a deleted key still works. */
export function keysResolvedCard(who: KeyChangeSubject, why: string, elsewhere: readonly string[] = []): NoticeCard {
  if (elsewhere.length > 0)
    return {
      title: `Deleted GitHub key STILL works: ${who.name}`,
      tone: 'warning',
      lines: [`${capitalize(why)}.`, ...elsewhere],
    };
  return { title: `Resolved: GitHub keys of ${who.name}`, tone: 'good', lines: [`${capitalize(why)}.`] };
}

const OFFERS = {
  apply: { label: 'Apply', style: 'primary', command: 'ssh sync' },
  keep: { label: 'Keep old keys', command: 'ssh keep' },
  revoke: { label: 'Remove all access', style: 'danger', command: 'ssh revoke' },
} as const;

/** `cluster` is given when the person has access on other clusters too, since each cluster removes only its own. */
export function keyChangeOffers(
  person: string,
  names: readonly (keyof typeof OFFERS)[],
  cluster: string | undefined,
): readonly CommandOffer[] {
  return names.map((name) => {
    const offer = { ...OFFERS[name], options: { person } };
    if (name === 'revoke' && cluster !== undefined) return { ...offer, label: `Remove all access on ${cluster}` };
    return offer;
  });
}
