import { nextStep } from '../../../src/core/alerts/advice.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import type { GuestType, Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { guestConfigFolder } from '../../../src/core/pve/guest-config.ts';
import { GUEST_NOUN, GUEST_TOOL } from '../../../src/core/pve/type-words.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { codeBlock } from '../../../src/core/text/folded.ts';
import { quoted } from '../../../src/core/text/parts.ts';
import { describeUncheckedMoves, uncheckedMoves } from '../../replication/receives/receive.ts';
import type { RecoverIntent } from './intent.ts';
import { EMPTY_DRIVE } from './start-obstacles.ts';

/** These words lead to a running guest when `recover` has not started it. */

const typeOf = ({ command }: Plan): GuestType => (command === 'ct recover' ? 'lxc' : 'qemu');
const commandFor = (plan: Plan, verb: string) =>
  commandText(`${GUEST_NOUN[typeOf(plan)]} ${verb}`, { vmid: plan.target.id });
const configOn = (node: string, plan: Plan) => `${guestConfigFolder(node, typeOf(plan))}/${plan.target.id}.conf`;
const rowOf = ({ steps }: RunRecord, name: string) => steps.find((row) => row.name === name);

export function repairLines(plan: Plan<RecoverIntent>): readonly CardText[] {
  const { to, obstacles } = plan.intent;
  const { drives = [], cards = [], ties = [], bridge = '…' } = obstacles ?? {};
  const vmid = plan.target.id;
  const asRoot = (purpose: string, options: string) =>
    codeBlock(`# ${purpose}, as root on ${to}:`, `${GUEST_TOOL[typeOf(plan)]} set ${vmid} ${options}`);
  return [
    ...drives.map((key) => asRoot(`To empty the CD drive of ${vmid}`, `--${key} ${EMPTY_DRIVE}`)),
    ...cards.map(
      (card) => cardText`To put ${card} into another network: ${commandText('set', { vmid, card, bridge })}`,
    ),
    ...ties.map((key) =>
      asRoot(`If ${vmid} can run without ${key}, note that setting and remove it`, `--delete ${key}`),
    ),
  ];
}

export function unlockAdvice(plan: Plan<RecoverIntent>): CardText {
  const repair = repairLines(plan).length > 0 ? ', change it as Details says' : '';
  const says = cardText`${commandFor(plan, 'unlock')}${repair}, then start it.`;
  return nextStep({ id: 'unlock', says, needs: [] });
}

/** The start has failed as the plan foresaw, and the guest stays where its settings can be changed. */
export function failedStartCard(plan: Plan<RecoverIntent>, run: RunRecord): CardWithOffers | undefined {
  const { from, to, obstacles } = plan.intent;
  const { id: vmid, name } = plan.target;
  const start = rowOf(run, 'start');
  if (!obstacles || start?.state !== 'failed') return undefined;
  const unchecked = describeUncheckedMoves(uncheckedMoves(plan));
  const toWait =
    plan.intent.backup === undefined
      ? codeBlock(
          `# To wait for ${from} instead, and only if ${vmid} has never run on ${to}:`,
          `mv ${configOn(to, plan)} ${configOn(from, plan)}`,
        )
      : cardText`Once ${from} is back, this returns to its own disks: ${commandText('recover', { vmid, target: from })}`;
  const says = cardText`add what is missing on ${to} or change the guest, then ${commandFor(plan, 'start')}`;
  return {
    title: `Start FAILED: ${vmid} ${name} is stopped on ${to}`,
    tone: 'bad',
    lines: [
      ...start.note.split('\n').map((line) => [quoted(line)]),
      ...run.left,
      ...unchecked.lines,
      nextStep({ id: 'start-guest', says, needs: [] }),
    ],
    ...(unchecked.code.length > 0 && { code: unchecked.code }),
    details: [...repairLines(plan), toWait],
    offers: [
      { label: `Start ${vmid}`, style: 'primary', command: `${GUEST_NOUN[typeOf(plan)]} start`, options: { vmid } },
    ],
  };
}

/** No tool changes the guest of a node that is off, but every node has its file. */
export function adviceAfterGivingBack(plan: Plan<RecoverIntent>, run: RunRecord) {
  if (rowOf(run, 'take')?.state !== 'undone' || !run.steps.some(({ state }) => state === 'failed')) return undefined;
  const { from, to } = plan.intent;
  const says = cardText`fix the cause, then recover ${plan.target.id} again. To change its settings, edit ${asCode(configOn(from, plan))} on ${to}.`;
  return { lines: [nextStep({ id: 'recover-again', says, needs: [] })] };
}
