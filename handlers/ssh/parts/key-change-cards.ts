import type { Offer } from '../../../src/core/card.ts';
import type { Grant } from '../../../src/core/records-kept.ts';
import type { Notice } from '../../../src/core/schedule.ts';
import { count, dateTimeWithZone, sentence } from '../../../src/core/text/format.ts';
import { type Change, diffLines, keysOf, type Look, placesOf } from './key-changes.ts';

/** What people read when GitHub shows other keys of somebody than those that were granted. */

export interface Who {
  readonly id: string;
  readonly name: string;
  readonly login?: string;
  /** When it was first seen, epoch milliseconds. */
  readonly at: number;
  readonly zone: string;
}

type NoticeCard = Notice['card'];

const SHOWN = 4;

/** `103 nutrition, 110 metabase` */
function containers(grants: readonly Grant[]): string {
  const names = [...new Set(grants.toSorted((a, b) => a.vmid - b.vmid).map(({ vmid, guest }) => `${vmid} ${guest}`))];
  return [...names.slice(0, SHOWN), ...(names.length > SHOWN ? [`${names.length - SHOWN} more`] : [])].join(', ');
}

const seenAt = ({ at, login, zone }: Who): string =>
  `Seen ${dateTimeWithZone(at, zone)}${login ? `, ${login} on GitHub` : ''}`;

/** Accounts made by hand may have had fewer keys from the start: that is no change on GitHub. */
const neverHad = (changes: readonly Change[]): boolean =>
  changes.every(({ grant, removed }) => grant.adopted === true && removed.length === 0);

/** GitHub deletes SSH keys after a year without use (docs.github.com, Deleted or missing SSH keys). */
const PERHAPS_UNUSED = 'GitHub also deletes keys that were not used for a year: it need not be their doing.';

/** `note`: what the bot does about it by itself. */
export function changedCard(who: Who, changes: readonly Change[], note?: string): NoticeCard {
  const [added, removed] = [keysOf(changes, 'added'), keysOf(changes, 'removed')];
  const fewer = note === undefined && neverHad(changes);
  const counts = [
    ...(removed.length > 0 ? [`${count(removed.length, 'key')} removed`] : []),
    ...(added.length > 0 ? [`${count(added.length, 'key')} ${fewer ? 'not used here' : 'added'}`] : []),
  ].join(', ');
  const open = containers(changes.filter((change) => change.removed.length > 0).map(({ grant }) => grant));
  return {
    title: `${fewer ? 'More keys on GitHub' : 'GitHub keys CHANGED'}: ${who.name}, ${counts}`,
    tone: 'warning',
    lines: [
      ...(removed.length > 0 && note === undefined
        ? [`The removed ${removed.length === 1 ? 'key still opens' : 'keys still open'} ${open}.`]
        : []),
      ...(note === undefined ? [] : [note]),
      ...(removed.some(({ refused }) => refused === undefined) ? [PERHAPS_UNUSED] : []),
      ...(added.length > 0 ? [`The new ${added.length === 1 ? 'key does' : 'keys do'} not work here yet.`] : []),
      ...(note !== undefined && added.length === 0
        ? []
        : [`Next: call ${who.name}, do not ask in chat. If they confirm it, apply.`]),
    ],
    details: [...diffLines(changes), `Access to ${placesOf(changes.map(({ grant }) => grant))}`, seenAt(who)],
  };
}

export function strangerCard(
  who: Who,
  grants: readonly Grant[],
  { why, next }: Extract<Look, { state: 'stranger' }>,
): NoticeCard {
  return {
    title: `GitHub account may be SOMEBODY ELSE’S now: ${who.name}`,
    tone: 'bad',
    lines: [
      `${sentence(why)}.`,
      `The old keys still open ${containers(grants)}. No new key was added.`,
      `Next: call ${who.name}, do not ask in chat.`,
    ],
    details: [sentence(next), `Access to ${placesOf(grants)}`, seenAt(who)],
  };
}

export function settledCard(who: Who, why: string): NoticeCard {
  return { title: `Resolved: GitHub keys of ${who.name}`, tone: 'good', lines: [`${sentence(why)}.`] };
}

const OFFERS = {
  apply: { label: 'Apply', style: 'primary', command: 'ssh sync' },
  keep: { label: 'Keep old keys', command: 'ssh keep' },
  revoke: { label: 'Remove all access', style: 'danger', command: 'ssh revoke' },
} as const;

/** `only`: the cluster, where the person has access on others too: each removes its own. */
export const offersFor = (
  person: string,
  which: readonly (keyof typeof OFFERS)[],
  only: string | undefined,
): readonly Offer[] =>
  which.map((name) => ({
    ...OFFERS[name],
    ...(name === 'revoke' && only !== undefined ? { label: `Remove all access on ${only}` } : {}),
    options: { person },
  }));
