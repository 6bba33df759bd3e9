import { adviceOf, nextStep } from '../../../src/core/alerts/advice.ts';
import { nodeInvitedBy, rejoinClaimsOf } from '../../../src/core/alerts/keep-off.ts';
import { offNodeOfPlans } from '../../../src/core/changes/joint-text.ts';
import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { Claim } from '../../../src/core/chat/claims.ts';
import type { MemberRun, OutcomesOfSeveral } from '../../../src/core/commands/command.ts';
import { isCopyKept, type JudgedCopy } from '../../../src/core/ha/endangered-copy.ts';
import { STARTED_AT_HOME_ROW } from '../../../src/core/operations/guest/recovery-calls.ts';
import { checksOldCopies, joinOldCopies, oldCopiesAfter } from '../../../src/core/operations/old-copies.ts';
import type { LeftOutGuest } from '../../../src/core/plans/left-out.ts';
import { sameRequestFor } from '../../../src/core/plans/some-guests.ts';
import { cardText } from '../../../src/core/text/card-text.ts';
import { countOf } from '../../../src/core/text/format.ts';
import type { GuestOutcome } from '../../../src/core/text/outcome-rows.ts';
import { quoted } from '../../../src/core/text/parts.ts';
import { sayOnce } from '../../../src/core/text/say-once.ts';
import { namesOfGuests, stated } from '../../../src/core/text/stated.ts';
import { truncate } from '../../../src/core/text/untrusted.ts';
import { resultWithOldCopies } from '../../replication/lost-changes/keep-cards.ts';
import { describeUncheckedMoves, uncheckedMoves } from '../../replication/receives/receive.ts';
import type { RecoverIntent } from './intent.ts';
import { leftOutOutcomes, rootBlocksOf } from './left-out-guests.ts';
import { failedStartCard, repairLines, unlockAdvice } from './not-started.ts';
import { failedRestoreCard, guestOf, isFromBackup, resultLines } from './restore-cards.ts';
import { offersForWaitingGuests } from './waiting-guests.ts';
import { only } from './zfs-copies/newer-copy.ts';

/** The result of a recovery of several guests says which run and which are down, who has what they lost, and one step. */

type Member = MemberRun<RecoverIntent>;
type Step = Pick<OutcomesOfSeveral, 'next' | 'offers'>;

/** Details has the whole error. */
const LONGEST_ERROR = 200;

export function outcomesOfRecoveries(members: readonly Member[], leftOut: readonly LeftOutGuest[]): OutcomesOfSeveral {
  const done = members.filter(({ state }) => state === 'done');
  const plans = done.map(({ plan }) => plan);
  const waiting = offersForWaitingGuests(plans);
  // Guests that have waited for a storage need no node to return.
  const offNode = waiting.length > 0 ? undefined : offNodeOfPlans(members.map(({ plan }) => plan));
  const guests = [...members.map(outcomeOfRecovery), ...leftOutOutcomes(leftOut, offNode)];
  const old = describeOldDisks(done);
  const moved = members.filter(({ plan, run, state }) => state === 'done' || failedStartCard(plan, run));
  const { lines: warnings, code } = describeUncheckedMoves(moved.flatMap(({ plan }) => uncheckedMoves(plan)));

  const savesData = old.isAtRisk && old.step !== undefined;
  const forFailed = stepForFailed(members);
  const forGuests = forFailed ?? stepForWaiting(waiting);
  const isAwaited = guests.some(({ outcome }) => outcome.is === 'stays-down' && outcome.until !== undefined);
  const invitation = old.lines.find((line) => offNode !== undefined && nodeInvitedBy(line) === offNode);
  const bringsNodeBack = offNode && invitation && isAwaited && !savesData && !forGuests;
  let next = savesData ? old.step : (forGuests?.next ?? old.step);
  if (bringsNodeBack) next = adviceToBringBack(offNode);
  const offers = [...(forGuests?.offers ?? []), ...(forFailed ? waiting : [])];
  const ownTexts = plans.flatMap((plan) => resultLines(plan).map((says) => ({ guest: plan.target, says })));
  return {
    guests,
    warnings,
    lines: old.lines.filter((line) => !bringsNodeBack || line !== invitation),
    next: next ?? stepForLeftOut(guests),
    code: [...code, ...(old.code ?? [])],
    offers: savesData ? offers.map(({ style: _, ...offer }) => offer) : offers,
    details: [
      ...plans.filter(({ intent }) => intent.lock !== null).flatMap(repairLines),
      ...rootBlocksOf(leftOut),
      ...sayOnce(ownTexts, plans.length),
      ...old.details,
    ],
    hasWarnings: old.isAtRisk || warnings.length > 0,
  };
}

