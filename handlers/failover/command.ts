import { nextStep } from '../../src/core/alerts/advice.ts';
import type { Card, CardText } from '../../src/core/chat/card.ts';
import type { GuestType } from '../../src/core/cluster/cluster.ts';
import {
  type ChangeCommand,
  type CommandOption,
  defineCommand,
  type PlanPreview,
} from '../../src/core/commands/command.ts';
import { POWER_GUEST } from '../../src/core/operations/guest/power.ts';
import { checksOldCopies, joinOldCopies } from '../../src/core/operations/old-copies.ts';
import { PRIVILEGES_IF_REPLICATED } from '../../src/core/operations/privileges.ts';
import type { Danger } from '../../src/core/plans/dangers.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import type { RunRecord } from '../../src/core/plans/request.ts';
import { GUEST_NOUN, GUEST_WORD } from '../../src/core/pve/type-words.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { sayOnce } from '../../src/core/text/say-once.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { recoverByHand } from '../operations/by-hand/guests.ts';
import { ctOption, optional, seenOption, targetOption, vmOption } from '../options/index.ts';
import { planBackToDisks } from './back-to-disks.ts';
import { previewHolds, resultWithOldCopies } from './keep-cards.ts';
import { planRecovery, type RecoverIntent } from './plan.ts';

/**
 * `ct recover` and `vm recover` differ in names only. plan.ts starts a guest from its replica while its node is off, and
 * back-to-disks.ts one that HA has put on a node without its disks.
 */

type RecoverOptions = {
  readonly vmid: CommandOption<string>;
  readonly seen: CommandOption<string | undefined>;
  readonly target: CommandOption<string | undefined>;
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
      seen: optional(seenOption, 'What you saw that proves that its node is off. Needed unless HA has fenced the node'),
      target: optional({ ...targetOption, summary: 'Node to start it on; default: the one with the newest copy' }),
    },
    positional: ['vmid'],
    action: `${noun}.recover`,
    byHand: recoverByHand(type),
    privileges: [...POWER_GUEST.privileges, ...PRIVILEGES_IF_REPLICATED],
    risk: 'disruptive',
    needsSsh: { verbs: ['guest.adopt', 'guest.rehome'] },
    version: 1,
    severalGuests: true,
    // That a node is off cannot be known ahead of time.
    atSetTime: false,
    buttonForm: async () => ({ title: 'Start elsewhere', required: ['seen'] }),
    async plan(wanted, context) {
      const guest = await context.reader.findGuest(wanted.vmid, type);
      return (await planBackToDisks(guest, wanted, context)) ?? planRecovery(guest, wanted, context);
    },
    preview,
    result: (plan, run) => result(type, plan, run),
    resultOfSeveral,
  });
}

function preview(plan: Plan<RecoverIntent>): PlanPreview {
  const { from, to, lock, noDisksOn, replication: jobs, holds = [] } = plan.intent;
  const lines: string[] = [];
  const dangers: Danger[] = [];
  if (noDisksOn) lines.push(`HA has put the guest on ${noDisksOn} without its disks. Only its configuration is moved.`);
  else
    dangers.push({
      code: 'destroys-data',
      says: `${from} must be switched off. If it still runs, the guest will run twice and damage its data.`,
    });
  if (lock !== null) {
    lines.push(
      `The guest will not be started: a backup had locked it when ${from} failed, and it has to be unlocked on ${to} first.`,
    );
  }
  if (jobs.length > 0) {
    const says = `Replication stays disabled until somebody enables it, since it would overwrite the newer data on ${from}.`;
    dangers.push({ code: 'caution', says });
  }
  const ofHa = previewHolds(holds);
  return previewCard(plan, [...lines, ...ofHa.lines], { dangers: [...dangers, ...ofHa.dangers] });
}

function resultLines({ intent: { replication: jobs }, observations, risks }: Plan<RecoverIntent>): CardText[] {
  const lines: CardText[] = risks.filter(({ code }) => code === 'older-copy').map(({ says }) => says);
  if (jobs.length > 0) lines.push('Replication stays disabled.');
  return [...lines, ...observations.filter(({ isInResult }) => isInResult).map(({ value }) => `${value}.`)];
}

/** What the old node has, and what to do about it, is said once for all guests. */
function resultOfSeveral(done: readonly { readonly plan: Plan<RecoverIntent>; readonly run: RunRecord }[]): Card {
  const texts = done.flatMap(({ plan }) => resultLines(plan).map((says) => ({ guest: plan.target, says })));
  const locked = done.filter(({ plan }) => plan.intent.lock !== null).map(({ plan }) => plan);
  const lines = [...sayOnce(texts, done.length), ...locked.map(unlockAdvice)];
  const run = joinOldCopies(done.filter(({ plan }) => checksOldCopies(plan)).map((one) => one.run));
  const jobs = done.flatMap(({ plan }) => plan.intent.replication);
  const holds = done.flatMap(({ plan }) => plan.intent.holds ?? []);
  if (!run) return { title: '', tone: 'good', lines };
  return resultWithOldCopies('', run, { lines, jobs, holds, hasTriedAll: true });
}

function unlockAdvice({ command, target }: Plan): CardText {
  const typed = (verb: string) => commandText(command.replace('recover', verb), { vmid: target.id });
  return nextStep({ id: 'unlock', says: cardText`${typed('unlock')}, then ${typed('start')}`, needs: [] });
}

function result(type: GuestType, plan: Plan<RecoverIntent>, run: RunRecord): Card {
  const { to, lock, replication: jobs, holds = [] } = plan.intent;
  const { id, name } = plan.target;
  const label = `${GUEST_NOUN[type].toUpperCase()} ${id} ${name}`.trim();
  const lines = resultLines(plan);
  const cardWith = (title: string, next?: CardText) =>
    checksOldCopies(plan)
      ? resultWithOldCopies(title, run, { lines, jobs, holds, hasTriedAll: true, next })
      : resultCard(title, run, next ? [...lines, next] : lines);
  if (lock === null) return cardWith(`${label} runs on ${to}`);
  return { ...cardWith(`NOT started yet: ${label} belongs to ${to} now`, unlockAdvice(plan)), tone: 'warning' };
}
