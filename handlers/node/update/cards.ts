import type { Card, CommandOffer } from '../../../src/core/card.ts';
import type { CardWithOffers } from '../../../src/core/command.ts';
import type { Plan } from '../../../src/core/plan.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { countOf, formatDuration } from '../../../src/core/text/format.ts';
import { toSeconds } from '../../../src/core/time-units.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { countUnplannedStops, guestsNotMovedBack } from '../../operations/node-power-step.ts';
import { describeUpdateCount, nodeUpdateOffer } from '../../update/packages/words.ts';
import { nodeReturnOffer } from '../drain/last-drain.ts';
import { PACKAGES_LABEL, SUMMARY_LABELS } from './facts.ts';
import type { NodeTurn, NodeUpdateIntent } from './intent.ts';
import { describeTurnState, keptConfigLines, readTurnStates } from './progress.ts';

export function updatePreview(plan: Plan<NodeUpdateIntent>): Card {
  const { nodes, upToDate } = plan.intent;
  const isSeveral = nodes.length > 1;
  const lines = nodes.map((turn, index) => `${isSeveral ? `${index + 1}. ` : ''}${describeTurn(turn)}`);
  if (upToDate.length > 0) lines.push(`Nothing to do: ${upToDate.join(', ')}.`);
  const summary = plan.observations.filter(({ label }) => SUMMARY_LABELS.includes(label));
  lines.push(...summary.map(({ label, value }) => `${label}: ${value}.`));
  if (isSeveral) lines.push('One node after the other. The first failure stops it. You can stop it between steps.');
  if (nodes.some(({ packages }) => packages > 0)) lines.push('Installed packages CANNOT be undone.');
  const packages = plan.observations.filter(({ label }) => label.startsWith(PACKAGES_LABEL));
  const facts = plan.observations.filter((fact) => !packages.includes(fact) && !summary.includes(fact));
  return { ...previewCard(plan, lines, facts), details: packages.map(({ label, value }) => `${label}: ${value}`) };
}

function describeTurn(turn: NodeTurn): string {
  const { node, packages, security, moves, lateBecause, wasEmptied } = turn;
  const parts = [packages > 0 ? describeUpdateCount(packages, security) : 'nothing to install', describeReboot(turn)];
  if (moves.length > 0) parts.push(`moves ${countOf(moves.length, 'guest')} away and back`);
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

export function updateResult(plan: Plan<NodeUpdateIntent>, run: RunRecord): CardWithOffers {
  const states = readTurnStates(plan, run);
  const names = states.map(({ turn }) => turn.node);
  const { startedAt = 0, endedAt = startedAt } = run;
  const subject = names.length > 1 ? countOf(names.length, 'node') : names.join();
  const lines = [...states.map(describeTurnState), ...keptConfigLines(states)];
  const offers: CommandOffer[] = [];

  const lateGuests = run.steps.reduce((total, { result }) => total + countUnplannedStops(result), 0);
  if (lateGuests > 0)
    lines.push(`${countOf(lateGuests, 'more guest')} went DOWN with a node: started after the last check.`);
  const notHome = run.steps.flatMap(({ result }) => guestsNotMovedBack(result)).length;
  if (notHome > 0)
    lines.push(`HA did NOT move ${countOf(notHome, 'guest')} home. Its rules may be against it: {root}ha list`);
  else if (states.some(({ turn, hasRebooted }) => hasRebooted && turn.moves.length > 0))
    lines.push('All guests that moved are home again.');

  const due = states.filter(({ isRebootDue }) => isRebootDue).map(({ turn }) => turn.node);
  if (due.length > 0) {
    lines.push(`Next: when it suits you, {root}node update ${due.join(',')}`);
    offers.push(nodeUpdateOffer('Reboot where it is due', due));
  }
  for (const { turn } of states.filter((state) => state.turn.wasEmptied)) {
    lines.push(`Next: bring its guests home: {root}node return ${turn.node}`);
    offers.push(nodeReturnOffer(turn.node));
  }
  const result = due.length > 0 ? 'Updated, reboot still DUE' : 'Updated';
  const title = `${result}: ${subject}, in ${formatDuration(Math.ceil(toSeconds(endedAt - startedAt)))}`;
  const tone = due.length + lateGuests + notHome > 0 ? 'warning' : 'good';
  return { ...resultCard(title, run, lines), tone, offers };
}
