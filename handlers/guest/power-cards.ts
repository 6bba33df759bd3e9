import type { CommandOffer } from '../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../src/core/commands/command.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { titleInSentence } from '../../src/core/plans/plan-title.ts';
import { awaitedBoots, BOOT_WAIT_MINUTES, powerResultOf } from '../../src/core/plans/power-results.ts';
import type { RunRecord } from '../../src/core/plans/request.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { resultCard } from '../cards/change-cards.ts';

const BOOT_LINES = {
  confirmed: ['Its guest agent answers again.'],
  'later-run': ['Another run stopped or rebooted the VM before its guest agent had answered.'],
  'no-answer': [
    `Its guest agent did not answer for at least ${BOOT_WAIT_MINUTES} minutes. The VM may hang or boot slowly, or only the agent has not started.`,
    'Next: look at its console in Proxmox.',
  ],
  skipped: [
    'The boot was not checked: Bascule leaves a guest agent alone during a lock, backup, clone or replication.',
    'Next: look at its console in Proxmox.',
  ],
};

/** Proxmox also calls a VM running whose kernel has panicked at boot. */
export function powerResultCard(title: string, plan: Plan, run: RunRecord): CardWithOffers {
  const card = bootCard(title, plan, run);
  // The check lacking-guest has found that a recovery switched its start at boot off.
  if (!plan.risks.some(({ code }) => code === 'not-in-backup')) return card;
  const offer = { label: 'Start at boot', command: 'set', options: { vmid: plan.target.id, onboot: 'yes' } };
  const next = cardText`Since its recovery it does not start at boot. To change that: ${commandText(offer.command, offer.options)}`;
  return { ...card, lines: [...(card.lines ?? []), next], offers: [offer] };
}

function bootCard(title: string, plan: Plan, run: RunRecord): CardWithOffers {
  if (awaitedBoots(plan, run.steps).length > 0) return { title: `${title}; waiting for its guest agent`, tone: 'busy' };
  const { boot, wasAgentSkipped } = powerResultOf(run.steps.at(-1));
  const card = resultCard(title, run, boot && BOOT_LINES[wasAgentSkipped ? 'skipped' : boot]);
  if (!boot || boot === 'confirmed') return card;
  return { ...card, title: `${title}, but its boot was not confirmed`, tone: 'warning' };
}

/** The card of a shutdown or reboot that has timed out, or was ended by a forced stop. */
export function unfinishedShutdownCard(
  noun: string,
  isReboot: boolean,
  plan: Plan,
  { steps: [row] }: RunRecord,
): CardWithOffers | undefined {
  const { overruledBy, runsOn } = powerResultOf(row);
  if (overruledBy) {
    const lines = [`Its task was ended so that run ${overruledBy} can force the guest off.`];
    return { title: `Ended by a forced stop: ${titleInSentence(plan)}`, tone: 'plain', lines };
  }
  if (!runsOn || row?.state !== 'failed') return undefined;
  const vmid = plan.target.id;
  const offer: CommandOffer = isReboot
    ? { label: 'Force reboot', command: `${noun} reboot`, options: { vmid, force: 'yes' } }
    : { label: 'Force stop', command: `${noun} stop`, options: { vmid } };
  const next = cardText`Next: if it hangs, force it, which loses unsaved data: ${commandText(offer.command, offer.options)}`;
  return {
    title: `FAILED: ${titleInSentence(plan)}`,
    tone: 'bad',
    lines: [...row.note.split('\n'), next],
    offers: [offer],
  };
}
