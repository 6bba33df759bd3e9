import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { countUnplannedStops, guestsNotMovedBack } from '../../../src/core/operations/node/power.ts';
import { wasLeftAlone } from '../../../src/core/plans/own-work.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { countOf, formatDuration } from '../../../src/core/text/format.ts';
import { resultCard } from '../../cards/change-cards.ts';
import { nodeUpdateOffer } from '../../update/packages/words.ts';
import { nodeReturnOffer } from '../drain/last-drain.ts';
import { startedByBootLines } from '../maintenance/after-boot.ts';
import type { NodeUpdateIntent } from './intent.ts';
import { readTurnStates, turnStateLines } from './progress-and-failure.ts';

export function updateResult(plan: Plan<NodeUpdateIntent>, run: RunRecord): CardWithOffers {
  const states = readTurnStates(plan, run);
  const names = states.map(({ turn }) => turn.node);
  const { startedAt = 0, endedAt = startedAt } = run;
  const subject = names.length > 1 ? countOf(names.length, 'node') : names.join();
  // What people have accepted for the boot still needs their work afterwards.
  const bootDangers = plan.risks.filter(({ code }) =>
    ['missing-modules', 'boot-loader', 'boot-unknown'].includes(code),
  );
  const lines: CardText[] = [
    ...turnStateLines(states),
    ...startedByBootLines(plan, run),
    ...bootDangers.map(({ says }) => `The plan warned: ${says}`),
  ];
  const offers: CommandOffer[] = [];

  const lateGuests = run.steps.reduce((total, { result }) => total + countUnplannedStops(result), 0);
  if (lateGuests > 0)
    lines.push(`${countOf(lateGuests, 'more guest')} went down with a node, having been started after the last check.`);
  const notHome = run.steps.flatMap(({ result }) => guestsNotMovedBack(result)).length;
  if (notHome > 0)
    lines.push(
      cardText`HA did not move ${countOf(notHome, 'guest')} back. An HA rule may prevent that: ${asCode('{root}ha list')}`,
    );
  else if (
    !run.steps.some(wasLeftAlone) &&
    !states.some(({ turn }) => turn.leavesGuestsAway) &&
    states.some(({ turn, hasTouchedGuests }) => hasTouchedGuests && turn.moves.length > 0)
  )
    lines.push('The guests in the plan were moved back.');

  const due = states.filter(({ isRebootDue }) => isRebootDue).map(({ turn }) => turn.node);
  if (due.length > 0) {
    lines.push(cardText`Next: when it suits you, ${commandText('node update', { node: due.join(',') }, 'bare')}`);
    offers.push(nodeUpdateOffer('Reboot where it is due', due));
  }
  for (const { turn } of states.filter((state) => state.turn.wasEmptied || state.turn.leavesGuestsAway)) {
    lines.push(cardText`Next: move its guests back: ${commandText('node return', { node: turn.node }, 'bare')}`);
    offers.push(nodeReturnOffer(turn.node));
  }
  const result = due.length > 0 ? 'Updated, reboot still DUE' : 'Updated';
  const title = `${result}: ${subject}, in ${formatDuration(Math.ceil(toSeconds(endedAt - startedAt)))}`;
  const tone = due.length + bootDangers.length + lateGuests + notHome > 0 ? 'warning' : 'good';
  return { ...resultCard(title, run, lines), tone, offers };
}
