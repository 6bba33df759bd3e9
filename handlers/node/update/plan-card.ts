import type { PlanPreview } from '../../../src/core/commands/command.ts';
import type { Danger } from '../../../src/core/plans/dangers.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { previewCard } from '../../cards/change-cards.ts';
import { describeUpdateCount } from '../../update/packages/words.ts';
import { MOST_NODE_LINES, type NodeTurn, type NodeUpdateIntent } from './intent.ts';

/** Writes `4 guests`. Guests that the asker may not see are not counted. */
type CountMoves = (moves: NodeTurn['moves']) => string;

export function updatePreview(plan: Plan<NodeUpdateIntent>): PlanPreview {
  const { nodes, upToDate } = plan.intent;
  const hidden = new Set(plan.guests?.filter(({ isHidden }) => isHidden).map(({ vmid }) => vmid));
  const countMoves: CountMoves = (moves) =>
    moves.some(({ vmid }) => hidden.has(vmid)) ? 'guests' : countOf(moves.length, 'guest');
  const dangers = nodes.some(({ packages }) => packages > 0) ? [NO_UNDO] : [];
  const details = upToDate.length > 0 ? [`Nothing to do: ${upToDate.join(', ')}.`] : [];
  const [only] = nodes;
  if (only && nodes.length === 1)
    return previewCard(plan, [], { summary: describeTurn(only, countMoves), dangers, details });
  const turnLines = nodes.map((turn, index) => `${index + 1}. ${describeTurn(turn, countMoves)}`);
  // A card cuts its details from the end, and a line for each of many nodes would leave no room for the packages.
  const isLong = nodes.length > MOST_NODE_LINES;
  details.unshift(...(isLong ? [`Order: ${nodes.map(({ node }) => node).join(', ')}.`] : turnLines));
  details.push('The update stops at the first failure. You can also stop it between steps.');
  // The title counts the nodes.
  const states = { node: 'all' };
  const card = { ...previewCard(plan, [], { summary: summarizeTurns(nodes), dangers, details }), states };
  return isLong ? { ...card, details: [...(card.details ?? []), ...turnLines] } : card;
}

const NO_UNDO: Danger = { code: 'no-undo', says: 'Installing the packages cannot be undone.' };

function summarizeTurns(turns: readonly NodeTurn[]): string {
  const rebooting = turns.filter(({ reboot }) => reboot !== 'no');
  if (rebooting.length === 0) return 'The nodes are updated one after the other. No node reboots.';
  const upTo = rebooting.some(({ reboot }) => reboot === 'if-due') ? 'up to ' : '';
  return `Bascule will reboot ${upTo}${countOf(rebooting.length, 'node')}, one after the other.`;
}

function describeTurn(turn: NodeTurn, countMoves: CountMoves): string {
  const { node, packages, security, moves, lateBecause, wasEmptied } = turn;
  const parts = [packages > 0 ? describeUpdateCount(packages, security) : 'nothing to install', describeReboot(turn)];
  if (moves.length > 0) parts.push(`moves ${countMoves(moves)} away and back`);
  if (wasEmptied) parts.push('stays empty');
  const late = lateBecause === null ? '' : ` This node comes late, since it ${lateBecause}.`;
  return `${node}: ${parts.join(', ')}.${late}`;
}

function describeReboot({ reboot, rebootFor }: NodeTurn): string {
  const reasons = rebootFor.join(', ');
  if (reboot === 'no') return reasons === '' ? 'no reboot' : `no reboot, although one will be due for ${reasons}`;
  if (reasons !== '') return `reboot for ${reasons}`;
  return reboot === 'yes' ? 'reboot' : 'reboot unless it turns out not to be needed';
}
