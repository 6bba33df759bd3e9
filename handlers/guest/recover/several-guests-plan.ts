import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import { offNodeOfPlans } from '../../../src/core/changes/joint-text.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { JointRequest, PreviewOfSeveral } from '../../../src/core/commands/command.ts';
import type { Danger } from '../../../src/core/plans/dangers.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { sameRequestFor } from '../../../src/core/plans/some-guests.ts';
import { cardText } from '../../../src/core/text/card-text.ts';
import { formatDayNear } from '../../../src/core/text/format.ts';
import { type Outcome, type OutcomeRows, outcomeRows } from '../../../src/core/text/outcome-rows.ts';
import { joinText, verbatim, vmidAndName } from '../../../src/core/text/parts.ts';
import type { RecoverIntent } from './intent.ts';
import { leftOutOutcomes, rootBlocksOf } from './left-out-guests.ts';
import { describeDuration, describeWaiting, guestOf, isFromBackup, proofOption } from './restore-cards.ts';
import { newerCopyDangers, only } from './zfs-copies/newer-copy.ts';

/** The plan of a recovery of several guests says each consequence once, and has one row for each source. */

type Recovery = Plan<RecoverIntent>;
type Source = Extract<Outcome, { is: 'will-start' }>['from'];

/** `at` is the time of the data with which the guest comes back, in epoch seconds. */
export interface Comeback {
  readonly plan: Plan;
  readonly from: Source;
  readonly at?: number | undefined;
}

export const NO_PROOF = 'A failed ping is no proof';
export const RUN_TWICE = 'guests run twice and damage their data';

export function previewOfRecoveries(plans: readonly Recovery[], request: JointRequest): PreviewOfSeveral {
  const comebacks = plans.map(comebackOf);
  const worst = describeWorstLoss(comebacks, request);
  const restores = plans.filter(isFromBackup);
  const lead = restores[0] && [describeWaiting(restores[0], true), describeDuration(restores), worst].filter(Boolean);
  return {
    lead: lead?.join(' '),
    summary: describeProofs(plans),
    dangers: [
      ...offDangers(plans),
      ...lossDangers(plans, lead ? undefined : worst),
      ...newerCopyDangers(plans, request),
    ],
    saysForAll: ['destroys-data', 'older-copy'],
    rows: comebackRows(comebacks, request, offNodeOfPlans(plans)),
    offers: restores.length > 0 ? offersWithoutRestores(plans) : [],
  };
}

function comebackOf(plan: Recovery): Comeback {
  const { at, copy, noDisksOn, until } = plan.intent;
  if (isFromBackup(plan)) return { plan, from: 'backup', at };
  // Only a guest that leaves its disks behind has a time until which they were written.
  if (copy !== null) return { plan, from: until === undefined ? 'replica' : 'old-disks', at: copy };
  if (!noDisksOn) return { plan, from: 'shared-storage' };
  return { plan, from: plan.risks.some(({ code }) => code === 'newer-copy') ? 'old-disks' : 'own-disks' };
}

/** `offNode` is the node whose return brings back the guests that are left out. */
export function comebackRows(comebacks: readonly Comeback[], request: JointRequest, offNode?: string): OutcomeRows {
  const { leftOut, madeAt, zone } = request;
  const starts = comebacks.map(({ plan, from, at }) => {
    const data = at !== undefined && { age: toSeconds(madeAt) - at, time: formatDayNear(toMs(at), madeAt, zone) };
    return { guest: guestOf(plan), outcome: { is: 'will-start', from, ...data } as const };
  });
  const { lines, details } = outcomeRows([...starts, ...leftOutOutcomes(leftOut, offNode)]);
  return { lines, details: [...details, ...rootBlocksOf(leftOut)] };
}

