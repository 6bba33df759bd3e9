import type { Card } from '../../src/core/card.ts';
import { defineCommand } from '../../src/core/command.ts';
import { copiesSeenBy } from '../parts/seen-copies.ts';
import { cardOf } from './parts/card.ts';
import { planFrom } from './parts/page.ts';
import { readState } from './parts/state.ts';
import { brokenNow } from './parts/systems-part.ts';

export const recoveryPlan = defineCommand({
  name: 'recovery plan',
  summary: 'What to do when a node fails, as a page to print: what HA starts, and what to type for the rest',
  examples: ['recovery plan'],
  options: {},
  action: 'recovery.plan',
  risk: 'read',
  answer: async (_options, context): Promise<Card> => {
    const { alerts, asker, may, reader } = context;
    const systems = may('system.show') ? await alerts.systems(reader.name) : [];
    const state = await readState(context, systems, await copiesSeenBy(context));
    const { keepOff } = await alerts.orders(reader.name);
    const card = await cardOf(await planFrom({ ...state, seenBy: asker.name, keepOff }));
    const broken = brokenNow(state);
    if (broken.length === 0) return card;
    return { ...card, tone: 'warning', lines: [...broken, ...(card.lines ?? [])] };
  },
});
