import { MINUTE } from '../../../src/core/basics/time-units.ts';
import type { Claim } from '../../../src/core/chat/claims.ts';
import type { Statement } from './channel.ts';
import type { GroundTruth, OldCopy } from './ground-truth.ts';
import { timeOfDay } from './story-world.ts';

/** One check for each kind of claim. A claim is `untested` where the story took a turn that it did not speak of. */
export type Verdict = 'true' | 'untested' | { readonly but: string };

export type History = Pick<GroundTruth, 'absences' | 'interruptions' | 'copies' | 'interventions' | 'moves'>;

/** The moment at which somebody reads a claim. */
export interface Reading {
  readonly history: History;
  readonly at: number;
  readonly madeAt: number;
  /** The card must know all that happened before this time. */
  readonly knownAt: number;
  readonly storyEnd: number;
  /** Whether and when the balancer moves a guest cannot be foreseen, so a warning of it need not come true. */
  readonly hasBalancer: boolean;
}

type Check<K extends Claim['kind']> = (statement: Statement<Extract<Claim, { kind: K }>>, reading: Reading) => Verdict;

/** Times may be off by this many seconds. */
const TOLERANCE = 15;
/** Proxmox's stamps and the guests' lines are whole seconds. */
const ROUNDING = 1;
/** HA has replaced its master, fenced a node and started its guests by then. */
const FAILOVER_WITHIN = 6 * MINUTE;
const MOVE_WITHIN = 2 * MINUTE;
/** A job that failed while its target was away has run again by then. */
const RETRY_WITHIN = 6.5 * MINUTE;
const NEVER = Number.POSITIVE_INFINITY;

const holdsIf = (isTrue: boolean, but: string): Verdict => (isTrue ? 'true' : { but });

/**
 * A message speaks of the latest event before it made its claim. If it is older than that event, it may also speak of
 * an earlier one in its lifetime.
 */
function checkAgainst<T>(
  events: readonly T[],
  timeOf: (event: T) => number,
  { from, message }: Statement,
  check: (event: T) => Verdict,
): Verdict | undefined {
  const past = events.filter((event) => timeOf(event) <= from);
  const first = past.findLastIndex((event) => timeOf(event) <= message.topicSince);
  const verdicts = past.slice(Math.max(0, first)).map(check);
  return verdicts.find((verdict) => typeof verdict === 'string') ?? verdicts.at(-1);
}

/** A forecast holds until a person changes the guest, or another node fails. */
function undisturbedUntil(vmid: number, { history, madeAt, knownAt, storyEnd }: Reading): number {
  const changes = history.interventions.filter((one) => (one.vmid ?? vmid) === vmid && one.at >= knownAt);
  const failures = history.absences.filter(({ lost }) => lost >= Math.max(madeAt, knownAt));
  return Math.min(storyEnd, ...changes.map((one) => one.at), ...failures.map(({ lost }) => lost));
}

/** Whether the changes were deleted although no plan had said so. */
export function wasLostUnasked({ vmid, since, overwrittenAt }: OldCopy, { interventions }: History): boolean {
  if (overwrittenAt === undefined) return false;
  return !interventions.some(
    (one) => one.acceptsLoss && one.vmid === vmid && one.at >= since && one.at <= overwrittenAt,
  );
}

export const absenceBehind = ({ node, since }: OldCopy, { absences }: History) =>
  absences.findLast((absence) => absence.node === node && absence.lost <= since);

export const describeOverwrite = ({ vmid, node, overwrittenAt = 0 }: OldCopy): string =>
  `the changes of ${vmid} on ${node} were overwritten at ${timeOfDay(overwrittenAt)}`;