/** Names the oldest data and whose it is, whatever its source. Unlike an age, a time stays true while the plan waits. */
export function describeWorstLoss(comebacks: readonly Comeback[], { madeAt, zone }: JointRequest): string | undefined {
  const dated = comebacks
    .flatMap(({ plan, at }) => (at === undefined ? [] : { plan, at, time: formatDayNear(toMs(at), madeAt, zone) }))
    .sort((a, b) => a.at - b.at || guestOf(a.plan).vmid - guestOf(b.plan).vmid);
  const [oldest] = dated;
  if (!oldest) return undefined;
  const name = vmidAndName(guestOf(oldest.plan));
  const others = dated.filter(({ time }) => time === oldest.time).length - 1;
  if (comebacks.length === 1) return `${name} goes back to ${oldest.time}.`;
  if (others + 1 === comebacks.length) return `Each guest goes back to ${oldest.time}.`;
  if (others === 0) return `${name} goes back furthest, to ${oldest.time}.`;
  return `${name} and ${others} more go back furthest, to ${oldest.time}.`;
}

const needsNodeOff = ({ intent }: Recovery): boolean => !intent.noDisksOn && !intent.lostPool;
const isFenced = ({ intent }: Recovery): boolean => intent.seenAt === undefined;

/** What a person saw is for the approver to judge. A fencing needs no judging, and stands in its danger. */
function describeProofs(plans: readonly Recovery[]): CardText | undefined {
  const ofPools = new Set(plans.flatMap(({ intent }) => (intent.lostPool === 'failed' ? `${intent.proof}.` : [])));
  const emptied = new Set(plans.flatMap(({ intent }) => (intent.lostPool === 'empty' ? intent.from : [])));
  const seen = plans.filter((plan) => needsNodeOff(plan) && !isFenced(plan));
  const sightings = new Map(seen.map(({ intent }) => [intent.from, intent.proof]));
  const sentences = [
    ...ofPools,
    ...[...emptied].map((node) => `${node} no longer has the disks.`),
    ...[...sightings].map(([node, proof]) => cardText`${node} counts as off. ${verbatim(proof)}`),
  ];
  return sentences.length > 0 ? joinText(sentences, ' ') : undefined;
}

function offDangers(plans: readonly Recovery[]): readonly Danger[] {
  return [...Map.groupBy(plans.filter(needsNodeOff), ({ intent }) => intent.from)].map(([node, own]) => {
    const doubt = own.every(isFenced) ? `${own[0]?.intent.proof ?? ''}. If` : `${NO_PROOF}: if`;
    return { code: 'destroys-data', says: `${node} must be switched off. ${doubt} it still runs, ${RUN_TWICE}.` };
  });
}

function lossDangers(plans: readonly Recovery[], worst: string | undefined): readonly Danger[] {
  const losing = plans.filter(({ risks }) => risks.some(({ code }) => code === 'older-copy'));
  if (losing.length === 0) return [];
  const holders = new Set(
    losing.flatMap(({ intent: { from, lostPool } }) => {
      if (lostPool === 'empty') return [];
      return lostPool ? `the failed pool of ${from}` : from;
    }),
  );
  const subject = losing.length === plans.length ? describeAll(plans) : 'Guests that start from a copy lack their';
  const whose = `${only(...losing.map(({ intent }) => intent))}${[...holders].join(' or ')}`;
  const sentences = [
    `${subject} latest data${losing.some(isFromBackup) ? ' and settings' : ''}.`,
    worst,
    holders.size > 0 && `${whose.replace(/^the /, 'The ')} may still have what is missing.`,
  ];
  return [{ code: 'older-copy', says: sentences.filter(Boolean).join(' ') }];
}

export const describeAll = (plans: readonly Plan[]): string =>
  plans.length > 1 ? 'The guests lack their' : 'The guest lacks its';

function offersWithoutRestores(plans: readonly Recovery[]): PreviewOfSeveral['offers'] {
  const others = plans.filter((plan) => !isFromBackup(plan));
  if (!others[0]) return [];
  const guests = others.map(({ command, target }) => ({ command, vmid: Number(target.id) }));
  const { command, options } = sameRequestFor(guests, proofOption(others[0]));
  return [{ label: 'Only replicas and shared disks', command, options }];
}
