import type { Card, CardText, Fact } from '../../../src/core/chat/card.ts';
import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import {
  type CardWithOffers,
  type ChangeCommand,
  type CommandOption,
  defineCommand,
  type PlanPreview,
} from '../../../src/core/commands/command.ts';
import { POWER_GUEST } from '../../../src/core/operations/guest/power.ts';
import { RESTORE_GUEST } from '../../../src/core/operations/guest/restore.ts';
import { checksOldCopies } from '../../../src/core/operations/old-copies.ts';
import { optionalPrivileges, PRIVILEGES_IF_REPLICATED } from '../../../src/core/operations/privileges.ts';
import type { Danger } from '../../../src/core/plans/dangers.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { RUNNING_STATES, type RunRecord } from '../../../src/core/plans/request.ts';
import { GUEST_NOUN, GUEST_WORD } from '../../../src/core/pve/type-words.ts';
import { describeUncheckedReceive, uncheckedReceiveLines } from '../../../src/core/pve/unfinished-receive.ts';
import { cardText } from '../../../src/core/text/card-text.ts';
import { inDetails } from '../../../src/core/text/folded.ts';
import { verbatim } from '../../../src/core/text/parts.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { recoverByHand } from '../../operations/by-hand/guests.ts';
import { backupOption, ctOption, optional, seenOption, targetOption, vmOption } from '../../options/index.ts';
import { previewHolds, resultWithOldCopies } from '../../replication/lost-changes/keep-cards.ts';
import { uncheckedMoves, withReceiveWarning } from '../../replication/receives/receive.ts';
import type { RecoverIntent } from './intent.ts';
import { planForNodeWithoutDisks } from './node-lacks-disks.ts';
import { adviceAfterGivingBack, failedStartCard, repairLines, unlockAdvice } from './not-started.ts';
import { planRecovery } from './plan.ts';
import { BACKUP_AGE } from './plan-restore.ts';
import {
  describeChoice,
  failedRestoreCard,
  isFromBackup,
  restoreDetails,
  resultLines,
  whereaboutsLines,
} from './restore-cards.ts';
import { NO_PROOF, previewOfRecoveries, RUN_TWICE } from './several-guests-plan.ts';
import { outcomesOfRecoveries } from './several-guests-result.ts';
import { offersForWaitingGuests, withWaitingGuests } from './waiting-guests.ts';

/**
 * `ct recover` and `vm recover` differ in names only. plan.ts starts a guest elsewhere while its node is off, and
 * node-lacks-disks.ts one whose node is up but lacks its disks.
 */

export type RecoverOptions = {
  readonly vmid: CommandOption<string>;
  readonly seen: CommandOption<string | undefined>;
  readonly target: CommandOption<string | undefined>;
  readonly from: CommandOption<string | undefined>;
};

export function recoverCommand(type: GuestType): ChangeCommand<RecoverOptions, RecoverIntent> {
  const noun = GUEST_NOUN[type];
  const [vmid, example] = type === 'lxc' ? [ctOption, '104'] : [vmOption, '200'];
  return defineCommand<RecoverOptions, RecoverIntent>({
    name: `${noun} recover`,
    summary: `Start a ${GUEST_WORD[type]} on another node, when its own is off or lacks its disks`,
    examples: [`${noun} recover ${example} ${seenOption.example ?? ''}`, `${noun} recover ${example}`],
    options: {
      vmid,
      seen: optional(seenOption, `How you saw that its node is off, unless HA has fenced it. ${NO_PROOF}`),
      target: optional({ ...targetOption, summary: 'Node to start it on; default: the one with the newest copy' }),
      from: optional(
        { ...backupOption, isForOneGuest: (value) => value.includes(':backup/') },
        'Restore this backup; default: the newest good one, if it has no replica',
      ),
    },
    positional: ['vmid'],
    action: `${noun}.recover`,
    byHand: recoverByHand(type),
    privileges: [
      ...POWER_GUEST.privileges,
      ...PRIVILEGES_IF_REPLICATED,
      ...optionalPrivileges(RESTORE_GUEST.privileges, 'cannot restore a guest that has no replica'),
    ],
    risk: 'disruptive',
    needsSsh: { verbs: ['guest.adopt', 'guest.rehome'] },
    version: 1,
    severalGuests: true,
    replaces: ['recover', 'ct recover', 'vm recover'],
    // That a node is off cannot be known ahead of time.
    atSetTime: false,
    buttonForm: async () => ({ title: 'Start elsewhere', required: ['seen'] }),
    async plan(wanted, context) {
      const guest = await context.reader.findGuest(wanted.vmid, type);
      const plan =
        (await planForNodeWithoutDisks(guest, wanted, context)) ?? (await planRecovery(guest, wanted, context));
      return withWaitingGuests(guest, plan, context);
    },
    preview,
    previewOfSeveral: previewOfRecoveries,
    result: (plan, run) => withLastWords(result(type, plan, run), plan),
    outcomesOfSeveral: outcomesOfRecoveries,
    failedResult: failedCard,
    progress: afterEarlyEnd,
  });
}

