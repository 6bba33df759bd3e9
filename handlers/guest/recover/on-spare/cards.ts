import type { Card, CardText } from '../../../../src/core/chat/card.ts';
import type { PlanPreview } from '../../../../src/core/commands/command.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../../src/core/plans/request.ts';
import { GUEST_NOUN } from '../../../../src/core/pve/type-words.ts';
import { asCode, cardText, commandText } from '../../../../src/core/text/card-text.ts';
import { verbatim } from '../../../../src/core/text/parts.ts';
import { sayOnce } from '../../../../src/core/text/say-once.ts';
import { previewCard, resultCard } from '../../../cards/change-cards.ts';
import { BACKUP_AGE } from '../plan-restore.ts';
import type { SpareIntent } from './intent.ts';
import { keepFromBootingLine } from './root-line.ts';

/** The cards of a recovery on a spare. They are posted for the spare, so they name the lost nodes, but not their cluster. */

type SparePlan = Plan<SpareIntent>;

export function previewOnSpare(plan: SparePlan): PlanPreview {
  const { lost, name, node, proof, twinOn, vmid } = plan.intent;
  const nodes = lost.nodes.join(', ');
  const age = plan.observations.find(({ label }) => label === BACKUP_AGE);
  const lines = twinOn ? [`Its stopped copy on ${twinOn} is set aside first, and keeps its disks.`] : [];
  const card = previewCard(plan, lines, {
    summary: cardText`${nodes} ${lost.nodes.length > 1 ? 'count' : 'counts'} as off. ${verbatim(proof)}`,
    dangers: [
      {
        code: 'destroys-data',
        says: `${nodes} must be switched off, and stay so: nothing keeps it from booting its guests, which then run twice. The result has root’s line against that.`,
      },
    ],
    facts: plan.observations.filter((fact) => fact !== age),
    details: [
      'A guest keeps its number, name, MAC address and start order. Permissions, snapshots, replication and HA are in no backup.',
    ],
    states: { lost: lost.cluster },
  });
  return { ...card, row: `${vmid} ${name} on ${node}: backup of ${age?.value ?? ''}` };
}

export const resultOnSpare = (plan: SparePlan, run: RunRecord): Card =>
  resultCard(`${plan.intent.guest} runs on ${plan.intent.node}`, run, linesAfterRecovery([plan]));

/** So many guests fit into one line of any chat. */
const GUESTS_PER_LINE = 12;
const LASTING_DANGERS = ['backups-end', 'backups-unencrypted', 'firewall-off', 'address-fits-no-network'];

export function linesAfterRecovery(plans: readonly SparePlan[]): readonly CardText[] {
  const lasting = plans.flatMap(({ risks, target }) =>
    risks.filter(({ code }) => LASTING_DANGERS.includes(code)).map(({ says }) => ({ guest: target, says })),
  );
  const atHome = plans.map(({ intent: { home, type, vmid } }) => ({ node: home, type, vmid }));
  const againstBoot = [...Map.groupBy(atHome, ({ node }) => node)].flatMap(([node, guests]) => [
    `Nothing keeps ${node} from booting these guests again. Boot it with the guests’ network unplugged, and type there as root, which deletes nothing:`,
    ...Map.groupBy(guests, (_, index) => Math.floor(index / GUESTS_PER_LINE))
      .values()
      .map((some) => cardText`${asCode(keepFromBootingLine(some))}`),
  ]);
  return [...againstBoot, ...sayOnce(lasting, plans.length)];
}

/** The run keeps a guest that was restored and has not started. */
export function progressOnSpare({ intent }: SparePlan, { steps }: RunRecord) {
  const stateOf = (name: string) => steps.find((step) => step.name === name)?.state;
  if (stateOf('restore') !== 'done' || stateOf('start') !== 'failed') return undefined;
  if (steps.some(({ name }) => name.startsWith('undo:'))) return undefined;
  const start = commandText(`${GUEST_NOUN[intent.type]} start`, { vmid: intent.vmid });
  return { lines: [cardText`${intent.guest} is restored on ${intent.node}, and stopped. To start it there: ${start}`] };
}
