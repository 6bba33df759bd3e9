import { nextStep } from '../../src/core/advice.ts';
import type { CardText } from '../../src/core/card.ts';
import type { Claim } from '../../src/core/claims.ts';
import type { CardWithOffers } from '../../src/core/command.ts';
import { type HaMoveReason, haMovesBecause } from '../../src/core/ha-moves.ts';
import { doNotRejoinText } from '../../src/core/keep-off.ts';
import { HA_SWITCH_NAMES } from '../../src/core/operations/ha.ts';
import { type CopyReport, isKept, type OldCopiesReport, oldCopiesAfter } from '../../src/core/operations/old-copies.ts';
import type { RunRecord } from '../../src/core/request.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { listFirstNames } from '../../src/core/text/format.ts';
import { claimed, guestsPart, joinText, quoted } from '../../src/core/text/parts.ts';
import { dangersOf, resultCard } from '../cards/change-cards.ts';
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

const WHY_HA_MOVES: Readonly<Record<HaMoveReason, string>> = {
  failback: 'failback is on',
  maintenance: 'the guest left that node for maintenance',
  balancer: 'the load balancer is on',
  'on-start': 'it chooses a node anew at each start',
  together: 'a rule keeps the guest with another one',
  displaced: 'the guest cannot stay where it is',
};

/** `says` continues a sentence whose subject is the disks. Without a `state` they are no old copy, or not provably. */
export function describeCopy({ seen, activeJobs, ha }: CopyReport): {
  readonly says: string;
  readonly state?: Extract<Claim, { kind: 'copy' }>['state'];
} {
  const unknown = (says: string) => ({ says, state: 'unknown' }) as const;
  if (seen === 'replicated') return { says: 'were already overwritten by the last replication' };
  if (seen === 'in-use') return { says: 'are the current ones, because the guest is on that node' };
  if (seen === 'being-written')
    return unknown('may be overwritten right now: a replication or a move has already begun');
  if (seen === 'failed-run') return unknown('may be partly overwritten: a replication to that node has failed');
  if (seen === 'unreported') return unknown('could not be checked: it is unknown whether replication has run');
  if (activeJobs.length > 0) return { says: 'will be overwritten by replication', state: 'to-be-overwritten' };
  if (ha.moves === 'no') return { says: 'are kept, with any changes that only they have', state: 'kept' };
  if (ha.moves === 'unknown')
    return unknown(`are overwritten if HA moves the guest there, which is unknown: ${ha.why}`);
  const why = ha.reasons.map((reason) => WHY_HA_MOVES[reason]).join(' and ');
  if (ha.moves === 'may') return unknown(`may still be overwritten: HA can move the guest there, because ${why}`);
  return { says: `will still be overwritten: HA moves the guest there, because ${why}`, state: 'to-be-overwritten' };
}

function copyLines({ node, copies }: OldCopiesReport): readonly CardText[] {
  return [...Map.groupBy(copies, (copy) => describeCopy(copy).says)].map(([says, alike]) => {
    const claims = alike.flatMap((copy): Claim[] => {
      const { state } = describeCopy(copy);
      return state ? [{ kind: 'copy', vmid: copy.vmid, node, state }] : [];
    });
    return cardText`The disks of ${namedGuests(alike)} on ${node} ${claimed(says, ...claims)}.`;
  });
}

const isAtRisk = (copy: CopyReport): boolean => !isKept(copy) && describeCopy(copy).state !== undefined;
const hasRisk = ({ copies, areOthersAtRisk }: OldCopiesReport): boolean => areOthersAtRisk || copies.some(isAtRisk);

function rejoinLines(report: OldCopiesReport): readonly CardText[] {
  const { node, isAway, copies, areOthersAtRisk } = report;
  if (!isAway) return [];
  const claim = { kind: 'rejoin', node, isSafe: !hasRisk(report) } as const;
  if (claim.isSafe) return copies.some(isKept) ? [[claimed(`${node} may be started or reconnected now.`, claim)]] : [];
  const why = areOthersAtRisk ? ': it may have other lost changes that are not kept' : '';
  return [cardText`${doNotRejoinText(node, true)} yet${why}.`];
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
  if (typed.length > 0) lines.push(`Type as root on a node that is up: ${typed.join('; ')}`);
  return { lines, dangers: dangersOf('ha-by-hand', leftToPersonLines(holds)) };
}

export const linesToType = (holds: readonly HaHold[]): readonly string[] => [
  ...new Set(holds.flatMap(({ byHand }) => byHand?.line ?? [])),
];

/** This is left to do where no setting of the guest holds it. */
export function holdInProxmox({ ha }: CopyReport): string {
  if (haMovesBecause(ha, 'balancer', 'on-start'))
    return 'switch off rebalancing in Proxmox, under Datacenter → Options → Cluster Resource Scheduling';
  return 'keep HA from moving the guest there, in Proxmox under Datacenter → HA';
}

function nextSteps(reports: readonly OldCopiesReport[], { jobs, holds }: Safeguards, hasTriedAll: boolean): CardText[] {
  const advise = (id: string, says: CardText, needs: readonly string[] = []) => [nextStep({ id, says, needs })];
  if (linesToType(holds).length > 0) return advise('by-hand', 'type the lines below as root on a node that is up.');
  for (const { node, isAway, copies, areOthersAtRisk } of reports) {
    const savable = copies.filter((copy) => copy.seen === 'untouched' && !isKept(copy));
    const hasSwitch = ({ activeJobs, ha }: CopyReport) =>
      activeJobs.length > 0 || haMovesBecause(ha, 'failback', 'maintenance', 'balancer', 'together');
    if ((isAway && areOthersAtRisk) || (!hasTriedAll && savable.some(hasSwitch)))
      return advise('keep-lost-changes', commandText('replication keep', { node }));
    const moved = savable.find(({ ha }) => ha.moves !== 'no');
    if (moved) return advise('hold-in-proxmox', `${holdInProxmox(moved)}.`);
  }
  const [job] = jobs;
  if (job === undefined || reports.some((report) => report.isAway && hasRisk(report))) return [];
  const enable = commandText('replication enable', { job });
  const holders = reports.filter(({ copies }) => copies.some((copy) => isKept(copy) || isAtRisk(copy)));
  if (holders.length === 0) return advise('enable-replication', cardText`to replicate again, ${enable}`);
  const nodes = holders.map(({ node }) => node);
  return advise('copy-lost-changes', cardText`copy what you need from ${nodes.join(' and ')}, then ${enable}`, nodes);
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
  const details = switchBackLines(result);
  const card = resultCard(title, run, [
    ...lines,
    ...switchedOffLines(holds, 'The bot has switched off'),
    ...leftToPersonLines(holds),
    ...(reports?.flatMap((report) => [...copyLines(report), ...rejoinLines(report)]) ?? [NOT_CHECKED]),
    ...(next ? [next] : nextSteps(reports ?? [], reports ? result : { jobs: [], holds }, hasTriedAll)),
  ]);
  return {
    ...card,
    tone: reports?.every(({ copies }) => !copies.some(isAtRisk)) ? 'good' : 'warning',
    details: details.length > 0 ? details : undefined,
    code: typed.length > 0 ? [typed.join('\n')] : undefined,
  };
}
