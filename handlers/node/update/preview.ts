import type { Card } from '../../../src/core/card.ts';
import type { Plan } from '../../../src/core/plan.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { previewCard } from '../../cards/change-cards.ts';
import { describeUpdateCount } from '../../update/packages/words.ts';
import { MOST_NODE_LINES, type NodeTurn, type NodeUpdateIntent } from './intent.ts';

/** Writes `4 guests`. Guests that the asker may not see are not counted. */
type CountMoves = (moves: NodeTurn['moves']) => string;

export function updatePreview(plan: Plan<NodeUpdateIntent>): Card {
  const { nodes, upToDate } = plan.intent;
  const hidden = new Set(plan.guests?.filter(({ isHidden }) => isHidden).map(({ vmid }) => vmid));
  const countMoves: CountMoves = (moves) =>
    moves.some(({ vmid }) => hidden.has(vmid)) ? 'guests' : countOf(moves.length, 'guest');
  const isSeveral = nodes.length > 1;
  const turnLines = nodes.map((turn, index) => `${isSeveral ? `${index + 1}. ` : ''}${describeTurn(turn, countMoves)}`);
  const isLong = nodes.length > MOST_NODE_LINES;
  const opening = isLong ? summarizeTurns(nodes, countMoves) : turnLines;
  if (upToDate.length > 0) opening.push(`Nothing to do: ${upToDate.join(', ')}.`);

  const { lines = [], details = [], ...card } = previewCard(plan, opening);
  const closing: string[] = [];
  if (isSeveral) closing.push('One node after the other. The first failure stops it. You can stop it between steps.');
  if (nodes.some(({ packages }) => packages > 0)) closing.push('Installed packages CANNOT be undone.');
  return { ...card, lines: [...lines, ...closing], details: isLong ? [...details, ...turnLines] : details };
}

function summarizeTurns(turns: readonly NodeTurn[], countMoves: CountMoves): string[] {
  const namesOf = (some: readonly NodeTurn[]) => some.map(({ node }) => node).join(', ');
  const lines = [`Order: ${namesOf(turns)}.`];
  for (const [reason, late] of Map.groupBy(turns, ({ lateBecause }) => lateBecause)) {
    if (reason !== null) lines.push(`Comes late, since it ${reason}: ${namesOf(late)}.`);
  }
  const most = turns.reduce((largest, turn) => (turn.packages > largest.packages ? turn : largest));
  if (most.packages > 0) lines.push(`A node gets up to ${describeUpdateCount(most.packages, most.security)}.`);
  const stayUp = turns.filter(({ reboot }) => reboot === 'no');
  if (stayUp.length === turns.length) return [...lines, 'No node reboots.'];
  const ifDue = turns.some(({ reboot }) => reboot === 'if-due') ? ', unless it turns out not to be needed' : '';
  const moves = turns.flatMap((turn) => turn.moves);
  const moving = moves.length > 0 ? ` That moves ${countMoves(moves)} away and back.` : '';
  lines.push(`REBOOT of ${countOf(turns.length - stayUp.length, 'node')}${ifDue}.${moving}`);
  if (stayUp.length > 0) lines.push(`No reboot: ${namesOf(stayUp)}.`);
  return lines;
}

function describeTurn(turn: NodeTurn, countMoves: CountMoves): string {
  const { node, packages, security, moves, lateBecause, wasEmptied } = turn;
  const parts = [packages > 0 ? describeUpdateCount(packages, security) : 'nothing to install', describeReboot(turn)];
  if (moves.length > 0) parts.push(`moves ${countMoves(moves)} away and back`);
  if (wasEmptied) parts.push('stays empty');
  const late = lateBecause === null ? '' : ` It comes late, since it ${lateBecause}.`;
  return `${node}: ${parts.join(', ')}.${late}`;
}

function describeReboot({ reboot, rebootFor }: NodeTurn): string {
  const reasons = rebootFor.join(', ');
  if (reboot === 'no') return reasons === '' ? 'no reboot' : `no reboot, although one will be due for ${reasons}`;
  if (reasons !== '') return `REBOOT for ${reasons}`;
  return reboot === 'yes' ? 'REBOOT' : 'REBOOT unless it turns out not to be needed';
}