function outcomeOfRecovery(member: Member): GuestOutcome {
  const { plan, run, state } = member;
  const { from, lacks, lock, to } = plan.intent;
  const guest = guestOf(plan);
  const wasRestored = isFromBackup(plan);
  const notStarted = { guest, outcome: { is: 'did-not-start', on: to, wasRestored } } as const;
  if (state === 'done' && lacks) return { ...notStarted, cause: `it lacks ${lacks.join(', ')}.` };
  if (state === 'done' && lock !== null) return { ...notStarted, cause: 'a backup had locked it.' };
  if (run.steps.some(({ name, state }) => name === STARTED_AT_HOME_ROW && state === 'done'))
    return { guest, outcome: { is: 'runs-at-home', on: from } };
  return outcomeOfMember(member, to, failedStartCard(plan, run) && notStarted);
}

/** `notStarted` is the outcome of a guest that stays on its new node, although its start has failed. */
export function outcomeOfMember({ plan, run, state }: MemberRun, on: string, notStarted?: GuestOutcome): GuestOutcome {
  const guest = guestOf(plan);
  if (state === 'done') return { guest, outcome: { is: 'runs', on } };
  if (state === 'unknown') return { guest, outcome: { is: 'unknown' } };
  if (state !== 'failed') return { guest, outcome: { is: 'not-recovered' } };
  const [error] = run.steps.find((row) => row.state === 'failed')?.note.split('\n') ?? [];
  const cause = error ? [quoted(truncate(error, LONGEST_ERROR))] : undefined;
  return { guest, outcome: { is: 'not-recovered', hasFailed: true }, ...notStarted, cause };
}

/** What the run has found of the disks that the guests have left, and whether their node may return. */
function describeOldDisks(done: readonly Member[]) {
  const plans = done.map(({ plan }) => plan);
  const restored = plans.filter((plan) => isFromBackup(plan) && plan.intent.lostPool !== 'empty');
  const run = joinOldCopies(done.filter(({ plan }) => checksOldCopies(plan)).map((one) => one.run));
  const reports = run && oldCopiesAfter(run);
  const copies = reports?.flatMap((report) => report.copies) ?? [];
  const jobs = plans.flatMap((plan) => (isFromBackup(plan) ? [] : plan.intent.replication));
  const holds = plans.flatMap(({ intent }) => intent.holds ?? []);
  const isBrief = reports !== undefined && copies.every(isCopyKept) && !holds.some(({ byHand }) => byHand);
  const card = run && resultWithOldCopies('', run, { jobs, holds, hasTriedAll: true, isBrief });
  const { lines = [], details = [], code } = card ?? {};
  const onRestores = restored.map((plan) => ({ ...guestOf(plan), node: plan.intent.from }));
  const nameOf = (vmid: number) => plans.find(({ target }) => target.vmid === vmid)?.target.name;
  const kept = isBrief ? copies.map((copy) => ({ ...copy, name: nameOf(copy.vmid) })) : [];
  const running = done.filter((member) => outcomeOfRecovery(member).outcome.is === 'runs').length;
  return {
    lines: [
      ...keptLines(onRestores, kept, running, only(...plans.map(({ intent }) => intent))),
      ...lines.filter((line) => !adviceOf(line)),
    ],
    step: lines.find(adviceOf),
    isAtRisk: card?.tone === 'warning' || code !== undefined || lines.some(ordersNodeOff),
    details,
    code,
  };
}

