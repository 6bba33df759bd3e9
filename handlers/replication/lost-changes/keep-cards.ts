import { nextStep } from '../../../src/core/alerts/advice.ts';
import { doNotRejoinText, removedNodeText } from '../../../src/core/alerts/keep-off.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { isCopyKept, type JudgedCopy, mayHoldChanges } from '../../../src/core/ha/endangered-copy.ts';
import { isCopyUnlisted } from '../../../src/core/ha/judge-copy.ts';
import { judgeRejoin, type Rejoin, returnSecondLines } from '../../../src/core/ha/rejoin.ts';
import { HA_SWITCH_NAMES } from '../../../src/core/operations/ha.ts';
import { type OldCopiesReport, oldCopiesAfter } from '../../../src/core/operations/old-copies.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { copyStateLines } from '../../../src/core/text/copy-states.ts';
import { listFirstNames } from '../../../src/core/text/format.ts';
import { guestsPart, joinText, quoted } from '../../../src/core/text/parts.ts';
import { stated } from '../../../src/core/text/stated.ts';
import { dangersOf, resultCard } from '../../cards/change-cards.ts';
import type { HaHold } from './keep-steps.ts';

/** Words what a run has found of the old disks on a failed node, for every command that is used to keep them. */

interface Safeguards {
  /** The ids of the replication jobs that are disabled afterwards. */
  readonly jobs: readonly string[];
  readonly holds: readonly HaHold[];
}

const MAX_NAMED = 8;

const namedGuests = (guests: readonly { readonly vmid: number }[]) =>
  guestsPart(guests, listFirstNames([...new Set(guests.map(({ vmid }) => String(vmid)))], MAX_NAMED));

export const foundCopyLines = (copies: readonly JudgedCopy[]) => copyStateLines(copies, { isLossUnproven: true });

const isAtRisk = (copy: JudgedCopy): boolean => mayHoldChanges(copy) && !isCopyKept(copy);

function rejoinOf({ copies, areOthersAtRisk, areOthersUnknown }: OldCopiesReport): Rejoin | undefined {
  if (areOthersAtRisk) return judgeRejoin(copies, 'at-risk');
  return judgeRejoin(copies, areOthersUnknown ? 'unknown' : 'safe');
}

function rejoinLines(report: OldCopiesReport): readonly CardText[] {
  const { node, copies, areOthersAtRisk } = report;
  if (report.isRemoved) return [removedNodeText(node)];
  const rejoin = rejoinOf(report);
  switch (rejoin?.is) {
    case 'forbidden': {
      const why = areOthersAtRisk ? ': it may have other lost changes that are not kept' : '';
      return [cardText`${doNotRejoinText(node, true)} yet${why}.`];
    }
    case 'second':
      return returnSecondLines(node, rejoin.after);
    case 'unknown':
      return [
        cardText`This check cannot tell whether ${node} may return. Its alert knows more: ${commandText('alert list')}`,
      ];
    case 'safe':
      return copies.some(isCopyKept) ? [stated.rejoin({ kind: 'rejoin', node, isSafe: true })] : [];
    case undefined:
      return [];
  }
}

/** Names the settings that the bot switches off, such as `the HA failback of 103, 105`. */
function describeHolds(holds: readonly HaHold[]): CardText {
  const bySetting = [...Map.groupBy(holds, ({ setting }) => setting)];
  const each = bySetting.map(([setting, some]) => cardText`the ${HA_SWITCH_NAMES[setting]} of ${namedGuests(some)}`);
  return joinText(each, ' and ');
}

function switchedOffLines(holds: readonly HaHold[], opening: string): readonly CardText[] {
  const byBot = holds.filter(({ byHand }) => !byHand);
  return byBot.length > 0 ? [cardText`${opening} ${describeHolds(byBot)}.`] : [];
}

export const leftToPersonLines = (holds: readonly HaHold[]): readonly CardText[] =>
  [...Map.groupBy(holds, ({ byHand }) => byHand?.why)].flatMap(([why, some]) =>
    why === undefined ? [] : [cardText`The bot cannot switch off ${describeHolds(some)}: ${quoted(why)}.`],
  );

export function previewHolds(holds: readonly HaHold[]) {
  const lines = [...switchedOffLines(holds, 'The bot switches off')];
  const typed = linesToType(holds);
  if (typed.length > 0) lines.push(cardText`Type as root on a node that is up: ${asCode(typed.join('; '))}`);
  return { lines, dangers: dangersOf('ha-by-hand', leftToPersonLines(holds)) };
}

