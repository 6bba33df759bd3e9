import { failedUnitsIn, wereUnitsListed } from '../../../src/core/backups/backup-test-script.ts';
import { agentOfCopy, BOOT_WAIT_OF_TEST_MINUTES } from '../../../src/core/backups/restore-tests/verdict.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { resultCard } from '../../cards/change-cards.ts';
import { missingFromCopyLines, restoredGuestType } from '../../guest/restore/copy-cards.ts';
import type { CopyIntent } from '../../guest/restore/intent.ts';
import { INIT_LINES_NEED_ROOT, summarizeRawLineKeys } from '../../guest/restore/left-out.ts';

export type TestIntent = CopyIntent & {
  /** When the backup was made, in words. */
  readonly made: string;
  readonly services: boolean;
  /** Whether the bot can reach the node of the copy at all. */
  readonly hasSsh?: boolean;
  /** The open ports of the original, on which the copy must listen too. */
  readonly ports?: readonly number[];
  /** The copy is a VM whose guest agent must answer. */
  readonly awaitsAgent?: true;
  /** The copy is not started, since its node lacks the memory. */
  readonly lacksMemory?: true;
};

export const NO_AGENT_KNOWN = 'no guest agent of this VM has answered the bot';

/** Only a copy that has booted earns the tick. */
export function passedTestCard(plan: Plan<TestIntent>, run: RunRecord): Card {
  const { backup, guest, made, ports = [], rawLines = [], start } = plan.intent;
  const lines = [describeWhatRan(plan, run)];
  if (ports.length > 0) lines.push(`The copy listens on the same ports as the original: ${ports.join(', ')}.`);
  lines.push(...missingFromCopyLines(plan));
  if (start && rawLines.length > 0)
    lines.push(
      `The copy was tested without ${summarizeRawLineKeys(rawLines)}: only a restore by root brings these back.`,
    );
  lines.push('The copy was removed again.');
  const hasBooted = start && (restoredGuestType(plan) === 'lxc' || agentOfCopy(run.steps) === 'answers');
  let title = start ? 'Backup restored and started, boot not checked' : 'Backup unpacks, no start tried';
  if (hasBooted) title = 'Backup test PASSED';
  return {
    ...resultCard(`${title}: ${guest}, backup of ${made}`, run, lines),
    tone: hasBooted ? 'good' : 'plain',
    details: [`Backup ${backup}`],
  };
}

function describeWhatRan(plan: Plan<TestIntent>, { steps }: RunRecord): string {
  const { hasSsh, lacksMemory, node, start } = plan.intent;
  if (!start)
    return `The backup was unpacked. No start was tried: ${lacksMemory ? `${node} has too little free memory` : INIT_LINES_NEED_ROOT}.`;
  if (restoredGuestType(plan) === 'qemu') {
    const agent = agentOfCopy(steps);
    if (agent === 'answers') return 'The copy booted: its guest agent answered. Its services were not checked.';
    const why = agent === undefined ? NO_AGENT_KNOWN : `the bot may not ask the guest agent of the copy on ${node}`;
    return `The copy started, as a VM also does with nothing to boot. Whether it booted is unknown: ${why}.`;
  }
  const checked = steps.find(({ name }) => name === 'check')?.result;
  const units = failedUnitsIn(checked);
  if (units.length > 0)
    return `The copy started. The only services that failed have also failed in the original: ${units.join(', ')}.`;
  if (wereUnitsListed(checked)) return 'The copy started, and no service or database in it failed.';
  let why = hasSsh === false ? `the bot has no SSH access to ${node}` : `the program on ${node} could not look into it`;
  if (plan.intent.services) why = 'the bot could not list them, which needs systemd in the container';
  return `The copy started. Its services were not checked: ${why}.`;
}

/** The card of a VM whose agent stayed silent. Every other failure, and a copy that is still there, get the bot's own. */
export function silentCopyCard(plan: Plan<TestIntent>, run: RunRecord): Card | undefined {
  if (agentOfCopy(run.steps) !== 'silent' || run.left.length > 0) return undefined;
  const { backup, guest, made } = plan.intent;
  const restore = commandText(`${GUEST_NOUN.qemu} restore`, { vmid: plan.target.id, start: 'yes' });
  return {
    title: `Backup test FAILED, no sign of a boot: ${guest}, backup of ${made}`,
    tone: 'bad',
    lines: [
      `The copy started, but its guest agent did not answer within ${BOOT_WAIT_OF_TEST_MINUTES} min. The copy was removed again.`,
      'The backup unpacked and can be restored. The VM may wait for a passphrase, its network or a disk that is left out.',
      cardText`Next: restore a copy that stays, and look at its console: ${restore}`,
    ],
    details: [`Backup ${backup}`],
  };
}
