import { RECOVERY } from '../../src/core/alerts/subjects.ts';
import type { Card } from '../../src/core/chat/card.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { lastSeenCopies } from '../cluster/last-seen/cards.ts';
import { readVisibleZfsCopies } from '../replication/status/zfs-copies.ts';
import { readRecoveryState } from './forecast/cluster-state.ts';
import { withSpareForecasts } from './forecast/on-spares.ts';
import { recoveryPlanCard } from './page/card.ts';
import { buildRecoveryPlan } from './page/page.ts';
import { brokenSystemLines } from './page/systems-section.ts';

/** page/page.ts writes the printable page, and ../schedules/recovery-plan.ts posts it every week. */
export const recoveryPlan = defineCommand({
  name: 'recovery plan',
  summary: 'What to do when a node fails, as a page to print: how its guests come back, and from which backups',
  examples: ['recovery plan'],
  options: {},
  action: 'recovery.plan',
  risk: 'read',
  answersFor: RECOVERY,
  answer: async (_options, context): Promise<Card> => {
    const { alerts, asker, may, reader } = context;
    const systems = may('system.show') ? await alerts.systems(reader.name) : [];
    const outcomes = await context.alerts.outcomes(context.reader.name);
    const own = await readRecoveryState(context, systems, await readVisibleZfsCopies(context), outcomes);
    const state = await withSpareForecasts(own, context.spares);
    const { keepOff } = await alerts.orders(reader.name);
    const card = await recoveryPlanCard(await buildRecoveryPlan({ ...state, seenBy: asker.name, keepOff }));
    const broken = brokenSystemLines(state);
    if (broken.length === 0) return card;
    return { ...card, tone: 'warning', lines: [...broken, ...(card.lines ?? [])] };
  },
  answerFromMemory: (_options, seen, context) =>
    lastSeenCopies(seen.guests, seen, context, [
      'Before you start a guest elsewhere, make sure that its own node is off: otherwise it runs twice and its data is damaged.',
      'Next: follow the page that was posted or printed while the cluster answered. A new one cannot be made now.',
    ]),
});
