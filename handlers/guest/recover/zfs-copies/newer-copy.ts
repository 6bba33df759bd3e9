import type { GuestName } from '../../../../src/core/alerts/news.ts';
import { toMs } from '../../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../../src/core/chat/card.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { JointRequest, PlanContext } from '../../../../src/core/commands/command.ts';
import type { Danger } from '../../../../src/core/plans/dangers.ts';
import type { Plan, PlanDanger } from '../../../../src/core/plans/plan.ts';
import { describePlaceOfCopy, isCopiedAfter, type SentCopy } from '../../../../src/core/recovery/sent-copy.ts';
import { copiedDisks } from '../../../../src/core/systems/zfs-copies.ts';
import { cardText } from '../../../../src/core/text/card-text.ts';
import { formatDayNear, listFirstNames } from '../../../../src/core/text/format.ts';
import { namesOfGuests } from '../../../../src/core/text/stated.ts';
import { chainShellLines } from '../by-hand.ts';
import { BEFORE_CLONING } from './clone-lines.ts';

/** What a recovery says about a ZFS copy that is newer than its source, within a cluster and on a spare. */

/** `at` is the time of its oldest disk, in epoch seconds. */
export type NewerCopy = { readonly place: string; readonly at: number };

export type CopiesIntent = {
  readonly newerCopy?: NewerCopy | undefined;
  /** A ZFS copy has some of what the guest will lack, or may have. So not only its own node has that. */
  readonly isCopied?: true | undefined;
};

/** It goes before the name of the node that has what a guest lacks. */
export const only = (...intents: readonly CopiesIntent[]): string =>
  intents.some(({ isCopied }) => isCopied) ? '' : 'Only ';

/** For a source of the time `at`. An approved plan keeps what it has found, since monitoring goes on meanwhile. */
export function copiesIntent(
  guest: Guest,
  at: number | undefined,
  { copies, previous }: PlanContext<CopiesIntent>,
): CopiesIntent {
  const isCopied = previous
    ? previous.intent.isCopied
    : at !== undefined && isCopiedAfter(copiedDisks(guest, copies), at);
  return isCopied ? { isCopied: true } : {};
}

/** Root's lines are typed on `node`. Where there are none, `why` says what to do instead. */
export type WayFromCopy = { readonly node: string; readonly lines: readonly string[] } | { readonly why: string };

interface Findings {
  readonly intent: Pick<CopiesIntent, 'newerCopy'>;
  /** They follow the plan's own, since a plan keeps the first danger with each code. */
  readonly risks: readonly PlanDanger[];
  readonly facts: readonly Fact[];
}

export const NO_NEWER_COPY: Findings = { intent: {}, risks: [], facts: [] };

export const SOME_DISKS_ARE_NEWER: Findings = {
  ...NO_NEWER_COPY,
  risks: [
    {
      code: 'newer-copy',
      says: 'Some disks have a ZFS copy that is newer than the backup. It is not used, since the others have none as new.',
    },
  ],
};

export function reportNewerCopy(
  guest: GuestName,
  copy: SentCopy,
  way: WayFromCopy,
  context: PlanContext<CopiesIntent>,
): Findings {
  const { clock, joint, previous, zone } = context;
  const newerCopy = previous?.intent.newerCopy ?? { place: describePlaceOfCopy(copy), at: copy.at };
  const time = formatDayNear(toMs(newerCopy.at), clock.now(), zone);
  const value = `in ${newerCopy.place}, of ${time}. ${SEE_DETAILS}`;
  const datasets = copy.disks.map((one) => `${one.copy.host}:${one.copy.dataset}`).join(', ');
  const notes = [`${datasets}, of ${time}.`, copy.isUneven && UNEVEN_DISKS, 'why' in way && way.why];
  const facts: Fact[] = [{ label: 'Newer ZFS copy', value: notes.filter(Boolean).join(' ') }];
  if (!joint) facts.push({ label: IS_NEWER, value, stands: 'among-dangers', code: 'newer-copy' });
  if ('lines' in way) {
    const label = `To start ${guest.vmid} from a clone of its newer copy instead, as root on ${way.node}`;
    facts.push({ label, value: [`# ${BEFORE_CLONING}`, ...chainShellLines(way.lines)].join('\n'), isShell: true });
  }
  return {
    intent: { newerCopy },
    risks: [{ code: 'newer-copy', says: `${IS_NEWER}: ${value}`, isCovered: true }],
    facts,
  };
}

const IS_NEWER = 'A ZFS copy is newer, and is not used';
const SEE_DETAILS = 'Details says how to start from that instead.';
export const UNEVEN_DISKS =
  'Its disks were copied at different times: a database that uses several of them may be damaged.';

/** One sentence for all guests of a request. Details has the copy and the time of each. */
export function newerCopyDangers(
  plans: readonly Plan<CopiesIntent>[],
  { madeAt, zone }: JointRequest,
): readonly Danger[] {
  const found = plans.flatMap(({ intent: { newerCopy }, target }) => (newerCopy ? { ...newerCopy, target } : []));
  if (found.length === 0) return [];
  const places = listFirstNames([...new Set(found.map(({ place }) => place))], 3);
  const [oldest, ...later] = new Set(
    found
      .map(({ at }) => at)
      .sort((a, b) => a - b)
      .map((at) => formatDayNear(toMs(at), madeAt, zone)),
  );
  const guests = namesOfGuests(found.map(({ target }) => ({ vmid: Number(target.id), name: target.name })));
  const where = `in ${places}, of ${oldest ?? ''}${later.length > 0 ? ' or later' : ''}`;
  const has = found.length > 1 ? 'each have' : 'has';
  return [
    {
      code: 'newer-copy',
      says: cardText`${guests} ${has} a newer ZFS copy, which is not used: ${where}. ${SEE_DETAILS}`,
    },
  ];
}