const ordersNodeOff = (line: CardText): boolean => rejoinClaimsOf(line).some(({ isSafe }) => !isSafe);

type KeptGuest = Pick<JudgedCopy, 'vmid' | 'name' | 'node'>;

function keptLines(
  restored: readonly KeptGuest[],
  copies: readonly JudgedCopy[],
  running: number,
  opening: string,
): CardText[] {
  return [...Map.groupBy<string, KeptGuest>([...restored, ...copies], ({ node }) => node)].map(([node, guests]) => {
    const claims = copies
      .filter((copy) => copy.node === node)
      .map(({ vmid }): Claim => ({ kind: 'copy', vmid, node, state: 'kept' }));
    const whose =
      guests.length === running && running > 1
        ? 'the recovered guests'
        : namesOfGuests(guests.toSorted((a, b) => a.vmid - b.vmid));
    return cardText`${opening}${node} has the changes that ${whose} lost. ${{ says: 'It keeps them', claims }}, if its disks are intact.`;
  });
}

const adviceToBringBack = (node: string): CardText =>
  nextStep({
    id: 'start-node',
    says: cardText`${stated.orderToRejoin(node)}, and delete nothing there.`,
    needs: [node],
  });

const numbersOf = (members: readonly MemberRun[]): string =>
  members.length > 3 ? countOf(members.length, 'guest') : members.map(({ plan }) => plan.target.id).join(', ');

/** For guests that stay on their new node, where the cause of their failed start can be mended. */
export function stepToStart(members: readonly MemberRun[], nodes: readonly string[], what: string): Step | undefined {
  if (members.length === 0) return undefined;
  const guests = members.map(({ plan }) => ({
    command: plan.command.replace('recover', 'start'),
    vmid: guestOf(plan).vmid,
  }));
  const { command, options } = sameRequestFor(guests, {});
  const says = `${what} on ${[...new Set(nodes)].join(' and ')}, then start ${numbersOf(members)}.`;
  return {
    next: nextStep({ id: 'start-guest', says, needs: [] }),
    offers: [{ label: `Start ${numbersOf(members)}`, style: 'primary', command, options }],
  };
}

export function stepToRecoverAgain(failed: readonly MemberRun[]): Step | undefined {
  const says = `fix the cause, then recover ${numbersOf(failed)} again.`;
  return failed.length > 0 ? { next: nextStep({ id: 'recover-again', says, needs: [] }) } : undefined;
}

function stepForFailed(members: readonly Member[]): Step | undefined {
  const outcomeIs = (is: GuestOutcome['outcome']['is']) => (member: Member) =>
    outcomeOfRecovery(member).outcome.is === is;
  const failed = members.filter(({ state }) => state === 'failed');
  const stopped = failed.filter(outcomeIs('did-not-start'));
  const givenBack = failed.filter(outcomeIs('not-recovered'));
  const locked = members.find(({ plan, state }) => state === 'done' && plan.intent.lock !== null);
  const nodes = stopped.map(({ plan }) => plan.intent.to);
  const step =
    stepToStart(stopped, nodes, 'add what is missing') ??
    stepToRecoverAgain(givenBack) ??
    (locked && { next: unlockAdvice(locked.plan) });
  const retries = givenBack.flatMap(({ plan, run }) => failedRestoreCard(plan, run)?.offers ?? []);
  return step && { ...step, offers: [...(step.offers ?? []), ...retries] };
}

function stepForWaiting([offer]: readonly CommandOffer[]): Step | undefined {
  const next = nextStep({
    id: 'recover-waiting',
    says: 'recover the guests that waited for their storage.',
    needs: [],
  });
  return offer && { next, offers: [{ ...offer, style: 'primary' }] };
}

export function stepForLeftOut(guests: readonly GuestOutcome[]): CardText | undefined {
  if (!guests.some(({ outcome }) => outcome.is === 'stays-down')) return undefined;
  return nextStep({ id: 'see-details', says: 'press Details for a way to bring back what is down.', needs: [] });
}
