import { nextStep } from '../../../../src/core/alerts/advice.ts';
import type { Card, CommandOffer } from '../../../../src/core/chat/card.ts';
import type {
  JointRequest,
  MemberRun,
  OutcomesOfSeveral,
  PlanPreview,
  PreviewOfSeveral,
} from '../../../../src/core/commands/command.ts';
import type { Danger } from '../../../../src/core/plans/dangers.ts';
import type { LeftOutGuest } from '../../../../src/core/plans/left-out.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../../src/core/plans/request.ts';
import { GUEST_NOUN } from '../../../../src/core/pve/type-words.ts';
import { recoverOnSpareOffer } from '../../../../src/core/recovery/lost-cluster.ts';
import { LIST_SENDING_JOBS } from '../../../../src/core/recovery/sender-lines.ts';
import { cardText, commandText } from '../../../../src/core/text/card-text.ts';
import { verbatim } from '../../../../src/core/text/parts.ts';
import { sayOnce } from '../../../../src/core/text/say-once.ts';
import { previewCard, resultCard } from '../../../cards/change-cards.ts';
import { howToAttachDetached, lackingLines } from '../../restore/in-place-cards.ts';
import { leftOutOutcomes, rootBlocksOf } from '../left-out-guests.ts';
import { BACKUP_AGE } from '../plan-restore.ts';
import { guestOf } from '../restore-cards.ts';
import { type Comeback, comebackRows, describeAll, describeWorstLoss } from '../several-guests-plan.ts';
import { outcomeOfMember, stepForLeftOut, stepToRecoverAgain, stepToStart } from '../several-guests-result.ts';
import { newerCopyDangers, only } from '../zfs-copies/newer-copy.ts';
import { isStandby, type SpareIntent, type SpareRestoreIntent } from './intent.ts';
import { STANDBY_AGE } from './plan-standby.ts';
import { keepFromBootingLine } from './root-line.ts';

/**
 * The cards of a recovery on a spare, which is always a request for several guests. They are posted for the spare, so
 * they name the lost nodes, but not their cluster.
 */

type SparePlan = Plan<SpareIntent>;

const ageOf = ({ observations }: SparePlan) =>
  observations.find(({ label }) => label === BACKUP_AGE || label === STANDBY_AGE);
const sourceOf = ({ intent }: SparePlan) => (isStandby(intent) ? 'standby' : 'backup');
const describeSource = (plan: SparePlan) =>
  `${plan.intent.vmid} ${plan.intent.name} on ${plan.intent.node}: ${sourceOf(plan)} of ${ageOf(plan)?.value ?? ''}`;

const OWN_SETTINGS = 'A standby keeps its own settings. It starts at boot only if those say so.';

export function previewOnSpare(plan: SparePlan): PlanPreview {
  const { lost, proof, twinOn } = plan.intent;
  const firewall = plan.observations.filter(({ label }) => label === 'Firewall');
  const lines = [
    ...(twinOn ? [`Its stopped copy on ${twinOn} is set aside first, and keeps its disks.`] : []),
    ...firewall.map(({ value }) => `${value}.`),
  ];
  const card = previewCard(plan, lines, {
    facts: plan.observations.filter((fact) => fact !== ageOf(plan) && !firewall.includes(fact)),
    details: [
      isStandby(plan.intent)
        ? OWN_SETTINGS
        : 'A guest keeps its number, name, MAC address and start order. Permissions, snapshots, replication and HA are in no backup.',
      'Nothing keeps the lost host from booting its guests. The result has root’s line against that.',
    ],
    states: { lost: lost.cluster, seen: proof.replace(/^.*? saw: /s, '') },
  });
  return { ...card, row: describeSource(plan) };
}

export function previewOfAllOnSpare(plans: readonly SparePlan[], request: JointRequest): PreviewOfSeveral {
  const { lost = { nodes: [] }, proof = '' } = plans[0]?.intent ?? {};
  const nodes = lost.nodes.join(', ');
  const comebacks = plans.map((plan): Comeback => ({ plan, from: sourceOf(plan), at: plan.intent.at }));
  const homes = [...new Set(plans.map(({ intent }) => intent.home))].join(' or ');
  const guests = plans.length > 1 ? 'these guests run twice and their' : 'the guest runs twice and its';
  const dangers: Danger[] = [
    {
      code: 'destroys-data',
      says: `${nodes} must be switched off, and stay off. If ${lost.nodes.length > 1 ? 'one' : 'it'} boots, ${guests} data diverges.`,
    },
    {
      code: 'older-copy',
      says: `${describeAll(plans)} latest data and settings. ${describeWorstLoss(comebacks, request) ?? ''} ${only(...plans.map(({ intent }) => intent))}${homes} has what is missing.`,
    },
    ...newerCopyDangers(plans, request),
  ];
  // A twin in a third cluster is a danger of its own.
  const isOnlyAtBoot = plans.every(({ risks }) =>
    risks.every((one) => one.code !== 'runs-twice' || one.isOfSilentCluster),
  );
  const rows = comebackRows(comebacks, request);
  const sighting = cardText`${nodes} ${lost.nodes.length > 1 ? 'count' : 'counts'} as off. ${verbatim(proof)}`;
  return {
    dangers,
    saysForAll: isOnlyAtBoot ? ['older-copy', 'runs-twice'] : ['older-copy'],
    rows: { ...rows, lines: [...rows.lines, sighting] },
    offers: offersOfBackups(plans),
  };
}