function withLastWords(card: CardWithOffers, plan: Plan<RecoverIntent>): CardWithOffers {
  const waiting = offersForWaitingGuests([plan]);
  const offers = waiting.length > 0 && { offers: [...waiting, ...(card.offers ?? [])] };
  return withReceiveWarning({ ...card, ...offers }, plan);
}

const failedCard = (plan: Plan<RecoverIntent>, run: RunRecord) =>
  (isFromBackup(plan) ? failedRestoreCard(plan, run) : undefined) ?? failedStartCard(plan, run);

function afterEarlyEnd(plan: Plan<RecoverIntent>, run: RunRecord) {
  if (RUNNING_STATES.includes(run.state)) return undefined;
  if (isFromBackup(plan) && failedCard(plan, run)) return undefined;
  const lines = whereaboutsLines(plan, run);
  return lines.length > 0 ? { lines } : adviceAfterGivingBack(plan, run);
}

function preview(plan: Plan<RecoverIntent>): PlanPreview {
  const { from, to, lock, lostPool, noDisksOn, obstacles, proof, replication: jobs, holds = [] } = plan.intent;
  const lines: string[] = [];
  const dangers: Danger[] = [];
  if (noDisksOn) lines.push(`${noDisksOn} lacks the guest’s disks. Only its configuration is moved.`);
  else if (!lostPool)
    dangers.push({
      code: 'destroys-data',
      says: `${from} must be switched off. ${NO_PROOF}: if it still runs, ${RUN_TWICE}.`,
    });
  if (lock !== null) {
    lines.push(
      `The guest will not be started: a backup had locked it when ${from} failed, and it has to be unlocked on ${to} first.`,
    );
  }
  if (lock !== null || obstacles) {
    const kept = jobs.length > 0 ? ` Its newer data on ${from} is kept.` : '';
    const condition = lock === null ? 'If a start fails, that guest' : 'Until somebody starts it, the guest';
    lines.push(`${condition} stays stopped on ${to}, also when ${from} returns.${kept}`);
  }
  const paused = `Replication stays disabled until somebody enables it, which keeps the newer data on ${from}.`;
  const unchecked = uncheckedReceiveLines(uncheckedMoves(plan));
  if (unchecked.length > 0)
    dangers.push({ code: 'caution', says: `${describeUncheckedReceive(to)} The result has the line that ends it.` });
  const ofHa = previewHolds(holds);
  const age = plan.observations.find(({ label }) => label === `Disks on ${to}`);
  const whyOff = noDisksOn ? undefined : cardText`${from} counts as off. ${verbatim(proof)}`;
  const ofRestore = isFromBackup(plan) ? restoreDetails(plan) : [];
  if (plan.observations.some(({ isShell, stands }) => isShell && stands === 'in-summary'))
    lines.push('Root can restore it whole instead, with the line in Details.');
  const isSaid = (fact: Fact) => fact === age || fact.value === proof || fact.label === BACKUP_AGE;
  const card = previewCard(plan, [...lines, ...ofHa.lines], {
    summary: lostPool ? `${proof}.` : whyOff,
    lead: describeChoice(plan),
    dangers: [...dangers, ...ofHa.dangers],
    facts: plan.observations.filter((fact) => !isSaid(fact)),
    details: [...ofRestore, ...(jobs.length > 0 ? [paused] : []), ...unchecked],
  });
  return { ...card, row: age && `${plan.target.id} ${plan.target.name} on ${to}: ${age.value}` };
}

function result(type: GuestType, plan: Plan<RecoverIntent>, run: RunRecord): Card {
  const { to, lock, replication: jobs, holds = [] } = plan.intent;
  const { id, name } = plan.target;
  const label = `${GUEST_NOUN[type].toUpperCase()} ${id} ${name}`.trim();
  const lines = [...resultLines(plan), ...(lock === null ? [] : repairLines(plan).map(inDetails))];
  const cardWith = (title: string, next?: CardText) =>
    checksOldCopies(plan)
      ? resultWithOldCopies(title, run, { lines, jobs, holds, hasTriedAll: true, next })
      : resultCard(title, run, next ? [...lines, next] : lines);
  if (plan.intent.lacks) return { ...cardWith(`NOT started: ${label} is restored on ${to}`), tone: 'warning' };
  if (lock === null) return cardWith(`${label} runs on ${to}`);
  return { ...cardWith(`NOT started yet: ${label} belongs to ${to} now`, unlockAdvice(plan)), tone: 'warning' };
}