export const linesToType = (holds: readonly HaHold[]): readonly string[] => [
  ...new Set(holds.flatMap(({ byHand }) => byHand?.line ?? [])),
];

/** Left to do where no setting of the guest holds it. It is undefined if HA is no threat. */
export function holdInProxmox({ threats, haReasons = [] }: JudgedCopy): string | undefined {
  if (threats.every((threat) => threat === 'replication' || threat === 'removal')) return undefined;
  if (haReasons.includes('balancer') || haReasons.includes('on-start'))
    return 'switch off rebalancing in Proxmox, under Datacenter → Options → Cluster Resource Scheduling';
  return 'keep HA from moving the guest there, in Proxmox under Datacenter → HA';
}

/** A guest that follows another one is held by the settings of that one. */
const hasSwitch = ({ threats, haReasons = [] }: JudgedCopy): boolean =>
  threats.some((threat) => threat !== 'ha') || haReasons.includes('together');

function nextSteps(reports: readonly OldCopiesReport[], { jobs, holds }: Safeguards, hasTriedAll: boolean): CardText[] {
  const advise = (id: string, says: CardText, needs: readonly string[] = []) => [nextStep({ id, says, needs })];
  if (linesToType(holds).length > 0) return advise('by-hand', 'type the lines below as root on a node that is up.');
  for (const { node, isAway, copies, areOthersAtRisk } of reports) {
    if ((isAway && areOthersAtRisk) || (!hasTriedAll && copies.some(hasSwitch)))
      return advise('keep-lost-changes', commandText('replication keep', { node }));
    const [hold] = copies.flatMap((copy) => holdInProxmox(copy) ?? []);
    if (hold) return advise('hold-in-proxmox', `${hold}.`);
  }
  const [job] = jobs;
  if (job === undefined || reports.some((report) => report.isRemoved || (rejoinOf(report)?.is ?? 'safe') !== 'safe'))
    return [];
  const enable = commandText('replication enable', { job });
  const holders = reports.filter(({ copies }) => copies.some(mayHoldChanges));
  const [first] = holders;
  if (!first) return advise('enable-replication', cardText`to replicate again, ${enable}`);
  const nodes = holders.map(({ node }) => node);
  const repair = first.copies.some(isCopyUnlisted) ? 'once that storage works, ' : '';
  const last = first.isAway || repair || jobs.length > 1 ? commandText('node return', { node: first.node }) : enable;
  return advise(
    'copy-lost-changes',
    cardText`${repair}copy what you need from ${nodes.join(' and ')}, then ${last}`,
    nodes,
  );
}

function switchBackLines({ jobs, holds }: Safeguards): readonly CardText[] {
  const commands = [
    ...jobs.map((job) => commandText('replication enable', { job })),
    ...holds.map(({ vmid, setting }) => commandText('ha set', { vmid, [setting]: 'yes' })),
  ];
  return commands.length > 0 ? ['To switch back on, which lets the old disks be overwritten:', ...commands] : [];
}

interface KeepResult extends Safeguards {
  readonly lines?: readonly CardText[];
  /** The run has switched off all that the bot can for its guests. */
  readonly hasTriedAll?: boolean;
  /** The title says that all is kept, so how that was done goes into the details. */
  readonly isBrief?: boolean;
  /** It takes the place of the advice about the old disks. */
  readonly next?: CardText;
}

const NOT_CHECKED =
  'Whether the copy on the other node is kept could not be checked. The alert of a failover shows that.';

/** The card is green only if no copy of its guests is still in danger or in doubt. */
export function resultWithOldCopies(title: string, run: RunRecord, result: KeepResult): CardWithOffers {
  const { lines = [], holds, hasTriedAll = false, next } = result;
  const reports = oldCopiesAfter(run);
  const typed = linesToType(holds);
  const findings = [
    ...lines,
    ...switchedOffLines(holds, 'The bot has switched off'),
    ...leftToPersonLines(holds),
    ...(reports?.flatMap(({ copies }) => foundCopyLines(copies)) ?? [NOT_CHECKED]),
  ];
  const details = [...(result.isBrief ? findings : []), ...switchBackLines(result)];
  const card = resultCard(title, run, [
    ...(result.isBrief ? [] : findings),
    ...(reports ?? []).flatMap(rejoinLines),
    ...(next ? [next] : nextSteps(reports ?? [], reports ? result : { jobs: [], holds }, hasTriedAll)),
  ]);
  return {
    ...card,
    tone: reports?.every(({ copies }) => !copies.some(isAtRisk)) ? 'good' : 'warning',
    details: details.length > 0 ? details : undefined,
    code: typed.length > 0 ? [typed.join('\n')] : undefined,
  };
}