/** A restored guest is safe from the sender, so nobody has to confirm anything for this. */
function offersOfBackups(plans: readonly SparePlan[]): readonly CommandOffer[] {
  const [first] = plans;
  if (!first || !plans.some(({ intent }) => isStandby(intent) && intent.hasBackup)) return [];
  const vmids = plans.map(({ intent }) => intent.vmid).join();
  const offer = recoverOnSpareOffer(first.intent.lost.cluster, first.cluster, first.cluster, vmids);
  return [{ ...offer, label: 'Restore the backups instead…', options: { ...offer.options, from: 'latest' } }];
}

export const resultOnSpare = (plan: SparePlan, run: RunRecord): Card =>
  resultCard(`${plan.intent.guest} ${lacksDisk(plan.intent) ? 'is stopped' : 'runs'} on ${plan.intent.node}`, run);

/** The VM has left a disk here at an earlier stay, and is not started until somebody has attached it. */
const lacksDisk = (intent: SpareIntent): intent is SpareRestoreIntent =>
  !isStandby(intent) && intent.detached !== undefined;

function stepToAttach(plans: readonly SparePlan[]) {
  const ways = plans.flatMap(({ intent }) => (lacksDisk(intent) ? howToAttachDetached(intent) : []));
  const offers = ways.flatMap((way) => way.offers).map((one, n) => (n === 0 ? one : { ...one, style: undefined }));
  return ways[0] && { next: ways[0].says, offers };
}

/** So many guests fit into one line of any chat. */
const GUESTS_PER_LINE = 12;
const LASTING_DANGERS = ['backups-end', 'backups-unencrypted', 'firewall-off', 'address-fits-no-network'];

/** Root's line stays on the card, since the bot may be down when the lost host boots. */
export function outcomesOnSpare(
  members: readonly MemberRun<SpareIntent>[],
  leftOut: readonly LeftOutGuest[],
): OutcomesOfSeveral {
  const plans = members.filter(({ state }) => state === 'done').map(({ plan }) => plan);
  const failed = members.filter(({ state }) => state === 'failed');
  const stopped = failed.filter(({ plan, run }) => progressOnSpare(plan, run));
  const outcomes = members.map((member) => {
    const { intent } = member.plan;
    const on = intent.node;
    const notStarted = {
      guest: guestOf(member.plan),
      outcome: { is: 'did-not-start', on, wasRestored: true },
    } as const;
    if (member.state === 'done' && lacksDisk(intent)) return { ...notStarted, cause: lackingLines(intent).join(' ') };
    return outcomeOfMember(member, on, stopped.includes(member) ? notStarted : undefined);
  });
  const guests = [...outcomes, ...leftOutOutcomes(leftOut, undefined)];
  const lasting = plans.flatMap(({ risks, target }) =>
    risks.filter(({ code }) => LASTING_DANGERS.includes(code)).map(({ says }) => ({ guest: target, says })),
  );
  const nodes = stopped.map(({ plan }) => plan.intent.node);
  const step = stepToStart(stopped, nodes, 'fix the cause') ?? stepToRecoverAgain(failed) ?? stepToAttach(plans);

  const atHome = Map.groupBy(plans, ({ intent }) => intent.home);
  const homes = [...atHome.keys()].join(' or ');
  const standbys = plans.filter(({ intent }) => isStandby(intent));
  const andJob = standbys.length > 0 ? ' Also switch off the job that sends the copies, for good.' : '';
  const how = `only with the guests’ network unplugged, and then type the line below there. It deletes nothing.${andJob}`;
  const warning = `Nothing keeps ${homes} from booting these guests again.`;
  const againstBoot =
    plans.length > 0 && nextStep({ id: 'keep-from-booting', says: `boot ${homes} ${how}`, needs: [] });
  return {
    guests,
    lines: [...sayOnce(lasting, plans.length), ...(againstBoot ? [step ? `${warning} Boot it ${how}` : warning] : [])],
    next: step?.next ?? (againstBoot || stepForLeftOut(guests)),
    offers: step?.offers,
    code: againstBoot ? [[...atHome].flatMap(([node, own]) => linesAgainstBoot(node, own)).join('\n')] : [],
    details: [...plans.map(describeSource), ...(standbys.length > 0 ? [OWN_SETTINGS] : []), ...rootBlocksOf(leftOut)],
  };
}

function linesAgainstBoot(node: string, plans: readonly SparePlan[]): readonly string[] {
  const guests = plans.map(({ intent: { type, vmid } }) => ({ node, type, vmid }));
  const portions = Map.groupBy(guests, (_, index) => Math.floor(index / GUESTS_PER_LINE));
  const ofJob = [
    '# Its next run would overwrite the standbys: put # before each job that sends them, or disable its timer.',
    LIST_SENDING_JOBS,
  ];
  return [
    `# As root on ${node}:`,
    ...[...portions.values()].map(keepFromBootingLine),
    ...(plans.some(({ intent }) => isStandby(intent)) ? ofJob : []),
  ];
}

/** The run keeps a guest that was restored and has not started. */
export function progressOnSpare({ intent }: SparePlan, { steps }: RunRecord) {
  const stateOf = (name: string) => steps.find((step) => step.name === name)?.state;
  if (stateOf('restore') !== 'done' || stateOf('start') !== 'failed') return undefined;
  if (steps.some(({ name }) => name.startsWith('undo:'))) return undefined;
  const start = commandText(`${GUEST_NOUN[intent.type]} start`, { vmid: intent.vmid });
  return { lines: [cardText`${intent.guest} is restored on ${intent.node}, and stopped. To start it there: ${start}`] };
}