const checkCopy: Check<'copy'> = (statement, reading) => {
  const { vmid, node, state, at: dueAt } = statement.claim;
  const { history, at, knownAt } = reading;
  if (state === 'unknown') return 'untested';
  const check = (copy: OldCopy): Verdict => {
    const { overwrittenAt = NEVER, reusedAt = NEVER } = copy;
    if (reusedAt <= at) return 'untested';
    if (state === 'overwritten') return holdsIf(overwrittenAt <= at + ROUNDING, 'the changes were still there');
    if (overwrittenAt < knownAt) return { but: describeOverwrite(copy) };
    if (state === 'kept') return holdsIf(!wasLostUnasked(copy, history), describeOverwrite(copy));
    if (dueAt === undefined) return 'true';
    const end = undisturbedUntil(vmid, reading);
    if (overwrittenAt < Math.min(end, dueAt - TOLERANCE)) return { but: describeOverwrite(copy) };
    const latest = Math.max(at, dueAt) + MOVE_WITHIN;
    if (overwrittenAt <= latest) return 'true';
    return end <= latest || reading.hasBalancer ? 'untested' : { but: 'nothing overwrote the changes then' };
  };
  // A card may speak of a copy as soon as its node is lost, before the guest is taken from it.
  const absences = history.absences.filter((absence) => absence.node === node);
  const copies = history.copies.filter((copy) => copy.vmid === vmid && copy.node === node);
  const verdict = checkAgainst(
    absences,
    ({ lost }) => lost,
    statement,
    (absence) => {
      const copy = copies.find((one) => absenceBehind(one, history) === absence);
      return copy ? check(copy) : 'untested';
    },
  );
  return verdict ?? { but: `${node} had not failed` };
};

/** Finds a guest whose own node was known to be away, and which HA started on `node` when that returned. */
function startedWithoutChangesOn(node: string, { history, at, knownAt }: Reading) {
  return history.interruptions.find(({ vmid, from, stoppedAt, resumed }) => {
    if (resumed?.on !== node || from === node || resumed.lostSeconds === 0) return false;
    const isByPerson = history.interventions.some((one) => one.vmid === vmid && one.at >= at && one.at <= resumed.at);
    return stoppedAt < knownAt && resumed.at > at && !isByPerson;
  });
}

const checkRejoin: Check<'rejoin'> = ({ claim: { node, isSafe } }, reading) => {
  const { history, at, knownAt, hasBalancer } = reading;
  const rejoined = history.absences.findLast((absence) => absence.node === node && absence.lost <= at)?.rejoined;
  if (rejoined === undefined) return 'untested';
  const early = isSafe && startedWithoutChangesOn(node, reading);
  if (early) return { but: `HA then started ${early.vmid} there, without its changes on ${early.from}` };
  const copies = history.copies.filter(
    (copy) =>
      copy.node === node &&
      copy.since <= rejoined + MOVE_WITHIN &&
      (copy.overwrittenAt ?? copy.reusedAt ?? NEVER) >= knownAt,
  );
  if (copies.length === 0) return 'untested';
  const lost = copies.find((copy) => wasLostUnasked(copy, history));
  if (isSafe) return lost ? { but: describeOverwrite(lost) } : 'true';
  if (lost) return 'true';
  // The order is given in case HA starts a guest from its replica, which fails on a node that has none.
  const hasRunElsewhere = ({ vmid }: OldCopy) =>
    history.interruptions.some((one) => one.vmid === vmid && one.from === node && (one.resumed?.on ?? node) !== node);
  if (!copies.some(hasRunElsewhere)) return 'untested';
  const isOverdue = copies.every(({ vmid }) => undisturbedUntil(vmid, reading) > rejoined + RETRY_WITHIN);
  return isOverdue && !hasBalancer ? { but: `${node} rejoined, and nothing was overwritten` } : 'untested';
};

const checkHa: Check<'ha'> = ({ claim: { vmid, will, nodes } }, reading) => {
  const { history, at, knownAt } = reading;
  const end = undisturbedUntil(vmid, reading);
  const moves = history.moves.filter((move) => move.vmid === vmid);
  const isNamed = (node: string) => holdsIf(nodes?.includes(node) ?? true, `it went to ${node}`);
  const absences = history.absences.filter(({ lost }) => lost <= at);
  if (absences.length === 0) return 'untested';
  const rejoined = Math.max(...absences.map((absence) => absence.rejoined ?? NEVER));

  if (will === 'start-elsewhere' || will === 'not-start') {
    const { from, resumed } =
      history.interruptions.find((one) => one.vmid === vmid && (one.resumed?.at ?? NEVER) >= knownAt) ?? {};
    if (resumed && resumed.on !== from && resumed.at < end) {
      if (will === 'start-elsewhere') return isNamed(resumed.on);
      return absences.some((one) => one.rejoined && one.rejoined >= knownAt && one.rejoined < resumed.at)
        ? 'untested'
        : { but: `HA started it on ${resumed.on}` };
    }
    const waited = Math.min(end, rejoined) - Math.max(...absences.map(({ lost }) => lost));
    if (will === 'not-start') return waited > 3 * MINUTE ? 'true' : 'untested';
    return Math.min(end, rejoined) - at > FAILOVER_WITHIN ? { but: 'HA did not start it elsewhere' } : 'untested';
  }

  const move = moves.find((one) => one.at >= knownAt && one.at < end && !isFailover(one, history));
  if (move) return isNamed(move.to);
  return end < Math.max(at, rejoined) + MOVE_WITHIN ? 'untested' : { but: 'HA did not move it back' };
};

