import { checkResultOf, wereUnitsListed } from '../../../src/core/backups/backup-test-script.ts';
import { whyNotStarted } from '../../../src/core/backups/restore-tests/not-started.ts';
import {
  agentOfCopy,
  BOOT_WAIT_OF_TEST_MINUTES,
  COPY_STOPPED,
  type TestDeadline,
} from '../../../src/core/backups/restore-tests/verdict.ts';
import type { Card, CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { summarizeRawLineKeys } from '../../../src/core/recovery/needs-root.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { resultCard } from '../../cards/change-cards.ts';
import { missingFromCopyLines, restoredGuestType } from '../../guest/restore/copy-cards.ts';
import type { CopyIntent } from '../../guest/restore/intent.ts';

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
  /** The guest has a newer backup than the one that was chosen. */
  readonly isOlder?: true;
  /** An overwrite was refused until this backup has been read. */
  readonly offersOverwrite?: true;
  /** Only a scheduled test has one. */
  readonly deadline?: TestDeadline;
  /** These ISO images are taken out of the copy's drives, since its node lacks them. */
  readonly missingImages?: readonly string[];
};

export const NO_AGENT_KNOWN = 'no guest agent of this VM has answered the bot';

/** Only a copy that has booted earns the tick. */
export function passedTestCard(plan: Plan<TestIntent>, run: RunRecord): CardWithOffers {
  const { backup, guest, made, ports = [], rawLines = [], start } = plan.intent;
  const lines = [describeWhatRan(plan, run)];
  if (ports.length > 0) lines.push(`The copy listens on the same ports as the original: ${ports.join(', ')}.`);
  lines.push(...missingFromCopyLines(plan), ...missingImageLines(plan.intent));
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
    ...(plan.intent.offersOverwrite && { offers: [overwriteOffer(plan)] }),
  };
}

const overwriteOffer = (plan: Plan<TestIntent>): CommandOffer => ({
  label: 'Restore over the original',
  command: `${GUEST_NOUN[restoredGuestType(plan)]} restore`,
  options: { vmid: plan.target.id, from: plan.intent.backup, overwrite: 'yes' },
});

const missingImageLines = ({ missingImages = [], node }: TestIntent): string[] =>
  missingImages.map(
    (volid) =>
      `The copy was started without its CD, since ${node} lacks ${volid}. The original needs that too: while the CD is in its drive, it does not start.`,
  );

function describeFailedUnits(result: unknown): string | undefined {
  const { failedUnits = [], mounts = [], uncompared = [] } = checkResultOf(result);
  if (failedUnits.length === 0) return undefined;
  const usual = failedUnits.filter((unit) => !mounts.includes(unit) && !uncompared.includes(unit));
  const sentences = [
    [uncompared, 'These services failed, and no running original could show whether they always do'],
    [mounts, 'These mounts failed, since the copy has no network and no folders of the node'],
    [usual, 'These services failed, as they have in the original'],
  ] as const;
  return sentences.flatMap(([units, says]) => (units.length > 0 ? `${says}: ${units.join(', ')}.` : [])).join(' ');
}

function describeWhatRan(plan: Plan<TestIntent>, { steps }: RunRecord): string {
  const { hasSsh, node, start } = plan.intent;
  if (!start) return `The backup was unpacked. No start was tried: ${whyNotStarted(plan.intent)}.`;
  if (restoredGuestType(plan) === 'qemu') {
    const agent = agentOfCopy(steps);
    if (agent === 'answers') return 'The copy booted: its guest agent answered. Its services were not checked.';
    const why = agent === undefined ? NO_AGENT_KNOWN : `the bot may not ask the guest agent of the copy on ${node}`;
    return `The copy started, as a VM also does with nothing to boot. Whether it booted is unknown: ${why}.`;
  }
  const checked = steps.find(({ name }) => name === 'check')?.result;
  const units = describeFailedUnits(checked);
  if (units) return `The copy started. ${units}`;
  if (wereUnitsListed(checked)) return 'The copy started, and no service or database in it failed.';
  let why =
    hasSsh === false ? `the bot has no node account on ${node}` : `the program on ${node} could not look into it`;
  if (plan.intent.services) why = 'the bot could not list them, which needs systemd in the container';
  return `The copy started. Its services were not checked: ${why}.`;
}

/** The card of a copy that showed no sign of a boot. Every other failure, and a copy that is still there, get the bot's own. */
export function failedBootCard(plan: Plan<TestIntent>, run: RunRecord): Card | undefined {
  const hasStopped = run.steps.some(({ result }) => result === COPY_STOPPED);
  if ((!hasStopped && agentOfCopy(run.steps) !== 'silent') || run.left.length > 0) return undefined;
  const { backup, guest, made } = plan.intent;
  const restore = commandText(`${GUEST_NOUN[restoredGuestType(plan)]} restore`, { vmid: plan.target.id, start: 'yes' });
  const [how, causes] = hasStopped
    ? ['it stopped by itself', 'Its system may have crashed, or its node may have lacked memory.']
    : [
        `its guest agent did not answer within ${BOOT_WAIT_OF_TEST_MINUTES} min`,
        'The VM may wait for a passphrase, its network or a disk that is left out.',
      ];
  return {
    title: `Backup test FAILED, ${hasStopped ? 'the copy has stopped' : 'no sign of a boot'}: ${guest}, backup of ${made}`,
    tone: 'bad',
    lines: [
      `The copy started, but ${how}. The copy was removed again.`,
      `The backup unpacked and can be restored. ${causes}`,
      ...missingImageLines(plan.intent),
      cardText`Next: restore a copy that stays, and look at its console: ${restore}`,
    ],
    details: [`Backup ${backup}`],
  };
}
