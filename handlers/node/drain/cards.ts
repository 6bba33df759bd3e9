import type { Fact } from '../../../src/core/chat/card.ts';
import type { CardWithOffers, PlanPreview } from '../../../src/core/commands/command.ts';
import type { PlanDangerCode } from '../../../src/core/plans/danger-codes.ts';
import { wasLeftAlone } from '../../../src/core/plans/own-work.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { aside, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { describeConcurrency } from '../../guest/migration/downtime.ts';
import { nodeCommandOffer, nodeReturnOffer } from './last-drain.ts';
import { moveStepName } from './steps.ts';

export type DrainIntent = {
  readonly node: string;
  readonly moves: readonly {
    readonly vmid: number;
    readonly to: string;
    /** HA moves it when the maintenance mode begins. */
    readonly pinned: boolean;
    /** Its name, or null where the asker may not see it. Earlier versions left it out. */
    readonly guest?: string | null;
  }[];
  /** Guests that are shut down instead. */
  readonly down: readonly number[];
  /** How long its absence raises no alarm, in words: `for 4 h`. */
  readonly quiet: string | null;
};

export function drainPreview(plan: Plan<DrainIntent>): PlanPreview {
  const { moves, node, quiet } = plan.intent;
  let summary = 'No guest has to move.';
  const details: string[] = [];
  if (moves.length > 0) {
    const hasHidden = moves.some(({ guest }) => guest === null);
    const guests = hasHidden ? 'the guests' : countOf(moves.length, 'guest');
    const [pace = '', ...reasons] = describeConcurrency(plan, `Bascule moves ${guests}`);
    summary = pace;
    details.push(...reasons, 'You can stop the run at any time.');
  }
  if (quiet === null) details.push(`Alerts about ${node} are not silenced: switching it off raises one.`);
  else
    details.push(
      `Switching ${node} off raises no alert ${quiet}. If it is still off then, one is posted, unless it was shut down cleanly.`,
    );
  return previewCard(plan, destinationLines(moves), { summary, details });
}

/** With more, the buttons would not be on the first screen of a phone. */
const MOST_MOVES_NAMED = 8;

function destinationLines(moves: DrainIntent['moves']): readonly string[] {
  const visible = moves.filter(({ guest }) => guest);
  const named = visible.slice(0, MOST_MOVES_NAMED);
  const groups = Map.groupBy(named, ({ pinned, to }) => (pinned ? `Probably to ${to} (HA decides)` : `To ${to}`));
  const lines = [...groups].map(([where, group]) => `${where}: ${group.map(({ guest }) => guest).join(', ')}`);
  const more = visible.length - named.length;
  return more > 0 ? [...lines, `… and ${countOf(more, 'more guest')}, under Details`] : lines;
}

/** Risks with these codes mean that others depend on the node, or may do so, although no guest runs there. */
const STILL_NEEDED = new Set<PlanDangerCode>(['gateway', 'jump-host', 'carries-bot', 'ceph-unknown']);

export function drainResult(plan: Plan<DrainIntent>, run: RunRecord): CardWithOffers {
  const { node } = plan.intent;
  if (run.over) {
    const lines = [cardText`Guests may run there: before it goes off, ${commandText('node drain', { node }, 'bare')}`];
    return { ...resultCard(`In use again: ${node}, which was drained before`, run, lines), tone: 'plain' };
  }
  const dependencies = plan.risks.filter(({ code, vmid }) => vmid === undefined && STILL_NEEDED.has(code));
  const quorumLines = plan.risks.filter(({ code }) => code === 'quorum').map(({ says }) => says);
  const powerCommands = cardText`${commandText('node reboot', { node }, 'bare')}, or ${commandText('node shutdown', { node }, 'bare')}`;
  const returnLine = aside`Afterwards ${commandText('node return', { node }, 'bare')} moves its guests back.`;
  const factsAndOffers = {
    facts: movedGuestFacts(plan, run),
    offers: [
      nodeCommandOffer('Reboot', 'node reboot', node),
      nodeCommandOffer('Shut down', 'node shutdown', node),
      nodeReturnOffer(node),
    ],
  };
  if (dependencies.length === 0) {
    const lines = [
      'No guest runs there, and all that moved have arrived.',
      ...quorumLines,
      cardText`Next: ${powerCommands}`,
      returnLine,
    ];
    return { ...resultCard(`Empty, safe to switch off: ${node}`, run, lines), ...factsAndOffers };
  }
  const lines = [
    ...dependencies.map(({ says }) => says),
    ...quorumLines,
    cardText`Next: change that, or accept the outage: ${powerCommands}`,
    returnLine,
  ];
  const needed = dependencies.every(({ code }) => code === 'ceph-unknown') ? 'Ceph may NEED it' : 'still NEEDED';
  return { ...resultCard(`Empty, but ${needed}: ${node}`, run, lines), tone: 'warning', ...factsAndOffers };
}

/** HA chooses the target of a pinned guest, so none is named. Earlier plans name their guests only in their first facts. */
const movedGuestFacts = ({ intent, observations }: Plan<DrainIntent>, run: RunRecord): readonly Fact[] =>
  intent.moves.flatMap(({ vmid, guest, pinned, to }, index) => {
    if (guest === null || run.steps.some((row) => row.name === moveStepName({ vmid }) && wasLeftAlone(row))) return [];
    return [{ label: guest ?? observations[index]?.label ?? '', value: pinned ? 'moved by HA' : `now on ${to}` }];
  });