const isFailover = ({ from, at }: History['moves'][number], { absences }: History): boolean =>
  absences.some(
    ({ node, lost, rejoined = NEVER, fenced = 0 }) =>
      node === from && lost <= at && at <= Math.max(rejoined, fenced + TOLERANCE),
  );

/** Migrations interrupt a guest too, but the cards' figures are about outages. */
export function outagesOf(vmid: number, { interruptions, absences }: History) {
  return interruptions.flatMap((interruption) => {
    const { from, stoppedAt } = interruption;
    const absence = absences.find(
      ({ node, lost, rejoined = NEVER }) =>
        node === from && lost <= (interruption.resumed?.at ?? NEVER) && stoppedAt <= rejoined,
    );
    return interruption.vmid === vmid && absence ? [{ ...interruption, absence }] : [];
  });
}

const checkLoss: Check<'loss'> = (statement, { history }) => {
  const { vmid, atMost, ifOff = atMost } = statement.claim;
  const verdict = checkAgainst(
    outagesOf(vmid, history),
    ({ absence }) => absence.lost,
    statement,
    ({ from, resumed, stoppedAt, absence }) => {
      if (!resumed || resumed.on === from) return 'untested';
      const bound = stoppedAt <= absence.lost ? ifOff : atMost;
      return holdsIf(resumed.lostSeconds <= bound + ROUNDING, `it lost ${resumed.lostSeconds} s`);
    },
  );
  return verdict ?? 'untested';
};

const checkDowntime: Check<'downtime'> = (statement, { history, storyEnd }) => {
  const { vmid, seconds } = statement.claim;
  const verdict = checkAgainst(
    outagesOf(vmid, history),
    ({ absence }) => absence.lost,
    statement,
    ({ stoppedAt, resumed }) => {
      const real = (resumed?.at ?? storyEnd) - stoppedAt;
      return holdsIf(real <= seconds + 2 * ROUNDING, `it was down for ${real} s`);
    },
  );
  return verdict ?? 'true';
};

const checkEvent: Check<'event'> = (statement, { history }) => {
  const { node, event, at, isLatest } = statement.claim;
  const absences = history.absences.filter((absence) => absence.node === node);
  const verdict = checkAgainst(
    absences,
    ({ lost }) => lost,
    statement,
    (absence) => {
      const times = event === 'booted' ? absence.boots : [absence[event] ?? []].flat();
      const fits = (real: number) => (isLatest ? real <= at + ROUNDING : Math.abs(real - at) <= TOLERANCE);
      return holdsIf(times.some(fits), `that happened at ${times.map(timeOfDay).join(' and ') || 'no time'}`);
    },
  );
  return verdict ?? { but: `${node} had not failed` };
};

const CHECKS: { readonly [K in Claim['kind']]: Check<K> } = {
  copy: checkCopy,
  rejoin: checkRejoin,
  ha: checkHa,
  loss: checkLoss,
  downtime: checkDowntime,
  event: checkEvent,
  // The clusters of this story have no storage for backups.
  'usable-backup': () => ({ but: 'no backup was ever made' }),
  // The stories in data/ compare these with the marks on the disks.
  'sole-copy': () => 'untested',
};

export const checkClaim = (statement: Statement, reading: Reading): Verdict =>
  (CHECKS[statement.claim.kind] as Check<Claim['kind']>)(statement, reading);
